import {
  type CacheState,
  capacityKbpsOf,
  clientConnections,
  ownPollerState,
  type ParsedPoll,
  type PollerName,
  type PollerState,
  resultTimeMs,
} from './cache-state.ts';
import { firstRawViolation } from './thresholds.ts';
import type { Span } from './traffic-window.ts';
import { isFaultless, type PollEvaluation } from './verdict.ts';
import { vitalsOf } from './vitals.ts';

/** What the last health poll found, as far as it is still known. */
export function lastFinding({ health: { vitals, last } }: CacheState): PollEvaluation {
  if (vitals === null || last === null || last.error !== null) {
    return { kind: 'error', reason: last?.error ?? 'not polled yet' };
  }
  return {
    kind: 'vitals',
    vitals,
    notAvailable: false,
    rawViolation: null,
    queryTimeMs: Math.trunc(last.durationMs),
  };
}

/**
 * For verdicts, the rate of a full cache must be this precise: a fifth of the bandwidth that it has left with
 * the usual threshold.
 */
const SMALL_ERROR = 1 / 24;

/** Figures follow the traffic, as in the Go monitor, even if they are less precise. */
const FOR_FIGURES: Span = { polls: 1, error: 1 / 3 };

/** What a poll found. A stat poll also updates `state.rawViolation`. */
export function findingOf(state: CacheState, poll: ParsedPoll): PollEvaluation {
  const { poller, outcome, endMs, monotonicMs, durationMs, second } = poll;
  if (outcome.kind === 'error') {
    if (second === undefined) return outcome;
    return {
      ...outcome,
      second: wasOverloaded(state) ? { upFrom: null, text: OVERLOADED + second.text } : second,
    };
  }
  const { sample } = outcome;
  const timeMs = resultTimeMs(sample, endMs);
  const { monitoredInterfaces, historyPolls } = state.subject;
  const { vitals: previous, failures: missedPolls } = state[poller];
  const arrival = { timeMs, monotonicMs, durationMs, missedPolls };
  const span = poller === 'stat' ? FOR_FIGURES : { polls: historyPolls, error: SMALL_ERROR };
  const vitals = vitalsOf(sample, arrival, monitoredInterfaces, previous, span);
  // Health polls do not bring these statistics: the result of the last stat poll stays until the next (D35).
  if (poller === 'stat') state.rawViolation = firstRawViolation(state.subject.rawThresholds, sample.stats);
  return {
    kind: 'vitals',
    vitals,
    notAvailable: sample.notAvailable,
    rawViolation: state.rawViolation,
    queryTimeMs: Math.trunc(durationMs),
  };
}

/** After this many health polls, another group knows the load of a cache as well as this monitor did. */
const MEASURED_AFTER = 12;

const OVERLOADED = 'overloaded when it last answered; ';

/**
 * Whether the last answer of a cache showed an overload that other groups cannot see yet: in its bandwidth, or
 * in a statistic that only stat polls bring.
 */
function wasOverloaded({ subject, health, rawViolation }: CacheState): boolean {
  const { vitals, failures } = health;
  if (vitals === null || failures >= MEASURED_AFTER) return false;
  const finding = { kind: 'vitals', notAvailable: false, queryTimeMs: 0 } as const;
  return !isFaultless(subject, { ...finding, vitals: { ...vitals, loadAverage: 0 }, rawViolation });
}

/** After this many failed stat polls in a row, the last good one is too old to keep a cache down (D35). */
const FORGOTTEN_AFTER = 3;

/** This many of them in a row, without a health poll in between, take a cache down (D138). */
const ENOUGH_ALONE = 10;

/** Keeps what later rates and figures need of a poll. */
export function summarize(state: CacheState, poll: ParsedPoll, finding: PollEvaluation): void {
  if (poll.isOvertaken === true) return;
  const { poller, outcome, family, endMs, durationMs } = poll;
  const own = ownPollerState(state, poller);
  // From start to start, because answers may be late.
  if (own.last !== null) own.spanMs = endMs - durationMs - (own.last.endMs - own.last.durationMs);
  own.last = { endMs, durationMs, error: outcome.kind === 'error' ? outcome.reason : null };
  if (poll.isUnsent) own.last = { ...own.last, isUnsent: true };
  if (outcome.kind === 'error' || finding.kind === 'error') {
    own.failures++;
    own.isAnswering = own.failures === 1 && own.isAnswering && own.answeredOver !== family;
    if (poller === 'stat' && own.failures >= FORGOTTEN_AFTER) state.rawViolation = null;
    return;
  }
  own.failures = 0;
  own.answeredOver = family;
  own.isAnswering = true;
  own.vitals = finding.vitals;
  own.goodDurationMs = durationMs;
  own.goodPolls++;
  state.capacityKbps = capacityKbpsOf(outcome.sample) ?? state.capacityKbps;
  state.connections = clientConnections(outcome.sample) ?? state.connections;
}

/** While this monitor cannot poll, the last result stays valid for this many intervals (D153). */
const BRIDGED = 10;

