import type { Stored } from '../../../common/kube/objects.ts';
import { someNames } from '../../../common/message-text.ts';
import { isReady, type PodObject } from '../../kube/kinds.ts';
import { memberName, parseMemberName, REVISION_LABEL } from '../../resources/names.ts';
import { STATE_VOLUME } from '../../resources/pod-template.ts';
import { hasMonitor, podProblem } from '../pod-trouble.ts';
import { type Phase, phaseOf } from '../rollout-phase.ts';
import { isLastGood, isObserved, isOutdated, isServing, pendingRollout } from '../running-pods.ts';
import { guardedStep, isReplacing } from './last-good-template.ts';
import {
  createdMs,
  hasFailed,
  isGoing,
  isProven,
  isSettled,
  isSingle,
  isStaying,
  isStuck,
  isUseful,
  type OtherGroup,
  type RunningGroup,
  recreatedPod,
  type Step,
  updatedPods,
} from './rollout-state.ts';

/**
 * Chooses which pods to replace after a change. The StatefulSets leave that to the operator (`OnDelete`),
 * because Kubernetes would stop the last serving monitor while another one is down. Pods without a running monitor
 * go first, so that a bad change can be undone. Of the others, one goes as a test, and the rest only once a new
 * monitor works: even one that is not ready may just be waiting for the caches to come back.
 *
 * Of the groups with a single monitor, at most half are replaced at a time, and only while another group
 * serves.
 *
 * @returns null if no pod has to be replaced
 */
export function nextStep(group: RunningGroup): Step | null {
  if (group.live === undefined || !isObserved(group.live)) return null;
  const step = replace(group);
  return step === null || pendingRollout(group) === null ? step : guardedStep(group, step);
}

function replace(group: RunningGroup): Step | null {
  const { gap = null, isForced = false } = group;
  const outdated = replaceable(group).filter((pod) => isOutdated(pod, group));
  const mayAllGo = isProven(group) || isForced;
  const useless = outdated.filter(
    (pod) => !isUseful(pod) && (mayAllGo || (!hasMonitor(pod) && !isLastGood(pod, group))),
  );
  if (useless.length > 0) return { evict: useless, until: null };
  if (gap !== null && !mayRetry(group)) return { evict: [], until: gap.text };
  const staying = outdated.filter((pod) => isStaying(pod, group));
  const spare = staying.filter((pod) => !isLastGood(pod, group) || isBroken(pod, group));
  const next = firstToGo(spare) ?? firstToGo(staying);
  if (next === undefined)
    return pendingRollout(group) || isReplacing(group) ? { evict: [], until: null } : null;
  const until = isSingle(group) ? singleWaitsFor(next, group) : waitsFor(next, group);
  return { evict: until === null ? [next] : [], until };
}

/** In these phases, the only monitor of a group is gone, or has not been seen to work. */
const UNPROVEN: ReadonlySet<Phase> = new Set(['Replacing', 'Proving', 'Stalled']);

/** Returns what must happen before another single monitor may be replaced, or null. */
function singleWaitsFor(next: Stored<PodObject>, group: RunningGroup): string | null {
  const phase = phaseOf(group);
  // Replacing a monitor that has never worked loses nothing.
  if (UNPROVEN.has(phase) && !isLastGood(next, group)) return null;
  const others = group.others();
  // If both groups are about to evict their pods, the name decides.
  const goesFirst = (other: OtherGroup): boolean =>
    phaseOf(other) === 'Evicting' &&
    !other.stalledReason &&
    (phase !== 'Evicting' || other.live.metadata.name < (group.live?.metadata.name ?? ''));
  const serves = ({ pods }: OtherGroup): boolean => pods.some(isServing);
  const single = others.filter(isSingle);
  const away = single.filter(
    (other) =>
      UNPROVEN.has(phaseOf(other)) ||
      goesFirst(other) ||
      (isUseful(next) && (other.isReturning || !serves(other))),
  );
  if (away.length >= maxUnavailable(single.length))
    return `${namesOf(away)} polls its caches again: at most half of the groups with one monitor are changed at the same time`;
  const canTakeOver = others.some((other) => serves(other) && !away.includes(other));
  return others.length === 0 || canTakeOver || !isUseful(next)
    ? null
    : 'a monitor of another group is ready: none is now; a group with two replicas does not have to wait';
}

