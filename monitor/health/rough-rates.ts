import type { PollingRules } from './cache-inputs.ts';
import type { CacheState } from './cache-state.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { passesAllChecks } from './verdict.ts';

/** Returns true if the rates are still so uncertain that the cache may be over a limit. */
export function mayBeFull(cache: MonitoredCache, { health, stat }: CacheState['polls']): boolean {
  const vitals = health.vitals ?? stat.vitals;
  if (vitals === null || vitals.interfaces.length === 0) return false;
  const { uncertainty } = vitals.traffic;
  if (uncertainty === 1) return false;
  const highest = <One extends { kbpsOut: number }>(one: One): One => ({
    ...one,
    kbpsOut: Math.max(1, one.kbpsOut) * uncertainty,
  });
  const worst = { ...highest(vitals), interfaces: vitals.interfaces.map(highest) };
  return !passesAllChecks(
    { ...cache, status: 'REPORTED' },
    { kind: 'vitals', vitals: worst, notAvailable: false, rawViolation: null, queryTimeMs: 0 },
  );
}

/** A cache near its limit must not delay the start for longer than this many polls. */
const MAX_ROUGH_POLLS = 6;

/** In legacy mode, a starting monitor's rough rates would bring a full cache back on all its peers. */
export function mayMissOverload(
  { monitored, polls, verdict }: CacheState,
  { isShared, hasAskedPeers, isFullOnPeer }: PollingRules,
): boolean {
  if (isShared || verdict?.isAvailable !== true || polls.health.goodPolls > MAX_ROUGH_POLLS) return false;
  return (!hasAskedPeers() || isFullOnPeer(monitored.name)) && mayBeFull(monitored, polls);
}
