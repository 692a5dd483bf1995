import type { Usage } from '../api/web-ui-routes.ts';
import { limitKbpsOf } from '../fleet/values/traffic-limit.ts';
import { cdnLoadOf, loadsByCachegroup, type MeasuredCache, NEARLY_FULL, useOf } from '../ui/page/capacity.ts';
import type { Condition } from '../ui/page/types.ts';
import { shownValues } from './cache-values.ts';
import type { Served } from './served.ts';

export function usageOf(served: Served): Usage {
  const { sums, caches } = measure(served);
  return { ...sums, ...cdnLoadOf(caches) };
}

/** Returns the use of each cachegroup that is at least nearly full. It counts again only if `usage` names too few. */
export function fullCachegroupsOf(served: Served, { full }: Usage): ReadonlyMap<string, number> {
  const uses =
    full.count === full.first.length
      ? full.first
      : loadsByCachegroup(measure(served).caches).map((load) => ({ name: load.name, use: useOf(load) ?? 0 }));
  return new Map(uses.filter(({ use }) => use >= NEARLY_FULL).map(({ name, use }) => [name, use]));
}

function measure(served: Served) {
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
  return { sums, caches };
}

function conditionOf(isAvailable: boolean, status: string, hasVerdict: boolean): Condition {
  if (isAvailable) return 'available';
  if (status !== 'REPORTED' && status !== 'ONLINE') return 'out';
  return hasVerdict ? 'down' : 'waiting';
}
