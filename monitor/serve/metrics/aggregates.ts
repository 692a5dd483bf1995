import type { DeliveryServiceId } from '../../../common/ids.ts';
import { STEP_ITEMS, setOf, type Work } from '../../../common/work.ts';
import type { CacheState } from '../../health/cache-state.ts';
import { newestVitals } from '../cache-statuses.ts';

export interface CachegroupSums {
  caches: number;
  available: number;
  down: number;
  /** Caches that any monitor polls: all except ONLINE ones. */
  polled: number;
  /** Caches that this monitor has polled. */
  measured: number;
  /** Caches that this monitor has to poll. */
  direct: number;
  unknown: number;
  overridden: number;
  kbps: number;
  capacityKbps: number;
}

/** Computes all sums in one loop over the caches. */
export function* cachegroupSums(
  caches: readonly CacheState[],
  isAvailable: (cache: CacheState) => boolean,
  isOverridden: (cache: CacheState) => boolean,
): Work<ReadonlyMap<string, CachegroupSums>> {
  const sums = new Map<string, CachegroupSums>();
  for (const [index, state] of caches.entries()) {
    if (index % STEP_ITEMS === STEP_ITEMS - 1) yield;
    const { cachegroup } = state.subject.server;
    let total = sums.get(cachegroup);
    if (total === undefined) {
      total = {
        caches: 0,
        available: 0,
        down: 0,
        polled: 0,
        measured: 0,
        kbps: 0,
        capacityKbps: 0,
        direct: 0,
        unknown: 0,
        overridden: 0,
      };
      sums.set(cachegroup, total);
    }
    total.caches++;
    if (isAvailable(state)) total.available++;
    else if (state.subject.status === 'REPORTED') total.down++;
    if (state.subject.status !== 'ONLINE') total.polled++;
    if (state.isDirect && state.polled) total.measured++;
    if (state.isDirect) total.direct++;
    if (!state.isKnown) total.unknown++;
    if (isOverridden(state)) total.overridden++;
    total.kbps += newestVitals(state)?.kbpsOut ?? 0;
    total.capacityKbps += state.capacityKbps;
  }
  return sums;
}

/** Traffic and capacity of the same caches, so their ratio holds even if a monitor polls only some of them. */
export interface CachegroupLoad {
  /** Includes caches that are down but answer, e.g. above a threshold: the others must take their traffic. */
  demandKbps: number;
  /** Of available caches only. */
  usableKbps: number;
}

/** The load of each cachegroup in which this monitor measures a REPORTED cache. Needs only health polls. */
export function* cachegroupLoads(
  caches: readonly CacheState[],
  isAvailable: (cache: CacheState) => boolean,
): Work<ReadonlyMap<string, CachegroupLoad>> {
  const loads = new Map<string, CachegroupLoad>();
  for (const [index, cache] of caches.entries()) {
    if (index % STEP_ITEMS === STEP_ITEMS - 1) yield;
    const vitals = newestVitals(cache);
    // The first poll has no rate yet.
    if (vitals === null || cache.health.goodPolls < 2) continue;
    if (!cache.isDirect || cache.subject.status !== 'REPORTED') continue;
    const { cachegroup } = cache.subject.server;
    for (const { kbpsOut, maxKbps } of vitals.interfaces) {
      // Virtual interfaces report no speed.
      if (maxKbps <= 0) continue;
      const load = loads.get(cachegroup) ?? { demandKbps: 0, usableKbps: 0 };
      loads.set(cachegroup, load);
      load.demandKbps += kbpsOut;
      if (isAvailable(cache)) load.usableKbps += maxKbps;
    }
  }
  return loads;
}

/** The states have a new list of caches for each snapshot. */
const known = new WeakMap<readonly CacheState[], ReadonlySet<DeliveryServiceId>>();

/** The delivery services that have caches. Worked out once for each snapshot. */
export function* assignedServices(caches: readonly CacheState[]): Work<ReadonlySet<DeliveryServiceId>> {
  const found = known.get(caches);
  if (found !== undefined) return found;
  const assigned = new Set<DeliveryServiceId>();
  // Many caches share one list.
  for (const list of yield* setOf(caches, ({ subject }) => subject.deliveryServices)) {
    for (const id of list) assigned.add(id);
    yield;
  }
  known.set(caches, assigned);
  return assigned;
}

export interface Failures<Item> {
  readonly count: number;
  readonly named: readonly Item[];
}

/**
 * Counts the items that fail, and keeps the first `most`. Callers pass lists sorted by name, so all monitors
 * name the same items, scrape after scrape.
 */
export function* failuresOf<Item>(
  items: readonly Item[],
  fails: (item: Item) => boolean,
  most: number,
): Work<Failures<Item>> {
  const named: Item[] = [];
  let count = 0;
  for (const [index, item] of items.entries()) {
    if (index % STEP_ITEMS === STEP_ITEMS - 1) yield;
    if (fails(item) && ++count <= most) named.push(item);
  }
  return { count, named };
}
