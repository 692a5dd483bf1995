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
import { phaseOf, type StoredRollout } from '../rollout-phase.ts';
import type { RolloutRecord, Templates } from '../rollout-record.ts';
import { absentMembers, isLastGood, isServing, pendingRollout, type RunningPods } from '../running-pods.ts';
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

/** Returns the record for these wanted templates. It gets a last good one when a template that runs is changed. */
export function recordFor({ template }: Templates, running: StoredRollout): RolloutRecord | undefined {
  const { record, live, pods } = running;
  const wanted = templateHashOf(template);
  if (record?.lastGood) return record.wanted === wanted ? record : { ...record, ...IDLE, wanted };
  if (live === undefined) return record;
  const lastGood = withoutRestart(templatesOf(live));
  const current = templateHashOf(lastGood.template);
  const own = pods.filter((pod) => templateHashOf(pod) === current);
  return current !== wanted && own.some(hasMonitor) ? { lastGood, wanted, ...IDLE } : record;
}

/** Returns true if the record names a member that is getting the wanted template. */
export const isReplacing = ({ record }: RunningPods): boolean =>
  Object.keys(record?.replacing ?? {}).length > 0;

/** Returns the templates that the StatefulSet must have now. */
export function templatesInForce(wanted: Templates, running: RunningPods): Templates {
  const rollout = pendingRollout(running);
  return rollout === null || isReplacing(running) ? wanted : rollout.lastGood;
}

/** Returns the record that must be stored before the operator takes this step. */
export function recordBefore(step: Step, wanted: Templates, group: RunningGroup): RolloutRecord | undefined {
  const { record = { ...IDLE, wanted: templateHashOf(wanted.template) } } = group;
  if (step.effect === 'accept') return { ...record, ...IDLE, lastGood: wanted };
  if (step.effect === 'restore') return { ...record, ...IDLE };
  const next = [...step.evict.map(({ metadata }) => metadata.name), ...(step.create ?? [])];
  if (next.length === 0 && !isReplacing(group)) return group.record;
  const entries = next.map((name) => [name, podOf(name, group)?.metadata.uid ?? ''] as const);
  const replacing = Object.fromEntries([...unfinished(group), ...entries]);
  return { ...record, replacing, isCovered: next.length > 0 && step.isCovered === true };
}

const podOf = (name: string, { pods }: RunningPods) => pods.find(({ metadata }) => metadata.name === name);

/** Returns the entries of `replacing` that must stay in the record. */
function unfinished(group: RunningGroup): [name: string, uid: string][] {
  const replacing = group.record?.replacing ?? {};
  const isPending = pendingRollout(group) !== null;
  const absent = absentMembers(group);
  const stuck = group.pods.filter((pod) => isStuck(pod, group)).map(({ metadata }) => metadata.name);
  // If another pod is lost meanwhile, both return from the last good template.
  if (isPending && !absent.every((name) => name in replacing || stuck.includes(name))) return [];
  return Object.entries(replacing).filter(([name, uid]) => {
    const pod = podOf(name, group);
    if (pod === undefined || pod.metadata.uid === uid) return absent.includes(name);
    return !isPending && (Boolean(group.gap) || !isServing(pod));
  });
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

const works = (group: OtherGroup): boolean => group.pods.some(isServing) && phaseOf(group) !== 'Stalled';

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
