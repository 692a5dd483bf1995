import type { KubeApi } from '../../common/kube/api.ts';
import { isConflict, nullIfNotFound } from '../../common/kube/api-error.ts';
import type { KubeObject, ResourceKind, Stored } from '../../common/kube/objects.ts';
import { type Log, LogThrottle, messageOf } from '../../common/log.ts';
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
  await writeFinalizers(api, group, rest, signal).catch(nullIfNotFound);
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

const NAMESPACES: ResourceKind<KubeObject> = {
  apiVersion: 'v1',
  kind: 'Namespace',
  plural: 'namespaces',
  scope: 'cluster',
};

/** Kubernetes deletes the first object 5 s after the namespace is deleted, so the check must be frequent. */
const CHECK_INTERVAL_MS = 1500;
const DEADLINE_MS = 2000;

export interface NamespaceDeletionOptions {
  /** Must have no rate limit, because there is little time. */
  readonly api: KubeApi;
  readonly namespace: string;
  readonly groups: () => Iterable<Stored<TrafficMonitorGroup>>;
  readonly log: Log;
  /** Monotonic time. */
  readonly nowMs: () => number;
}

/**
 * Removes the finalizers of all groups as soon as their namespace is being deleted. Kubernetes deletes its
 * objects in any order, and if the operator's Role went first, the finalizers would keep the groups and the
 * namespace forever.
 *
 * Standbys do this too, because there may be no leader at that moment.
 */
export class NamespaceDeletion {
  readonly #options: NamespaceDeletionOptions;
  readonly #logThrottle = new LogThrottle();
  readonly #stop = new AbortController();
  #isDeleting = false;
  #nextMs = 0;

  constructor(options: NamespaceDeletionOptions) {
    this.#options = options;
  }

  /** True once the namespace is being deleted: nothing can be created in it, and no group may be kept. */
  get isDeleting(): boolean {
    return this.#isDeleting;
  }

  /** Must be called often. */
  async tick(): Promise<void> {
    const { nowMs, log, namespace } = this.#options;
    if (nowMs() < this.#nextMs || this.#stop.signal.aborted) return;
    this.#nextMs = Number.POSITIVE_INFINITY;
    try {
      await this.#check();
      this.#logThrottle.reset('namespace');
    } catch (error) {
      const message = messageOf(error);
      if (!this.#stop.signal.aborted && this.#logThrottle.admit('namespace', message, nowMs()))
        log.warning(
          `cannot check whether namespace ${namespace} is being deleted: ${message}; if it is, delete the groups first`,
        );
    }
    this.#nextMs = nowMs() + CHECK_INTERVAL_MS;
  }

  stop(): void {
    this.#stop.abort();
  }

  async #check(): Promise<void> {
    const { api, namespace, groups, log } = this.#options;
    const { signal } = this.#stop;
    if (!this.#isDeleting) {
      const { metadata } = await api.get(
        NAMESPACES,
        { name: namespace },
        { signal, deadlineMs: DEADLINE_MS },
      );
      if (metadata.deletionTimestamp === undefined) return;
      this.#isDeleting = true;
      log.warning(`namespace ${namespace} is being deleted: its groups stop without a handover`);
    }
    const kept = [...groups()].filter(({ metadata }) => metadata.finalizers?.includes(FINALIZER) === true);
    await Promise.all(kept.map((group) => this.#removeFinalizer(group)));
  }

  async #removeFinalizer(group: Stored<TrafficMonitorGroup>): Promise<void> {
    try {
      await unsetFinalizer(this.#options.api, group, this.#stop.signal);
    } catch (error) {
      // The group has changed. The next check sees the new version.
      if (!isConflict(error)) throw error;
    }
  }
}
