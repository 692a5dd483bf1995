/**
 * The data behind the table of caches: parsing, filtering, sorting and counting. Each cache has one object
 * that is updated in place, so that 5,000 caches cost only a few milliseconds.
 */

import type {
  Cache,
  CacheFilter,
  CacheIndexDocument,
  CacheRow,
  CacheTableDocument,
  Condition,
  Pickable,
  SortKey,
} from '../types.ts';
import { reasonOf } from './cache-texts.ts';
import { useOfCache } from './capacity.ts';
import { wordsIn } from './format.ts';
import { NameSet } from './names.ts';
import { isOutlier } from './protection.ts';
import { causeFirst } from './reasons.ts';
import { ageRank, sortedBy } from './sorting.ts';

/** Worst first. */
const RANK = { down: 0, waiting: 1, out: 2, available: 3 };

export function conditionOf(state: string, status: string): Condition {
  if (state === 'available') return 'available';
  if (status !== 'REPORTED' && status !== 'ONLINE') return 'out';
  return state === 'down' ? 'down' : 'waiting';
}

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

  /** Loads a new table. Caches that are still there keep their object. */
  update({ fields, cachegroups, rows, disputed = [] }: CacheTableDocument, nowMs: number) {
    const disputes = new Set(disputed);
    const at = Object.fromEntries(fields.map((field, index) => [field, index]));
    const cell = <Field extends keyof CacheRow>(row: unknown[], field: Field) =>
      row[at[field] ?? -1] as CacheRow[Field];
    const before = this.#caches;
    const caches = new Map<string, Cache>();
    let hasNewNames = rows.length !== before.size;
    for (const row of rows) {
      const name = String(cell(row, 'name'));
      const known = before.get(name);
      hasNewNames ||= known === undefined;
      const status = String(cell(row, 'status'));
      const condition = conditionOf(cell(row, 'state'), status);
      const own = cell(row, 'own') ?? null;
      const keptBy = cell(row, 'keptBy') ?? null;
      const typicalErrorShare = cell(row, 'typicalErrorShare') ?? null;
      const isOverruled = keptBy === null && own !== null && own !== (condition === 'available');
      const isDisputed = disputes.has(name) || isOverruled;
      const upFrom = condition === 'available' ? (cell(row, 'upFrom') ?? null) : null;
      const cache = known ?? newCache(name);
      if (known !== undefined && known.condition !== condition) cache.changedMs = nowMs;
      const cachegroup = cachegroups[cell(row, 'cachegroup')] ?? '';
      const type = String(cell(row, 'type'));
      const reason = String(cell(row, 'reason'));
      if (
        cache.reason !== reason ||
        cache.cachegroup !== cachegroup ||
        cache.status !== status ||
        cache.isDisputed !== isDisputed ||
        cache.upFrom !== upFrom ||
        isOutlier(cache) !== (typicalErrorShare !== null) ||
        cache.type !== type
      ) {
        const marks = [
          isDisputed && 'disputed',
          upFrom !== null && 'path lost',
          typicalErrorShare !== null && '5xx',
        ]
          .filter(Boolean)
          .join(' ');
        // A search finds the words on the screen as well as those in the logs.
        const reasons = `${reason} ${causeFirst(reason)}`;
        cache.searched = `${name} ${cachegroup} ${type} ${status} ${reasons} ${marks}`.toLowerCase();
      }
      Object.assign(cache, { cachegroup, type, status, condition, own, isDisputed, upFrom, reason });
      cache.keptBy = keptBy;
      cache.isUnconfirmed =
        cell(row, 'isUnconfirmed') === true && status === 'REPORTED' && condition !== 'waiting';
      cache.peerReason = cell(row, 'peerReason') ?? null;
      cache.downFamily = cell(row, 'downFamily') ?? null;
      cache.familyError = cell(row, 'familyFailure')?.error ?? null;
      cache.heldFor = cell(row, 'heldFor') ?? null;
      cache.errorShare = cell(row, 'errorShare') ?? null;
      cache.typicalErrorShare = typicalErrorShare;
      cache.sinceMs = cell(row, 'sinceMs');
      cache.isLonger = cell(row, 'isLonger');
      cache.ipv4 = cell(row, 'ipv4');
      cache.ipv6 = cell(row, 'ipv6');
      cache.loadAverage = cell(row, 'loadAverage');
      cache.kbps = cell(row, 'kbps');
      cache.capacityKbps = cell(row, 'capacityKbps');
      cache.limitKbps = cell(row, 'limitKbps') ?? null;
      cache.connections = cell(row, 'connections');
      cache.healthMs = cell(row, 'healthMs');
      cache.lastPollMs = cell(row, 'lastPollMs');
      caches.set(name, cache);
    }
    this.#caches = caches;
    if (hasNewNames) this.names.caches = new NameSet(caches.keys());
    if (cachegroups.join() !== this.#cachegroups) this.names.cachegroups = new NameSet(cachegroups);
    this.#cachegroups = cachegroups.join();
  }
}

