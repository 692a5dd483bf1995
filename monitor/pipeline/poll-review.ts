import type { SecondOpinion } from '../health/cause.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { PollResult } from '../poll/cache-poller.ts';
import type { CachePlan, PollShares } from './cache-plan.ts';

/** Checks whether a failed poll was caused by the cache or by this monitor's network. */
export interface PollReview {
  /** True if a refused connection counts only when it is refused twice. */
  readonly retriesRefusals: boolean;
  /** @param isPolling returns true while any poll is running */
  apply(plan: CachePlan, shares: PollShares, isPolling: () => boolean): void;
  review(poll: ParsedPoll, result: PollResult): ReviewResult;
}

/**
 * Whether a poll counts now, never, or once other groups have tried to reach the cache. The promise has null if
 * none of them could try. It stays pending if the cache answers this monitor again first.
 */
export type ReviewResult = 'count' | 'ignore' | Promise<SecondOpinion | null>;
