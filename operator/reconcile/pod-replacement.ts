import type { KubeObject, Stored } from '../../common/kube/objects.ts';
import { isReady, type PodObject } from '../kube/kinds.ts';
import { memberName, parseMemberName } from '../resources/names.ts';
import { podProblem } from './pod-trouble.ts';
import { isObserved, isOutdated, type RunningPods, type StatefulSetFacts } from './running-pods.ts';

/** The running pods of a group, and the other groups. */
export interface RunningGroup extends RunningPods {
  /** The number of monitors in its spec. */
  readonly replicas: number;
  /** The other groups of the CDN. */
  readonly others: () => readonly OtherGroup[];
}

export interface OtherGroup extends RunningPods {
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
}

/**
 * Chooses which pods to replace after a change. The StatefulSets leave that to the operator (`OnDelete`),
 * because Kubernetes would stop the last serving monitor while another one is down. Pods that do not serve go
 * first, so that a bad change can be undone. A serving pod goes only while the rest of its group serves.
 *
 * Of the groups with a single monitor, at most half are replaced at a time, and only while another group
 * serves.
 */
export class PodReplacement {
  /** Member → uid of its pod that was evicted, until the next one is ready. */
  readonly #evicted = new Map<string, string>();

  /** Must be called just before a pod is evicted, because the watch reports its end only later. */
  evicting({ metadata }: Stored<PodObject>): void {
    this.#evicted.set(metadata.name, metadata.uid);
  }

  /** Kubernetes has refused the eviction. */
  refused({ metadata }: Stored<PodObject>): void {
    this.#evicted.delete(metadata.name);
  }

  /** Returns null if no pod has to be replaced. */
  next(group: RunningGroup): Step | null {
    const { live, pods, replicas } = group;
    const set = live as StatefulSetFacts | undefined;
    if (set === undefined || !isObserved(set)) return null;
    const outdated = pods.filter((pod) => !this.#isGoing(pod) && isOutdated(pod, group));
    const useless = outdated.filter((pod) => !isUseful(pod));
    if (useless.length > 0) return { evict: useless, until: null };
    const staying = outdated.filter(({ metadata }) => parseMemberName(metadata.name).ordinal < replicas);
    const next = staying.findLast((pod) => !isReady(pod)) ?? staying.at(-1);
    if (next === undefined) return this.#isUnfinished(pods) ? { evict: [], until: null } : null;
    const until =
      set.spec?.replicas === 1 ? this.#singleWaitsFor(group.others()) : this.#waitsFor(next, group, set);
    return { evict: until === null ? [next] : [], until };
  }

  /** Returns true if the successor of an evicted pod is not ready yet. */
  #isUnfinished(pods: readonly Stored<PodObject>[]): boolean {
    for (const pod of pods) if (this.#serves(pod)) this.#evicted.delete(pod.metadata.name);
    return pods.some(({ metadata }) => this.#evicted.has(metadata.name));
  }

  #isGoing({ metadata }: Stored<PodObject>): boolean {
    return metadata.deletionTimestamp !== undefined || this.#evicted.get(metadata.name) === metadata.uid;
  }

  #serves(pod: Stored<PodObject>): boolean {
    return isReady(pod) && !this.#isGoing(pod);
  }

  #waitsFor(
    next: Stored<PodObject>,
    { pods, replicas }: RunningGroup,
    { status }: StatefulSetFacts,
  ): string | null {
    const { group, ordinal } = parseMemberName(next.metadata.name);
    const serving = pods.filter((pod) => this.#serves(pod));
    const isServing = new Set(serving.map(({ metadata }) => metadata.name));
    const away = Array.from({ length: replicas }, (_, other) => memberName(group, other)).filter(
      (name, other) => other !== ordinal && !isServing.has(name),
    );
    if (away.length > 0) {
      const names = away.map((name) => withCause(name, pods)).join(' and ');
      return `${names} ${away.length === 1 ? 'serves' : 'serve'} again`;
    }
    if (serving.every((pod) => pod === next)) return 'another monitor of the group serves';
    // Peers need some seconds to poll a new monitor: `minReadySeconds`.
    return (status?.availableReplicas ?? 0) < serving.length ? 'the last new one has served for 5 s' : null;
  }

  /** Returns what must happen before another single monitor may be replaced, or null. */
  #singleWaitsFor(others: readonly OtherGroup[]): string | null {
    const serves = ({ pods }: OtherGroup): boolean => pods.some((pod) => this.#serves(pod));
    const single = others.filter(({ live }) => (live as StatefulSetFacts).spec?.replicas === 1);
    const away = single.filter((other) => other.isReturning || !serves(other));
    if (away.length >= maxUnavailable(single.length))
      return `${namesOf(away)} polls its caches again: at most half of the groups with one monitor are changed at the same time`;
    const canTakeOver = others.some((other) => serves(other) && !away.includes(other));
    return others.length === 0 || canTakeOver
      ? null
      : 'a monitor of another group is ready: none is now; a group with two replicas does not have to wait';
  }
}

/**
 * Returns true if a pod serves, according to its node. Kubernetes marks the pods of an unreachable node not
 * ready, but they may still be serving, and would all stop together when the node is back.
 */
function isUseful(pod: Stored<PodObject>): boolean {
  const { containerStatuses = [] } = pod.status ?? {};
  return (
    isReady(pod) || (containerStatuses.length > 0 && containerStatuses.every(({ ready }) => ready === true))
  );
}

/** Half of the single-monitor groups, counting this one, may be without their monitor at the same time. */
const maxUnavailable = (others: number): number => Math.max(1, Math.floor((others + 1) / 2));

/** A message names at most this many groups. */
const MAX_LISTED_GROUPS = 5;

/** Sorted, because stores change their order: otherwise the status of each waiting group would change too. */
function namesOf(groups: readonly OtherGroup[]): string {
  const names = groups.map(({ live }) => live.metadata.name).sort();
  return `${names.slice(0, MAX_LISTED_GROUPS).join(', ')}${names.length > MAX_LISTED_GROUPS ? ' and others' : ''}`;
}

function withCause(name: string, pods: readonly Stored<PodObject>[]): string {
  const pod = pods.find(({ metadata }) => metadata.name === name);
  if (pod?.metadata.deletionTimestamp !== undefined)
    return `${name} (its pod is being deleted on node ${pod.spec?.nodeName ?? 'unknown'})`;
  const problem = pod === undefined ? 'it has no pod' : podProblem(pod);
  return problem === null ? name : `${name} (${problem})`;
}
