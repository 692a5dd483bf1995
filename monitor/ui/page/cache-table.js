/**
 * The data behind the table of caches: parsing, filtering, sorting and counting. Each cache has one object
 * that is updated in place, so that 5,000 caches cost only a few milliseconds.
 * @import { Cache, CacheFilter, CacheIndexDocument, CacheTableDocument, Condition, Pickable, SortKey } from '../types.ts'
 */
import { shareOf, wordsIn } from './format.js';
import { isOutlier } from './protection.js';
import { ageRank, sortedBy } from './sorting.js';

/** Worst first. */
const RANK = { down: 0, waiting: 1, out: 2, available: 3 };

/** @param {string} state @param {string} status @returns {Condition} */
export function conditionOf(state, status) {
  if (state === 'available') return 'available';
  if (status !== 'REPORTED' && status !== 'ONLINE') return 'out';
  return state === 'down' ? 'down' : 'waiting';
}

export class CacheTable {
  /** @type {Map<string, Cache>} */
  #caches = new Map();

  /** @returns {readonly Cache[]} */
  get all() {
    return [...this.#caches.values()];
  }

  /** @param {string} name */
  get(name) {
    return this.#caches.get(name);
  }

  /**
   * Loads a new table. Caches that are still there keep their object.
   * @param {CacheTableDocument} document @param {number} nowMs
   */
  update({ fields, cachegroups, rows, disputed = [] }, nowMs) {
    const disputes = new Set(disputed);
    const at = Object.fromEntries(fields.map((field, index) => [field, index]));
    /** @type {(row: unknown[], field: string) => any} */
    const cell = (row, field) => row[at[field] ?? -1];
    const before = this.#caches;
    /** @type {Map<string, Cache>} */
    const caches = new Map();
    for (const row of rows) {
      const name = String(cell(row, 'name'));
      const known = before.get(name);
      const status = String(cell(row, 'status'));
      const condition = conditionOf(cell(row, 'state'), status);
      const own = cell(row, 'own');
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
        cache.searched = `${name} ${cachegroup} ${type} ${status} ${reason} ${marks}`.toLowerCase();
      }
      Object.assign(cache, { cachegroup, type, status, condition, own, isDisputed, upFrom, reason });
      cache.keptBy = keptBy;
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
      cache.connections = cell(row, 'connections');
      cache.healthMs = cell(row, 'healthMs');
      cache.lastPollMs = cell(row, 'lastPollMs');
      caches.set(name, cache);
    }
    this.#caches = caches;
  }
}

/** @param {string} name @returns {Cache} */
function newCache(name) {
  return {
    name,
    cachegroup: '',
    type: '',
    status: '',
    condition: 'waiting',
    own: null,
    isDisputed: false,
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
    connections: 0,
    healthMs: 0,
    lastPollMs: null,
    reason: '',
    searched: name.toLowerCase(),
    changedMs: 0,
  };
}

/** @param {Cache} cache @param {Pickable} picked */
function matchesState(cache, picked) {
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

/** Returns true if a cache is available but needs attention. @param {Cache} cache */
export const hasWarning = (cache) =>
  cache.condition === 'available' && (cache.upFrom !== null || cache.keptBy !== null || isOutlier(cache));

/**
 * Returns the caches that pass the filter, sorted as it specifies.
 * @param {readonly Cache[]} caches @param {CacheFilter} filter
 * @param {(cachegroup: string) => string} [pollerOf] group that polls a cachegroup
 * @param {CacheIndex} [index]
 * @returns {Cache[]}
 */
export function pick(caches, filter, pollerOf = () => '', index = new CacheIndex()) {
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
  return sortedBy(passing, sortValue(filter.sort, pollerOf), filter.descending, ({ name }) => name);
}

/**
 * A partial delivery service name only counts if the word matches nothing else. Otherwise a search for
 * `london` would find every cache that serves `london-news`.
 * @param {string} word @param {readonly Cache[]} caches @param {CacheIndex} index
 * @returns {(cache: Cache) => boolean}
 */
function searchFor(word, caches, index) {
  const known = index.matching(word);
  const hasWord = (/** @type {Cache} */ { searched }) => searched.includes(word);
  const names = known.size > 0 || caches.some(hasWord) ? known : index.ofServicesLike(word);
  return (cache) => hasWord(cache) || names.has(cache.name);
}

/** @param {Cache} cache */
export const sinceOf = ({ sinceMs, isLonger }) => (sinceMs === null ? null : { timeMs: sinceMs, isLonger });

/** @param {SortKey} key @param {(cachegroup: string) => string} pollerOf
 * @returns {(cache: Cache) => string | number | null} */
function sortValue(key, pollerOf) {
  switch (key) {
    case 'condition':
      // Disputed caches and those with a warning sort before other available ones.
      return (cache) => RANK[cache.condition] - (cache.isDisputed ? 0.5 : hasWarning(cache) ? 0.25 : 0);
    case 'since':
      return (cache) => ageRank(sinceOf(cache));
    case 'use':
      return ({ kbps, capacityKbps }) => shareOf(kbps, capacityKbps);
    case 'polledBy':
      return ({ cachegroup }) => pollerOf(cachegroup);
    default:
      return (cache) => cache[key];
  }
}

/** Counts the caches, for the filters and the strip of cachegroups.
 * @param {readonly Cache[]} caches */
export function countCaches(caches) {
  /** @type {Record<Pickable, number>} */
  const numbers = {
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
  /** @type {Map<string, { all: number, available: number, down: number }>} */
  const cachegroups = new Map();
  const types = new Set();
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
  #document;

  /** @param {CacheIndexDocument} document */
  constructor(document = { caches: [], serviceLists: [] }) {
    this.#document = document;
  }

  /** The caches of a delivery service. @param {string} xmlId */
  ofService(xmlId) {
    return this.#serving((id) => id === xmlId);
  }

  /**
   * Returns the caches with this word in an address or their full host name, or as a delivery service.
   * @param {string} word in lower case
   */
  matching(word) {
    const names = this.#serving((id) => id.toLowerCase() === word);
    // A word without a dot or colon would match every cache by its domain or by digits of its address.
    if (!/[.:]/.test(word)) return names;
    for (const { name, fqdn, addresses } of this.#document.caches) {
      if ([fqdn, ...addresses].some((text) => text.toLowerCase().includes(word))) names.add(name);
    }
    return names;
  }

  /** Returns the caches of all delivery services whose name contains this word. @param {string} word */
  ofServicesLike(word) {
    return this.#serving((id) => id.toLowerCase().includes(word));
  }

  /** @param {(xmlId: string) => boolean} isWanted */
  #serving(isWanted) {
    const { caches, serviceLists } = this.#document;
    const wanted = serviceLists.map((list) => list.some(isWanted));
    return new Set(caches.filter(({ services }) => wanted[services]).map(({ name }) => name));
  }
}
