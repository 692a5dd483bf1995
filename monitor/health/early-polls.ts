/** Decides when a cache is polled before its regular time. */
import type { CacheState } from './cache-state.ts';
import { isProtected } from './damping.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { despiteOverload } from './overload.ts';
import type { ParsedPoll } from './parsed-poll.ts';
import { hasLostFamily, type Verdict } from './verdict.ts';

/**
 * Returns true if the other IP family should be polled now: a dead cache stays up until both have failed (D152).
 * With protection, this includes a cache that is kept available, is ejected, or asks not to be used.
 */
export function needsOtherFamily(
  { outcome }: ParsedPoll,
  before: Verdict | null,
  state: CacheState,
): boolean {
  const { monitored, firstHand } = state;
  const verdict = firstHand ?? state.verdict;
  // In distributed mode, `OwnPolls` chooses the next poll after a failure.
  if (verdict === before || (firstHand !== null && outcome.kind === 'error')) return false;
  if (!isProtected(monitored)) return outcome.kind === 'error' && hasLostFamily(before, verdict);
  return hasLostFamily(
    before && despiteOverload(before, monitored),
    verdict && despiteOverload(verdict, monitored),
  );
}

/** Returns the time from an undecided poll to the next. The polls span most of an interval, to outlast a short fault. */
export function retryDelayMs(
  { protection }: MonitoredCache,
  intervalMs: number,
  pollDurationMs: number,
): number {
  const { fall = 1, rise = 1 } = protection ?? {};
  return Math.max(0, intervalMs / (Math.max(fall, rise) + 1) - pollDurationMs);
}
