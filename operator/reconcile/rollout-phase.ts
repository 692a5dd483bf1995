/** Where the rollout of a group stands. It follows from stored objects alone, so a new operator finds the same. */
import type { ResolvedGroup } from './resolve-group.ts';
import {
  absentMembers,
  isLastGood,
  isObserved,
  isOutdated,
  isServing,
  pendingRollout,
  type RunningPods,
} from './running-pods.ts';

/**
 * The record is in the ConfigMap `rollout-tm-GROUP`. The operator keeps in memory only the reports that it compares,
 * and evictions that the watch has not shown yet. A lasting gap goes into `status.stall`.
 */
export type Phase =
  /** Nothing is left to replace. */
  | 'Done'
  /** Pods are outdated, or a new template is not accepted yet. */
  | 'Waiting'
  /** The record names a pod that still runs. */
  | 'Evicting'
  /** An evicted pod is ending or missing. Until a new template is accepted, any pod counts. */
  | 'Replacing'
  /** A new monitor exists, and has not passed the comparison. */
  | 'Proving'
  /** New monitors reach less, or the group is stalled and none of its new pods serves. */
  | 'Stalled';

/** The objects of a group, and what its status records. */
export type StoredRollout = RunningPods & Partial<Pick<ResolvedGroup, 'stall' | 'stalledReason'>>;

/** The condition counts too, because a stored status may lack `stall`. */
const reachesLess = ({ stall, stalledReason }: StoredRollout): boolean =>
  stall?.reason === 'ReachesLess' || stalledReason === 'ReachesLess';

/** Returns the first phase that applies. Without the status, it is never `Stalled`. */
export function phaseOf(group: StoredRollout): Phase {
  const { live, pods, record, stalledReason } = group;
  const hasOutdated = pods.some((pod) => isOutdated(pod, group));
  if (reachesLess(group) || (stalledReason && !hasOutdated && !pods.some(isServing))) return 'Stalled';
  const isPending = pendingRollout(group) !== null;
  const replacing = record?.replacing ?? {};
  const named = pods.filter(({ metadata }) => metadata.name in replacing);
  if (absentMembers(group).some((name) => isPending || name in replacing)) return 'Replacing';
  if (isPending && !pods.every((pod) => isLastGood(pod, group))) return 'Proving';
  if (named.some(({ metadata }) => metadata.uid !== replacing[metadata.name])) return 'Proving';
  if (named.length > 0) return 'Evicting';
  return isPending || hasOutdated || (live !== undefined && !isObserved(live)) ? 'Waiting' : 'Done';
}

/** Returns true from a change until its last new monitor works. */
export const isRollingOut = (running: RunningPods): boolean => phaseOf(running) !== 'Done';
