import type { KubeApi } from '../../common/kube/api.ts';
import { isNotFound } from '../../common/kube/api-error.ts';
import type { Stored } from '../../common/kube/objects.ts';
import type { TrafficMonitorGroup } from '../api/v1alpha1/trafficmonitorgroup.ts';
import { GROUPS } from '../kube/kinds.ts';
import { FIELD_MANAGER } from '../resources/names.ts';

/** Keeps a deleted group until other groups poll its cachegroups. Stored in clusters: never rename it. */
export const FINALIZER = 'trafficcontrol.cdn/hand-over';

export async function setFinalizer(
  api: KubeApi,
  group: Stored<TrafficMonitorGroup>,
  signal: AbortSignal,
): Promise<void> {
  await writeFinalizers(api, group, [...(group.metadata.finalizers ?? []), FINALIZER], signal);
}

/** Lets Kubernetes remove a deleted group. Succeeds if the group is already gone. */
export async function unsetFinalizer(
  api: KubeApi,
  group: Stored<TrafficMonitorGroup>,
  signal: AbortSignal,
): Promise<void> {
  const rest = (group.metadata.finalizers ?? []).filter((one) => one !== FINALIZER);
  try {
    await writeFinalizers(api, group, rest, signal);
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}

/** Replaces the whole list, so it fails with a conflict if the group has changed in the meantime. */
async function writeFinalizers(
  api: KubeApi,
  { metadata }: Stored<TrafficMonitorGroup>,
  finalizers: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  const { name, namespace = '', resourceVersion } = metadata;
  await api.mergePatch(
    GROUPS,
    { name, namespace },
    { metadata: { finalizers, resourceVersion } },
    { fieldManager: FIELD_MANAGER, signal },
  );
}
