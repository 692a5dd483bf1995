import type { CacheView } from '../peers/cache-view.ts';

/** Caches of one cachegroup that this monitor cannot reach, while the group `upFrom` can. */
export interface LostPath {
  readonly cachegroup: string;
  readonly upFrom: string;
  caches: number;
}

/** Counts only this monitor's own polls, not the reports of others. */
export function findLostPaths(caches: readonly CacheView[]): readonly LostPath[] {
  const paths = new Map<string, LostPath>();
  caches.forEach(({ upFrom: groups, monitored }) => {
    const upFrom = groups.ipv4 ?? groups.ipv6;
    if (upFrom === null) return;
    const { cachegroup } = monitored.server;
    const key = JSON.stringify([cachegroup, upFrom]);
    paths.getOrInsert(key, { cachegroup, upFrom, caches: 0 }).caches++;
  });
  return [...paths.values()];
}
