/**
 * The data behind the table of caches: filtering, sorting and counting. Each cache has one object
 * that is updated in place, so that 5,000 caches cost only a few milliseconds.
 */

import { applyRow, conditionOf, newCache, readRows } from './cache-rows.ts';
import { reasonOf } from './cache-texts.ts';
import { useOfCache } from './capacity.ts';
import { wordsIn } from './format.ts';
import { NameSet } from './names.ts';
import { isOutlier } from './protection.ts';
import { causeText } from './reasons.ts';
import { ageRank, sortedBy } from './sorting.ts';
import type {
  Cache,
  CacheFilter,
  CacheIndexDocument,
  CacheTableDocument,
  Pickable,
  Since,
  SortKey,
} from './types.ts';

/** Worst first. Available caches with trouble rank before `out`, because a drain is intended. */
const RANK = { down: 0, unconfirmed: 1, waiting: 2, disputed: 3, warning: 4, out: 5, available: 6 };

export class CacheTable {
  #caches = new Map<string, Cache>();
  /** Each set is replaced only when its names change. */
  names = { caches: new NameSet(), cachegroups: new NameSet() };
  #cachegroups = '';

  get all(): readonly Cache[] {
    return [...this.#caches.values()];
  }

  get(name: string) {
    return this.#caches.get(name);
  }

  clear() {
    this.#caches = new Map();
  }

  /** Loads a new table. Caches that are still there keep their object. */
  update(document: CacheTableDocument, nowMs: number) {
    const { cachegroups, rows, disputed } = document;
    const disputes = new Set(disputed);
    const before = this.#caches;
    const caches = new Map<string, Cache>();
    let hasNewNames = rows.length !== before.size;
    for (const row of readRows(document)) {
      const known = before.get(row.name);
      if (known === undefined) hasNewNames = true;
      else if (known.condition !== conditionOf(row.state, row.status, row.isUnconfirmed))
        known.changedMs = nowMs;
      const cache = known ?? newCache(row.name);
      caches.set(row.name, applyRow(cache, row, cachegroups[row.cachegroup], disputes.has(row.name)));
    }
    this.#caches = caches;
    if (hasNewNames) this.names.caches = new NameSet(caches.keys());
    if (cachegroups.join() !== this.#cachegroups) this.names.cachegroups = new NameSet(cachegroups);
    this.#cachegroups = cachegroups.join();
  }
}

/** A search finds the words on the screen as well as those in the logs. */
function searchedText(cache: Cache) {
  const { name, cachegroup, type, status, reason, cause, isDisputed, upFrom } = cache;
  const marks = [
    cache.isUnconfirmed && 'unconfirmed',
    isDisputed && 'disputed',
    upFrom !== null && 'path lost',
    isOutlier(cache) && '5xx',
  ];
  const words = [name, cachegroup, type, status, reason, cause && causeText(cause), ...marks];
  return words.filter(Boolean).join(' ').toLowerCase();
}

function matchesState(cache: Cache, picked: Pickable) {
  switch (picked) {
    case 'disputed':
      return cache.isDisputed;
    case 'path-lost':
      return cache.upFrom !== null;
    case 'kept':
      return cache.keptBy !== null;
    case 'held':
      return cache.heldFor !== null;
    case 'errors':
      return isOutlier(cache);
    default:
      return cache.condition === picked;
  }
}

/** Returns true if a cache is available but needs attention. */
export const hasWarning = (cache: Cache) =>
  cache.condition === 'available' &&
  (cache.upFrom !== null || cache.downFamily !== null || cache.keptBy !== null || isOutlier(cache));

/**
 * Returns the caches that pass the filter, sorted as it specifies.
 * @param pollerOf group that polls a cachegroup
 */
export function pick(
  caches: readonly Cache[],
  filter: CacheFilter,
  pollerOf: (cachegroup: string) => string = () => '',
  index: CacheIndex = new CacheIndex(),
): Cache[] {
  const texts = new Map(filter.text ? caches.map((cache) => [cache, searchedText(cache)]) : []);
  const searches = wordsIn(filter.text).map((word) => searchFor(word, texts, index));
  const ofService = filter.ds ? index.ofService(filter.ds) : null;
  const passing = caches.filter(
    (cache) =>
      (filter.condition === '' || matchesState(cache, filter.condition)) &&
      (filter.cachegroup === '' || cache.cachegroup === filter.cachegroup) &&
      (filter.type === '' || cache.type === filter.type) &&
      (ofService?.has(cache.name) ?? true) &&
      searches.every((isFound) => isFound(cache)),
  );
  return sortedBy(passing, sortValue(filter.sort, passing, pollerOf), filter.descending, ({ name }) => name);
}

/**
 * A partial delivery service name only counts if the word matches nothing else. Otherwise a search for
 * `london` would find every cache that serves `london-news`.
 */
function searchFor(word: string, texts: ReadonlyMap<Cache, string>, index: CacheIndex) {
  const known = index.matching(word);
  const hasWord = (cache: Cache) => texts.get(cache)?.includes(word);
  const names = known.size > 0 || [...texts.keys()].some(hasWord) ? known : index.ofServicesLike(word);
  return (cache: Cache) => hasWord(cache) || names.has(cache.name);
}

/** Returns the start of what the row shows: of its trouble, if it has one, and otherwise of its state. */
export function sinceOf(cache: Cache): Since | null {
  const { sinceMs, isLonger, troubleSince, condition, keptBy, past } = cache;
  const ofState = sinceMs === null ? null : { timeMs: sinceMs, isLonger };
  if (past !== undefined || (condition !== 'unconfirmed' && !hasWarning(cache))) return ofState;
  // For a kept cache, `sinceMs` is the start of that.
  return troubleSince ?? (keptBy !== null && condition === 'available' ? ofState : null);
}

function rankOf(cache: Cache) {
  if (cache.condition !== 'available') return RANK[cache.condition] - (cache.isDisputed ? 0.5 : 0);
  return RANK[cache.isDisputed ? 'disputed' : hasWarning(cache) ? 'warning' : 'available'];
}

function sortValue(
  key: SortKey,
  caches: readonly Cache[],
  pollerOf: (cachegroup: string) => string,
): (cache: Cache) => string | number | null {
  switch (key) {
    case 'condition':
      return rankOf;
    case 'since':
      return (cache) => ageRank(sinceOf(cache));
    case 'reason': {
      // Rewording is too slow to repeat for each comparison.
      const texts = new Map(caches.map((cache) => [cache, reasonOf(cache)]));
      return (cache) => texts.get(cache) ?? null;
    }
    case 'use':
      return useOfCache;
    case 'healthMs':
      return ({ responseMs }) => responseMs;
    case 'polledBy':
      return ({ cachegroup }) => pollerOf(cachegroup);
    default:
      return (cache) => cache[key];
  }
}

/** Counts the caches, for the filters and the strip of cachegroups. */
export function countCaches(caches: readonly Cache[]) {
  const numbers: Record<Pickable, number> = {
    down: 0,
    unconfirmed: 0,
    waiting: 0,
    out: 0,
    available: 0,
    disputed: 0,
    'path-lost': 0,
    kept: 0,
    held: 0,
    errors: 0,
  };
  const cachegroups = new Map<
    string,
    { all: number; available: number; unconfirmed: number; down: number }
  >();
  const types = new Set<string>();
  for (const cache of caches) {
    const { condition, isDisputed, upFrom, keptBy, heldFor, cachegroup, type } = cache;
    numbers[condition]++;
    if (isDisputed) numbers.disputed++;
    if (upFrom !== null) numbers['path-lost']++;
    if (keptBy !== null) numbers.kept++;
    if (heldFor !== null) numbers.held++;
    if (isOutlier(cache)) numbers.errors++;
    types.add(type);
    const group = cachegroups.get(cachegroup) ?? { all: 0, available: 0, unconfirmed: 0, down: 0 };
    cachegroups.set(cachegroup, group);
    group.all++;
    if (condition !== 'waiting' && condition !== 'out') group[condition]++;
  }
  return { all: caches.length, numbers, cachegroups, types: [...types].sort() };
}

export class CacheIndex {
  readonly #document;

  constructor(document: CacheIndexDocument = { caches: [], serviceLists: [] }) {
    this.#document = document;
  }

  /** The caches of a delivery service. */
  ofService(xmlId: string) {
    return this.#serving((id) => id === xmlId);
  }

  /**
   * Returns the caches with this word in an address or their full host name, or as a delivery service.
   * @param word in lower case
   */
  matching(word: string) {
    const names = this.#serving((id) => id.toLowerCase() === word);
    // A word without a dot or colon would match every cache by its domain or by digits of its address.
    if (!/[.:]/.test(word)) return names;
    for (const { name, fqdn, addresses } of this.#document.caches) {
      // A host name may be typed with its final dot.
      if ([fqdn && `${fqdn}.`, ...addresses].some((text) => text.toLowerCase().includes(word)))
        names.add(name);
    }
    return names;
  }

  /** Returns the caches of all delivery services whose name contains this word. */
  ofServicesLike(word: string) {
    return this.#serving((id) => id.toLowerCase().includes(word));
  }

  #serving(isWanted: (xmlId: string) => boolean) {
    const { caches, serviceLists } = this.#document;
    const wanted = serviceLists.map((list) => list.some(isWanted));
    return new Set(caches.filter(({ services }) => wanted[services]).map(({ name }) => name));
  }
}
