import { shownValues } from '../cache-values.ts';
import type { Served } from '../served.ts';

/** How full the whole CDN is. */
export interface Usage {
  /** The traffic of all caches. */
  readonly kbps: number;
  /** The capacity of all caches. */
  readonly capacityKbps: number;
  /** The capacity of the caches that routers may use. */
  readonly availableCapacityKbps: number;
}

export function usageOf(served: Served): Usage {
  const usage = { kbps: 0, capacityKbps: 0, availableCapacityKbps: 0 };
  for (const { state, isAvailable } of served.combined.sorted) {
    const { kbps, capacityKbps } = shownValues(served, state);
    usage.kbps += kbps ?? 0;
    usage.capacityKbps += capacityKbps;
    if (isAvailable) usage.availableCapacityKbps += capacityKbps;
  }
  return usage;
}
