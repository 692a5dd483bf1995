import { limitKbpsOf } from '../fleet/values/traffic-limit.ts';
import type { Condition } from '../ui/cache-types.ts';
import { type CdnLoad, cdnLoadOf, type MeasuredCache } from '../ui/page/capacity.ts';
import { shownValues } from './cache-values.ts';
import type { Served } from './served.ts';

/** How full the whole CDN is. */
export interface Usage extends CdnLoad {
  /** The traffic of all caches. */
  readonly kbps: number;
  /** The link speed of all caches. */
  readonly capacityKbps: number;
  /** The link speed of the caches that routers may use. */
  readonly availableCapacityKbps: number;
}

export function usageOf(served: Served): Usage {
  const sums = { kbps: 0, capacityKbps: 0, availableCapacityKbps: 0 };
  const caches: MeasuredCache[] = [];
  for (const { state, isAvailable } of served.combined.sorted) {
    const values = shownValues(served, state);
    const { kbps, capacityKbps } = values;
    sums.kbps += kbps ?? 0;
    sums.capacityKbps += capacityKbps;
    if (isAvailable) sums.availableCapacityKbps += capacityKbps;
    const { cachegroup, type, status } = state.monitored.server;
    const condition = conditionOf(isAvailable, status, state.verdict !== null);
    caches.push({
      cachegroup,
      type,
      condition,
      kbps,
      capacityKbps,
      limitKbps: limitKbpsOf(state.monitored, values),
    });
  }
  return { ...sums, ...cdnLoadOf(caches) };
}

function conditionOf(isAvailable: boolean, status: string, hasVerdict: boolean): Condition {
  if (isAvailable) return 'available';
  if (status !== 'REPORTED' && status !== 'ONLINE') return 'out';
  return hasVerdict ? 'down' : 'waiting';
}
