/** Decides between the health polls and the stat polls of a cache. */
import type { CacheState } from './cache-state.ts';
import type { PollResults } from './local-polls.ts';
import type { PollerName } from './parsed-poll.ts';
import { timesOf } from './thresholds.ts';
import { type PollEvaluation, passesAllChecks } from './verdict.ts';

/** Stat polls decide on their own once this many have run without a health poll in between (D138). */
const MAX_STAT_POLLS_WITHOUT_HEALTH = 10;

/**
 * Replaces the load that a stat poll measured with that of the last good health poll. The two pollers average
 * over different periods, so a cache near a threshold would otherwise flap between their results.
 */
export function withHealthVitals(
  polls: PollResults,
  poller: PollerName,
  evaluation: PollEvaluation,
): PollEvaluation {
  const { isAnswering, vitals } = polls.health;
  if (poller === 'health' || evaluation.kind === 'error' || vitals === null) return evaluation;
  if (!isAnswering || isHealthPollStale(polls)) return evaluation;
  return { ...evaluation, vitals, ...timesOf(polls.health) };
}

/**
 * Returns true if a stat poll must not change the verdict, because health polls decide. Stat responses are
 * large and can time out on a healthy cache, which would make it flap. Problems in the payload still count.
 */
export function defersToHealthPolls(
  { monitored, polls }: Pick<CacheState, 'monitored' | 'polls'>,
  poller: PollerName,
  evaluation: PollEvaluation,
): boolean {
  if (poller === 'health' || polls.health.last === null) return false;
  if (evaluation.kind === 'vitals' && (evaluation.notAvailable || evaluation.rawViolation !== null))
    return false;
  if (!passesAllChecks(monitored, evaluation))
    return polls.stat.failures < MAX_STAT_POLLS_WITHOUT_HEALTH || !isHealthPollStale(polls);
  // A good stat poll may undo one failed health poll. Undoing repeated failures would make the cache flap.
  return polls.health.failures > 1 && !polls.health.isAnswering && !isHealthPollStale(polls);
}

/** Returns true if many stat polls have run since the last health poll, which suggests a wrong interval. */
const isHealthPollStale = ({ health, stat }: PollResults): boolean =>
  health.last !== null &&
  stat.last !== null &&
  stat.spanMs > 0 &&
  health.last.endMs < stat.last.endMs - MAX_STAT_POLLS_WITHOUT_HEALTH * stat.spanMs;
