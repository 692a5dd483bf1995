import { finish, inBatches, type Work } from '../../common/work.ts';
import type { CacheState } from '../health/cache-state.ts';
import { int64 } from '../stats/go-numbers.ts';
import { newestVitals } from './newest-vitals.ts';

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
