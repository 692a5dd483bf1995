/** What a simulated monitor gets from Traffic Ops. */
import { cachegroupName } from '../../../common/ids.ts';
import type { Snapshot } from '../../../common/traffic-ops/monitoring.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import { monitoredCache, serverOf } from '../../health/testing/builders.ts';
import type { SimulatedSnapshot, World } from './world.ts';

/** Returns the parts of a snapshot that verdicts need. */
export function snapshotOf({ caches }: World, { date, statuses }: SimulatedSnapshot): Snapshot {
  const servers = caches
    .filter(({ name }) => statuses.get(name) !== 'missing')
    .map(({ name, cachegroup }) =>
      serverOf({ name, cachegroup: cachegroupName(cachegroup), status: statuses.get(name) ?? 'REPORTED' }),
    );
  const monitoring = { caches: new Map(servers.map((one) => [one.name, one])) };
  return { crConfig: { stats: { date } }, monitoring } as unknown as Snapshot;
}

export const monitoredCachesOf = (
  { families, protection }: World,
  { monitoring }: Snapshot,
): MonitoredCache[] =>
  [...monitoring.caches.values()].map((server) =>
    monitoredCache({
      name: server.name,
      server,
      status: server.status as 'REPORTED',
      hasIpv6: families.includes('ipv6'),
      computedThresholds: [{ stat: 'loadavg', comparator: '<', value: 25 }],
      ...(protection && { protection }),
    }),
  );
