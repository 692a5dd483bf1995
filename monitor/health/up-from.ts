import type { CacheState } from './cache-state.ts';

/** The text of a verdict that names both groups; monitors of other groups get only this. */
const UP_FROM = /^REPORTED - down from .+?, up from (.+?): /;

/**
 * The group that reaches a cache and sees it healthy, while the monitors that poll it cannot reach it; null:
 * they can, or no group can. Clients still use the cache, but a network path has to be fixed.
 */
export function upFromOf({ upFrom, verdict }: CacheState): string | null {
  return upFrom.ipv4 ?? upFrom.ipv6 ?? UP_FROM.exec(verdict?.status ?? '')?.[1] ?? null;
}
