import type { TrafficMonitorGroupStatus } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import { type Finding, type Findings, finding } from '../conditions.ts';
import type { MemberFacts } from './member-facts.ts';

/** Something that has to happen before the operator can continue. */
export interface Wait extends Pick<Finding, 'reason' | 'message'> {
  /** Set if it will not happen by itself. */
  readonly stalledReason?: string | null;
}

/** The input for the conditions that tools wait for. */
export interface RolloutFacts {
  readonly paused: boolean;
  readonly members: readonly MemberFacts[];
  /** The time since the rollout began or last made progress. */
  readonly idleMs: number;
  readonly progressDeadlineMs: number;
  /** The reason why a change is not complete yet, or null. */
  readonly wait: Wait | null;
  /** An eviction fails for another reason than an exhausted disruption budget. */
  readonly isEvictionRefused: boolean;
  /**
   * A rollback would end a stall without a new generation. Helm and Flux would read the old status and give up, unless
   * `Reconciling` is true too.
   */
  readonly awaitsRelease?: boolean;
}

type Basis = Pick<Findings, 'Progressing' | 'Degraded'>;

/** A pod has two budgets for a moment when its group is scaled from or to one monitor. */
const REFUSAL_MS = 10_000;

/** The reasons of `Degraded` that no amount of waiting fixes. */
const BLOCKING: ReadonlySet<string> = new Set(['ApplyFailed', 'NoSnapshot', 'SourceMissing']);

/** The reasons of `Stalled` that last until the rollout makes progress. */
const TIMED_OUT: ReadonlySet<string> = new Set([
  'EvictionRefused',
  'ProgressDeadlineExceeded',
  'ReachesLess',
  'SuccessorReachesLess',
]);

/**
 * Returns the conditions that Helm, Flux and others read with kstatus.
 * A rollout that has timed out also makes the group `Degraded`.
 */
export function rolloutConditions(
  facts: RolloutFacts,
  basis: Basis,
): Pick<Findings, 'Degraded' | 'Ready' | 'Reconciling' | 'Stalled'> {
  const { Degraded: degraded } = basis;
  const work = remainingWork(facts, basis);
  const stalled =
    knownCause(facts, degraded) ?? (work === null ? specProblem(degraded) : timeout(facts, work));
  const obstacle = stalled ?? work ?? (degraded.status === 'True' ? degraded : notReady(facts));
  const { reason, message } = obstacle ?? upToDate(facts);
  return {
    Degraded: stalled !== null && TIMED_OUT.has(stalled.reason) && !hasFailed(degraded) ? stalled : degraded,
    Ready: finding(obstacle === null ? 'True' : 'False', reason, message),
    Reconciling:
      stalled === null
        ? (work ?? finding('False', 'Settled', 'the operator has nothing to do'))
        : finding(facts.awaitsRelease ? 'True' : 'False', 'Stalled', 'see the condition Stalled'),
    Stalled: stalled ?? finding('False', 'AsExpected', 'nothing is known to block the group'),
  };
}

/** A spec problem does not keep the monitors from running. */
const hasFailed = ({ status, reason }: Finding): boolean => status === 'True' && reason !== 'SpecProblem';

const specProblem = (degraded: Finding): Finding | null =>
  degraded.reason === 'SpecProblem' ? degraded : null;

function remainingWork(facts: RolloutFacts, { Progressing: progressing, Degraded }: Basis): Finding | null {
  if (progressing.status !== 'True') return facts.paused || hasFailed(Degraded) ? null : notReady(facts);
  const unready = progressing.reason === 'RollingOut' ? notReady(facts) : null;
  return unready === null
    ? progressing
    : { ...progressing, message: `${progressing.message}; ${unready.message}` };
}

function notReady({ members }: RolloutFacts): Finding | null {
  const list = members
    .filter(({ ready, isPodReady }) => !ready || !isPodReady)
    .map(({ name, notReadyReason: why }) => (why === '' ? name : `${name} (${why})`));
  return list.length === 0 ? null : finding('True', 'MonitorsNotReady', `not ready: ${list.join(', ')}`);
}

function knownCause({ members, wait }: RolloutFacts, degraded: Finding): Finding | null {
  if (BLOCKING.has(degraded.reason)) return degraded;
  if (wait?.stalledReason) return finding('True', wait.stalledReason, wait.message);
  // An outdated pod is about to be replaced, which may fix it.
  const blocked = members.filter(({ blocker, isOutdated }) => blocker === 'error' && !isOutdated);
  if (blocked.length === 0) return null;
  const list = blocked.map(({ name, notReadyReason: why }) => `${name} (${why})`).join(', ');
  return finding('True', 'PodCannotStart', `${list} cannot start; fix the cause, or undo the last change`);
}

/** Returns the time without progress after which a rollout is stalled. */
export const idleLimitMs = ({ isEvictionRefused, progressDeadlineMs }: RolloutFacts): number =>
  isEvictionRefused ? Math.min(REFUSAL_MS, progressDeadlineMs) : progressDeadlineMs;

function timeout(facts: RolloutFacts, { message }: Finding): Finding | null {
  if (facts.idleMs < idleLimitMs(facts)) return null;
  if (facts.isEvictionRefused) return finding('True', 'EvictionRefused', message);
  const seconds = facts.progressDeadlineMs / 1000;
  return finding('True', 'ProgressDeadlineExceeded', `no progress for ${seconds} s: ${message}`);
}

function upToDate({ paused, members }: RolloutFacts): Finding {
  return paused
    ? finding('True', 'Paused', `all ${members.length} monitors are ready; changes to the spec are deferred`)
    : finding('True', 'UpToDate', `all ${members.length} monitors are ready and up to date`);
}

/** Returns true if the progress deadline is running or has passed. */
export function isUnfinished({ conditions = [] }: TrafficMonitorGroupStatus): boolean {
  return conditions.some(
    ({ type, status, reason }) =>
      status === 'True' && (type === 'Reconciling' || (type === 'Stalled' && TIMED_OUT.has(reason))),
  );
}

/**
 * Returns the time of the last progress, in ms since the epoch, or null if a rollout begins or advances now.
 * It is kept in the status, so that a new leader does not restart the deadline.
 */
export function lastProgressMs(
  before: TrafficMonitorGroupStatus,
  now: TrafficMonitorGroupStatus,
): number | null {
  const isSameRollout =
    isUnfinished(before) &&
    before.observedGeneration === now.observedGeneration &&
    before.retired === now.retired &&
    before.operatorSettingsHash === now.operatorSettingsHash;
  const hasAdvanced =
    (now.updatedReplicas ?? 0) > (before.updatedReplicas ?? 0) ||
    (now.readyReplicas ?? 0) > (before.readyReplicas ?? 0) ||
    (now.handovers?.length ?? 0) < (before.handovers?.length ?? 0);
  const lastMs = Date.parse(before.lastProgressTime ?? '');
  return isSameRollout && !hasAdvanced && !Number.isNaN(lastMs) ? lastMs : null;
}
