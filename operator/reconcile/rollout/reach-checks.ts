import type { Stored } from '../../../common/kube/objects.ts';
import type { Stall } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import type { PodObject } from '../../kube/kinds.ts';
import type { LeaseReport } from '../../leases/lease-report.ts';
import { parseMemberName, shortHash } from '../../resources/names.ts';
import type { OperatorContext } from '../operator-context.ts';
import { hasMonitor } from '../pod-trouble.ts';
import type { ResolvedGroup } from '../resolve-group.ts';
import {
  isLastGood,
  isObserved,
  isOutdated,
  isServing,
  pendingRollout,
  type RunningPods,
  type StatefulSetFacts,
} from '../running-pods.ts';
import { sourceOf } from '../traffic-ops-access.ts';
import { ReachComparison } from './reach-comparison.ts';
import { flawless, type Gap, type NewMonitor, type OldMonitor, withWorkingSource } from './reach-gaps.ts';

interface Checks {
  readonly uid: string;
  readonly rollout: ReachComparison;
  readonly removal: ReachComparison;
  /** The monotonic time when the leaving group last had a running monitor. */
  ranMs: number;
}

/** A pod that a drain has evicted gets this long to return. */
const RESTART_MS = 120_000;

type Pods = readonly Stored<PodObject>[];

/** Compares the Leases of new monitors with those of the monitors that they replace. */
export class ReachChecks {
  readonly #context: Pick<OperatorContext, 'liveness' | 'nowMs'>;
  /** Keyed by the name of a group. */
  readonly #checks = new Map<string, Checks>();

  constructor(context: Pick<OperatorContext, 'liveness' | 'nowMs'>) {
    this.#context = context;
  }

  /** Returns what the up-to-date monitors of a group fail to reach, although the outdated ones reach it. */
  updateRollout(group: ResolvedGroup, running: RunningPods): Gap | null {
    const { pods } = running;
    const set: StatefulSetFacts | undefined = running.live;
    const rollout = pendingRollout(running);
    if (set === undefined || (rollout === null && !isObserved(set))) return null;
    const comparison = this.#checksOf(group).rollout;
    const { true: outdated = [], false: updated = [] } = Object.groupBy(
      pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined),
      (pod) => `${isOutdated(pod, running)}`,
    );
    // Without an old monitor or template, a gap protects only other groups that have one monitor too.
    const isLastStep = rollout === null && outdated.length === 0;
    if (group.isForced || (isLastStep && set.spec?.replicas !== 1)) return comparison.end();
    const standard = comparison.recordOld(
      this.#old(rollout === null ? outdated : outdated.filter((pod) => isLastGood(pod, running))),
    );
    // The reports of the old monitors may have ended with an earlier operator.
    const isLost = standard.length === 0 && (rollout !== null || comparison.wasStalled);
    const old = isLost ? this.#old(updated).map(flawless) : standard;
    const gap = comparison.update({
      change: rollout?.wanted ?? set.status?.updateRevision ?? '',
      monitors: this.#new(updated),
      // A new source must work even if the old one is gone: Helm deletes it in the same upgrade.
      old: changesSource(group, running) ? old.map(withWorkingSource) : old,
      nowMs: this.#context.nowMs(),
    });
    return isLastStep && gap === null && updated.some(isServing) ? comparison.end() : gap;
  }

  /** Returns what these successors fail to reach, although the monitors of a group that is leaving reach it. */
  updateRemoval(
    group: ResolvedGroup,
    pods: Pods,
    successors: readonly (ResolvedGroup & RunningPods)[],
  ): Gap | null {
    const comparison = this.#checksOf(group).removal;
    return comparison.update({
      change: shortHash(successors.map(({ plan, generation }) => `${plan.uid} ${generation}`).sort()),
      monitors: this.#new(successors.flatMap((one) => one.pods)),
      old: comparison.recordOld(this.#old(pods)),
      nowMs: this.#context.nowMs(),
    });
  }

  /** Records whether a group that is leaving runs monitors. */
  recordPods(group: ResolvedGroup, pods: Pods): void {
    if (pods.some(hasMonitor)) this.#checksOf(group).ranMs = this.#context.nowMs();
  }

  /** Returns true if a group that is leaving runs monitors, or is expected to run them again. */
  hasMonitors(group: ResolvedGroup): boolean {
    const { removal, ranMs } = this.#checksOf(group);
    return removal.stall !== null || this.#context.nowMs() - ranMs < RESTART_MS;
  }

  /** Call it for a group that does not wait for successors. */
  endRemoval(group: ResolvedGroup): void {
    this.#checksOf(group).removal.end();
  }

  /** Returns the stall that the status of a group must record, or null. */
  stallOf(group: ResolvedGroup): Stall | null {
    const { removal, rollout } = this.#checksOf(group);
    return removal.stall ?? rollout.stall;
  }

  forget(group: string): void {
    this.#checks.delete(group);
  }

  #checksOf(group: ResolvedGroup): Checks {
    const { name, uid } = group.plan;
    // A group can be deleted and created again between two reconciles.
    if (this.#checks.get(name)?.uid !== uid) this.forget(name);
    return this.#checks.getOrInsertComputed(name, () => ({
      uid,
      rollout: new ReachComparison('ReachesLess', group),
      removal: new ReachComparison('SuccessorReachesLess', group),
      ranMs: Number.NEGATIVE_INFINITY,
    }));
  }

  #reportOf(member: string): LeaseReport | null {
    const { liveness, nowMs } = this.#context;
    return liveness.isLive(member, nowMs()) ? (liveness.of(member)?.report ?? null) : null;
  }

  #new(pods: Pods): NewMonitor[] {
    return pods.map((pod) => {
      const { name, uid } = pod.metadata;
      const usesFile = sourceOf(pod)?.cdnConfigMap !== undefined;
      return { name, uid, usesFile, isServing: isServing(pod), report: this.#reportOf(name) };
    });
  }

  #old(pods: Pods): OldMonitor[] {
    return pods.flatMap(({ metadata: { name } }) => {
      const report = this.#reportOf(name);
      return report === null ? [] : { group: parseMemberName(name).group, name, report };
    });
  }
}

/** Returns true if a rollout moves a group to another Traffic Ops or CDN file. */
function changesSource({ plan: { trafficOps } }: ResolvedGroup, running: RunningPods): boolean {
  const before = sourceOf(pendingRollout(running)?.lastGood.template ?? {});
  return (
    before !== null && (before.cdnConfigMap ?? before.url) !== (trafficOps.cdnConfigMap ?? trafficOps.url)
  );
}
