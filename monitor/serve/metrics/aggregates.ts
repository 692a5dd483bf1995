import type { DeliveryServiceId } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { ownValues } from '../../fleet/values/cache-values.ts';
import { limitKbpsOf } from '../../fleet/values/traffic-limit.ts';
import { hasOwnVerdict, isPolledLocally } from '../../health/cache-state.ts';
import type { Vitals } from '../../health/vitals.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import { fullKbpsOf } from '../../ui/page/capacity.ts';
import { currentVitals } from '../cache-statuses.ts';
import { ownCapacityKbps } from '../totals.ts';

export interface CachegroupSums {
  caches: number;
  available: number;
  /** A part of `available`. */
  unconfirmed: number;
  down: number;
  /** Caches that any monitor polls: all except ONLINE ones. */
  polled: number;
  /** Caches that this monitor has polled. */
  measured: number;
  /** Caches that this monitor has to poll. */
  direct: number;
  unknown: number;
  overridden: number;
  /** Available caches that are down over one family. */
  familyDown: Record<Family, number>;
  kbps: number;
  capacityKbps: number;
}

/** Computes all sums in one loop over the caches. */
export function cachegroupSums(
  caches: readonly CacheView[],
  isAvailable: (cache: CacheView) => boolean,
  isUnconfirmed: (cache: CacheView) => boolean,
  isOverridden: (cache: CacheView) => boolean,
  isDownOver: (cache: CacheView, family: Family) => boolean,
): ReadonlyMap<string, CachegroupSums> {
  const sums = new Map<string, CachegroupSums>();
  for (const state of caches) {
    const { cachegroup } = state.monitored.server;
    let total = sums.get(cachegroup);
    if (total === undefined) {
      total = {
        caches: 0,
        available: 0,
        unconfirmed: 0,
        down: 0,
        polled: 0,
        measured: 0,
        kbps: 0,
        capacityKbps: 0,
        direct: 0,
        unknown: 0,
        overridden: 0,
        familyDown: { ipv4: 0, ipv6: 0 },
      };
      sums.set(cachegroup, total);
    }
    total.caches++;
    if (isAvailable(state)) {
      total.available++;
      if (isUnconfirmed(state)) total.unconfirmed++;
    } else if (state.monitored.status === 'REPORTED') total.down++;
    if (state.monitored.status !== 'ONLINE') total.polled++;
    if (hasOwnVerdict(state)) total.measured++;
    if (isPolledLocally(state)) total.direct++;
    if (!state.isKnown) total.unknown++;
    if (isOverridden(state)) total.overridden++;
    if (isDownOver(state, 'ipv4')) total.familyDown.ipv4++;
    if (isDownOver(state, 'ipv6')) total.familyDown.ipv6++;
    total.kbps += currentVitals(state)?.kbpsOut ?? 0;
    total.capacityKbps += ownCapacityKbps(state);
  }
  return sums;
}

/**
 * Traffic and capacity of the same caches, so their ratio is right even if a monitor polls only some of them.
 */
export interface CachegroupLoad {
  /**
   * Includes caches that respond but are down, e.g. above a threshold: the others must take their traffic.
   */
  demandKbps: number;
  /** Counts only available caches. */
  usableKbps: number;
}

/** The traffic and the capacity of a cache, or of one of its interfaces. */
type Measure = (cache: CacheView, vitals: Vitals) => readonly { kbpsOut: number; maxKbps: number }[];

/** Virtual interfaces report no speed. */
export const byLinkSpeed: Measure = (_, { interfaces }) => interfaces.filter(({ maxKbps }) => maxKbps > 0);

export const byLowestLimit: Measure = (cache, { kbpsOut }) => {
  const values = ownValues(cache);
  const { capacityKbps } = values;
  const maxKbps = fullKbpsOf({ capacityKbps, limitKbps: limitKbpsOf(cache.monitored, values) });
  return maxKbps === null ? [] : [{ kbpsOut, maxKbps }];
};

/**
 * Returns the load of each cachegroup in which this monitor measures a REPORTED cache. Health polls suffice.
 */
export function cachegroupLoads(
  caches: readonly CacheView[],
  isAvailable: (cache: CacheView) => boolean,
  measure: Measure,
): ReadonlyMap<string, CachegroupLoad> {
  const loads = new Map<string, CachegroupLoad>();
  for (const cache of caches) {
    const vitals = currentVitals(cache);
    // The first poll has no rate yet.
    if (vitals === null || cache.polls.health.goodPolls < 2) continue;
    if (!isPolledLocally(cache) || cache.monitored.status !== 'REPORTED') continue;
    const { cachegroup } = cache.monitored.server;
    for (const { kbpsOut, maxKbps } of measure(cache, vitals)) {
      const load = loads.getOrInsertComputed(cachegroup, () => ({ demandKbps: 0, usableKbps: 0 }));
      load.demandKbps += kbpsOut;
      if (isAvailable(cache)) load.usableKbps += maxKbps;
    }
  }
  return loads;
}

/** Returns the cache with the highest value in each cachegroup. Of equal ones, the first wins. */
export function highestByCachegroup(
  caches: readonly CacheView[],
  measure: (cache: CacheView) => number | null,
): readonly CacheView[] {
  const highest = new Map<string, { readonly cache: CacheView; readonly value: number }>();
  for (const cache of caches) {
    const [value, { cachegroup }] = [measure(cache), cache.monitored.server];
    if (value !== null && value > (highest.get(cachegroup)?.value ?? Number.NEGATIVE_INFINITY))
      highest.set(cachegroup, { cache, value });
  }
  return Array.from(highest.values(), ({ cache }) => cache);
}

/** Keyed by the list of caches, which is replaced with each snapshot. */
const known = new WeakMap<readonly CacheView[], ReadonlySet<DeliveryServiceId>>();

/** Returns the delivery services that have caches. Computed once per snapshot. */
export function assignedServices(caches: readonly CacheView[]): ReadonlySet<DeliveryServiceId> {
  const found = known.get(caches);
  if (found !== undefined) return found;
  const assigned = new Set<DeliveryServiceId>();
  // Many caches share one list.
  for (const list of new Set(caches.map(({ monitored }) => monitored.deliveryServices)))
    for (const id of list) assigned.add(id);
  known.set(caches, assigned);
  return assigned;
}

export interface Failures<Item> {
  readonly count: number;
  readonly named: readonly Item[];
}

/**
 * Counts the items that fail, and keeps the first `maxNamed`. The lists are sorted by name, so every monitor
 * names the same items in every scrape.
 */
export function countFailures<Item>(
  items: readonly Item[],
  fails: (item: Item) => boolean,
  maxNamed: number,
): Failures<Item> {
  const failing = items.filter(fails);
  return { count: failing.length, named: failing.slice(0, maxNamed) };
}
