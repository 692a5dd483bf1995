import type { AssignmentDocument } from '../../common/assignment/document.ts';
import type { KubeObject } from '../../common/kube/objects.ts';
import { role, roleBinding, serviceAccount } from './access.ts';
import { groupConfigMap } from './config-map.ts';
import type { GroupPlan } from './group-plan.ts';
import { memberLease } from './lease.ts';
import { networkPolicy } from './network-policy.ts';
import { podDisruptionBudget } from './pod-disruption-budget.ts';
import { groupService, headlessService } from './services.ts';
import { statefulSet } from './stateful-set.ts';

/**
 * All objects of a group, in creation order: the pods' dependencies come first. Without an assignment there
 * are no pods, because a monitor would not know what to poll.
 *
 * @param monitors the current number of monitors, if that is more than the plan has
 * @param oldOpsCfg see `groupConfigMap`
 */
export function groupManifests(
  plan: GroupPlan,
  assignment: AssignmentDocument | null,
  monitors = plan.replicas,
  oldOpsCfg?: string,
): KubeObject[] {
  return [
    serviceAccount(plan),
    role({ ...plan, replicas: monitors }),
    roleBinding(plan),
    ...Array.from({ length: monitors }, (_, ordinal) => memberLease(plan, ordinal)),
    groupConfigMap(plan, assignment, oldOpsCfg),
    headlessService(plan),
    groupService(plan),
    // Groups with one monitor share a budget.
    ...(plan.podDisruptionBudget && monitors > 1 ? [podDisruptionBudget(plan)] : []),
    ...(plan.networkPolicy ? [networkPolicy(plan)] : []),
    ...(assignment === null ? [] : [statefulSet(plan)]),
  ];
}
