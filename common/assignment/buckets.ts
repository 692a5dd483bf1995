import { byByteOrder, stableHash } from '../strings.ts';
import type { Redundancy } from './document.ts';

/** Caches (inside a group) and cachegroups (between groups) fall into this many buckets. */
export const BUCKETS = 256;

/** Returns a name's bucket, 0 to 255. It is the same on every machine and in every version. */
export function bucketOf(name: string): number {
  return stableHash(name) % BUCKETS;
}

/** The sorted owners of each bucket, indexed by bucket. */
export type BucketOwners<Member extends string> = readonly (readonly Member[])[];

/**
 * Distributes the buckets over the members of a group. Each bucket gets `redundancy` owners, or all members
 * if there are fewer. The result depends only on the names, so members need not coordinate. Loads differ by
 * at most one bucket.
 *
 * A member that joins at the end (`emea-10` after `emea-9`) takes its share and moves nothing else. When the
 * last one leaves, only its buckets move. Other membership changes move more, so use `liveBucketOwners` for
 * members that are down.
 */
export function bucketOwners<Member extends string>(
  members: readonly Member[],
  redundancy: Redundancy,
): BucketOwners<Member> {
  const joining = [...new Set(members)].sort(byOrdinal);
  const copies = redundancy === 'All' ? joining.length : Math.min(redundancy, joining.length);
  const shares = new Map<Member, Set<number>>();
  for (const member of joining) {
    if (shares.size < copies) shares.set(member, new Set(Array(BUCKETS).keys()));
    else shares.set(member, moveShareTo(member, shares, Math.floor((BUCKETS * copies) / (shares.size + 1))));
  }
  return ownersByBucket(shares);
}

/**
 * Returns the bucket owners while some members are down. Live members take over their buckets, the least
 * loaded first. Nothing else moves, and everything moves back when they return. With too few live members, a
 * bucket has fewer owners.
 */
export function liveBucketOwners<Member extends string>(
  members: readonly Member[],
  redundancy: Redundancy,
  live: ReadonlySet<Member>,
): BucketOwners<Member> {
  const wanted = bucketOwners(members, redundancy);
  const owners = wanted.map((ownersOfBucket) => ownersOfBucket.filter((member) => live.has(member)));
  const loads = new Map<Member, number>();
  for (const member of [...new Set(members)].sort(byOrdinal)) if (live.has(member)) loads.set(member, 0);
  for (const member of owners.flat()) loads.set(member, (loads.get(member) ?? 0) + 1);
  for (const [bucket, ownersOfBucket] of owners.entries()) {
    const missing = (wanted[bucket]?.length ?? 0) - ownersOfBucket.length;
    for (let i = 0; i < missing; i++) {
      const backup = leastLoaded(loads, ownersOfBucket, bucket);
      if (backup === null) break;
      ownersOfBucket.push(backup);
      loads.set(backup, (loads.get(backup) ?? 0) + 1);
    }
    ownersOfBucket.sort(byOrdinal);
  }
  return owners;
}

/** Moves `size` buckets to a new member, each from the member that has the most. A hash picks the buckets. */
function moveShareTo<Member extends string>(
  newMember: Member,
  shares: ReadonlyMap<Member, Set<number>>,
  size: number,
): Set<number> {
  const wanted = [...Array(BUCKETS).keys()].sort(
    (a, b) => rankOf(newMember, b) - rankOf(newMember, a) || a - b,
  );
  const taken = new Set<number>();
  while (taken.size < size) {
    let donor: Set<number> | null = null;
    let given: number | undefined;
    for (const share of shares.values()) {
      if (donor !== null && share.size <= donor.size) continue;
      const bucket = wanted.find((one) => share.has(one) && !taken.has(one));
      if (bucket === undefined) continue;
      donor = share;
      given = bucket;
    }
    if (donor === null || given === undefined) break;
    donor.delete(given);
    taken.add(given);
  }
  return taken;
}

function leastLoaded<Member extends string>(
  loads: ReadonlyMap<Member, number>,
  owners: readonly Member[],
  bucket: number,
): Member | null {
  let best: Member | null = null;
  let least = Number.POSITIVE_INFINITY;
  for (const [member, load] of loads) {
    if (load > least || owners.includes(member)) continue;
    if (load === least && best !== null && rankOf(member, bucket) <= rankOf(best, bucket)) continue;
    best = member;
    least = load;
  }
  return best;
}

const rankOf = (member: string, bucket: number): number => stableHash(`${member}/${bucket}`);

function ownersByBucket<Member extends string>(
  shares: ReadonlyMap<Member, ReadonlySet<number>>,
): BucketOwners<Member> {
  const owners = Array.from({ length: BUCKETS }, (): Member[] => []);
  for (const [member, buckets] of shares) for (const bucket of buckets) owners[bucket]?.push(member);
  return owners;
}

/** Sorts `emea-9` before `emea-10`, the order in which StatefulSet pods join. */
function byOrdinal(a: string, b: string): number {
  return a.length - b.length || byByteOrder(a, b);
}
