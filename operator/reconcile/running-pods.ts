import type { KubeObject, Stored } from '../../common/kube/objects.ts';
import { isReady, type PodObject } from '../kube/kinds.ts';
import type { GroupPlan } from '../resources/group-plan.ts';
import {
  groupObjectName,
  memberName,
  parseMemberName,
  REVISION_LABEL,
  rolloutRecordName,
  templateHashOf,
} from '../resources/names.ts';
import type { ClusterCache } from './cluster-cache.ts';
import { type RolloutRecord, readRolloutRecord } from './rollout-record.ts';

/** The StatefulSet of a group, and its pods. */
export interface RunningPods {
  /** Undefined if there is no StatefulSet yet. */
  readonly live: Stored<KubeObject> | undefined;
  /** The pods that exist, by ordinal. */
  readonly pods: readonly Stored<PodObject>[];
  /** The group's ServiceAccount, if it exists. */
  readonly account?: Stored<KubeObject> | undefined;
  /** Undefined until the first rollout. */
  readonly record?: RolloutRecord | undefined;
}

export function runningPods(
  cluster: Pick<ClusterCache, 'storeOf' | 'pods'>,
  { name, namespace }: Pick<GroupPlan, 'name' | 'namespace'>,
): RunningPods {
  const key = `${namespace}/${groupObjectName(name)}`;
  const live = cluster.storeOf('StatefulSet').get(key);
  const replicas = (live as StatefulSetFacts | undefined)?.spec?.replicas ?? 0;
  return {
    live,
    account: cluster.storeOf('ServiceAccount').get(key),
    record: readRolloutRecord(cluster.storeOf('ConfigMap').get(`${namespace}/${rolloutRecordName(name)}`)),
    pods: Array.from({ length: replicas }, (_, ordinal) =>
      cluster.pods.get(`${namespace}/${memberName(name, ordinal)}`),
    ).filter((pod) => pod !== undefined),
  };
}

/** The parts of a StatefulSet that the operator reads. */
export interface StatefulSetFacts {
  readonly metadata?: { readonly generation?: number };
  readonly spec?: { readonly replicas?: number };
  readonly status?: {
    readonly observedGeneration?: number;
    readonly replicas?: number;
    readonly availableReplicas?: number;
    readonly updateRevision?: string;
  };
}

/**
 * Returns true if Kubernetes has seen the newest version. Until then, it is unknown which pods are outdated.
 */
export const isObserved = ({ metadata, status }: StatefulSetFacts): boolean =>
  (status?.observedGeneration ?? 0) >= (metadata?.generation ?? 0);

/** Returns the record of a rollout whose template is not accepted yet, or null. */
export const pendingRollout = ({ record }: RunningPods): Required<RolloutRecord> | null =>
  record?.lastGood === undefined || record.wanted === templateHashOf(record.lastGood.template)
    ? null
    : (record as Required<RolloutRecord>);

/** Returns true if a pod has the template that a pending rollout falls back on. */
export function isLastGood(pod: PodObject, running: RunningPods): boolean {
  const rollout = pendingRollout(running);
  return rollout !== null && templateHashOf(pod) === templateHashOf(rollout.lastGood.template);
}

/** Returns true if a pod has to be replaced: its template has changed, or its token has become invalid. */
export function isOutdated(pod: Stored<PodObject>, running: RunningPods): boolean {
  if (hasStaleToken(pod, running)) return true;
  const rollout = pendingRollout(running);
  if (rollout !== null) return templateHashOf(pod) !== rollout.wanted;
  const set: StatefulSetFacts | undefined = running.live;
  return pod.metadata.labels?.[REVISION_LABEL] !== set?.status?.updateRevision;
}

/** Returns the members whose pod is missing or being deleted. */
export function absentMembers({ live, pods }: RunningPods): string[] {
  const present = pods.flatMap(({ metadata }) =>
    metadata.deletionTimestamp === undefined ? metadata.name : [],
  );
  return Array.from(
    { length: replicasOf(live ?? {}) },
    (_, ordinal) => `${live?.metadata.name}-${ordinal}`,
  ).filter((name) => !present.includes(name));
}

/**
 * Returns true if a pod is older than its ServiceAccount. Its token names the deleted account, so the API
 * server returns 401 until the kubelet renews the token, which can take most of an hour.
 */
export function hasStaleToken({ metadata, spec }: Stored<PodObject>, { account }: RunningPods): boolean {
  if (account === undefined || spec?.serviceAccountName !== account.metadata.name) return false;
  return Date.parse(metadata.creationTimestamp ?? '') < Date.parse(account.metadata.creationTimestamp ?? '');
}

/** Returns the number of pods that do not have to be replaced. */
export const countUpToDate = (running: RunningPods): number =>
  running.pods.filter((pod) => pod.metadata.deletionTimestamp === undefined && !isOutdated(pod, running))
    .length;

/**
 * Returns the current number of monitors of a group whose spec asks for `replicas`. Surplus monitors count
 * while the StatefulSet has them, because they still poll and answer, and their removal may be delayed or
 * refused.
 */
export function monitorsNow(replicas: number, { live, pods }: RunningPods): number {
  return live !== undefined && pods.some(isServing) ? Math.max(replicas, replicasOf(live)) : replicas;
}

/**
 * Returns a phrase for what must happen before surplus monitors are removed, or null. Kubernetes removes them
 * all together, so the remaining ones must be serving and up to date.
 */
export function surplusWaitsFor(replicas: number, running: RunningPods): string | null {
  const { live, pods } = running;
  const isStaying = ({ metadata }: Stored<PodObject>): boolean =>
    parseMemberName(metadata.name).ordinal < replicas;
  const staying = pods.filter(isStaying);
  // The surplus monitors do not serve, and may be what the others are waiting for.
  if (staying.some(isServing) && !pods.some((pod) => isServing(pod) && !isStaying(pod))) return null;
  const set = (live ?? {}) as StatefulSetFacts;
  if (!isObserved(set) || staying.some((pod) => isOutdated(pod, running)))
    return 'the remaining monitors are replaced';
  return staying.some(isServing) ? null : 'one of the remaining monitors is ready';
}

const replicasOf = (set: StatefulSetFacts): number => set.spec?.replicas ?? 0;

/** A pod that is being deleted is still ready for a while, but does not count. */
export const isServing = (pod: Stored<PodObject>): boolean =>
  pod.metadata.deletionTimestamp === undefined && isReady(pod);
