/** Finds caches that are available over only one of their IP families. */
import type { Family, PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import { hasOwnVerdict } from '../health/cache-state.ts';
import { isUpOver } from '../health/family-events.ts';
import { isPolledOver } from '../health/monitored-cache.ts';
import type { CacheView } from './cache-view.ts';
import type { CombinedCache, CombinedStates } from './combined-states.ts';

/** Returns true if a cache is available, but not over this family, which it has and which is polled. */
export function isFamilyDown(
  cache: CombinedCache | undefined,
  family: Family,
  protocol: PollingProtocol,
): boolean {
  if (cache?.served?.isAvailable !== true || isUpOver(cache.served, family)) return false;
  return isPolledOver(cache.monitored, family, protocol);
}

/**
 * Returns the IP family over which all available caches of this monitor are down, or null. The cause is almost
 * always the monitor's network, and the effect is that routers give clients no addresses of that family.
 */
export function lostFamily(
  caches: readonly CacheView[],
  combined: Pick<CombinedStates, 'get'>,
  protocol: PollingProtocol,
): Family | null {
  const isLost = (family: Family): boolean => {
    let isAnyDown = false;
    for (const state of caches) {
      // Caches that this monitor does not poll over the family, or that are dead, would hide its loss.
      if (!hasOwnVerdict(state) || !state.monitored[family === 'ipv4' ? 'hasIpv4' : 'hasIpv6']) continue;
      const cache = combined.get(state.monitored.name);
      if (cache?.isAvailable !== true) continue;
      if (!isFamilyDown(cache, family, protocol)) return false;
      isAnyDown = true;
    }
    return isAnyDown;
  };
  return (['ipv6', 'ipv4'] as const).find(isLost) ?? null;
}
