import type { Stored } from '../../common/kube/objects.ts';
import { getOrCreate } from '../../common/maps.ts';
import type { PodObject } from '../kube/kinds.ts';
import { parseMemberName } from '../resources/names.ts';
import type { LeaseReport } from './lease-report.ts';
import type { OperatorContext } from './operator-context.ts';
import { flawless, type Gap, type NewMonitor, type OldMonitor, ReachGaps } from './reach-gaps.ts';
import type { ResolvedGroup } from './resolve-group.ts';
import { isObserved, isOutdated, isServing, type RunningPods } from './running-pods.ts';

interface Checks {
  readonly rollout: ReachGaps;
  readonly removal: ReachGaps;
  /** The last report of a group's only monitor, until its successor has reached the same. */
  predecessor: OldMonitor | null;
  /** The pod that was evicted last. The watch reports its end only later. */
  evictedUid: string | null;
}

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
  ofRollout(group: ResolvedGroup, running: RunningPods): Gap | null {
    const { live, pods } = running;
    if (live === undefined || !isObserved(live)) return null;
    const isFirst = !this.#checks.has(group.plan.name);
    const checks = this.#checksOf(group);
    const staying = pods.filter(
      ({ metadata }) => metadata.deletionTimestamp === undefined && metadata.uid !== checks.evictedUid,
    );
    const { true: outdated = [], false: updated = [] } = Object.groupBy(
      staying,
      (pod) => `${isOutdated(pod, running)}`,
    );
    // An earlier operator has found the only monitor lacking, and the predecessor's report has ended with it.
    if (isFirst && group.stalledReason === 'ReachesLess' && pods.length === 1) {
      const [self] = this.#old(updated);
      checks.predecessor = self === undefined ? null : { ...self, report: flawless(self.report) };
    }
    const old = checks.predecessor === null ? this.#old(outdated) : [checks.predecessor];
    const found = checks.rollout.find(this.#new(updated), old, this.#context.nowMs());
    const gap = group.isForced ? null : found;
    if (gap === null && updated.some(isServing)) checks.predecessor = null;
    // Without an old monitor, a gap protects nothing.
    return outdated.length > 0 || checks.predecessor !== null ? gap : null;
  }

  /** Returns what these successors fail to reach, although the monitors of a group that is leaving reach it. */
  ofRemoval(group: ResolvedGroup, pods: Pods, successors: Pods): Gap | null {
    return this.#checksOf(group).removal.find(this.#new(successors), this.#old(pods), this.#context.nowMs());
  }

  /** Call it before an eviction. A monitor that has itself failed the comparison does not become the standard. */
  evicting(group: ResolvedGroup, pod: Stored<PodObject>, { pods }: RunningPods): void {
    const checks = this.#checksOf(group);
    checks.evictedUid = pod.metadata.uid;
    if (pods.length === 1) checks.predecessor ??= this.#old([pod])[0] ?? null;
  }

  /** Kubernetes has refused the eviction. */
  refused(group: ResolvedGroup): void {
    const checks = this.#checksOf(group);
    checks.evictedUid = null;
    checks.predecessor = null;
  }

  forget(group: string): void {
    this.#checks.delete(group);
  }

  #checksOf({ plan, stalledReason }: ResolvedGroup): Checks {
    return getOrCreate(this.#checks, plan.name, () => ({
      rollout: new ReachGaps(stalledReason === 'ReachesLess'),
      removal: new ReachGaps(stalledReason === 'SuccessorReachesLess'),
      predecessor: null,
      evictedUid: null,
    }));
  }

  #reportOf(member: string): LeaseReport | null {
    const { liveness, nowMs } = this.#context;
    return liveness.isLive(member, nowMs()) ? (liveness.of(member)?.report ?? null) : null;
  }

  #new(pods: Pods): NewMonitor[] {
    return pods.map((pod) => {
      const { name, uid } = pod.metadata;
      return { name, uid, isServing: isServing(pod), report: this.#reportOf(name) };
    });
  }

  #old(pods: Pods): OldMonitor[] {
    return pods.flatMap(({ metadata: { name } }) => {
      const report = this.#reportOf(name);
      return report === null ? [] : { group: parseMemberName(name).group, name, report };
    });
  }
}
