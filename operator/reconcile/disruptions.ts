/** Decides which pods the disruption budgets protect. */
import { REVISION_LABEL, TEMPLATE_LABEL, templateHashOf } from '../resources/names.ts';
import type { LeftOut } from '../resources/pod-disruption-budget.ts';
import type { ResolvedGroup } from './resolve-group.ts';
import { isLastGood, pendingRollout, type RunningPods } from './running-pods.ts';

type Group = Pick<ResolvedGroup, 'stall'>;

/** Returns the labels of unproven pods. Even if they are ready, they must not make room for the eviction of a good one. */
export function unprovenPods({ stall }: Group, running: RunningPods): LeftOut[] {
  const rollout = pendingRollout(running);
  // `kubectl rollout restart` changes only the revision.
  if (rollout === null) return stall?.reason === 'ReachesLess' ? [[REVISION_LABEL, stall.change]] : [];
  if (rollout.isCovered) return [];
  const others = running.pods.filter((pod) => !isLastGood(pod, running)).map(templateHashOf);
  return [rollout.wanted, ...others].map((hash) => [TEMPLATE_LABEL, hash]);
}

/** Returns true if the other groups cannot cover for this one, so that even its only monitor must stay. */
export const isIndispensable = ({ stall }: Group): boolean => stall?.reason === 'SuccessorReachesLess';
