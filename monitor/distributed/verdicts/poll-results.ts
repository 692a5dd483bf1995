/** Turns this monitor's polls and checks into the results that it reports. */

import type { Family, PollingProtocol } from '../../../common/traffic-ops/polling-protocols.ts';
import { type CacheState, hasOwnVerdict } from '../../health/cache-state.ts';
import { isProtected, protectedVerdict } from '../../health/damping.ts';
import { isUpOver } from '../../health/family-events.ts';
import { isEjected } from '../../health/hold.ts';
import { lastEvaluation } from '../../health/local-polls.ts';
import { withOverload } from '../../health/overload.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import { UNMEASURED } from '../../health/status-text.ts';
import {
  checkPoll,
  DOWN,
  failureVerdict,
  judge,
  type PollEvaluation,
  type Verdict,
  verdictAfter,
} from '../../health/verdict.ts';
import type { Observation } from './observation.ts';
import type { Address } from './observed-cache.ts';

type Result = Pick<Observation, 'result' | 'verdict'>;

/**
 * Returns the result of a poll that `CacheStates` has recorded. Returns null if the monitor has too few polls
 * for a verdict, or for a stat poll that the health polls outweigh.
 */
export function scheduledResult(
  { cache: { state }, own }: Address,
  poll: ParsedPoll,
  {
    pollingProtocol,
    missingFamily,
  }: { readonly pollingProtocol: PollingProtocol; readonly missingFamily: Family | null },
): (Result & Pick<Observation, 'lastPollMs' | 'errorShare'>) | null {
  const { family, outcome } = poll;
  const verdict = verdictInService(state, poll, own?.verdict ?? null, pollingProtocol);
  if (state.decisiveMs !== poll.monotonicMs || verdict === null) return null;
  if (outcome.kind === 'error' && family !== missingFamily) {
    const failed = reportedFailure(state, { ...poll, ...outcome }, verdict, pollingProtocol);
    return { result: 'failed', verdict: failed, lastPollMs: poll.endMs };
  }
  if (!hasOwnVerdict(state)) return null;
  return {
    result: isUpOver(verdict, family) ? 'healthy' : 'unhealthy',
    verdict,
    lastPollMs: state.lastPollMs,
    errorShare: state.errorShare ?? undefined,
  };
}

/** A check keeps the hold that the owner has reported. */
export function checkResult(
  { cache, family }: Address,
  evaluation: PollEvaluation,
  protocol: PollingProtocol,
  wallMs: number,
): Result {
  const inService = { ...cache.state.monitored, status: 'REPORTED' } as const;
  if (evaluation.kind === 'error')
    return {
      result: 'failed',
      verdict: reportedFailure(
        { monitored: inService, hold: cache.state.hold },
        { ...evaluation, family, endMs: wallMs },
        null,
        protocol,
      ),
    };
  const cause = checkPoll(inService, evaluation);
  const verdict = isProtected(inService)
    ? protectedVerdict({ cache: inService, family, cause, before: null }, cache.state.hold, protocol, wallMs)
    : judge(inService, family, evaluation, null, protocol);
  return { result: isUpOver(verdict, family) ? 'healthy' : 'unhealthy', verdict };
}

/** Like `failureVerdict`, but its text also shows over which families a minimum may keep an unmeasured cache. */
function reportedFailure(
  { monitored, hold }: Pick<CacheState, 'monitored' | 'hold'>,
  { family, reason, endMs }: Pick<ParsedPoll, 'family' | 'endMs'> & { readonly reason: string },
  previous: Verdict | null,
  protocol: PollingProtocol,
): Verdict {
  const error = isEjected(hold, endMs) ? reason.replace(UNMEASURED, '') : reason;
  const failed = failureVerdict(monitored, family, error, previous, protocol);
  if (!isProtected(monitored) || !error.startsWith(UNMEASURED)) return failed;
  const serving = verdictAfter(monitored, family, true, failed.cause, null, protocol);
  return withOverload(failed, failed.cause, serving, monitored);
}

/** Returns the verdict that a cache would have with the status REPORTED. A reader may have a newer status. */
function verdictInService(
  { monitored, verdict, polls }: CacheState,
  { family, poller, outcome }: ParsedPoll,
  previous: Verdict | null,
  protocol: PollingProtocol,
): Verdict | null {
  if (monitored.status === 'REPORTED') return verdict ?? DOWN;
  if (poller === 'stat') return null;
  const notAvailable = outcome.kind === 'sample' && outcome.sample.notAvailable;
  const evaluation = { ...lastEvaluation(polls), notAvailable, rawViolation: polls.rawViolation };
  return judge({ ...monitored, status: 'REPORTED' }, family, evaluation, previous, protocol);
}
