import { finish, inBatches, oneStep, type Work } from '../../common/work.ts';
import type { CacheState } from '../health/cache-state.ts';
import { int64 } from '../stats/go-numbers.ts';
import { newestVitals } from './cache-statuses.ts';
import type { Served } from './served.ts';

/** Values that the routes of the Go monitor and those of the web UI share, so that both show the same. */
export interface SharedFigures {
  readonly isAvailable: (state: CacheState) => boolean;
  readonly capacityOf: (state: CacheState) => number;
  readonly bandwidthKbps: () => string | Work<string>;
  readonly capacityKbps: () => string | Work<string>;
}

export function sharedFigures({ states, combined, statistics, settings }: Served) {
  const countsStatistics = (): boolean => settings().monitor.statPolling;
  return {
    isAvailable: ({ subject }: CacheState): boolean => combined.get(subject.name)?.isAvailable ?? false,
    // Stat polls measure the capacity better. Without them, the health polls have to do.
    capacityOf: ({ subject, capacityKbps: byHealth }: CacheState): number =>
      countsStatistics() ? statistics.traffic.capacityKbps(subject.name) : byHealth,
    bandwidthKbps: (): Work<string> =>
      countsStatistics()
        ? oneStep(() => statistics.traffic.totalKbps.toFixed(6))
        : bandwidthInSteps(states.sorted),
    capacityKbps: (): Work<string> =>
      countsStatistics()
        ? oneStep(() => String(int64(statistics.traffic.totalCapacityKbps)))
        : capacityInSteps(states.sorted),
  } satisfies SharedFigures;
}

/** Bandwidth and capacity of all caches together. */
export function* totalsOf(figures: SharedFigures): Work<{ kbps: number; capacityKbps: number }> {
  return {
    kbps: yield* numberOf(figures.bandwidthKbps()),
    capacityKbps: yield* numberOf(figures.capacityKbps()),
  };
}

function* numberOf(figure: string | Work<string>): Work<number> {
  return Number(typeof figure === 'string' ? figure : yield* figure);
}

/** Outgoing traffic that other monitors report for a cache; null: they report none. */
export function kbpsElsewhere({ statistics }: Served, { subject }: CacheState): number | null {
  const { isReporting, outBytesPerSecond } = statistics.traffic.of(subject.name);
  return isReporting ? outBytesPerSecond / 125 : null;
}

/** `/api/cache-count`: reference 9.15. */
export const cacheCount = (caches: readonly CacheState[]): string => String(caches.length);

/** `/api/cache-available-count`. */
export const availableCount = (caches: readonly CacheState[]): string =>
  String(caches.filter(({ verdict }) => verdict?.isAvailable ?? false).length);

/** `/api/cache-down-count`: REPORTED caches that are not available. */
export const downCount = (caches: readonly CacheState[]): string =>
  String(
    caches.filter(({ subject, verdict }) => subject.status === 'REPORTED' && !(verdict?.isAvailable ?? false))
      .length,
  );

/** `/api/bandwidth-kbps`: outgoing traffic of the caches that answer, with six decimals. */
export const bandwidthKbps = (caches: readonly CacheState[]): string => finish(bandwidthInSteps(caches));

export function* bandwidthInSteps(caches: readonly CacheState[]): Work<string> {
  return (yield* summed(caches, (state) => newestVitals(state)?.kbpsOut ?? 0)).toFixed(6);
}

/** `/api/bandwidth-capacity-kbps`. */
export const capacityKbps = (caches: readonly CacheState[]): string => finish(capacityInSteps(caches));

export function* capacityInSteps(caches: readonly CacheState[]): Work<string> {
  return String(int64(yield* summed(caches, (state) => state.capacityKbps)));
}

function* summed(caches: readonly CacheState[], amountOf: (state: CacheState) => number): Work<number> {
  let total = 0;
  yield* inBatches(caches, (batch) => {
    total = batch.reduce((sum, state) => sum + amountOf(state), total);
  });
  return total;
}
