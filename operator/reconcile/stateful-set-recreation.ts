import type { KubeApi } from '../../common/kube/api.ts';
import { isNotFound, isUntriable } from '../../common/kube/api-error.ts';
import type { KubeObject, Stored } from '../../common/kube/objects.ts';
import type { ResourceKind } from '../../common/kube/resource.ts';
import { isApplied } from '../resources/applied.ts';
import { FIELD_MANAGER } from '../resources/names.ts';
import { TerminalError } from './controller.ts';

/** Fields that Kubernetes does not change in an existing StatefulSet. */
const IMMUTABLE = ['serviceName', 'podManagementPolicy', 'selector', 'volumeClaimTemplates'] as const;

type Spec = Readonly<Record<string, unknown>>;

const specOf = (object: KubeObject): Spec => (object as { spec?: Spec }).spec ?? {};

/** Returns true if `desired` changes an immutable field. */
export function changedImmutableFields(live: KubeObject, desired: KubeObject): boolean {
  return IMMUTABLE.some(
    (field) => field in specOf(desired) && !isApplied(specOf(desired)[field], specOf(live)[field]),
  );
}

/**
 * Removes rolling-update parameters that another client has set. With them, the API server rejects the
 * strategy `OnDelete`, and server-side apply does not remove other managers' fields.
 */
export async function removeRollingUpdate(
  api: KubeApi,
  kind: ResourceKind<KubeObject>,
  live: Stored<KubeObject>,
  signal: AbortSignal,
): Promise<void> {
  const strategy = specOf(live)['updateStrategy'] as { readonly rollingUpdate?: unknown } | undefined;
  if (strategy?.rollingUpdate === undefined) return;
  const { name, namespace = '' } = live.metadata;
  const patch = { spec: { updateStrategy: { type: 'OnDelete', rollingUpdate: null } } };
  await api.mergePatch(kind, { name, namespace }, patch, { fieldManager: FIELD_MANAGER, signal });
}

const WAIT_MS = 200;

/**
 * Deletes a StatefulSet but leaves its pods, which the next one adopts: no monitor stops.
 *
 * @throws {ApiError} if the next one would be refused; then nothing is deleted
 * @throws {TerminalError} if the next one would not select these pods: they would run forever
 */
export async function recreateOrphaning(
  api: KubeApi,
  kind: ResourceKind<KubeObject>,
  live: Stored<KubeObject>,
  desired: KubeObject,
  signal: AbortSignal,
): Promise<void> {
  const { name, namespace = '', uid } = live.metadata;
  const wanted = (specOf(desired)['selector'] as { matchLabels?: Record<string, string> }).matchLabels ?? {};
  const template = specOf(live)['template'] as { metadata?: { labels?: Record<string, string> } } | undefined;
  if (!isApplied(wanted, template?.metadata?.labels ?? {})) {
    throw new TerminalError(
      `StatefulSet ${namespace}/${name}: its selector has to change, but its running pods do not have the new labels; delete the StatefulSet by hand at a time when the group may be down`,
    );
  }
  // First check that the API server accepts the new one, or the pods would be left unmanaged. The dry run
  // needs another name, because the old one still exists.
  const other = { ...desired, metadata: { ...desired.metadata, name: `${name}-next` } };
  try {
    await api.apply(kind, other, { fieldManager: FIELD_MANAGER, force: true, isDryRun: true, signal });
  } catch (error) {
    if (!isUntriable(error)) throw error;
  }
  try {
    await api.delete(
      kind,
      { name, namespace },
      { preconditions: { uid }, propagationPolicy: 'Orphan', signal },
    );
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
  while (await exists(api, kind, { name, namespace }, uid, signal)) {
    await new Promise((resolve) => setTimeout(resolve, WAIT_MS));
    signal.throwIfAborted();
  }
}

async function exists(
  api: KubeApi,
  kind: ResourceKind<KubeObject>,
  at: { readonly name: string; readonly namespace: string },
  uid: string,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    return (await api.get(kind, at, { signal })).metadata.uid === uid;
  } catch (error) {
    if (isNotFound(error)) return false;
    throw error;
  }
}
