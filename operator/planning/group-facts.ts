import type { CachegroupPlace } from '../../common/assignment/closest.ts';
import type { AssignmentDocument, GroupMember, Redundancy } from '../../common/assignment/document.ts';
import type { FailoverTimes } from '../../common/assignment/group-activity.ts';
import type { Strategy } from '../../common/assignment/plan.ts';
import type { CachegroupName, CdnName, GroupName } from '../../common/ids.ts';
import type { Coordinates } from '../../common/snapshot/monitoring.ts';

/** The input about one group for the plan of its CDN. */
export interface GroupFacts {
  readonly name: GroupName;
  /** `paused`: keeps its cachegroups, gets no new ones. `leaving`: deleted or retired, polls until others take over. */
  readonly state: 'normal' | 'paused' | 'leaving';
  readonly coordinates: Coordinates | null;
  readonly strategy: Strategy;
  readonly claims: readonly CachegroupName[];
  readonly excludes: readonly CachegroupName[];
  readonly redundancy: Redundancy;
  readonly members: readonly GroupMember[];
  /** Cachegroups that its monitors cannot reach while another group can. */
  readonly unreachable: readonly CachegroupName[];
  /** True if any member is live. `sinceMs` is the monotonic time when that last changed. */
  readonly live: boolean;
  readonly sinceMs: number;
  /** True if any member was ever seen alive. */
  readonly hasLived: boolean;
  /** The value of `status.onDuty`, from which a new leader starts. */
  readonly wasOnDuty: boolean;
  /** The highest revision that every live member has polled completely, or null if there is none. */
  readonly polledRevision: number | null;
  readonly times: FailoverTimes & { readonly handoverTimeoutMs: number };
}

/** All input for the plan of a CDN. */
export interface PlanFacts {
  readonly cdn: CdnName;
  readonly groups: readonly GroupFacts[];
  /** The cachegroups that have caches, from the current snapshot. */
  readonly cachegroups: readonly CachegroupPlace[];
  /** The documents that groups have now. */
  readonly documents: ReadonlyMap<GroupName, AssignmentDocument>;
  /** The highest revision that any monitor reports as applied. A new revision has to be higher. */
  readonly reportedRevision: number;
  /** Monotonic time. */
  readonly nowMs: number;
}
