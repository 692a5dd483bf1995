import type { KubeApi, Named } from '../../common/kube/api.ts';
import { isDryRunUnsupported, isInvalid, isNotFound, nullIfNotFound } from '../../common/kube/api-error.ts';
import {
  CONFIG_MAPS,
  type KubeObject,
  keyOf,
  type ResourceKind,
  type Stored,
} from '../../common/kube/objects.ts';
import type { Store } from '../../common/kube/store.ts';
import { messageOf } from '../../common/log.ts';
import { controllerOf, findAppliedKind } from '../kube/kinds.ts';
import { isApplied } from '../resources/applied.ts';
import { FIELD_MANAGER, shortHash } from '../resources/names.ts';
import { TerminalError } from './controller.ts';
import { asLeftover } from './leftovers.ts';

/** Hash of the applied manifest. It reveals that a field was removed from the manifest. */
const HASH_ANNOTATION = 'trafficcontrol.cdn/applied-hash';

export interface ApplierOptions {
  readonly api: KubeApi;
  readonly storeOf: (kind: string) => Store<KubeObject>;
  /** Called after each write. */
  readonly onApplied: (kind: string) => void;
  /** Labels of every object, in addition to its own. */
  readonly labels?: Readonly<Record<string, string>>;
}

interface Applied {
  readonly hash: string;
  /** The known resourceVersion before the write, or undefined if the object was not known. */
  readonly before: string | undefined;
  readonly after: string;
}

interface Comparison {
  readonly kind: ResourceKind<KubeObject>;
  readonly hash: string;
  readonly desired: Named<KubeObject>;
  readonly live: Stored<KubeObject> | undefined;
  /** Nothing has to be written. */
  readonly isDone: boolean;
}

const APPLYING = { fieldManager: FIELD_MANAGER, force: true } as const;

/**
 * Applies manifests by server-side apply. It writes nothing if the live object has the hash of the manifest
 * and still has all of its fields. The API server may store a value in another form, which would look like a
 * change forever. So the applier also remembers the version that each write gave.
 */
export class Applier {
  readonly #options: ApplierOptions;
  readonly #applied = new Map<string, Applied>();
  /** Hashes of manifests: the same manifest object often comes again. */
  readonly #hashes = new WeakMap<KubeObject, string>();

  constructor(options: ApplierOptions) {
    this.#options = options;
  }

  /**
   * Creates or updates an object to match its manifest.
   *
   * @returns true if it has changed, now or so recently that the watch has not reported it yet
   * @throws {TerminalError} if a field of a Service cannot be changed
   * @throws {WaitError} if Kubernetes still has to remove the object of a deleted group of the same name
   * @throws {Error} if an object of that name has another owner
   */
  async apply(manifest: KubeObject, signal: AbortSignal): Promise<boolean> {
    const { kind, hash, desired, live, isDone } = this.#compare(manifest);
    const id = idOf(desired);
    if (isDone) return this.#isUnseen(id, live);
    if (live === undefined && !this.#applied.has(id)) await this.#refuseUnseen(kind, desired, signal);
    const { resourceVersion: after } = (await this.#write(kind, desired, live, signal)).metadata;
    this.#applied.set(id, { hash, before: live?.metadata.resourceVersion, after });
    this.#options.onApplied(kind.kind);
    return true;
  }

  #isUnseen(id: string, live: Stored<KubeObject> | undefined): boolean {
    const known = this.#applied.get(id);
    return (
      known !== undefined && known.before !== known.after && known.before === live?.metadata.resourceVersion
    );
  }

  /** @throws {Error} if an object of that name has another owner */
  #compare(manifest: KubeObject): Comparison {
    const kind = findAppliedKind(manifest);
    const labelled = withLabels(manifest, this.#options.labels ?? {});
    const hash = this.#hashes.getOrInsertComputed(manifest, () => shortHash(labelled));
    const desired = withHash(labelled, hash);
    const id = idOf(desired);
    const live = this.#options.storeOf(kind.kind).get(keyOf(desired));
    const known = this.#applied.get(id);
    const isKnown = known?.hash === hash && isSeenAs(known, live);
    if (!isKnown && live !== undefined) refuseForeign(id, live, desired);
    const isDone = isKnown || (live !== undefined && isApplied(desired, live));
    return { kind, hash, desired, live, isDone };
  }

  /** Forgets a deleted object: the next one of its name is a new object. */
  forget(object: Stored<KubeObject>, kind: string): void {
    this.#applied.delete(`${kind} ${keyOf(object)}`);
  }

  /** Deletes an object of ours, unless another one has replaced it in the meantime. */
  async remove(
    kind: ResourceKind<KubeObject>,
    object: Stored<KubeObject>,
    signal: AbortSignal,
  ): Promise<void> {
    const { name, namespace = '', uid } = object.metadata;
    // If it is gone already, the watch will report that.
    await this.#options.api
      .delete(kind, { name, namespace }, { preconditions: { uid }, signal })
      .catch(nullIfNotFound);
    this.#options.onApplied(kind.kind);
  }

  /** The operator watches only objects with its label, so there may be one that it has not seen. */
  async #refuseUnseen(
    kind: ResourceKind<KubeObject>,
    desired: Named<KubeObject>,
    signal: AbortSignal,
  ): Promise<void> {
    const { name, namespace = '' } = desired.metadata;
    const found = await this.#options.api.get(kind, { name, namespace }, { signal }).catch(nullIfNotFound);
    if (found !== null) refuseForeign(idOf(desired), found, desired);
  }

