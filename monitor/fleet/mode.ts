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
import type { Pace } from './verdicts/pace.ts';

/** The assignment, and the group of each cache. */
export interface ShownGroups {
  readonly view: GroupsView;
  readonly groupOf: (cache: CacheView) => GroupName | null;
}

/** All that differs between `LegacyMode` and `DistributedMode` on the way of a verdict. `Monitoring` chooses once. */
export interface Mode {
  readonly decider: Decider;
  readonly links: Links;
  readonly poller: LinkPoller;
  readonly pace: Pace;
  /** The caches of the snapshot that this monitor does not poll. */
  readonly polledElsewhere: ReadonlySet<CacheName>;
  /** Why this monitor counts as cut off from the caches, or null if it does not. */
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
