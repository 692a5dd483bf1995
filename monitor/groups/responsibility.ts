import {
  type BucketOwners,
  bucketOf,
  bucketOwners,
  liveBucketOwners,
} from '../../common/assignment/buckets.ts';
import type { AssignmentDocument } from '../../common/assignment/document.ts';
import type { CachegroupName, CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import { finish, type Work } from '../../common/work.ts';

/** What may change without a new assignment: which monitors are alive. */
export interface Presence {
  /** Members of the own group that are alive; this monitor always counts. */
  readonly liveMembers: ReadonlySet<MonitorName>;
  /** Other groups that have not answered for so long that others poll their caches. */
  readonly silentGroups: ReadonlySet<GroupName>;
}

type GroupsByCachegroup = ReadonlyMap<CachegroupName, readonly GroupName[]>;

const known = new WeakMap<AssignmentDocument, GroupsByCachegroup>();

/** The groups that an assignment names for each cachegroup. Worked out once for each document. */
export function* groupsByCachegroup(assignment: AssignmentDocument): Work<GroupsByCachegroup> {
  const found = known.get(assignment);
  if (found !== undefined) return found;
  const groups = new Map<CachegroupName, readonly GroupName[]>();
  for (const { name, cachegroups } of assignment.groups) {
    const alone = [name];
    for (const cachegroup of cachegroups) {
      groups.set(cachegroup, groups.get(cachegroup)?.concat(name) ?? alone);
      yield;
    }
  }
  known.set(assignment, groups);
  return groups;
}

/**
 * Who has to poll what, by an assignment and by which monitors are alive.
 *
 * - A cachegroup that the assignment gives to no group (Traffic Ops knows it, the document does not yet) goes
 *   to one by a stable hash: all monitors with the same document choose the same.
 * - While every group of a cachegroup is silent, this monitor's group polls it too.
 * - With a redundancy of R, each of 256 buckets of the own group's caches belongs to R of its live members.
 * - A developer's monitor polls only the chosen caches.
 */
export class Responsibility {
  readonly #assignment: AssignmentDocument;
  readonly #self: MonitorName;
  readonly #presence: Presence;
  readonly #onlyCaches: ReadonlySet<CacheName> | null;
  readonly #groups: GroupsByCachegroup;
  /** null: every member polls every cache of the group. */
  readonly #shares: BucketOwners<MonitorName> | null;
  /** Which group polls a cachegroup that the assignment gives to no group. */
  readonly #claimants: BucketOwners<GroupName>;

  /** @param onlyCaches the only caches that this monitor polls; null: all in its share */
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
    this.#groups = finish(groupsByCachegroup(assignment));
    const { redundancy, groups, group: own } = assignment;
    const members = groups.find(({ name }) => name === own)?.members ?? [];
    const names = [self, ...members.map(({ name }) => name)];
    const live = new Set([self, ...presence.liveMembers]);
    this.#shares = redundancy === 'All' ? null : liveBucketOwners(names, redundancy, live);
    const manned = groups.filter((group) => group.name === own || group.members.length > 0);
    this.#claimants = bucketOwners(
      manned.map(({ name }) => name),
      1,
    );
  }

  /** The groups that have to poll a cachegroup; if none is assigned, the one that the hash chooses. */
  groupsOf(cachegroup: CachegroupName): readonly GroupName[] {
    const groups = this.#groups.get(cachegroup);
    if (groups !== undefined) return groups;
    return this.#claimants[bucketOf(cachegroup)] ?? [];
  }

  /** Whether the assignment names a group for it. */
  isClaimed(cachegroup: CachegroupName): boolean {
    return this.#groups.has(cachegroup);
  }

  /** Whether the own group is to poll it. */
  isOwn(cachegroup: CachegroupName): boolean {
    return this.groupsOf(cachegroup).includes(this.#assignment.group);
  }

  /** Whether the own group polls it, even if only as a stand-in for silent groups. */
  isPolledHere(cachegroup: CachegroupName): boolean {
    const groups = this.groupsOf(cachegroup);
    return (
      groups.includes(this.#assignment.group) ||
      groups.every((group) => this.#presence.silentGroups.has(group))
    );
  }

  /** Whether this monitor has to poll this cache. */
  isMine(cache: CacheName, cachegroup: CachegroupName): boolean {
    if (this.#onlyCaches !== null) return this.#onlyCaches.has(cache);
    return this.isPolledHere(cachegroup) && this.isInShare(cache, this.#self);
  }

  /** Whether a member of the own group has this cache in its share, if the group polls its cachegroup. */
  isInShare(cache: CacheName, member: MonitorName): boolean {
    return this.#shares === null || (this.#shares[bucketOf(cache)]?.includes(member) ?? false);
  }
}
