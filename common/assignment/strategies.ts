import type { CachegroupName, GroupName } from '../ids.ts';
import { stableHash } from '../strings.ts';
import { bucketOf } from './buckets.ts';
import { type CachegroupPlace, distancesKm } from './closest.ts';
import type { AssignableGroup } from './plan.ts';
import { shareOut, UNASSIGNED } from './share-out.ts';

export type Owners = ReadonlyMap<CachegroupName, GroupName>;

/** The input of a strategy. Groups and cachegroups are in byte order. */
export interface SharedPool {
  readonly groups: readonly AssignableGroup[];
  readonly cachegroups: readonly CachegroupPlace[];
  /** Cachegroups that the groups have already; they count as load. */
  readonly others: Owners;
  /** Previous owners; they keep their cachegroups if they can. */
  readonly previous: Owners;
}

/**
 * Gives each cachegroup to the nearest group that does not exclude it, whatever the load and the previous
 * owners. Groups at the same distance split their cachegroups by a hash.
 */
export function shareByNearest({ groups, cachegroups }: Pick<SharedPool, 'groups' | 'cachegroups'>): Owners {
  const distances = distancesKm(groups, cachegroups);
  forbidExcluded(distances, groups, cachegroups);
  const owners = new Map<CachegroupName, GroupName>();
  for (const [item, { name }] of cachegroups.entries()) {
    const kms = distances.map((ofGroup) => ofGroup[item] ?? Infinity);
    const least = Math.min(...kms);
    const rank = (group: AssignableGroup): number => stableHash(`${group.name}/${name}`);
    const [owner] = groups.filter((_, index) => kms[index] === least).sort((a, b) => rank(a) - rank(b));
    if (owner !== undefined && least < Infinity) owners.set(name, owner.name);
  }
  return owners;
}

/**
 * Gives the groups equal shares, which they pick by distance. Without previous owners, the result equals the
 * Go monitor's. Cachegroups that every group excludes are left out.
 */
export function shareByDistance(pool: SharedPool): Owners {
  return shareSingly(pool, distancesKm(pool.groups, pool.cachegroups));
}

/**
 * Hashes each cachegroup into a bucket and distributes the used buckets evenly. A bucket moves as a whole,
 * and is split only if every group excludes part of it. Cachegroups that every group excludes are left out.
 */
export function shareByBuckets(pool: SharedPool): Owners {
  const { groups, cachegroups, others, previous } = pool;
  const number = numbersOf(groups);
  const buckets = [...Map.groupBy(cachegroups, ({ name }) => bucketOf(name))].sort(([a], [b]) => a - b);
  const costs = groups.map(({ name, excludes }) => {
    const excluded = new Set(excludes);
    return Float64Array.from(buckets, ([bucket, contents]) =>
      contents.some((cachegroup) => excluded.has(cachegroup.name))
        ? Infinity
        : stableHash(`${name}/${bucket}`),
    );
  });
  const otherBuckets = new Map([...others].map(([name, group]) => [`${group}/${bucketOf(name)}`, group]));
  const owners = shareOut({
    costs,
    loads: countsOf(groups, otherBuckets.values()),
    previous: Int32Array.from(buckets, ([, contents]) =>
      mostFrequent(contents.map(({ name }) => number(previous.get(name)))),
    ),
  });
  const whole = buckets.flatMap(([, contents], item): [CachegroupName, GroupName][] => {
    const group = groups[owners[item] ?? UNASSIGNED];
    return group === undefined ? [] : contents.map(({ name }) => [name, group.name]);
  });
  const split = buckets.flatMap(([, contents], item) => (owners[item] === UNASSIGNED ? contents : []));
  if (split.length === 0) return new Map(whole);
  return new Map([...whole, ...shareByHash({ ...pool, cachegroups: split, others: new Map() })]);
}

/** Distributes individual cachegroups evenly. A hash decides which group gets which. */
export function shareByHash(pool: SharedPool): Owners {
  const costs = pool.groups.map((group) =>
    Float64Array.from(pool.cachegroups, ({ name }) => stableHash(`${group.name}/${name}`)),
  );
  return shareSingly(pool, costs);
}

/** @param costs indexed by group and then by cachegroup; modified in place */
function shareSingly({ groups, cachegroups, others, previous }: SharedPool, costs: Float64Array[]): Owners {
  forbidExcluded(costs, groups, cachegroups);
  const number = numbersOf(groups);
  const owners = shareOut({
    costs,
    loads: countsOf(groups, others.values()),
    previous: Int32Array.from(cachegroups, ({ name }) => number(previous.get(name))),
  });
  return ownersByName(groups, cachegroups, owners);
}

function forbidExcluded(
  costs: readonly Float64Array[],
  groups: readonly AssignableGroup[],
  cachegroups: readonly CachegroupPlace[],
): void {
  for (const [index, { excludes }] of groups.entries()) {
    if (excludes.length === 0) continue;
    const excluded = new Set(excludes);
    for (const [item, { name }] of cachegroups.entries())
      if (excluded.has(name)) costs[index]?.fill(Infinity, item, item + 1);
  }
}

function numbersOf(groups: readonly AssignableGroup[]): (group: GroupName | undefined) => number {
  const numbers = new Map(groups.map(({ name }, index) => [name, index]));
  return (group) => (group === undefined ? UNASSIGNED : (numbers.get(group) ?? UNASSIGNED));
}

function countsOf(groups: readonly AssignableGroup[], owners: Iterable<GroupName>): number[] {
  const counts = new Map<GroupName, number>();
  for (const group of owners) counts.set(group, (counts.get(group) ?? 0) + 1);
  return groups.map(({ name }) => counts.get(name) ?? 0);
}

function ownersByName(
  groups: readonly AssignableGroup[],
  cachegroups: readonly CachegroupPlace[],
  owners: Int32Array,
): Owners {
  const byName = new Map<CachegroupName, GroupName>();
  for (const [item, { name }] of cachegroups.entries()) {
    const group = groups[owners[item] ?? UNASSIGNED];
    if (group !== undefined) byName.set(name, group.name);
  }
  return byName;
}

/** Returns the most frequent group index, the lowest on a tie, ignoring `UNASSIGNED`. */
function mostFrequent(indexes: readonly number[]): number {
  const known = indexes.filter((index) => index !== UNASSIGNED).sort((a, b) => a - b);
  const count = (index: number) => known.filter((one) => one === index).length;
  return known.reduce((best, index) => (count(index) > count(best) ? index : best), known[0] ?? UNASSIGNED);
}
