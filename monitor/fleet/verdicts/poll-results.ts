/** Turns this monitor's polls and second opinions into the results that it reports. */

import type { PollingProtocol } from '../../../common/snapshot/polling-protocols.ts';
import type { CacheState } from '../../health/cache-state.ts';
import type { Measurement, PollError } from '../../health/cause.ts';
import { isProtected, protectedVerdict } from '../../health/damping.ts';
import { problem } from '../../health/explanation.ts';
import { isUpOver } from '../../health/family-events.ts';
import { described } from '../../health/findings.ts';
import { isActive, isEjected } from '../../health/hold.ts';
import { lastEvaluation } from '../../health/local-polls.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import { withOverload } from '../../health/overload.ts';
import { shortError } from '../../health/parse-status-text.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import type { Response } from '../../health/response.ts';
import { mayBeFull } from '../../health/rough-rates.ts';
import { isSlowPoll } from '../../health/slow-polls.ts';
import { UNMEASURED } from '../../health/status-text.ts';
import {
  checkPoll,
  isGood,
  judge,
  type PollEvaluation,
  type Verdict,
  verdictAfter,
} from '../../health/verdict.ts';
import type { Address } from './address.ts';
import type { Finding, ScheduledPoll } from './messages.ts';
import type { Observation } from './observation.ts';
import type { ResultRules } from './verdicts-config.ts';

type Result = Pick<Observation, 'result' | 'verdict'>;

/**
 * Returns the input for a poll that `CacheStates` has recorded.
 *
 * @param previous the verdict of this monitor's last observation of that address
 */
export const scheduledPoll = (
  state: CacheState,
  poll: ParsedPoll,
  response: Response,
  previous: Verdict | null,
  rules: ResultRules,
): ScheduledPoll => ({
  cache: poll.cache,
  family: poll.family,
  poller: poll.poller,
  response,
  durationMs: poll.durationMs,
  endMs: poll.monotonicMs,
  handshakeMs: poll.handshakeMs,
  isUsable: poll.outcome.kind === 'sample',
  showsReach: showsReach(state.monitored, poll),
  finding: poll.poller === 'health' ? findingOf(state, poll, previous, rules) : null,
});

/** Returns true if a poll shows that the path to the cache is good enough. */
const showsReach = (
  cache: MonitoredCache,
  { outcome, durationMs, pathMs = 0, serviceTimeMs }: ParsedPoll,
): boolean =>
  outcome.kind === 'sample' && !isSlowPoll(cache, { queryTimeMs: durationMs - pathMs, serviceTimeMs });

function findingOf(
  state: CacheState,
  poll: ParsedPoll,
  previous: Verdict | null,
  { pollingProtocol, missingFamily, hasStatPolls }: ResultRules,
): Finding | null {
  const { family, outcome, endMs } = poll;
  const verdict = verdictInService(state, poll, previous, pollingProtocol);
  if (state.decisiveMs !== poll.monotonicMs || verdict === null) return null;
  const isHealthy = isUpOver(verdict, family);
  // A short gap in the payloads leaves the cache healthy.
  if (outcome.kind === 'error' && family !== missingFamily && !isHealthy)
    return { ...failure(state, { ...outcome, family, endMs }, verdict, pollingProtocol), lastPollMs: endMs };
  return {
    result: isHealthy ? 'healthy' : 'unhealthy',
    verdict,
    lacks: isHealthy ? missingMeasurements(state, hasStatPolls) : undefined,
    lastPollMs: state.lastPollMs,
    errorShare: state.polls.errors?.share ?? undefined,
  };
}

function missingMeasurements({ monitored, polls }: CacheState, hasStatPolls: boolean): Observation['lacks'] {
  const lacks: Measurement[] = [];
  if (mayBeFull(monitored, polls)) lacks.push('rates');
  if (hasStatPolls && monitored.rawThresholds.length > 0 && !polls.stat.isAnswering && !polls.lacksStatPolls)
    lacks.push('statistics');
  return lacks.length === 0 ? undefined : lacks;
}

/** A second opinion keeps the hold that the owner has reported. It leaves the other IP family as it is. */
export function opinionResult(
  { cache: { state }, family }: Address,
  evaluation: PollEvaluation,
  protocol: PollingProtocol,
  wallMs: number,
): Result {
  const { hold, decided } = state;
  const cache = { ...state.monitored, status: 'REPORTED' } as const;
  if (evaluation.kind === 'error')
    return failure({ monitored: cache, hold }, { ...evaluation, family, endMs: wallMs }, null, protocol);
  const cause = checkPoll(cache, evaluation);
  const before =
    isGood(cause) && !isActive(hold, wallMs) && decided?.isAvailable ? { ...decided, cause } : null;
  const verdict = isProtected(cache)
    ? protectedVerdict({ cache, family, cause, before }, hold, protocol, wallMs)
    : judge(cache, family, evaluation, before, protocol);
  return { result: isUpOver(verdict, family) ? 'healthy' : 'unhealthy', verdict };
}

/** Its text is only the error, and over which families a minimum may keep an unmeasured cache. */
function failure(
  { monitored, hold }: Pick<CacheState, 'monitored' | 'hold'>,
  { family, endMs, reason, isServing, isTooSlow, isDenied }: Pick<ParsedPoll, 'family' | 'endMs'> & PollError,
  previous: Verdict | null,
  protocol: PollingProtocol,
): Result {
  const isUnmeasured = isServing === true && !isEjected(hold, endMs);
  const text = isUnmeasured ? reason : reason.replace(UNMEASURED, '');
  const overload = isUnmeasured ? 'unmeasured' : undefined;
  const cause = described(text, { overload, isTooSlow, isDenied }, problem(shortError(text)));
  const verdict = verdictAfter(monitored, family, false, cause, previous, protocol);
  if (!isProtected(monitored) || !isUnmeasured) return { result: 'failed', verdict };
  const serving = verdictAfter(monitored, family, true, cause, null, protocol);
  return { result: 'failed', verdict: withOverload(verdict, cause, serving, monitored) };
}

/** Returns the verdict that a cache would have with the status REPORTED. A reader may have a newer status. */
function verdictInService(
  { monitored, own, polls }: CacheState,
  { family, outcome }: ParsedPoll,
  previous: Verdict | null,
  protocol: PollingProtocol,
): Verdict | null {
  if (monitored.status === 'REPORTED') return own;
  const notAvailable = outcome.kind === 'sample' && outcome.sample.notAvailable;
  const evaluation = { ...lastEvaluation(polls), notAvailable, rawViolation: polls.rawViolation };
  return judge({ ...monitored, status: 'REPORTED' }, family, evaluation, previous, protocol);
}
