import type { ObjectMeta } from '../../common/kube/objects.ts';
import { LEASES } from '../../common/kube/resource.ts';
import { lastWarning } from '../kube/warnings.ts';
import type { GroupPlan } from '../resources/group-plan.ts';
import { groupObjectName } from '../resources/names.ts';
import type { OperatorContext } from './operator-context.ts';
import { podTrouble, shortened } from './pod-trouble.ts';
import { isRollingOut, type StatefulSetFacts } from './roll-out.ts';
import type { RunningPods } from './running-pods.ts';

/** The diagnosis for a monitor that does not renew its Lease. */
export interface Silence {
  /** Null if unknown. */
  readonly cause: string | null;
  /** It is normal, because the monitor is starting. */
  readonly isStarting: boolean;
  /** The ms until this may change even without events, or null. */
  readonly lookAgainMs: number | null;
}

/** A starting monitor may be silent this long before it counts as down. */
const STARTING_MS = 120_000;

/** A pod that has not started after this time has a problem, which may show only in events. */
const STUCK_MS = 5000;

/** The interval for checking the events of such a pod. */
const LOOK_AGAIN_MS = 30_000;

/** Finds out why a monitor does not renew its Lease, and whether that is normal. */
export async function silenceOf(
  context: Pick<OperatorContext, 'liveness' | 'nowMs' | 'wallMs' | 'world' | 'tellingApi'>,
  { name: group, namespace }: Pick<GroupPlan, 'name' | 'namespace'>,
  member: string,
  { live: set, pods }: RunningPods,
  signal: AbortSignal,
): Promise<Silence> {
  const { liveness, nowMs, wallMs, world, tellingApi } = context;
  const ageMs = ({ creationTimestamp = '' }: ObjectMeta = {}): number =>
    wallMs() - (Date.parse(creationTimestamp) || wallMs());
  const pod = pods.find(({ metadata }) => metadata.name === member);
  const life = liveness.of(member);
  const lease = world.storeOf(LEASES.kind).get(`${namespace}/${member}`);
  const silentMs = life === null ? ageMs(lease?.metadata) : nowMs() - life.seenMs;
  const isNew =
    life === null ||
    isRollingOut(set as StatefulSetFacts | undefined, pods) ||
    // Its pod is younger than the last renewal.
    (pod !== undefined && ageMs(pod.metadata) < silentMs);
  const startingMs = isNew ? STARTING_MS - silentMs : 0;
  const trouble = pod === undefined ? null : podTrouble(pod);
  const unstarted =
    trouble === null && (pod?.status?.phase ?? 'Pending') === 'Pending' ? (pod ?? set) : undefined;
  const isStuck = unstarted !== undefined && ageMs(unstarted.metadata) >= STUCK_MS;
  const warning = isStuck ? await lastWarning(tellingApi, unstarted, signal) : null;
  const missing =
    pod === undefined ? `there is no pod, see kubectl describe statefulset ${groupObjectName(group)}` : null;
  const times = [
    ...(startingMs > 0 ? [startingMs] : []),
    ...(unstarted === undefined ? [] : [isStuck ? LOOK_AGAIN_MS : STUCK_MS]),
  ];
  return {
    cause: trouble ?? (warning === null ? missing : shortened(warning)),
    isStarting: startingMs > 0,
    lookAgainMs: times.length === 0 ? null : Math.min(...times),
  };
}
