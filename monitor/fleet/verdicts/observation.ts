/** What monitors tell each other. All times are on this monitor's monotonic clock, unless stated otherwise. */

import type { Measurement } from '../../health/cause.ts';
import { findingsOf } from '../../health/findings.ts';
import { hasSameFamilies, isUnmeasured } from '../../health/overload.ts';
import { sameVerdict, type Verdict } from '../../health/verdict.ts';
import type { MonitorId, Observer } from './roster-rows.ts';
import { HOP_MS, MAX_DELAY_MS, REQUEST_MS } from './timing.ts';

/** One monitor's latest poll of one cache over one IP family. */
export interface PlainObservation {
  readonly observer: MonitorId;
  /** `unhealthy`: the cache answered and breaks a rule. `failed`: there was no usable answer. */
  readonly result: 'healthy' | 'unhealthy' | 'failed';
  /** The verdict from this poll, as if the cache were REPORTED. The status text of a failure is only the error. */
  readonly verdict: Verdict;
  /** True for a scheduled poll, false for a second opinion. False too for the first polls of a new poller. */
  readonly isScheduled: boolean;
  /** True if `atMs` only says when the result was read. The poll may be an interval older. */
  readonly isUndated?: boolean;
  /** True for a finished verdict instead of a poll. It has its final text, and may repeat that of another monitor. */
  readonly isVerdict?: boolean;
  /** The error in a verdict that reports a failure. */
  readonly error?: string | null;
  /** What a scheduled poll cannot measure yet. Normally absent. A second opinion lacks all measurements. */
  readonly lacks?: readonly Measurement[] | undefined;
  /** True if the observer polls the other IP family too. Otherwise its verdict also says how that family follows. */
  readonly pollsBoth?: boolean | undefined;
  /** True if the observer's own network worked while the poll failed. */
  readonly isConfirmed: boolean;
  /** The start of the poll plus its duration, without any time in which its monitor was paused. */
  readonly atMs: number;
  /** The start of the bad news: failures, an unhealthy cache, or a later poll that is overdue. Otherwise null. */
  readonly sinceMs: number | null;
  /** The published `lastPoll`, on the observer's wall clock. */
  readonly lastPollMs: number | null;
  /** The share of 5xx from 0 to 1. Absent if it is unknown. */
  readonly errorShare?: number | undefined;
  /** Orders the observations of one observer, which may arrive over several routes. */
  readonly sequence: number;
}

/** The same, once the state machine has stored it. */
export interface Observation extends PlainObservation {
  readonly observer: Observer;
  /** The time at which this monitor learned that the result had changed. */
  changedMs: number;
}

export const isAnswer = ({ result }: PlainObservation): boolean => result !== 'failed';

/** Returns true for a failed poll whose service URL has passed. */
export const isServing = ({ result, verdict }: PlainObservation): boolean =>
  result === 'failed' && isUnmeasured(verdict.cause);

/** Returns true for an answer whose only fault is its `queryTime` or `serviceTime`, which may be that of the path. */
export const isSlow = ({ result, verdict }: PlainObservation): boolean =>
  result === 'unhealthy' && findingsOf(verdict.cause).isOnlySlow === true;

/** Returns true if a healthy answer cannot tell whether an earlier finding still holds. */
export function cannotMeasure(
  { result, isScheduled, lacks }: PlainObservation,
  finding: PlainObservation | null,
): boolean {
  if (result !== 'healthy' || finding?.result !== 'unhealthy') return false;
  const { needs } = findingsOf(finding.verdict.cause);
  return needs !== undefined && (!isScheduled || lacks?.includes(needs) === true);
}

/** After a restart a monitor's sequence may be lower, so a much newer observation wins anyway. */
export const isNewer = (next: PlainObservation, known: PlainObservation): boolean =>
  next.isUndated
    ? next.atMs > known.atMs
    : next.sequence > known.sequence || next.atMs > known.atMs + MAX_DELAY_MS;

/** Bad news that began at about the time of an answer counts as later only if a later poll repeats it. */
export const isBadNewsSince = ({ sinceMs, atMs }: PlainObservation, answer: PlainObservation): boolean =>
  sinceMs !== null && sinceMs > answer.atMs + (atMs > answer.atMs + REQUEST_MS ? -HOP_MS : HOP_MS);

/** Returns true if repeated bad news overtakes a healthy answer. The wait begins then, so the deputies must hear of it. */
export const startsDoubt = (next: Observation, known: Observation, all: readonly Observation[]): boolean =>
  all.some(
    (one) =>
      one !== known && one.result === 'healthy' && isBadNewsSince(next, one) && !isBadNewsSince(known, one),
  );

/** Returns true for a scheduled poll with nothing to report. */
export const isRoutine = ({ result, isScheduled, sinceMs, lacks }: PlainObservation): boolean =>
  result === 'healthy' && lacks === undefined && isScheduled && sinceMs === null;

export const perMille = ({ errorShare }: PlainObservation): number | undefined =>
  errorShare === undefined ? undefined : Math.round(1000 * errorShare);

/** Returns true if two routine polls of one monitor fit the same summary. */
export const isAlike = (a: PlainObservation, b: PlainObservation): boolean =>
  a.pollsBoth === b.pollsBoth && perMille(a) === perMille(b) && sameVerdict(a.verdict, b.verdict);

export const differs = (a: PlainObservation, b: PlainObservation): boolean =>
  a.result !== b.result ||
  isServing(a) !== isServing(b) ||
  isSlow(a) !== isSlow(b) ||
  a.isConfirmed !== b.isConfirmed ||
  a.isScheduled !== b.isScheduled ||
  a.lacks?.length !== b.lacks?.length ||
  hasLatePoll(a) !== hasLatePoll(b) ||
  (a.result === 'healthy' && !hasSameFamilies(a.verdict, b.verdict));

const hasLatePoll = ({ sinceMs, atMs }: PlainObservation): boolean => sinceMs !== null && sinceMs > atMs;
