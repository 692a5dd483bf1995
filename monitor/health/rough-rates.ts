import type { Others } from './cache-inputs.ts';
import type { CacheState } from './cache-state.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { isBandwidthStat } from './thresholds.ts';
import { passesAllChecks } from './verdict.ts';
import type { Vitals } from './vitals.ts';

export const hasBandwidthLimit = ({ computedThresholds, monitoredInterfaces }: MonitoredCache): boolean =>
  computedThresholds.some(({ stat }) => isBandwidthStat(stat)) ||
  monitoredInterfaces.some(({ maxBandwidth }) => maxBandwidth !== null);

/** Returns true if the rates are still so uncertain that the cache may be over a limit. */
export function mayBeFull(cache: MonitoredCache, { health, stat }: CacheState['polls']): boolean {
  const vitals = health.vitals ?? stat.vitals;
  if (vitals === null || vitals.interfaces.length === 0) return false;
  const { uncertainty } = vitals.traffic;
  return uncertainty !== 1 && failsAt(cache, vitals, uncertainty);
}

/** Returns true if the cache would be over a limit with `factor` times its traffic. */
function failsAt(cache: MonitoredCache, vitals: Vitals, factor: number): boolean {
  const highest = <One extends { kbpsOut: number }>(one: One): One => ({
    ...one,
    kbpsOut: Math.max(1, one.kbpsOut) * factor,
  });
  const worst = { ...highest(vitals), interfaces: vitals.interfaces.map(highest) };
  return !passesAllChecks(
    { ...cache, status: 'REPORTED' },
    { kind: 'vitals', vitals: worst, notAvailable: false, rawViolation: null, queryTimeMs: 0 },
  );
}

/** A cache near its limit must not delay the start for longer than this many polls. */
const MAX_ROUGH_POLLS = 6;

/** Returns true if a cache needs more polls after a start, because it is up only by rates that are still rough. */
export function mayMissOverload({ monitored, polls, own }: CacheState, others: Others): boolean {
  const { health, stat } = polls;
  if (own?.isAvailable !== true) return false;
  // Counters that move in steps make every monitor's first rates rough. They settle within 24 s.
  if (health.isAnswering && health.vitals?.traffic.hasSteps) return mayBeFull(monitored, polls);
  // Stat polls may have a rate first, but verdicts do not use it. It is half the traffic if it lacks a step.
  const isStatFirst = health.goodPolls === 1 && stat.goodPolls <= MAX_ROUGH_POLLS;
  if (isStatFirst && stat.vitals !== null && failsAt(monitored, stat.vitals, 2)) return true;
  if (others.isShared || health.goodPolls > MAX_ROUGH_POLLS) return false;
  // In legacy mode, this monitor would bring a full cache back on all its peers.
  return (!others.hasAsked || others.isFullOnPeer(monitored.name)) && mayBeFull(monitored, polls);
}
