import type { KubeObject, Stored } from '../../common/kube/objects.ts';
import type { ClusterCache } from '../cluster-cache.ts';
import type { PodObject } from '../kube/kinds.ts';
import type { GroupPlan } from '../resources/group-plan.ts';
import { groupObjectName, memberName } from '../resources/names.ts';
import type { StatefulSetFacts } from './roll-out.ts';

/** The StatefulSet of a group, and its pods. */
export interface RunningPods {
  /** Undefined if there is no StatefulSet yet. */
  readonly live: Stored<KubeObject> | undefined;
  /** The pods that exist, by ordinal. */
  readonly pods: readonly Stored<PodObject>[];
}

export function runningPods(
  world: Pick<ClusterCache, 'storeOf' | 'pods'>,
  { name, namespace }: Pick<GroupPlan, 'name' | 'namespace'>,
): RunningPods {
  const live = world.storeOf('StatefulSet').get(`${namespace}/${groupObjectName(name)}`);
  const replicas = (live as StatefulSetFacts | undefined)?.spec?.replicas ?? 0;
  return {
    live,
    pods: Array.from({ length: replicas }, (_, ordinal) =>
      world.pods.get(`${namespace}/${memberName(name, ordinal)}`),
    ).filter((pod) => pod !== undefined),
  };
}
