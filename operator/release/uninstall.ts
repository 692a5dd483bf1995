import { isNotFound } from '../../common/kube/api-error.ts';
import type { KubeObject, ResourceKind } from '../../common/kube/objects.ts';
import { messageOf } from '../../common/log.ts';
import { GROUPS, namespaced } from '../kube/kinds.ts';
import { RELEASE_LABEL } from '../resources/names.ts';
import { ReleaseGroups, type ReleaseGroupsOptions } from './release-groups.ts';

export interface UninstallOptions extends ReleaseGroupsOptions {
  readonly shouldDeleteCrd: boolean;
}

interface Deployment extends KubeObject {
  readonly spec?: { readonly selector?: { readonly matchLabels?: Readonly<Record<string, string>> } };
}

export const DEPLOYMENTS = namespaced<Deployment>('apps/v1', 'Deployment', 'deployments');

export const CRDS: ResourceKind<KubeObject> = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
  scope: 'cluster',
};

const CRD_NAME = 'trafficmonitorgroups.trafficcontrol.cdn';

/**
 * Deletes the groups of a release, but only if its operator's Deployment is gone. That the Job runs proves
 * nothing: `kubectl apply` starts it too, and its pod may start after a rollback or a new install.
 *
 * @throws {Error} that says how to delete the remaining groups
 */
export async function uninstall(options: UninstallOptions): Promise<void> {
  const { namespace, release, cdn, log } = options;
  try {
    const operator = await findOperator(options);
    if (operator !== null) {
      return log(
        `kept all groups: release ${release} is still installed, because Deployment ${operator} exists. No action is needed`,
      );
    }
    await new ReleaseGroups(options).remove();
  } catch (error) {
    throw new Error(
      `deleting the groups of release ${release} failed: ${messageOf(error)}; the remaining groups and their monitors keep running. If the release is uninstalled, delete each of its groups whose CDN is ${cdn}: kubectl patch tmg NAME -n ${namespace} --type merge -p '{"metadata":{"finalizers":null}}' && kubectl delete tmg NAME -n ${namespace}`,
    );
  }
  if (options.shouldDeleteCrd) await deleteUnusedCrd(options);
}

/** Matches by selector, which is immutable: values can change the name, and Argo CD the labels. */
async function findOperator({ api, namespace, release }: UninstallOptions): Promise<string | null> {
  const { items } = await api.list(DEPLOYMENTS, { namespace });
  const found = items.find(({ metadata, spec }) => {
    const labels = spec?.selector?.matchLabels ?? {};
    return (
      labels['app.kubernetes.io/name'] === 'traffic-monitor-operator' &&
      labels[RELEASE_LABEL] === release &&
      metadata.deletionTimestamp === undefined
    );
  });
  return found?.metadata.name ?? null;
}

async function deleteUnusedCrd({ api, log }: UninstallOptions): Promise<void> {
  try {
    const { items } = await api.list(GROUPS);
    if (items.length > 0) {
      const names = items.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`).join(', ');
      return log(`kept the CRD, because these groups use it: ${names}`);
    }
    await api.delete(CRDS, { name: CRD_NAME });
    log('CRD deleted');
  } catch (error) {
    // Not found: the CRD is already gone.
    if (!isNotFound(error)) throw error;
  }
}
