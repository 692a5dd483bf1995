/** The rules that docs/internals/distributed-mode.md summarises in "Which verdict counts". Start at `decide`. */

import type { GroupName } from '../../../common/ids.ts';
import type { ServerStatus } from '../../../common/snapshot/monitoring.ts';
import type { HealthProtocol } from '../../config/settings.ts';
import { findingsOf } from '../../health/findings.ts';
import { FAILED, isOverload, type Level, OVERLOADED, PASSED } from '../../health/overload.ts';
import {
  cannotMeasure,
  isAnswer,
  isBadNewsSince,
  isServing,
  isSlow,
  type Observation,
} from './observation.ts';
import type { Observer } from './roster-rows.ts';
import { HOP_MS } from './timing.ts';

/** Everything that the verdict on one cache over one IP family depends on. */
export interface Facts {
  /** The status in the newest snapshot. */
  readonly status: ServerStatus;
  /** The fresh observations, at most one per monitor. */
  readonly observations: readonly Observation[];
  /** The observation behind the last state, or null if no monitor has one. */
  readonly last: Observation | null;
  /** The time of the last answer that any monitor got. */
  readonly answeredMs: number;
  /** Monitors that take nothing over measure rates as deputies, which can lift a finding from before this time. */
  readonly overloadsSinceMs: number;
  readonly protocol: HealthProtocol;
  /** False if `second_opinion_ms` is 0 or the protocol is pessimistic. */
  readonly usesSecondOpinions: boolean;
  /** True once the other monitors have had their time to poll the cache. */
  readonly isOverdue: boolean;
  /** Set while the cachegroup is dead as a whole. Its caches then need no second opinions of their own. */
  readonly cachegroupFailure: Observation | null;
  /** Returns true if the state that routers get has ended, as after a move, and the owner is running. */
  awaitsOwner(): boolean;
  /** Returns true if the cache has ever answered a group. */
  hasAnswered(group: GroupName): boolean;
  isOwner(observer: Observer): boolean;
  /** Returns true if a monitor can be expected to reach the cachegroup. */
  normallyReaches(observer: Observer): boolean;
  /** Returns the monitors that may still get an answer: its pollers, its deputies, and those that probe its cachegroup. */
  awaited(): readonly Observer[];
  /** Returns the facts of the cache's other IP family, or null if it has none. */
  otherFamily(): Facts | null;
}

export interface Decision {
  /**
   * The rule that decided, in order of precedence:
   * - `status`: the newest snapshot gives the cache a status other than REPORTED.
   * - `owner`, `other`: a monitor of the owning group has an answer, or else any monitor. A finding stays if
   *   that answer cannot measure it.
   * - `waiting`: a poll has failed or was slow, and other monitors are still polling, so the last state stays.
   * - `down`: a monitor that normally reaches the cachegroup has failed while its network worked, and none has had
   *   an answer since. Or the whole cachegroup is dead.
   * - `unknown`: the last state stays, although no monitor can confirm it.
   * - `no-state`: there is no last state, so any confirmed failure takes the cache down. If the state has ended,
   *   only the owner's failure does, unless the owner is silent.
   */
  readonly row: 'status' | 'owner' | 'other' | 'waiting' | 'down' | 'unknown' | 'no-state';
  /** The observation whose verdict is served, or null if there is none. */
  readonly by: Observation | null;
}

/** Returns the first rule that applies. If only some monitors would let a minimum keep the cache, the protocol decides. */
export function decide(facts: Facts): Decision {
  const decision = firstRule(facts);
  const { row, by } = decision;
  if (by === null || isAnswer(by) || !facts.observations.some(isServing)) return decision;
  const wins = (one: Observation): boolean =>
    (one.isScheduled || facts.usesSecondOpinions) &&
    (facts.protocol === 'optimistic' ? isServing(one) : levelOf(one) === FAILED);
  return { row, by: wins(by) ? by : (facts.observations.find(wins) ?? by) };
}

function firstRule(facts: Facts): Decision {
  const { status, observations, last, protocol, usesSecondOpinions } = facts;
  const isOverdue = hasWaited(facts);
  const answer = bestAnswer(facts);
  if (status !== 'REPORTED') return { row: 'status', by: answer ?? observations[0] ?? last };

  const failures = observations.filter((one) => !isAnswer(one) && one.isConfirmed);
  const counting = failures.filter((one) => counts(one, facts));
  const counted = counting.find(({ isScheduled }) => isScheduled) ?? counting[0];
  // A stand-in polls on for a while after the owner is back, and its failures must not overrule another poller.
  const overrules = (one: Observation): boolean => rankOf(one, facts) === OWNER;
  const against = protocol === 'pessimistic' ? counting.find(overrules) : undefined;
  if (against !== undefined) return { row: 'down', by: against };

  if (answer !== null) return byAnswer(answer, facts);
  const hasFailure = observations.some((one) => !isAnswer(one));
  // An owner's undated failure is late already, so it counts until a deputy refutes it.
  const isLate =
    counted?.isUndated === true &&
    !observations.some((one) => rankOf(one, facts) === OWNER && !one.isUndated);
  if (hasFailure && usesSecondOpinions && !isLate && !isOverdue && !haveAllFailed(facts))
    return { row: 'waiting', by: last };
  const failure = counted ?? failureOverBoth(failures, facts) ?? facts.cachegroupFailure;
  if (failure !== null) return { row: 'down', by: failure };
  if (last !== null) return { row: 'unknown', by: last };
  // Routers must not keep a state that has ended, so the owner needs no proof. A firewall may explain a deputy's failure.
  const byOwner = observations.find((one) => !isAnswer(one) && rankOf(one, facts) === OWNER);
  return { row: 'no-state', by: (facts.awaitsOwner() ? byOwner : failures[0]) ?? null };
}