/** Whether the last poll that was sent is recent enough to ignore one that could not be. */
export const isBridged = ({ last }: PollerState, nowMs: number, intervalMs: number): boolean =>
  last !== null && last.isUnsent !== true && nowMs - last.endMs < BRIDGED * intervalMs;

/** When a poll began, in ms by the steady clock. */
export const startOf = ({ monotonicMs, durationMs }: ParsedPoll): number => monotonicMs - durationMs;

/**
 * Whether a poll hung while the other poller has begun and ended one: that one knows more. But of two health
 * polls in a row, one counts: a cache whose health polls all hang must not stay up.
 */
export function isOutdated(state: CacheState, poll: ParsedPoll): boolean {
  const { poller, family } = poll;
  if (poller === 'health' && state.wasOutdated) return false;
  return state.judgedBy !== poller && startOf(poll) < state.judgedSince[family];
}

/** The time that the cache reports, if it answered; otherwise the end of the failed poll. */
export const resultTimeOf = ({ endMs }: ParsedPoll, finding: PollEvaluation): number =>
  finding.kind === 'vitals' ? finding.vitals.timeMs : endMs;

/**
 * What to judge a cache by. Health polls measure its load; a stat poll measures it over another time, and the
 * cache would go down and up with each of them. So what the last good health poll measured counts.
 */
export function judgedFinding(
  state: CacheState,
  poller: PollerName,
  finding: PollEvaluation,
): PollEvaluation {
  const { isAnswering, vitals, goodDurationMs } = state.health;
  if (poller === 'health' || finding.kind === 'error' || vitals === null) return finding;
  if (!isAnswering || isHealthOld(state)) return finding;
  return { ...finding, vitals, queryTimeMs: Math.trunc(goodDurationMs) };
}

/**
 * Whether to ignore what a stat poll found, because health polls decide, once there are any. The answer to a
 * stat poll is large, so it may be late or fail although the cache is well: the cache would go down and up
 * again with each stat poll. A problem that the answer itself reports does count.
 */
export function isLeftToHealth(state: CacheState, poller: PollerName, finding: PollEvaluation): boolean {
  if (poller === 'health' || state.health.last === null) return false;
  if (finding.kind === 'vitals' && (finding.notAvailable || finding.rawViolation !== null)) return false;
  if (!isFaultless(state.subject, finding)) return !isHealthTooRare(state);
  // One health poll may fail by chance. After several, the cache would go up and down with each stat poll.
  return state.health.failures > 1 && !state.health.isAnswering && !isHealthOld(state);
}

/** Whether many stat polls failed without a health poll in between. */
const isHealthTooRare = (state: CacheState): boolean =>
  state.stat.failures >= ENOUGH_ALONE && isHealthOld(state);

/** Whether there was no health poll for many stat polls: one interval is probably set wrong. */
const isHealthOld = ({ health, stat }: CacheState): boolean =>
  health.last !== null &&
  stat.last !== null &&
  stat.spanMs > 0 &&
  health.last.endMs < stat.last.endMs - ENOUGH_ALONE * stat.spanMs;

/**
 * Whether this first poll failed while no other monitor sees the cache down. The reason may be the network
 * path, which is new, or this monitor, which is busy starting. So a second poll decides.
 */
export const isFailedFirstPoll = (state: CacheState, poller: PollerName, finding: PollEvaluation): boolean =>
  finding.kind === 'error' && state[poller].last === null && !isSeenDownElsewhere(state);

/** Reasons of the thresholds on bandwidth, and of `maxBandwidth`. */
const OF_BANDWIDTH = /bandwidth|[kg]bps/i;

/** Whether another monitor sees the cache down for its bandwidth, which this one cannot judge yet. */
export const isLoadAwaited = (state: CacheState): boolean =>
  isSeenDownElsewhere(state) &&
  OF_BANDWIDTH.test(state.verdict?.status ?? '') &&
  (state.health.vitals ?? state.stat.vitals)?.traffic.isSettled === false;

const isSeenDownElsewhere = ({ source, verdict }: CacheState): boolean =>
  source?.kind === 'received' && verdict?.isAvailable === false;

/**
 * Whether this poll gives this monitor a verdict of its own: one bad result is enough, or the second good
 * one, the first with rates. For a good stat poll the statistics decide, see `markPolled`. Reference 6.4.
 *
 * @param gatedBy whose polls count. Two exceptions: a failed health poll always counts against a verdict
 *   received from others; a failed stat poll does not count while others see the cache down for its load.
 */
export function isEnough(
  state: CacheState,
  poller: PollerName,
  finding: PollEvaluation,
  gatedBy: PollerName,
): boolean {
  const isBad = finding.kind === 'error' || finding.notAvailable;
  if (poller !== gatedBy) return poller === 'health' && isBad && state.source?.kind === 'received';
  if (poller === 'stat') return isBad && !isLoadAwaited(state);
  return isBad || (state.health.goodPolls >= 2 && !isLoadAwaited(state));
}
