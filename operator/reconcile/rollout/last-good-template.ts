/**
 * Until a new template has proved itself, the StatefulSet keeps the last good one, so that a lost pod returns from it
 * even without an operator. It has the new template only while the operator replaces a pod.
 */
import type { V1StatefulSet } from '@kubernetes/client-node';
import type { Stored } from '../../../common/kube/objects.ts';
import type { Wire } from '../../api/wire.ts';
import { isReady, type PodObject } from '../../kube/kinds.ts';
import { templateHashOf } from '../../resources/names.ts';
import { hasMonitor } from '../pod-trouble.ts';
import type { RolloutRecord, Templates } from '../rollout-record.ts';
import {
  absentMembers,
  isLastGood,
  isOutdated,
  isReplacing,
  isServing,
  pendingRollout,
  type RunningPods,
} from '../running-pods.ts';
import {
  hasFailed,
  isGoing,
  isProven,
  isSettled,
  isSingle,
  isStaying,
  isStuck,
  type OtherGroup,
  type RunningGroup,
  type Step,
  updatedPods,
} from './rollout-state.ts';

const IDLE = { replacing: {}, isCovered: false } as const;

export function templatesOf(set: object): Templates {
  const { template = {}, volumeClaimTemplates } = (set as Wire<V1StatefulSet>).spec ?? {};
  return { template, ...(volumeClaimTemplates && { volumeClaimTemplates }) };
}

/** Leaves out the annotation of `kubectl rollout restart`, because a copy would undo the next restart. */
function withoutRestart({ template, ...claims }: Templates): Templates {
  const { labels = {}, annotations: all = {} } = template.metadata ?? {};
  const { 'kubectl.kubernetes.io/restartedAt': _, ...annotations } = all;
  return { ...claims, template: { ...template, metadata: { labels, annotations } } };
}

/** Returns the record for these wanted templates. A group has none until a template that runs is changed. */
export function recordFor(
  { template }: Templates,
  running: RunningPods,
  stalledReason: string | null,
): RolloutRecord | undefined {
  const { record, live, pods } = running;
  const wanted = templateHashOf(template);
  if (record !== undefined) return record.wanted === wanted ? record : { ...record, ...IDLE, wanted };
  if (live === undefined) return undefined;
  const lastGood = withoutRestart(templatesOf(live));
  const current = templateHashOf(lastGood.template);
  // The template of an earlier release has no hash, and may be that of a rollout that has failed.
  const own = pods.filter((pod) =>
    current === ''
      ? !isOutdated(pod, running) && stalledReason !== 'ReachesLess'
      : templateHashOf(pod) === current,
  );
  return current !== wanted && own.some(hasMonitor) ? { lastGood, wanted, ...IDLE } : undefined;
}

/** Returns the templates that the StatefulSet must have now. */
export function templatesInForce(wanted: Templates, running: RunningPods): Templates {
  const rollout = pendingRollout(running);
  return rollout === null || isReplacing(running) ? wanted : rollout.lastGood;
}

/** Returns the record that must be stored before the operator takes this step. */
export function recordBefore(
  step: Step,
  wanted: Templates,
  running: RunningGroup,
): RolloutRecord | undefined {
  const rollout = pendingRollout(running);
  if (rollout === null) return running.record;
  if (step.effect === 'accept') return { ...rollout, ...IDLE, lastGood: wanted };
  if (step.effect === 'restore') return { ...rollout, ...IDLE };
  const absent = absentMembers(running);
  const uidOf = (name: string) => running.pods.find(({ metadata }) => metadata.name === name)?.metadata.uid;
  const stuck = running.pods.filter((pod) => isStuck(pod, running)).map(({ metadata }) => metadata.name);
  // If another pod is lost meanwhile, both return from the last good template.
  const unfinished = absent.every((name) => name in rollout.replacing || stuck.includes(name))
    ? Object.entries(rollout.replacing).filter(
        ([name, uid]) => absent.includes(name) && (uidOf(name) ?? uid) === uid,
      )
    : [];
  const next = [...step.evict.map(({ metadata }) => metadata.name), ...(step.create ?? [])];
  const entries = [...unfinished, ...next.map((name) => [name, uidOf(name) ?? ''] as const)];
  const isCovered = next.length > 0 && step.isCovered === true;
  return { ...rollout, replacing: Object.fromEntries(entries), isCovered };
}

/** Returns the step to take in a pending rollout, given the one that would advance it. */
export function guardedStep(group: RunningGroup, step: Step): Step {
  const restored = podsToRestore(group);
  if (restored.length > 0) return { evict: restored, until: null, effect: 'restore' };
  if (isComplete(group, step)) return { ...step, effect: 'accept' };
  return { ...step, create: membersToCreate(group), isCovered: isProven(group) };
}

/** Returns true if the new monitors work, and this step replaces the last old ones. */
function isComplete(group: RunningGroup, { evict }: Step): boolean {
  const done = [...updatedPods(group).filter(isServing), ...evict].filter((pod) => isStaying(pod, group));
  return isProven(group) && isSettled(group) && done.length === group.replicas;
}

const works = ({ pods, stalledReason }: OtherGroup): boolean =>
  pods.some(isServing) && stalledReason !== 'ReachesLess';

/** Returns the new pods that must make room for the last good template. */
function podsToRestore(group: RunningGroup): Stored<PodObject>[] {
  const { gap, isForced } = group;
  const present = group.pods.filter((pod) => !isGoing(pod));
  const { true: good = [], false: others = [] } = Object.groupBy(
    present,
    (pod) => `${isLastGood(pod, group)}`,
  );
  if (isForced || good.some(isServing)) return [];
  // On its own, a blind monitor reports all caches down. Routers that get no answer keep their last verdicts.
  if (isSingle(group)) return gap?.isBlind && gap.isLasting && !group.others().some(works) ? others : [];
  if (gap?.isBlind) return others.filter(({ metadata }) => metadata.name === gap.monitor);
  if (good.length > 0 || absentMembers(group).length > 0) return [];
  if (!gap?.isLasting && !others.every((pod) => hasFailed(pod, group))) return [];
  return [...others.filter((pod) => !isReady(pod)), ...others].slice(0, 1);
}

/** Kubernetes may refuse to create pods from the last good template, and the change may be the fix. */
function membersToCreate(group: RunningGroup): string[] {
  const { pods, gap, stalledReason } = group;
  const hasTriedLastGood = !isReplacing(group) && !pods.some(isGoing);
  const isPromising = !gap && updatedPods(group).every(isServing);
  return stalledReason === 'PodCannotStart' && hasTriedLastGood && isPromising ? absentMembers(group) : [];
}
