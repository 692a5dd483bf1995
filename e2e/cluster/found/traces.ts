import type { KubeObject, Rest } from '../../api/rest.ts';
import { untilHolds } from '../until-holds.ts';
import { allGroups, definitionPath } from './occupancy.ts';

/** Distinguishes our namespace from another one with the same name. */
const runLabel = 'trafficcontrol.cdn/e2e';
const timeoutMs = 240_000;

/** The namespace also identifies the objects that a run creates outside of it. */
export interface Run {
  readonly id: string;
  readonly namespace: string;
}

/** @throws {Error} when the namespace is there already */
export async function createRunNamespace(admin: Rest, { id, namespace }: Run): Promise<void> {
  const labels = { [runLabel]: id, 'pod-security.kubernetes.io/enforce': 'restricted' };
  await admin.create('/api/v1/namespaces', { metadata: { name: namespace, labels } });
}

/** Removes the run's namespace, and the CRD if the run's release installed it. Throws on a timeout. */
export async function removeTraces(admin: Rest, { id, namespace }: Run): Promise<void> {
  const path = `/api/v1/namespaces/${namespace}`;
  const groups = `${allGroups.replace('/trafficmonitorgroups', '')}/namespaces/${namespace}/trafficmonitorgroups`;
  const gone = (what: string, check: () => Promise<boolean>): Promise<void> =>
    untilHolds(what, check, timeoutMs, async () => `look at namespace ${namespace}, and delete it by hand`);

  await gone(`namespace ${namespace} to be deleted`, async () => {
    const found = await admin.get(path);
    if (found === null) return true;
    if (found.metadata.labels?.[runLabel] !== id) return true;
    await releaseGroups(admin, groups);
    if (found.metadata['deletionTimestamp'] === undefined) await admin.delete(path);
    return false;
  });
  const isInstalledByRun = (definition: KubeObject): boolean =>
    definition.metadata.annotations?.['meta.helm.sh/release-namespace'] === namespace;
  await gone('the CRD to be deleted', async () => {
    const definition = await admin.get(definitionPath);
    if (definition === null || !isInstalledByRun(definition)) return true;
    if ((await admin.list(allGroups)).length > 0) {
      console.log('keeping the CRD: other groups were created during the run');
      return true;
    }
    await admin.delete(definitionPath);
    return false;
  });
}

/** The operator is deleted with its namespace, so the finalizers have to be removed here. */
async function releaseGroups(admin: Rest, groups: string): Promise<void> {
  const answer = await admin.ask('GET', groups);
  if (answer.status !== 200) return;
  for (const { metadata } of (answer.body as { readonly items: readonly KubeObject[] }).items) {
    const path = `${groups}/${metadata.name}`;
    await admin.delete(path);
    // The deletion may have removed it already.
    const patch = { metadata: { finalizers: null } };
    await admin.ask('PATCH', path, patch, 'application/merge-patch+json');
  }
}