function byAnswer(answer: Observation, facts: Facts): Decision {
  const { observations, last, isOverdue, awaited } = facts;
  const hasPolled = (monitor: Observer): boolean => observations.some(({ observer }) => observer === monitor);
  if (!isConclusive(answer, facts) && !isOverdue && !awaited().every(hasPolled))
    return { row: 'waiting', by: last };
  // A slow poll has measured all that a second opinion cannot.
  const isMeasured = observations.some((one) => one.isScheduled && isSlow(one));
  const finding = [...observations, isMeasured ? null : last].find(
    (one) => one !== null && cannotLift(answer, one, facts),
  );
  return { row: rankOf(answer, facts) === OWNER ? 'owner' : 'other', by: finding ?? answer };
}

const hasWaited = ({ isOverdue, cachegroupFailure }: Facts): boolean =>
  isOverdue || cachegroupFailure !== null;

/** Returns true for an answer that needs no second opinion. */
export const isConclusive = (one: Observation, { usesSecondOpinions }: Facts): boolean =>
  isAnswer(one) && !(usesSecondOpinions && isSlow(one));

/** Returns true if there is a scheduled poll, unless its monitor's own network or a firewall may explain its failure. */
export const hasReliablePoll = ({ observations, normallyReaches }: Facts): boolean =>
  observations.some(
    (one) => one.isScheduled && (isAnswer(one) || (one.isConfirmed && normallyReaches(one.observer))),
  );

const [OWNER, OTHER_POLLER, DEPUTY] = [0, 1, 2];

const rankOf = ({ isScheduled, observer }: Observation, facts: Facts): number =>
  !isScheduled ? DEPUTY : facts.isOwner(observer) ? OWNER : OTHER_POLLER;

const levelOf = ({ result, verdict }: Observation): Level =>
  result === 'healthy' ? PASSED : isOverload(verdict.cause) ? OVERLOADED : FAILED;

/** Returns the answer of the best rank; slow ones come last. The health protocol chooses within a rank, then the fullest and newest wins. */
function bestAnswer(facts: Facts): Observation | null {
  const { observations, protocol, usesSecondOpinions } = facts;
  const isOverdue = hasWaited(facts);
  const sign = protocol === 'optimistic' ? 1 : -1;
  const ignoresDeputies = !usesSecondOpinions && hasReliablePoll(facts);
  let best: Observation | null = null;
  for (const one of observations) {
    if (!isAnswer(one) || (ignoresDeputies && !one.isScheduled)) continue;
    if (isOverdue && isOvertaken(one, facts)) continue;
    const lead =
      best === null
        ? 1
        : Number(isConclusive(one, facts)) - Number(isConclusive(best, facts)) ||
          rankOf(best, facts) - rankOf(one, facts) ||
          sign * (levelOf(one) - levelOf(best)) ||
          (best.lacks?.length ?? 0) - (one.lacks?.length ?? 0) ||
          Number(best.isUndated === true) - Number(one.isUndated === true) ||
          one.atMs - best.atMs;
    if (lead > 0) best = one;
  }
  return best;
}

/** Returns true if a monitor of the same or a better rank has had bad news since this answer. */
export const isOvertaken = (answer: Observation, facts: Facts): boolean =>
  facts.observations.some((news) => {
    const { sinceMs, atMs } = news;
    if (sinceMs === null || rankOf(news, facts) > rankOf(answer, facts)) return false;
    if (news === answer) return sinceMs > atMs;
    // A deputy behind a firewall must not cancel the answers of the others.
    if (!news.isScheduled && !isAnswer(news) && !isAdmitted(news, facts)) return false;
    return isBadNewsSince(news, answer);
  });

/** Returns the failure of the monitor that takes the cache down over the other IP family. */
function failureOverBoth(failures: readonly Observation[], facts: Facts): Observation | undefined {
  const other = facts.otherFamily();
  if (other === null) return undefined;
  const { row, by } = firstRule({ ...other, otherFamily: () => null });
  return row === 'down' ? failures.find(({ observer }) => observer === by?.observer) : undefined;
}

/** Returns true if no firewall explains a failure, and no monitor has reached the cache since it began. */
function counts(failure: Observation, facts: Facts): boolean {
  const { sinceMs, atMs } = failure;
  const isRefuted =
    facts.usesSecondOpinions && facts.answeredMs > Math.min(atMs, (sinceMs ?? atMs) + 2 * HOP_MS);
  return isAdmitted(failure, facts) && !isRefuted;
}

/** Returns false if a firewall explains a failure. Each cache has its own access list, whatever its neighbours do. */
const isAdmitted = ({ observer, verdict }: Observation, facts: Facts): boolean =>
  facts.normallyReaches(observer) &&
  (!findingsOf(verdict.cause).isDenied || facts.hasAnswered(observer.group));

/** Returns true if every monitor that is awaited has failed since the last answer. All observations must be failures. */
function haveAllFailed({ observations, answeredMs, awaited }: Facts): boolean {
  const failed = observations.filter(({ atMs }) => atMs > answeredMs);
  return awaited().every((monitor) => failed.some(({ observer }) => observer === monitor));
}

const cannotLift = (answer: Observation, finding: Observation, { overloadsSinceMs }: Facts): boolean =>
  cannotMeasure(answer, finding) &&
  (answer.observer.takesOver || (finding.isScheduled && finding.atMs > overloadsSinceMs));
