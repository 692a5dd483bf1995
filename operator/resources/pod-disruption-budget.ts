import type {
  V1OwnerReference,
  V1PodDisruptionBudget,
  V1PodDisruptionBudgetSpec,
} from '@kubernetes/client-node';
import type { CdnName, GroupName } from '../../common/ids.ts';
import { labelValue } from '../../common/kube/objects.ts';
import type { Wire } from '../kube/wire.ts';
import type { GroupPlan } from './group-plan.ts';
import {
  cdnLabels,
  cdnSelector,
  GROUP_LABEL,
  groupObjectName,
  groupSelector,
  ownedMetadata,
  singleMonitorsBudgetName,
} from './names.ts';

/** Drains and upgrades of nodes evict only one monitor of a group at a time. */
export function podDisruptionBudget(plan: GroupPlan): Wire<V1PodDisruptionBudget> {
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: ownedMetadata(plan, groupObjectName(plan.name)),
    spec: { maxUnavailable: 1, ...over({ matchLabels: groupSelector(plan.cdn, plan.name) }) },
  };
}

export interface SingleMonitors {
  readonly cdn: CdnName;
  readonly namespace: string;
  readonly owners: readonly Wire<V1OwnerReference>[];
  readonly groups: readonly GroupName[];
}

/**
 * One budget for all groups that have a single monitor: drains may evict half of them at the same time, as
 * rollouts do. With one budget per group, all could be evicted together, and no group could take over.
 */
export function singleMonitorsBudget({
  cdn,
  namespace,
  owners,
  groups,
}: SingleMonitors): Wire<V1PodDisruptionBudget> {
  const values = groups.map(labelValue).sort();
  const maxUnavailable = Math.max(1, Math.floor(groups.length / 2));
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: {
      name: singleMonitorsBudgetName(cdn),
      namespace,
      labels: cdnLabels(cdn),
      ownerReferences: [...owners],
    },
    spec: {
      // Not maxUnavailable: with it Kubernetes ignores a group whose pod is gone and cannot come back.
      minAvailable: groups.length - maxUnavailable,
      ...over({
        matchLabels: cdnSelector(cdn),
        matchExpressions: [{ key: GROUP_LABEL, operator: 'In', values }],
      }),
    },
  };
}

const over = (
  selector: NonNullable<Wire<V1PodDisruptionBudgetSpec>['selector']>,
): Wire<V1PodDisruptionBudgetSpec> => ({
  selector,
  // A pod that is not ready serves no clients, so it must not block a drain.
  unhealthyPodEvictionPolicy: 'AlwaysAllow',
});