/** Returns what must happen before this pod of a group with several may be replaced, or null. */
function waitsFor(next: Stored<PodObject>, running: RunningGroup): string | null {
  const { pods, replicas } = running;
  // The first try costs nothing if this pod cannot start, and the change may be the fix.
  if (
    isBroken(next, running) &&
    updatedPods(running).length === 0 &&
    !pods.some((pod) => isGoing(pod) && !isStuck(pod, running))
  )
    return null;
  const { group, ordinal } = parseMemberName(next.metadata.name);
  const serving = pods.filter(isServing);
  const servingNames = new Set(serving.map(({ metadata }) => metadata.name));
  // A monitor that is not ready need not wait for others that are as old as it is.
  const old = isUseful(next) ? [] : pods.filter((pod) => !isGoing(pod) && isOutdated(pod, running));
  const isOld = new Set(old.map(({ metadata }) => metadata.name));
  const away = Array.from({ length: replicas }, (_, other) => memberName(group, other)).filter(
    (name, other) => other !== ordinal && !servingNames.has(name) && !isOld.has(name),
  );
  if (away.length > 0) {
    const names = away.map((name) => withCause(name, pods)).join(' and ');
    return `${names} ${away.length === 1 ? 'serves' : 'serve'} again`;
  }
  const recreated = recreatedPod(running);
  if (recreated !== undefined) return `${recreated.metadata.name}, which was recreated, has run for a minute`;
  if (!isUseful(next)) return null;
  if (serving.every((pod) => pod === next)) return 'another monitor of the group serves';
  return isSettled(running) ? null : 'the last new one has served for 5 s';
}

const isBroken = (pod: Stored<PodObject>, group: RunningGroup): boolean =>
  !hasMonitor(pod) && hasFailed(pod, group);

/** A stalled rollout that has lost its new monitor needs another, to find out when the cause is gone. */
const mayRetry = (group: RunningGroup): boolean =>
  !isSingle(group) && updatedPods(group).length === 0 && group.pods.every(isServing);

/**
 * Returns the pods that Kubernetes would recreate. It goes through them by ordinal, and gives up at the first one that
 * lacks the volume claim of its StatefulSet.
 */
function replaceable({ pods, hasClaims }: RunningGroup): Stored<PodObject>[] {
  const present = pods.filter((pod) => !isGoing(pod));
  const first = present.findIndex(
    ({ spec }) =>
      !spec?.volumes?.some(
        ({ name, persistentVolumeClaim }) => name === STATE_VOLUME && persistentVolumeClaim,
      ),
  );
  return hasClaims && first >= 0 ? present.slice(0, first + 1) : present;
}

/**
 * Returns a pod that is not ready, or else any. After a change that has failed, that is the youngest, because it
 * has the bad template. Otherwise it is the one with the highest ordinal.
 */
function firstToGo(pods: readonly Stored<PodObject>[]): Stored<PodObject> | undefined {
  const unready = pods.filter((pod) => !isReady(pod));
  const candidates = unready.length > 0 ? unready : pods;
  const revisions = new Set(candidates.map(({ metadata }) => metadata.labels?.[REVISION_LABEL]));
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
  return someNames(names, MAX_LISTED_GROUPS, ' and others');
}

function withCause(name: string, pods: readonly Stored<PodObject>[]): string {
  const pod = pods.find(({ metadata }) => metadata.name === name);
  if (pod?.metadata.deletionTimestamp !== undefined)
    return `${name} (its pod is being deleted on node ${pod.spec?.nodeName ?? 'unknown'})`;
  const problem = pod === undefined ? 'it has no pod' : podProblem(pod);
  return problem === null ? name : `${name} (${problem})`;
}
