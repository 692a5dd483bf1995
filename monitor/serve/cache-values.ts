import { type CacheState, isPolledLocally } from '../health/cache-state.ts';
import { currentVitals } from './cache-statuses.ts';
import type { Served } from './served.ts';
import { ownCapacityKbps, reportedKbps } from './totals.ts';

/** The current measurements of a cache, whichever monitor polls it. A value is null if it is unknown. */
export interface ShownValues {
  readonly loadAverage: number | null;
  readonly kbps: number | null;
  /** The speed of the monitored interfaces, or 0 if it is unknown. It outlasts failed polls. */
  readonly capacityKbps: number;
}

export function shownValues(served: Served, state: CacheState): ShownValues {
  const vitals = currentVitals(state);
  return {
    loadAverage: vitals?.loadAverage ?? null,
    kbps: isPolledLocally(state) ? (vitals?.kbpsOut ?? null) : reportedKbps(served, state),
    capacityKbps: ownCapacityKbps(state) || served.statistics.traffic.of(state.monitored.name).monitoredKbps,
  };
}