  async #write(
    kind: ResourceKind<KubeObject>,
    desired: Named<KubeObject>,
    live: Stored<KubeObject> | undefined,
    signal: AbortSignal,
  ): Promise<Stored<KubeObject>> {
    const { api } = this.#options;
    const options = { ...APPLYING, signal };
    if (kind.kind === 'StatefulSet' && live !== undefined) await removeRollingUpdate(api, kind, live, signal);
    try {
      return await api.apply(kind, this.#guarded(kind, desired, live), options);
    } catch (error) {
      // The operator never recreates a Service by itself: routers would lose its address.
      if (kind.kind === 'Service' && isInvalid(error) && /may not change once set/.test(messageOf(error))) {
        throw new TerminalError(
          `${messageOf(error)}; the Service stays as it is: undo the change, or delete the Service, and the operator creates it again; routers get no answer until they use its new address`,
        );
      }
      const isStuck =
        kind.kind === 'StatefulSet' &&
        live !== undefined &&
        isInvalid(error) &&
        changedImmutableFields(live, desired);
      if (!isStuck) throw error;
      await recreateOrphaning(api, kind, live, desired, signal);
      return api.apply(kind, desired, options);
    }
  }

  /** Replaces a ConfigMap only in the version that the plan is based on: another leader may know more. */
  #guarded(
    kind: ResourceKind<KubeObject>,
    desired: Named<KubeObject>,
    live: Stored<KubeObject> | undefined,
  ): Named<KubeObject> {
    if (kind.kind !== CONFIG_MAPS.kind) return desired;
    const known = this.#applied.get(idOf(desired));
    const seen = live?.metadata.resourceVersion;
    const resourceVersion = known !== undefined && known.before === seen ? known.after : seen;
    if (resourceVersion === undefined) return desired;
    return { ...desired, metadata: { ...desired.metadata, resourceVersion } };
  }
}

function withLabels(manifest: KubeObject, labels: Readonly<Record<string, string>>): KubeObject {
  if (Object.keys(labels).length === 0) return manifest;
  const { metadata } = manifest;
  return { ...manifest, metadata: { ...metadata, labels: { ...labels, ...metadata?.labels } } };
}

function withHash(manifest: KubeObject, hash: string): Named<KubeObject> {
  const { metadata = {} } = manifest;
  const { name } = metadata;
  if (name === undefined) throw new Error(`a ${manifest.kind} without a name`);
  const annotations = { ...metadata.annotations, [HASH_ANNOTATION]: hash };
  return { ...manifest, metadata: { ...metadata, name, annotations } };
}

const idOf = (object: Named<KubeObject>): string => `${object.kind} ${keyOf(object)}`;

/** Returns true if the object is as the last write left it, or the watch has not reported that write yet. */
const isSeenAs = ({ before, after }: Applied, live: Stored<KubeObject> | undefined): boolean =>
  live?.metadata.resourceVersion === after || live?.metadata.resourceVersion === before;

/** Objects that the operator did not create are never changed, whatever their name. */
function refuseForeign(id: string, live: Stored<KubeObject>, desired: KubeObject): void {
  const leftover = asLeftover(live, desired);
  if (leftover !== null) throw leftover;
  const controller = controllerOf(live);
  if (controller !== undefined) {
    if (desired.metadata?.ownerReferences?.some(({ uid }) => uid === controller.uid)) return;
    throw new Error(`${id} belongs to ${controller.kind} ${controller.name}; rename one of them`);
  }
  if (live.metadata.labels?.['app.kubernetes.io/managed-by'] === FIELD_MANAGER) return;
  throw new Error(`${id} exists and was not created by this operator; rename or delete it`);
}

/** Fields that Kubernetes does not change in an existing StatefulSet. */
const IMMUTABLE = ['serviceName', 'podManagementPolicy', 'selector', 'volumeClaimTemplates'] as const;

type Spec = Readonly<Record<string, unknown>>;

const specOf = (object: KubeObject): Spec => (object as { spec?: Spec }).spec ?? {};

/** Returns true if `desired` changes an immutable field. */
function changedImmutableFields(live: KubeObject, desired: KubeObject): boolean {
  return IMMUTABLE.some((field) => !isApplied(specOf(desired)[field], specOf(live)[field]));
}

/**
 * Removes rolling-update parameters that another client has set. With them, the API server rejects the
 * strategy `OnDelete`, and server-side apply does not remove other managers' fields.
 */
async function removeRollingUpdate(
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
async function recreateOrphaning(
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
    if (!isDryRunUnsupported(error)) throw error;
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
  const found = await api.get(kind, at, { signal }).catch(nullIfNotFound);
  return found !== null && found.metadata.uid === uid;
}
