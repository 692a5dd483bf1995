import { int64 } from '../health/go-numbers.ts';
import { monitoredCapacityKbps } from '../health/vitals.ts';
import type { CacheView } from '../peers/cache-view.ts';
import { currentVitals } from './cache-statuses.ts';
import type { Served } from './served.ts';

/** Values for the Go monitor's routes and for those of the web UI. */
export type SharedValues = ReturnType<typeof sharedValues>;

/**
 * On Go's routes, the capacity of a cache is the speed of its fastest interface. Everywhere else it is that of
 * the monitored interfaces, which are also the ones whose traffic is counted. Totals use the fastest one for a
 * cache that has none.
 */
export function sharedValues({ views, combined, statistics, settings }: Served) {
  const hasStatPolling = (): boolean => settings().monitor.statPolling;
  const { traffic } = statistics;
  const fastestKbps = ({ monitored }: CacheView): number => traffic.capacityKbps(monitored.name);
  return {
    isAvailable: ({ monitored }: CacheView): boolean => combined.get(monitored.name)?.isAvailable ?? false,
    bandwidthKbps: (): string =>
      hasStatPolling() ? traffic.totalKbps.toFixed(6) : bandwidthKbps(views.sorted),
    capacityKbps: (): number =>
      hasStatPolling()
        ? traffic.totalMonitoredKbps + sum(views.sorted.filter(isUnmonitored), fastestKbps)
        : sum(views.sorted, ownCapacityKbps),
    goCapacityKbps: (): string =>
      hasStatPolling() ? String(int64(traffic.totalCapacityKbps)) : capacityKbps(views.sorted),
  };
}

const isUnmonitored = ({ monitored }: CacheView): boolean => monitored.monitoredInterfaces.length === 0;

/** Returns a cache's part of a total capacity, from the last successful poll, or 0 if it is unknown. */
export const ownCapacityKbps = (state: CacheView): number =>
  isUnmonitored(state) ? state.polls.capacityKbps : monitoredCapacityKbps(state.polls.health.vitals);

/** Returns the outgoing traffic that other monitors report for a cache, or null if they report none. */
export function reportedKbps({ statistics }: Served, { monitored }: CacheView): number | null {
  const { isReporting, outBytesPerSecond } = statistics.traffic.of(monitored.name);
  return isReporting ? outBytesPerSecond / 125 : null;
}

/** `/api/cache-count`. */
export const cacheCount = (caches: readonly CacheView[]): string => String(caches.length);

/** `/api/cache-available-count`. */
export const availableCount = (caches: readonly CacheView[]): string =>
  String(caches.filter(({ verdict }) => verdict?.isAvailable ?? false).length);

/** `/api/cache-down-count`: REPORTED caches that are not available. */
export const downCount = (caches: readonly CacheView[]): string =>
  String(
    caches.filter(
      ({ monitored, verdict }) => monitored.status === 'REPORTED' && !(verdict?.isAvailable ?? false),
    ).length,
  );

/** `/api/bandwidth-kbps`: outgoing traffic of the caches that respond, with six decimals. */
export const bandwidthKbps = (caches: readonly CacheView[]): string =>
  sum(caches, (state) => currentVitals(state)?.kbpsOut ?? 0).toFixed(6);

/** `/api/bandwidth-capacity-kbps`. */
export const capacityKbps = (caches: readonly CacheView[]): string =>
  String(int64(sum(caches, (state) => state.polls.capacityKbps)));

const sum = (caches: readonly CacheView[], amountOf: (state: CacheView) => number): number =>
  caches.reduce((total, state) => total + amountOf(state), 0);
