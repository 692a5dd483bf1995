import type { RemotePollResult } from '../../api/monitor-routes.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import { reasonText } from '../../health/status-text.ts';
import { checkPoll, isGood, type PollEvaluation } from '../../health/verdict.ts';
import type { PollResult } from '../../poll/cache-poller.ts';
import { isNetworkFailure } from '../../poll/fetch-failure.ts';

/** Returns the result of a poll for `/api/second-opinion`. */
export function answerFor(
  monitored: MonitoredCache,
  evaluation: PollEvaluation,
  outcome: PollResult['outcome'],
): RemotePollResult {
  if (outcome.kind === 'failure')
    return { isReached: !isNetworkFailure(outcome.failure), isHealthy: false, reason: outcome.failure.text };
  const cause = checkPoll(monitored, evaluation);
  return { isReached: true, isHealthy: isGood(cause), reason: reasonText(cause) };
}
