/** A new group may have the name of a deleted one, whose objects Kubernetes is still removing. */
import { type KubeObject, keyOf, LEASES, type Stored } from '../../common/kube/objects.ts';
import { controllerOf, SERVICES } from '../kube/kinds.ts';
import type { GroupPlan } from '../resources/group-plan.ts';
import type { ClusterCache } from './cluster-cache.ts';
import { WaitError } from './controller.ts';
import { runningPods } from './running-pods.ts';

type Cache = Pick<ClusterCache, 'storeOf' | 'pods'>;

const waitFor = (kind: string | undefined, object: Stored<KubeObject>): WaitError =>
  new WaitError(
    'Starting',
    `${kind} ${keyOf(object)} belongs to a deleted group with the same name: waiting until Kubernetes has removed it`,
  );

/** Returns the reason to wait if an object belongs to a former group with the name of the manifest's group. */
export function asLeftover(live: Stored<KubeObject>, manifest: KubeObject): WaitError | null {
  const [former, ours] = [controllerOf(live), controllerOf(manifest)];
  const isLeftover = former !== undefined && former.kind === ours?.kind && former.name === ours.name;
  return isLeftover && former.uid !== ours.uid ? waitFor(manifest.kind, live) : null;
}

/**
 * Returns the reason why none of a group's objects may be written yet, or null. They depend on each other: a
 * RoleBinding fails when its old Role goes, and pods would get tokens of the old ServiceAccount. Nothing depends
 * on Services, whose load balancers can take minutes to delete.
 */
export function findLeftover(cluster: Cache, manifests: readonly KubeObject[]): WaitError | null {
  const leftovers = manifests.flatMap((manifest) => {
    const live = cluster.storeOf(manifest.kind ?? '').get(keyOf(manifest));
    return live === undefined || manifest.kind === SERVICES.kind ? [] : (asLeftover(live, manifest) ?? []);
  });
  return leftovers[0] ?? null;
}

/**
 * Refuses to create a Lease while the member's pod is that of a former StatefulSet. Its monitor would renew the
 * Lease as it stops, and the new group would count as one that has lived and died.
 *
 * @throws {WaitError} until that pod is gone
 */
export function refuseLeaseOfFormerPod(cluster: Cache, plan: GroupPlan, lease: KubeObject): void {
  const pod = cluster.pods.get(keyOf(lease));
  if (pod === undefined || cluster.storeOf(LEASES.kind).get(keyOf(lease)) !== undefined) return;
  const owner = controllerOf(pod);
  if (owner !== undefined && owner.uid !== runningPods(cluster, plan).live?.metadata.uid)
    throw waitFor('Pod', pod);
}
