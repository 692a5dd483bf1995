import type { KubeObject, Stored } from '../../common/kube/objects.ts';
import { isReady, type PodObject } from '../kube/kinds.ts';
import { memberName, parseMemberName } from '../resources/names.ts';
import { hasMonitor, podProblem } from './pod-trouble.ts';
import type { Gap } from './reach-gaps.ts';
import { isObserved, isOutdated, type RunningPods, type StatefulSetFacts } from './running-pods.ts';

/** The running pods of a group, and the other groups. */
export interface RunningGroup extends RunningPods {
  /** The number of monitors in its spec. */
  readonly replicas: number;
  /** What its new monitors fail to reach, although the old ones reach it. Default: nothing. */
  readonly gap?: Gap | null;
  /** The value of `spec.forceRollout`. */
  readonly isForced?: boolean;
  /** The reason of its condition `Stalled`, if that is true. */
  readonly stalledReason?: string | null;
  /** The other groups of the CDN. */
  readonly others: () => readonly OtherGroup[];
}

export interface OtherGroup extends RunningPods, Pick<RunningGroup, 'stalledReason'> {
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
 * because Kubernetes would stop the last serving monitor while another one is down. Pods without a running monitor
 * go first, so that a bad change can be undone. Of the others, one goes as a test, and the rest only once a new
 * monitor works: even one that is not ready may just be waiting for the caches to come back.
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
    const { live, pods, replicas, gap = null, isForced = false } = group;
    const set = live as StatefulSetFacts | undefined;
    if (set === undefined || !isObserved(set)) return null;
    const outdated = pods.filter((pod) => !this.#isGoing(pod) && isOutdated(pod, group));
    const isProven = gap === null && pods.some((pod) => this.#serves(pod) && !isOutdated(pod, group));
    const useless = outdated.filter((pod) => !isUseful(pod) && (isProven || isForced || !hasMonitor(pod)));
    if (useless.length > 0) return { evict: useless, until: null };
    if (gap !== null) return { evict: [], until: gap.text };
    const staying = outdated.filter(({ metadata }) => parseMemberName(metadata.name).ordinal < replicas);
    const next = firstToGo(staying);
    if (next === undefined) return this.#isUnfinished(pods) ? { evict: [], until: null } : null;
    const until =
      set.spec?.replicas === 1 ? this.#singleWaitsFor(next, group) : this.#waitsFor(next, group, set);
    return { evict: until === null ? [next] : [], until };
  }

  /** Returns true if the successor of an evicted pod is not ready yet. */
  #isUnfinished(pods: readonly Stored<PodObject>[]): boolean {
    for (const pod of pods) if (this.#serves(pod)) this.#evicted.delete(pod.metadata.name);
    return pods.some(({ metadata }) => this.#evicted.has(metadata.name));
  }

  /** Returns true if the only monitor of a group is new, and has not been seen to work. */
  #isUnproven(group: Pick<OtherGroup, 'live' | 'pods' | 'stalledReason'> | RunningGroup): boolean {
    const { live, pods, stalledReason = null } = group;
    if (this.#evicted.has(`${live?.metadata.name}-0`) || stalledReason === 'ReachesLess') return true;
    // An earlier operator may have evicted its pod.
    return stalledReason !== null && !pods.some((pod) => this.#serves(pod) || isOutdated(pod, group));
  }

  #isGoing({ metadata }: Stored<PodObject>): boolean {
    return metadata.deletionTimestamp !== undefined || this.#evicted.get(metadata.name) === metadata.uid;
  }

  #serves(pod: Stored<PodObject>): boolean {
    return isReady(pod) && !this.#isGoing(pod);
  }

  #waitsFor(next: Stored<PodObject>, running: RunningGroup, { status }: StatefulSetFacts): string | null {
    const { pods, replicas } = running;
    const { group, ordinal } = parseMemberName(next.metadata.name);
    const serving = pods.filter((pod) => this.#serves(pod));
    const isServing = new Set(serving.map(({ metadata }) => metadata.name));
    // A monitor that is not ready need not wait for others that are as old as it is.
    const old = isUseful(next) ? [] : pods.filter((pod) => !this.#isGoing(pod) && isOutdated(pod, running));
    const isOld = new Set(old.map(({ metadata }) => metadata.name));
    const away = Array.from({ length: replicas }, (_, other) => memberName(group, other)).filter(
      (name, other) => other !== ordinal && !isServing.has(name) && !isOld.has(name),
    );
    if (away.length > 0) {
      const names = away.map((name) => withCause(name, pods)).join(' and ');
      return `${names} ${away.length === 1 ? 'serves' : 'serve'} again`;
    }
    if (!isUseful(next)) return null;
    if (serving.every((pod) => pod === next)) return 'another monitor of the group serves';
    // Peers need some seconds to poll a new monitor: `minReadySeconds`.
    return (status?.availableReplicas ?? 0) < serving.length ? 'the last new one has served for 5 s' : null;
  }

  /** Returns what must happen before another single monitor may be replaced, or null. */
  #singleWaitsFor(next: Stored<PodObject>, group: RunningGroup): string | null {
    // Replacing a monitor that has never worked loses nothing.
    if (this.#isUnproven(group)) return null;
    const others = group.others();
    const serves = ({ pods }: OtherGroup): boolean => pods.some((pod) => this.#serves(pod));
    const single = others.filter(({ live }) => (live as StatefulSetFacts).spec?.replicas === 1);
    const away = single.filter(
      (other) => this.#isUnproven(other) || (isUseful(next) && (other.isReturning || !serves(other))),
    );
    if (away.length >= maxUnavailable(single.length))
      return `${namesOf(away)} polls its caches again: at most half of the groups with one monitor are changed at the same time`;
    const canTakeOver = others.some((other) => serves(other) && !away.includes(other));
    return others.length === 0 || canTakeOver || !isUseful(next)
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

/**
 * Returns a pod that is not ready, or else any. After a change that has failed, that is the youngest, because it
 * has the bad template. Otherwise it is the one with the highest ordinal.
 */
function firstToGo(pods: readonly Stored<PodObject>[]): Stored<PodObject> | undefined {
  const unready = pods.filter((pod) => !isReady(pod));
  const candidates = unready.length > 0 ? unready : pods;
  const revisions = new Set(candidates.map(({ metadata }) => metadata.labels?.['controller-revision-hash']));
  const createdMs = ({ metadata }: Stored<PodObject>): number =>
    Date.parse(metadata.creationTimestamp ?? '') || 0;
  return (revisions.size > 1 ? candidates.toSorted((a, b) => createdMs(a) - createdMs(b)) : candidates).at(
    -1,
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
