import type { CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import type { CacheView } from '../peers/cache-view.ts';
import type { Decider } from '../peers/decider.ts';
import type { GroupsView } from '../peers/groups-view.ts';
import type { Traffic } from '../peers/room.ts';
import type { Links } from './links/links.ts';
import type { LinkPoller } from './peering/link-poller.ts';
import type { AssignmentState } from './plans/group-plan.ts';
import type { Plan } from './plans/plan.ts';
import type { Verdicts } from './verdicts/knowledge.ts';
import type { Pace } from './verdicts/pace.ts';

/** The assignment, and the group of each cache. */
export interface ShownGroups {
  readonly view: GroupsView;
  readonly groupOf: (cache: CacheView) => GroupName | null;
}

/** What the rule for the own network has found. */
export interface NetworkState {
  /** Why routers get 503 although the readiness gate is open, or null. */
  readonly refusal: string | null;
  /** Why silent caches keep their last states, or null if the uplink works. */
  readonly uplinkProblem: string | null;
  /** True while too little of the CDN responds, whether or not routers get 503. */
  readonly isImpaired: boolean;
  /** Returns true if no monitor can confirm the verdict on a cache now. */
  isUnknown(cache: CacheName): boolean;
}

/** All that differs between `LegacyMode` and `DistributedMode` on the way of a verdict. `Monitoring` chooses once. */
export interface Mode extends NetworkState {
  readonly decider: Decider;
  readonly links: Links;
  readonly poller: LinkPoller;
  readonly pace: Pace;
  /** The state machine, which has the rule for the own network in both modes. */
  readonly verdicts: Pick<Verdicts, 'known' | 'run'>;
  /** The caches of the snapshot that this monitor does not poll. */
  readonly polledElsewhere: ReadonlySet<CacheName>;
  /** Why the readiness gate is closed because no cache answers, or null. */
  readonly cutOffReason: string | null;
  /** Why no snapshot can be applied yet, or null if no assignment is missing. */
  readonly assignmentReason: string | null;
  /** The date of a newer snapshot that a report has named. It may be from a group that is out of reach. */
  readonly reportedDateMs: number | undefined;
  /** The monitors that answer now, and lack the default protections. */
  readonly olderMonitors: readonly string[];
  /** Call it before the first snapshot. */
  start(): Promise<void>;
  /** Returns what to plan: the snapshot with the newer statuses of other monitors, and the assignment. */
  prepare(snapshot: Snapshot): { readonly snapshot: Snapshot; readonly assignment: AssignmentState | null };
  /** Updates `polledElsewhere` for a plan, before `CacheStates` gets it. */
  divide(plan: Plan): void;
  /** Decides on all caches, and polls the monitors of the plan from now on. */
  apply(plan: Plan, newNames: ReadonlyMap<CacheName, CacheName>, nowMs: number): void;
  /** Returns true if only a monitor's verdict on an old address or port keeps a moving cache up. */
  restsOnOldResultOf(monitor: MonitorName): boolean;
  /** Called when the results from old addresses and ports stop counting. */
  moveEnded(): void;
  /** Returns this mode's reason to keep the readiness gate closed, or null. */
  waitingReason(): string | null;
  /** Returns the traffic of caches for the minimum. */
  trafficOf(caches: readonly CacheView[]): readonly Traffic[];
  /** Returns which group polls what, or null if no assignment is applied. */
  view(nowMs: number): ShownGroups | null;
}
