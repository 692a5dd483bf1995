/** The facts from which the operator chooses the next step of a rollout. */
import type { KubeObject, Stored } from '../../../common/kube/objects.ts';
import { isReady, type PodObject } from '../../kube/kinds.ts';
import { parseMemberName } from '../../resources/names.ts';
import { podProblem } from '../pod-trouble.ts';
import type { StoredRollout } from '../rollout-phase.ts';
import {
  isLastGood,
  isOutdated,
  isServing,
  type RunningPods,
  type StatefulSetFacts,
} from '../running-pods.ts';
import type { Gap } from './reach-gaps.ts';

/** The running pods of a group, and the other groups. */
export interface RunningGroup extends StoredRollout {
  /** The number of monitors in its spec. */
  readonly replicas: number;
  /** What its new monitors fail to reach, although the old ones reach it. Default: nothing. */
  readonly gap?: Gap | null;
  /** The value of `spec.forceRollout`. */
  readonly isForced?: boolean;
  /** Its new pods have volume claims. */
  readonly hasClaims?: boolean;
  /** The current time in ms since the epoch. */
  readonly wallMs: number;
  /** The other groups of the CDN. */
  readonly others: () => readonly OtherGroup[];
}

export interface OtherGroup extends StoredRollout {
  readonly live: Stored<KubeObject>;
  /** It is back, and other groups still poll for it. */
  readonly isReturning: boolean;
}

/** The next step in replacing the outdated pods of a group. */
export interface Step {
  /** Pods that can be evicted now. */
  readonly evict: readonly Stored<PodObject>[];
  /** A phrase for what must happen before the next eviction, or null if nothing has to. */
  readonly until: string | null;
  /** `accept`: the wanted template becomes the last good one. `restore`: the evicted pods return from the last good one. */
  readonly effect?: 'accept' | 'restore';
  /** Members without a pod that get the wanted template. */
  readonly create?: readonly string[];
  /** A new monitor works, and covers for the evicted ones. */
  readonly isCovered?: boolean;
}

/** The time that a new pod gets to start, and to exchange verdicts with its peers. */
const SETTLING_MS = 60_000;

export const isGoing = ({ metadata }: Stored<PodObject>): boolean => metadata.deletionTimestamp !== undefined;

/** Returns true if a pod has outlasted its grace period, as on a dead node. */
export const isStuck = ({ metadata }: Stored<PodObject>, { wallMs }: RunningGroup): boolean =>
  Date.parse(metadata.deletionTimestamp ?? '') < wallMs;

export const isStaying = ({ metadata }: Stored<PodObject>, { replicas }: RunningGroup): boolean =>
  parseMemberName(metadata.name).ordinal < replicas;

export const isSingle = ({ live }: RunningPods): boolean => (live as StatefulSetFacts).spec?.replicas === 1;

export const createdMs = ({ metadata }: Stored<PodObject>): number =>
  Date.parse(metadata.creationTimestamp ?? '') || 0;

export const updatedPods = (group: RunningPods): Stored<PodObject>[] =>
  group.pods.filter((pod) => !isOutdated(pod, group));

/** Peers need some seconds to poll a new monitor: `minReadySeconds`. */
export const isSettled = ({ live, pods }: RunningPods): boolean =>
  ((live as StatefulSetFacts).status?.availableReplicas ?? 0) >= pods.filter(isServing).length;

/** Returns true if a new monitor serves, and reaches what the old ones reach. */
export const isProven = (group: RunningGroup): boolean =>
  !group.gap && updatedPods(group).some(isServing) && recreatedPod(group) === undefined;

/** Returns a good pod that was lost during the rollout, and is too young to show what the new ones fail to reach. */
export function recreatedPod(group: RunningGroup): Stored<PodObject> | undefined {
  if (group.isForced) return undefined;
  const sinceMs = Math.max(Math.min(...updatedPods(group).map(createdMs)), group.wallMs - SETTLING_MS);
  return group.pods.find((pod) => isLastGood(pod, group) && createdMs(pod) > sinceMs);
}

/**
 * Returns true if a pod serves, according to its node. Kubernetes marks the pods of an unreachable node not
 * ready, but they may still be serving, and would all stop together when the node is back.
 */
export function isUseful(pod: Stored<PodObject>): boolean {
  const { containerStatuses = [] } = pod.status ?? {};
  return (
    isReady(pod) || (containerStatuses.length > 0 && containerStatuses.every(({ ready }) => ready === true))
  );
}

/** Returns true if a pod does not serve, and is not just starting. */
export const hasFailed = (pod: Stored<PodObject>, { wallMs }: RunningGroup): boolean =>
  !isUseful(pod) && (podProblem(pod) !== null || wallMs - createdMs(pod) > SETTLING_MS);
