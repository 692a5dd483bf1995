/** Decides which early poll follows a health poll that has been recorded. `CachePoller` sends it. */
import type { CacheState } from '../health/cache-state.ts';
import { isProtected } from '../health/damping.ts';
import { despiteOverload } from '../health/overload.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import { hasLostFamily, type Verdict } from '../health/verdict.ts';
import type { FollowUp } from '../poll/wanted-polls.ts';

/**
 * @param before the own verdict before the poll
 * @param isShared true if the state machine chooses the next poll after a failure
 */
export function followUpOf(
  state: CacheState,
  poll: ParsedPoll,
  before: Verdict | null,
  intervalMs: number,
  isShared = false,
): FollowUp | null {
  const { undecided } = state;
  // The polls of `fall` or `rise` span most of an interval, to outlast a short fault.
  if (undecided !== null) {
    const afterMs = intervalMs / (undecided.polls + 1) - poll.durationMs;
    return { afterMs, family: undecided.family, isSpaced: true };
  }
  if (isShared && poll.outcome.kind === 'error') return null;
  return needsOtherFamily(poll, before, state) ? { afterMs: 0, family: null } : null;
}

/**
 * Returns true if the other IP family should be polled now: a dead cache stays up until both have failed (D152).
 * With protection, this includes a cache that is kept available, is ejected, or asks not to be used.
 */
function needsOtherFamily({ outcome }: ParsedPoll, before: Verdict | null, state: CacheState): boolean {
  const { monitored, own: verdict } = state;
  if (verdict === before) return false;
  if (!isProtected(monitored)) return outcome.kind === 'error' && hasLostFamily(before, verdict);
  return hasLostFamily(
    before && despiteOverload(before, monitored),
    verdict && despiteOverload(verdict, monitored),
  );
}
