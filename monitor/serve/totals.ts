import { finish, inBatches, oneStep, type Work } from '../../common/work.ts';
import type { CacheState } from '../health/cache-state.ts';
import { int64 } from '../health/go-numbers.ts';
import { currentVitals } from './cache-statuses.ts';
import type { Served } from './served.ts';

/** Values shared by the Go monitor's routes and those of the web UI, so that both show the same. */
export interface SharedValues {
  readonly isAvailable: (state: CacheState) => boolean;
  readonly capacityOf: (state: CacheState) => number;
  readonly bandwidthKbps: () => string | Work<string>;
  readonly capacityKbps: () => string | Work<string>;
}

export function sharedValues({ states, combined, statistics, settings }: Served) {
  const hasStatPolling = (): boolean => settings().monitor.statPolling;
  return {
    isAvailable: ({ monitored }: CacheState): boolean => combined.get(monitored.name)?.isAvailable ?? false,
    // Stat polls measure the capacity better. Health polls are the fallback.
    capacityOf: ({ monitored, capacityKbps: byHealth }: CacheState): number =>
      hasStatPolling() ? statistics.traffic.capacityKbps(monitored.name) : byHealth,
    bandwidthKbps: (): Work<string> =>
      hasStatPolling()
        ? oneStep(() => statistics.traffic.totalKbps.toFixed(6))
        : bandwidthInSteps(states.sorted),
    capacityKbps: (): Work<string> =>
      hasStatPolling()
        ? oneStep(() => String(int64(statistics.traffic.totalCapacityKbps)))
        : capacityInSteps(states.sorted),
  } satisfies SharedValues;
}

/** Returns the total bandwidth and capacity of all caches. */
export function* totalsOf(values: SharedValues): Work<{ kbps: number; capacityKbps: number }> {
  return {
    kbps: yield* numberOf(values.bandwidthKbps()),
    capacityKbps: yield* numberOf(values.capacityKbps()),
  };
}

function* numberOf(value: string | Work<string>): Work<number> {
  return Number(typeof value === 'string' ? value : yield* value);
}

/** Returns the outgoing traffic that other monitors report for a cache, or null if they report none. */
export function reportedKbps({ statistics }: Served, { monitored }: CacheState): number | null {
  const { isReporting, outBytesPerSecond } = statistics.traffic.of(monitored.name);
  return isReporting ? outBytesPerSecond / 125 : null;
}

/** `/api/cache-count`. */
export const cacheCount = (caches: readonly CacheState[]): string => String(caches.length);

/** `/api/cache-available-count`. */
export const availableCount = (caches: readonly CacheState[]): string =>
  String(caches.filter(({ verdict }) => verdict?.isAvailable ?? false).length);

/** `/api/cache-down-count`: REPORTED caches that are not available. */
export const downCount = (caches: readonly CacheState[]): string =>
  String(
    caches.filter(
      ({ monitored, verdict }) => monitored.status === 'REPORTED' && !(verdict?.isAvailable ?? false),
    ).length,
  );

/** `/api/bandwidth-kbps`: outgoing traffic of the caches that respond, with six decimals. */
export const bandwidthKbps = (caches: readonly CacheState[]): string => finish(bandwidthInSteps(caches));

function* bandwidthInSteps(caches: readonly CacheState[]): Work<string> {
  return (yield* summed(caches, (state) => currentVitals(state)?.kbpsOut ?? 0)).toFixed(6);
}

/** `/api/bandwidth-capacity-kbps`. */
export const capacityKbps = (caches: readonly CacheState[]): string => finish(capacityInSteps(caches));

function* capacityInSteps(caches: readonly CacheState[]): Work<string> {
  return String(int64(yield* summed(caches, (state) => state.capacityKbps)));
}

function* summed(caches: readonly CacheState[], amountOf: (state: CacheState) => number): Work<number> {
  let total = 0;
  yield* inBatches(caches, (batch) => {
    total = batch.reduce((sum, state) => sum + amountOf(state), total);
  });
  return total;
}
