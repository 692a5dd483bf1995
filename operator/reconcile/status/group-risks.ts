/** Problems that make a group `Degraded` even while all its monitors serve. They never affect `Ready`. */

import type { GroupPlan } from '../../resources/group-plan.ts';
import { groupObjectName } from '../../resources/names.ts';
import { type Finding, finding } from '../conditions.ts';
import type { ApplyResult } from '../group/group-controller.ts';
import { memoryProblemSince } from '../memory-kills.ts';
import { findMissingMounts } from '../missing-mounts.ts';
import type { OperatorContext } from '../operator-context.ts';
import { RECENT_MS, shortened } from '../pod-trouble.ts';
import { RecentReads } from '../recent-reads.ts';
import { templatesOf } from '../rollout/last-good-template.ts';
import type { RunningPods } from '../running-pods.ts';
import type { MemberFacts } from './member-facts.ts';

/** No watch reports the start or the end of these problems, so they are checked at this interval. */
export const RISK_CHECK_MS = 20_000;

interface Inputs {
  readonly result: ApplyResult;
  readonly running: RunningPods;
  readonly members: readonly MemberFacts[];
}

export class RiskFinder {
  readonly #context: OperatorContext;
  readonly #reads: RecentReads;

  constructor(context: OperatorContext) {
    this.#context = context;
    this.#reads = new RecentReads(context, RISK_CHECK_MS / 2);
  }

  /** Returns the risks of a group, the most urgent first. */
  async find(plan: GroupPlan, inputs: Inputs, signal: AbortSignal): Promise<Finding[]> {
    const [mounts, evictions] = await Promise.all([
      this.#mounts(plan, inputs, signal),
      this.#evictions(inputs, signal),
    ]);
    return [
      ...mounts,
      ...this.#memory(inputs),
      ...statistics(inputs),
      ...evictions,
      ...this.#replicas(plan, inputs),
    ];
  }

  async #mounts(plan: GroupPlan, { result, running }: Inputs, signal: AbortSignal): Promise<Finding[]> {
    // The StatefulSet does not have the new template yet.
    if (result.wait?.stalledReason === 'PodCannotStart')
      return [finding('True', 'MountMissing', result.wait.message)];
    const { template } = templatesOf(running.live ?? {});
    const missing = await findMissingMounts(this.#context, this.#reads, plan, template, signal);
    if (missing === null) return [];
    const message = `${missing.text}; running monitors keep their files, but no new pod can start; restore what is missing before you delete a pod or drain a node`;
    return [finding('True', 'MountMissing', message)];
  }

  #memory({ running, members }: Inputs): Finding[] {
    return running.pods.flatMap((pod) => {
      const { name } = pod.metadata;
      const problem = memoryProblemSince(pod, this.#context.wallMs() - RECENT_MS);
      if (problem === null) return [];
      const isNamed = members.some((one) => one.name === name && one.notReadyReason.includes(problem));
      return isNamed ? [] : [finding('True', 'OutOfMemory', `${name} was restarted: ${problem}`)];
    });
  }

  /** Kubernetes replaces an evicted pod immediately, so only the event remains. */
  async #evictions({ members }: Inputs, signal: AbortSignal): Promise<Finding[]> {
    const warnings = await this.#reads.warnings('Evicted', signal);
    return members.flatMap(({ name }) => {
      const last = warnings.findLast(({ regarding }) => regarding.name === name);
      if (last === undefined || this.#context.wallMs() - last.lastMs > RECENT_MS) return [];
      const note = shortened(last.note.replace(/[.\s]+$/, ''));
      const message = `${name} was evicted by its node (${note}); raise that resource in spec.resources, or free it on the node`;
      return [finding('True', 'Evicted', message)];
    });
  }

  #replicas({ name, replicas }: GroupPlan, { result: { replicaConflict } }: Inputs): Finding[] {
    if (!replicaConflict || replicaConflict.untilMs <= this.#context.nowMs()) return [];
    const message = `${replicaConflict.manager} keeps changing the replicas of StatefulSet ${groupObjectName(name)}, and the operator restores ${replicas} each time, so pods start and stop; look for an autoscaler with kubectl get hpa, and remove it or let it scale TrafficMonitorGroup ${name} instead`;
    return [finding('True', 'ReplicasConflict', message)];
  }
}

function statistics({ members }: Inputs): Finding[] {
  const lacking = members.filter(({ memoryProblem }) => memoryProblem !== undefined);
  const [first] = lacking;
  if (first === undefined) return [];
  const message = `${lacking.map(({ name }) => name).join(', ')}: ${first.memoryProblem}; health polls continue; raise spec.resources.limits.memory, or set spec.statPolling to false to go without these limits`;
  return [finding('True', 'NoMemoryForStatistics', message)];
}

/** Adds risks to the condition `Degraded`. An existing reason stays. */
export function withRisks(degraded: Finding, risks: readonly Finding[]): Finding {
  const all = degraded.status === 'True' ? [degraded, ...risks] : risks;
  const [first] = all;
  if (first === undefined) return degraded;
  return { ...first, message: [...new Set(all.map(({ message }) => message))].join('; also, ') };
}