export function newCache(name: string): Cache {
  return {
    name,
    cachegroup: '',
    type: '',
    status: '',
    condition: 'waiting',
    own: null,
    isDisputed: false,
    isUnconfirmed: false,
    upFrom: null,
    keptBy: null,
    heldFor: null,
    errorShare: null,
    typicalErrorShare: null,
    sinceMs: null,
    isLonger: false,
    ipv4: null,
    ipv6: null,
    loadAverage: null,
    kbps: null,
    capacityKbps: 0,
    limitKbps: null,
    connections: null,
    healthMs: 0,
    lastPollMs: null,
    reason: '',
    peerReason: null,
    downFamily: null,
    familyError: null,
    searched: name.toLowerCase(),
    changedMs: 0,
  };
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
  (cache.isUnconfirmed ||
    cache.upFrom !== null ||
    cache.downFamily !== null ||
    cache.keptBy !== null ||
    isOutlier(cache));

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
  const searches = wordsIn(filter.text).map((word) => searchFor(word, caches, index));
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
function searchFor(word: string, caches: readonly Cache[], index: CacheIndex): (cache: Cache) => boolean {
  const known = index.matching(word);
  const hasWord = ({ searched }: Cache) => searched.includes(word);
  const names = known.size > 0 || caches.some(hasWord) ? known : index.ofServicesLike(word);
  return (cache) => hasWord(cache) || names.has(cache.name);
}

export const sinceOf = ({ sinceMs, isLonger }: Cache) =>
  sinceMs === null ? null : { timeMs: sinceMs, isLonger };

function sortValue(
  key: SortKey,
  caches: readonly Cache[],
  pollerOf: (cachegroup: string) => string,
): (cache: Cache) => string | number | null {
  switch (key) {
    case 'condition':
      // Disputed caches and those with a warning sort before other available ones.
      return (cache) => RANK[cache.condition] - (cache.isDisputed ? 0.5 : hasWarning(cache) ? 0.25 : 0);
    case 'since':
      return (cache) => ageRank(sinceOf(cache));
    case 'reason': {
      // Rewording is too slow to repeat for each comparison.
      const texts = new Map(caches.map((cache) => [cache, reasonOf(cache)]));
      return (cache) => texts.get(cache) ?? null;
    }
    case 'use':
      return useOfCache;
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
    waiting: 0,
    out: 0,
    available: 0,
    disputed: 0,
    'path-lost': 0,
    kept: 0,
    held: 0,
    errors: 0,
  };
  const cachegroups = new Map<string, { all: number; available: number; down: number }>();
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
    const group = cachegroups.get(cachegroup) ?? { all: 0, available: 0, down: 0 };
    cachegroups.set(cachegroup, group);
    group.all++;
    if (condition === 'available') group.available++;
    else if (condition === 'down') group.down++;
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
      if ([fqdn, ...addresses].some((text) => text.toLowerCase().includes(word))) names.add(name);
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
