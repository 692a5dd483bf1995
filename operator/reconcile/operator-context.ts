import type { CdnName } from '../../common/ids.ts';
import type { KubeApi } from '../../common/kube/api.ts';
import type { ClusterCache } from '../cluster-cache.ts';
import type { EventRecorder } from '../kube/events.ts';
import type { OperatorLog } from '../log.ts';
import type { GroupPlan } from '../resources/group-plan.ts';
import { memberName } from '../resources/names.ts';
import type { GroupMetrics } from '../serve/group-metrics.ts';
import type { OperatorSettings } from '../settings.ts';
import type { Applier } from './applier.ts';
import type { LeaseReport, Liveness } from './liveness.ts';
import type { NamespaceEnd } from './namespace-end.ts';
import { type ResolvedGroup, resolveGroup } from './resolve-group.ts';
import type { WorkQueue } from './work-queue.ts';

/** What all controllers share. */
export interface OperatorContext {
  readonly settings: OperatorSettings;
  readonly world: ClusterCache;
  readonly api: KubeApi;
  /** For status and events, which only people read. */
  readonly tellingApi: KubeApi;
  readonly applier: Applier;
  readonly events: EventRecorder;
  readonly liveness: Liveness;
  readonly metrics: GroupMetrics;
  readonly log: OperatorLog;
  /** Keys: names of CDNs. */
  readonly cdnQueue: WorkQueue;
  /** As `cdnQueue`, for the objects of a whole CDN. */
  readonly cdnObjectsQueue: WorkQueue;
  /** Keys: `namespace/name` of groups. */
  readonly groupQueue: WorkQueue;
  /** As `groupQueue`, for the status of groups. */
  readonly statusQueue: WorkQueue;
  readonly firstSeen: FirstSeen;
  readonly namespaceEnd: Pick<NamespaceEnd, 'isEnding'>;
  /** Steady, in ms. */
  readonly nowMs: () => number;
  /** ms since the epoch. */
  readonly wallMs: () => number;
  readonly userAgent: string;
}

/** Since when this process knows each group and its StatefulSet. Earlier silence means nothing. */
export class FirstSeen {
  readonly #times = new Map<string, number>();

  /** @param uid of a group or a StatefulSet. Steady clock, ms. */
  of(uid: string, nowMs: number): number {
    const known = this.#times.get(uid) ?? nowMs;
    this.#times.set(uid, known);
    return known;
  }

  forget(uid: string): void {
    this.#times.delete(uid);
  }
}

/** A little more than the time to write one group: ms. */
const WRITING_MS = 20;

/** Updates the status of a group later, and even later while groups wait to be written: people can wait. */
export function tellAfter(
  { statusQueue, groupQueue }: Pick<OperatorContext, 'statusQueue' | 'groupQueue'>,
  key: string,
  ms: number,
): void {
  statusQueue.addAfter(key, ms + WRITING_MS * groupQueue.depth);
}

/** The last reports of the members of a group. */
export function reportsOf({ name, replicas }: GroupPlan, liveness: Liveness): LeaseReport[] {
  return Array.from({ length: replicas }, (_, ordinal) => liveness.of(memberName(name, ordinal))).flatMap(
    (life) => (life === null ? [] : [life.report]),
  );
}

/** The groups of a CDN in any order, also those that are being deleted. */
export function groupsOf(
  { world, settings }: Pick<OperatorContext, 'world' | 'settings'>,
  cdn: CdnName,
): ResolvedGroup[] {
  return [...world.groups.values()]
    .filter((group) => group.spec.cdn === cdn)
    .map((group) => resolveGroup(group, settings));
}

/** How the log names a CDN. */
export const cdnKey = (namespace: string, cdn: CdnName): string => `${namespace}/${cdn}`;
