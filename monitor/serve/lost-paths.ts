import type { CacheState } from '../health/cache-state.ts';

/** The text of a verdict that names both groups; monitors of other groups get only this. */
const UP_FROM = /^REPORTED - down from .+?, up from (.+?): /;

/**
 * The group that reaches a cache and sees it healthy, while the monitors that poll it cannot reach it; null:
 * they can, or no group can. Clients still use the cache, but a network path has to be fixed.
 */
export function upFromOf({ upFrom, verdict }: CacheState): string | null {
  return upFrom.ipv4 ?? upFrom.ipv6 ?? UP_FROM.exec(verdict?.status ?? '')?.[1] ?? null;
}

/** Caches of one cachegroup that this monitor cannot reach, while the group `upFrom` can. */
export interface LostPath {
  readonly cachegroup: string;
  readonly upFrom: string;
  caches: number;
}

/** Counts only what this monitor has found itself, not what others report. */
export function lostPathsOf(caches: readonly CacheState[]): readonly LostPath[] {
  const paths = new Map<string, LostPath>();
  caches.forEach(({ upFrom: groups, subject }) => {
    const upFrom = groups.ipv4 ?? groups.ipv6;
    if (upFrom === null) return;
    const { cachegroup } = subject.server;
    const key = JSON.stringify([cachegroup, upFrom]);
    const path = paths.get(key) ?? { cachegroup, upFrom, caches: 0 };
    paths.set(key, path);
    path.caches++;
  });
  return [...paths.values()];
}
