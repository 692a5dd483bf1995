import type {
  V1LabelSelectorRequirement,
  V1OwnerReference,
  V1PodDisruptionBudget,
  V1PodDisruptionBudgetSpec,
} from '@kubernetes/client-node';
import type { CdnName, GroupName } from '../../common/ids.ts';
import { labelValue } from '../../common/kube/objects.ts';
import type { Wire } from '../api/wire.ts';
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

/** A label of pods that a budget does not select. They count as unavailable, and may always be evicted. */
export type LeftOut = readonly [key: string, value: string];

/** Drains and upgrades of nodes evict only one monitor of a group at a time, and never its only one. */
export function podDisruptionBudget(
  plan: GroupPlan,
  leftOut: readonly LeftOut[] = [],
): Wire<V1PodDisruptionBudget> {
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: ownedMetadata(plan, groupObjectName(plan.name)),
    spec: {
      maxUnavailable: Math.min(1, plan.replicas - 1),
      ...over(groupSelector(plan.cdn, plan.name), without(leftOut)),
    },
  };
}

export interface SingleMonitors {
  readonly cdn: CdnName;
  readonly namespace: string;
  readonly owners: readonly Wire<V1OwnerReference>[];
  readonly groups: readonly GroupName[];
  readonly leftOut?: readonly LeftOut[];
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
  leftOut = [],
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
      ...over(cdnSelector(cdn), [{ key: GROUP_LABEL, operator: 'In', values }, ...without(leftOut)]),
    },
  };
}

type Expression = Wire<V1LabelSelectorRequirement>;

/** Sorted, because a budget refuses evictions for a moment after each change. */
const without = (leftOut: readonly LeftOut[]): Expression[] =>
  [...Map.groupBy(leftOut.toSorted(), ([key]) => key)].map(([key, labels]) => ({
    key,
    operator: 'NotIn',
    values: [...new Set(labels.map(([, value]) => value))],
  }));

const over = (
  matchLabels: Record<string, string>,
  matchExpressions: Expression[],
): Wire<V1PodDisruptionBudgetSpec> => ({
  selector: { matchLabels, ...(matchExpressions.length > 0 && { matchExpressions }) },
  // A pod that is not ready serves no clients, so it must not block a drain.
  unhealthyPodEvictionPolicy: 'AlwaysAllow',
});
