import type { KubeObject } from '../../api/rest.ts';
import type { LocalCluster } from './local-cluster.ts';

const definitions = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

/** Kinds of objects in the namespace that chart, hooks and operator create. */
const kinds = [
  ['Pod', '/api/v1', 'pods'],
  ['Service', '/api/v1', 'services'],
  ['ConfigMap', '/api/v1', 'configmaps'],
  ['Secret', '/api/v1', 'secrets'],
  ['ServiceAccount', '/api/v1', 'serviceaccounts'],
  ['Deployment', '/apis/apps/v1', 'deployments'],
  ['StatefulSet', '/apis/apps/v1', 'statefulsets'],
  ['ControllerRevision', '/apis/apps/v1', 'controllerrevisions'],
  ['Job', '/apis/batch/v1', 'jobs'],
  ['Lease', '/apis/coordination.k8s.io/v1', 'leases'],
  ['Role', '/apis/rbac.authorization.k8s.io/v1', 'roles'],
  ['RoleBinding', '/apis/rbac.authorization.k8s.io/v1', 'rolebindings'],
  ['PodDisruptionBudget', '/apis/policy/v1', 'poddisruptionbudgets'],
  ['NetworkPolicy', '/apis/networking.k8s.io/v1', 'networkpolicies'],
  ['TrafficMonitorGroup', '/apis/trafficcontrol.cdn/v1alpha1', 'trafficmonitorgroups'],
] as const;

/** Objects that Kubernetes itself creates in every namespace. */
const everywhere: ReadonlySet<string> = new Set(['ConfigMap kube-root-ca.crt', 'ServiceAccount default']);

/** Lists the objects that a release could leave behind: our CRDs and everything in the namespace. */
export async function inventory(cluster: LocalCluster): Promise<readonly string[]> {
  return [...(await objectsWithIds(cluster)).keys()];
}

/** Returns the same objects, each with its uid. */
export async function objectsWithIds({
  admin,
  namespace,
}: LocalCluster): Promise<ReadonlyMap<string, string | undefined>> {
  const found: (readonly [string, string | undefined])[] = [];
  for (const { metadata } of await admin.list(definitions)) {
    if (metadata.name.endsWith('.trafficcontrol.cdn'))
      found.push([`CustomResourceDefinition ${metadata.name}`, metadata.uid]);
  }
  for (const [kind, path, plural] of kinds) {
    // A kind returns 404 until its CRD exists.
    const { status, body } = await admin.ask('GET', `${path}/namespaces/${namespace}/${plural}`);
    if (status !== 404 && status !== 200) throw new Error(`${plural} cannot be listed: status ${status}`);
    const { items = [] } = (body ?? {}) as { readonly items?: readonly KubeObject[] };
    for (const { metadata } of items) found.push([`${kind} ${metadata.name}`, metadata.uid]);
  }
  return new Map(found.filter(([name]) => !everywhere.has(name)));
}
