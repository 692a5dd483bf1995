import type { CacheName } from '../../common/ids.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';

/** Returns a snapshot with the statuses that other monitors have reported. */
export function withOtherStatuses(snapshot: Snapshot, statuses: ReadonlyMap<CacheName, string>): Snapshot {
  if (statuses.size === 0) return snapshot;
  const caches = new Map(snapshot.monitoring.caches);
  for (const [name, status] of statuses) {
    const server = caches.get(name);
    if (server !== undefined) caches.set(name, { ...server, status });
  }
  return { ...snapshot, monitoring: { ...snapshot.monitoring, caches } };
}
