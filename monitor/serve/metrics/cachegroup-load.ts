import { STEP_ITEMS, type Work } from '../../../common/work.ts';
import type { CacheState } from '../../health/cache-state.ts';
import { newestVitals } from '../newest-vitals.ts';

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
