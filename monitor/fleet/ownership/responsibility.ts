import {
  type BucketOwners,
  bucketOf,
  bucketOwners,
  liveBucketOwners,
} from '../../../common/assignment/buckets.ts';
import type { AssignmentDocument, GroupMember } from '../../../common/assignment/document.ts';
import type { CachegroupName, CacheName, GroupName, MonitorName } from '../../../common/ids.ts';

/** A cachegroup that one group polls because its owner does not. */
export interface Takeover {
  /** It is the owner itself if only some of its members have lost their path. All of them poll then. */
  readonly standIn: GroupName;
  /**
   * - `silent`: there is no news of the owner.
   * - `split`: the owner is a site with another snapshot, and does not take the cachegroup for its own.
   * - `unreachable`: the owner fails to poll a cache that answers others.
   * - `unreported`: the owner says nothing of a cache that answers others.
   */
  readonly cause: 'silent' | 'split' | 'unreachable' | 'unreported';
}

/** Returns the cause of a takeover, for the timeline and the log. */
export function takeoverText({ cause }: Takeover, owner: string): string {
  if (cause === 'split') return `${owner} splits the CDN differently`;
  return cause === 'unreachable' ? `${owner} cannot reach some of its caches` : `no report from ${owner}`;
}

/** The monitors that are alive. This can change without a new assignment. */
export interface Presence {
  /** The live members of this monitor's group. This monitor always counts as live. */
  readonly liveMembers: ReadonlySet<MonitorName>;
  readonly takeovers?: ReadonlyMap<CachegroupName, Takeover>;
}

/** Returns the members of the group that a document is for. */
export const membersOf = ({ groups, group }: AssignmentDocument): readonly GroupMember[] =>
  groups.find(({ name }) => name === group)?.members ?? [];

type GroupsByCachegroup = ReadonlyMap<CachegroupName, readonly GroupName[]>;

/** Returns the groups that an assignment names for each cachegroup. */
function groupsByCachegroup(assignment: AssignmentDocument): GroupsByCachegroup {
  const groups = new Map<CachegroupName, readonly GroupName[]>();
  for (const { name, cachegroups } of assignment.groups) {
    const alone = [name];
    for (const cachegroup of cachegroups) {
      groups.set(cachegroup, groups.get(cachegroup)?.concat(name) ?? alone);
    }
  }
  return groups;
}

/**
 * Computes which monitor has to poll which cache, from an assignment and the live monitors.
 *
 * - A cachegroup that is not in the assignment yet goes to a group by a stable hash, so all monitors agree.
 * - A stand-in polls a cachegroup in addition to its owner.
 * - With a redundancy of R, each of 256 buckets of the group's caches belongs to R of its live members.
 * - A developer's monitor polls only the chosen caches.
 */
export class Responsibility {
  readonly #assignment: AssignmentDocument;
  readonly #self: MonitorName;
  readonly #presence: Presence;
  readonly #onlyCaches: ReadonlySet<CacheName> | null;
  readonly #groups: GroupsByCachegroup;
  /** The members of each bucket, or null if every member polls every cache of the group. */
  readonly #shares: BucketOwners<MonitorName> | null;
  /** The groups that poll unassigned cachegroups. */
  readonly #claimants: BucketOwners<GroupName>;

  /** @param onlyCaches the only caches that a developer's monitor polls, or null for other monitors */
  constructor(
    assignment: AssignmentDocument,
    self: MonitorName,
    presence: Presence,
    onlyCaches: ReadonlySet<CacheName> | null = null,
  ) {
    this.#assignment = assignment;
    this.#self = self;
    this.#presence = presence;
    this.#onlyCaches = onlyCaches;
    this.#groups = groupsByCachegroup(assignment);
    const { redundancy, groups, group: own } = assignment;
    const names = [self, ...membersOf(assignment).map(({ name }) => name)];
    const live = new Set([self, ...presence.liveMembers]);
    this.#shares = redundancy === 'All' ? null : liveBucketOwners(names, redundancy, live);
    const staffed = groups.filter(
      (group) => group.name === own || (group.members.length > 0 && !group.isSite),
    );
    this.#claimants = bucketOwners(
      staffed.map(({ name }) => name),
      1,
    );
  }

  /** Returns the groups that a cachegroup is assigned to. If there is none, the hash chooses one. */
  ownersOf(cachegroup: CachegroupName): readonly GroupName[] {
    return this.#groups.get(cachegroup) ?? this.#claimants[bucketOf(cachegroup)] ?? [];
  }

  /** Returns the groups that have to poll a cachegroup: its stand-in, if it has one, and its owners. */
  groupsOf(cachegroup: CachegroupName): readonly GroupName[] {
    const [owners, standIn] = [this.ownersOf(cachegroup), this.#presence.takeovers?.get(cachegroup)?.standIn];
    return standIn === undefined || owners.includes(standIn) ? owners : [standIn, ...owners];
  }

  /** Returns true if the assignment names a group for the cachegroup. */
  isClaimed(cachegroup: CachegroupName): boolean {
    return this.#groups.has(cachegroup);
  }

  /** Returns true if the cachegroup belongs to this monitor's group. */
  isOwn(cachegroup: CachegroupName): boolean {
    return this.ownersOf(cachegroup).includes(this.#assignment.group);
  }

  /** Returns true if this monitor's group owns the cachegroup or has taken it over. */
  isPolledHere(cachegroup: CachegroupName): boolean {
    return this.groupsOf(cachegroup).includes(this.#assignment.group);
  }

  /** Returns true if this monitor has to poll the cache. */
  isMine(cache: CacheName, cachegroup: CachegroupName): boolean {
    if (this.#onlyCaches !== null) return this.#onlyCaches.has(cache);
    if (!this.isPolledHere(cachegroup)) return false;
    const isStandIn = this.#presence.takeovers?.get(cachegroup)?.standIn === this.#assignment.group;
    return this.isInShare(cache, this.#self) || (isStandIn && this.isOwn(cachegroup));
  }

  /** Returns true if the cache falls into a member's share, provided that the group polls its cachegroup. */
  isInShare(cache: CacheName, member: MonitorName): boolean {
    return this.#shares === null || (this.#shares[bucketOf(cache)]?.includes(member) ?? false);
  }
}
