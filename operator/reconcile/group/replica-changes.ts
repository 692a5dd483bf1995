import type { KubeApi } from '../../../common/kube/api.ts';
import { findAppliedKind } from '../../kube/kinds.ts';
import type { GroupPlan } from '../../resources/group-plan.ts';
import { FIELD_MANAGER } from '../../resources/names.ts';
import type { RunningPods, StatefulSetFacts } from '../running-pods.ts';

/** Another client keeps changing the replicas of a group's StatefulSet. */
export interface ReplicaConflict {
  /** Its field manager. */
  readonly manager: string;
  /** The monotonic time when it counts as ended, unless there is another change. */
  readonly untilMs: number;
}

/** A HorizontalPodAutoscaler acts every 15 s. Someone who scales by hand gives up sooner. */
const CHANGES = 3;
const WITHIN_MS = 300_000;

interface Seen {
  /** The last version of the StatefulSet that was checked. */
  readonly version: string;
  readonly manager: string;
  /** The monotonic times of the last changes by other clients. */
  readonly timesMs: readonly number[];
}

/** Counts the changes that other clients make to the replicas of each group's StatefulSet. */
export class ReplicaChanges {
  readonly #api: KubeApi;
  /** By `namespace/name` of the group. */
  readonly #seen = new Map<string, Seen>();

  constructor(api: KubeApi) {
    this.#api = api;
  }

  /** Must be called before the replicas are restored, which erases the other client's name. */
  async check({ namespace, name, replicas }: GroupPlan, { live }: RunningPods, nowMs: number): Promise<void> {
    if (live === undefined || (live as StatefulSetFacts).spec?.replicas === replicas) return;
    const key = `${namespace}/${name}`;
    const version = `${live.metadata.uid} ${live.metadata.generation}`;
    const seen = this.#seen.get(key) ?? { version: '', manager: '', timesMs: [] };
    if (seen.version === version) return;
    // Restoring the replicas matters more than this diagnosis.
    const found = await this.#api
      .getManagers(findAppliedKind({ kind: 'StatefulSet' }), live.metadata)
      .catch(() => null);
    const managers = (found?.managedFields ?? [])
      .filter(({ fieldsV1 }) => fieldsV1?.['f:spec']?.['f:replicas'] !== undefined)
      .map(({ manager }) => manager);
    const manager = managers.includes(FIELD_MANAGER) ? undefined : managers[0];
    const change = manager && { manager, timesMs: [...seen.timesMs, nowMs].slice(-CHANGES) };
    this.#seen.set(key, { ...seen, version, ...change });
  }

  conflictOf(key: string): ReplicaConflict | null {
    const { manager = '', timesMs = [] } = this.#seen.get(key) ?? {};
    return timesMs.length < CHANGES ? null : { manager, untilMs: Math.min(...timesMs) + WITHIN_MS };
  }

  forget(key: string): void {
    this.#seen.delete(key);
  }
}
