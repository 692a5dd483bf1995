import {
  type BucketOwners,
  bucketOf,
  bucketOwners,
  liveBucketOwners,
} from '../../../common/assignment/buckets.ts';
import type { AssignmentDocument, GroupMember } from '../../../common/assignment/document.ts';
import type { CachegroupName, CacheName, GroupName, MonitorName } from '../../../common/ids.ts';
import { OWN_SITE } from '../verdicts/other-sites.ts';

/** The monitors that are alive. This can change without a new assignment. */
export interface Presence {
  /** The live members of this monitor's group. This monitor always counts as live. */
  readonly liveMembers: ReadonlySet<MonitorName>;
  /** The other groups that are unreachable, so that their caches are taken over. */
  readonly silentGroups: ReadonlySet<GroupName>;
  /** The site that polls a cachegroup in place of its own. */
  readonly standIns?: ReadonlyMap<CachegroupName, GroupName>;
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
 * - So does one that this site takes over from another.
 * - If every group of a cachegroup is unreachable, this monitor's group polls it too.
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

  /** Returns the groups that have to poll a cachegroup. If none is assigned, the hash chooses one. */
  groupsOf(cachegroup: CachegroupName): readonly GroupName[] {
    const standIn = this.#presence.standIns?.get(cachegroup);
    if (standIn !== undefined && standIn !== OWN_SITE) return [standIn];
    const groups = standIn === undefined ? this.#groups.get(cachegroup) : undefined;
    return groups ?? this.#claimants[bucketOf(cachegroup)] ?? [];
  }

  /** Returns true if the assignment names a group for the cachegroup. */
  isClaimed(cachegroup: CachegroupName): boolean {
    return this.#groups.has(cachegroup);
  }

  /** Returns true if the cachegroup belongs to this monitor's group. */
  isOwn(cachegroup: CachegroupName): boolean {
    return this.groupsOf(cachegroup).includes(this.#assignment.group);
  }

  /** Returns true if this monitor's group owns the cachegroup or has taken it over. */
  isPolledHere(cachegroup: CachegroupName): boolean {
    const groups = this.groupsOf(cachegroup);
    return (
      groups.includes(this.#assignment.group) ||
      groups.every((group) => this.#presence.silentGroups.has(group))
    );
  }

  /** Returns true if this monitor has to poll the cache. */
  isMine(cache: CacheName, cachegroup: CachegroupName): boolean {
    if (this.#onlyCaches !== null) return this.#onlyCaches.has(cache);
    return this.isPolledHere(cachegroup) && this.isInShare(cache, this.#self);
  }

  /** Returns true if the cache falls into a member's share, provided that the group polls its cachegroup. */
  isInShare(cache: CacheName, member: MonitorName): boolean {
    return this.#shares === null || (this.#shares[bucketOf(cache)]?.includes(member) ?? false);
  }
}
