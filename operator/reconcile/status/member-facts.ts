import { memberName } from '../../resources/names.ts';
import { STATE_VOLUME } from '../../resources/pod-template.ts';
import type { OperatorContext } from '../operator-context.ts';
import { type Blocker, diagnose, podProblem } from '../pod-trouble.ts';
import type { ResolvedGroup } from '../resolve-group.ts';
import {
  isOutdated,
  isServing,
  monitorsNow,
  type RunningPods,
  type StatefulSetFacts,
} from '../running-pods.ts';

/** The last known state of one member. */
export interface MemberFacts {
  readonly name: string;
  readonly live: boolean;
  /** The result of its `/readyz`, from its Lease or, if it is not live, from the operator's own request. */
  readonly ready: boolean;
  /** Kubernetes sends it the requests of routers. */
  readonly isPodReady: boolean;
  /** Its pod has to be replaced. */
  readonly isOutdated: boolean;
  /** A short reason from Kubernetes or the monitor. May be empty. */
  readonly notReadyReason: string;
  /** Null unless `notReadyReason` is known to keep its pod from starting. */
  readonly blocker: Blocker | null;
  /** The monitor's problem with Traffic Ops, or empty if it reports none. */
  readonly trafficOpsProblem: string;
  /** The monitor's problem with its volume, or empty if it has none. Missing until it reports on that. */
  readonly diskProblem?: string | undefined;
  /** Why it has stopped stat polls that a limit needs, if it has. */
  readonly memoryProblem?: string | undefined;
  /** The PersistentVolumeClaim of that volume, if it has one. */
  readonly claim?: string | undefined;
  /** 0 if it has applied none. */
  readonly appliedRevision: number;
  /** It is not live, because it starts or is being replaced. */
  readonly starting: boolean;
}

export interface InspectedMember extends MemberFacts {
  /** The ms until this may change even without events, or null. */
  readonly requeueAfterMs: number | null;
}

/** Collects the state of a group's members from their Leases, pods and events. */
export class MemberInspector {
  readonly #context: OperatorContext;
  /** Key of a group → member without a pod → the monotonic time when that was first seen. */
  readonly #missingSince = new Map<string, ReadonlyMap<string, number>>();

  constructor(context: OperatorContext) {
    this.#context = context;
  }

  /** @param key `namespace/name` of a group that is gone */
  forget(key: string): void {
    this.#missingSince.delete(key);
  }

  inspect(
    { plan, state }: ResolvedGroup,
    running: RunningPods,
    signal: AbortSignal,
  ): Promise<InspectedMember[]> {
    const { liveness, nowMs, answers } = this.#context;
    const set = running.live as StatefulSetFacts | undefined;
    // A new number of replicas does not count during a pause.
    const length = (state === 'paused' ? set?.spec?.replicas : null) ?? monitorsNow(plan.replicas, running);
    const key = `${plan.namespace}/${plan.name}`;
    const missingBefore = this.#missingSince.get(key);
    const missing = new Map<string, number>();
    this.#missingSince.set(key, missing);
    const members = Array.from({ length }, async (_, ordinal): Promise<InspectedMember> => {
      const name = memberName(plan.name, ordinal);
      const pod = running.pods.find(({ metadata }) => metadata.name === name);
      if (pod === undefined && set !== undefined) missing.set(name, missingBefore?.get(name) ?? nowMs());
      const missingMs = nowMs() - (missing.get(name) ?? nowMs());
      const report = liveness.of(name)?.report;
      const live = liveness.isLive(name, nowMs());
      const isPodReady = pod !== undefined && isServing(pod);
      const ready = live ? report?.ready === true : isPodReady && answers(name);
      // A Lease outlasts its pod by some seconds, so a live member may have a pod that cannot start.
      const isWell = live && ready && pod !== undefined && podProblem(pod) === null;
      const trouble = isWell
        ? null
        : await diagnose(this.#context, plan, { name, missingMs }, running, signal);
      const blocker = trouble?.blocker ?? null;
      return {
        name,
        live,
        ready: ready && blocker === null,
        isPodReady,
        isOutdated: pod !== undefined && isOutdated(pod, running),
        notReadyReason: (live && blocker === null ? report?.notReadyReason : trouble?.cause) ?? '',
        blocker,
        trafficOpsProblem: report?.trafficOpsProblem ?? '',
        diskProblem: report?.diskProblem,
        memoryProblem: report?.memoryProblem,
        claim: pod?.spec?.volumes?.find((one) => one.name === STATE_VOLUME)?.persistentVolumeClaim?.claimName,
        appliedRevision: report?.appliedRevision ?? 0,
        starting: !live && trouble?.isStarting === true,
        requeueAfterMs: trouble?.requeueAfterMs ?? null,
      };
    });
    return Promise.all(members);
  }
}
