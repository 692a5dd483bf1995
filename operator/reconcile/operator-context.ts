import type { CdnName } from '../../common/ids.ts';
import type { KubeApi } from '../../common/kube/api.ts';
import type { Stored } from '../../common/kube/objects.ts';
import type { TrafficMonitorGroup } from '../api/v1alpha1/trafficmonitorgroup.ts';
import type { OperatorLog } from '../config/log.ts';
import type { OperatorSettings } from '../config/settings.ts';
import type { EventRecorder } from '../kube/events.ts';
import type { LeaseReport } from '../leases/lease-report.ts';
import type { Liveness } from '../leases/liveness.ts';
import type { GroupPlan } from '../resources/group-plan.ts';
import { memberName } from '../resources/names.ts';
import type { Applier } from './applier.ts';
import type { ClusterCache } from './cluster-cache.ts';
import type { NamespaceDeletion } from './finalizer.ts';
import type { GroupMetrics } from './group-metrics.ts';
import { isDropped } from './release-lists.ts';
import { type ResolvedGroup, resolveGroup } from './resolve-group.ts';
import type { WorkQueue } from './work-queue.ts';

/** The state and services that all controllers share. */
export interface OperatorContext {
  readonly settings: OperatorSettings;
  readonly cluster: ClusterCache;
  readonly api: KubeApi;
  /** Writes status and events, with a rate limit of its own. */
  readonly statusApi: KubeApi;
  readonly applier: Applier;
  readonly events: EventRecorder;
  readonly liveness: Liveness;
  /** Returns true if a monitor is ready although it does not renew its Lease. */
  readonly answers: (member: string) => boolean;
  readonly metrics: GroupMetrics;
  readonly log: OperatorLog;
  /** Keys: names of CDNs. */
  readonly cdnQueue: WorkQueue;
  /** Keys: names of CDNs whose shared objects need writing. */
  readonly cdnObjectsQueue: WorkQueue;
  /** Keys: `namespace/name` of groups. */
  readonly groupQueue: WorkQueue;
  /** Keys: `namespace/name` of groups whose status needs updating. */
  readonly statusQueue: WorkQueue;
  readonly firstSeen: FirstSeen;
  readonly namespaceDeletion: Pick<NamespaceDeletion, 'isDeleting'>;
  /** Monotonic time. */
  readonly nowMs: () => number;
  /** ms since the epoch. */
  readonly wallMs: () => number;
  readonly userAgent: string;
}

/** Remembers when this process first saw each group and StatefulSet. Silence before that does not count. */
export class FirstSeen {
  readonly #times = new Map<string, number>();

  /** Records the object with this uid, and returns the monotonic time when it was first seen. */
  record(uid: string, nowMs: number): number {
    return this.#times.getOrInsertComputed(uid, () => nowMs);
  }

  forget(uid: string): void {
    this.#times.delete(uid);
  }
}

/** A little more than the time to write one group. */
const WRITING_MS = 20;

/** Queues a delayed status update. The delay grows with the group queue, whose writes are more urgent. */
export function queueStatusUpdate(
  { statusQueue, groupQueue }: Pick<OperatorContext, 'statusQueue' | 'groupQueue'>,
  key: string,
  ms: number,
): void {
  statusQueue.addAfter(key, ms + WRITING_MS * groupQueue.depth);
}

/** The last reports of the members of a group. */
export function listReports({ name, replicas }: GroupPlan, liveness: Liveness): LeaseReport[] {
  return Array.from({ length: replicas }, (_, ordinal) => liveness.of(memberName(name, ordinal))).flatMap(
    (life) => (life === null ? [] : [life.report]),
  );
}

/** Resolves a group with the operator's settings and the list of its release. */
export const groupOf = (
  { cluster, settings }: Pick<OperatorContext, 'cluster' | 'settings'>,
  resource: Stored<TrafficMonitorGroup>,
): ResolvedGroup =>
  resolveGroup(resource, settings, isDropped(resource, cluster.groupLists.values(), cluster.groups));

/** The groups of a CDN in any order, also those that are being deleted. */
export function listGroups(
  { cluster, settings }: Pick<OperatorContext, 'cluster' | 'settings'>,
  cdn: CdnName,
): ResolvedGroup[] {
  return [...cluster.groups.values()]
    .filter((group) => group.spec.cdn === cdn)
    .map((group) => groupOf({ cluster, settings }, group));
}

/** The name of a CDN in the log. */
export const cdnKey = (namespace: string, cdn: CdnName): string => `${namespace}/${cdn}`;
