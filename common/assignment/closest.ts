import { byByteOrder } from '../byte-order.ts';
import type { CachegroupName, GroupName } from '../ids.ts';
import type { Coordinates } from '../traffic-ops/monitoring.ts';
import { finish, mapped, type Work } from '../work.ts';
import { distanceKm, placeAt } from './distance.ts';
import { NOBODY, shareOutInSteps } from './share-out.ts';

/** The place of a group of monitors. */
export interface GroupPlace {
  readonly name: GroupName;
  /** null: not known, counts as 0,0. */
  readonly coordinates: Coordinates | null;
}

/** A group that may already have cachegroups. */
export interface ClosestTaker extends GroupPlace {
  /** How many cachegroups it already has; absent: none. */
  readonly load?: number;
}

export interface CachegroupPlace {
  readonly name: CachegroupName;
  /** null: not known, counts as 0,0. */
  readonly coordinates: Coordinates | null;
}

/**
 * Shares cachegroups out as the Go Traffic Monitor does (reference 7.6): the groups, in the byte order of
 * their names, take turns. Each takes the closest cachegroup that is left; if two are equally close, the
 * first by name. Groups that already have cachegroups wait until the others have as many. Every group is in
 * the result, its cachegroups in byte order. Without groups the result is empty.
 */
export function assignClosest(
  groups: readonly ClosestTaker[],
  cachegroups: readonly CachegroupPlace[],
): Map<GroupName, CachegroupName[]> {
  return finish(assignClosestInSteps(groups, cachegroups));
}

export function* assignClosestInSteps(
  groups: readonly ClosestTaker[],
  cachegroups: readonly CachegroupPlace[],
): Work<Map<GroupName, CachegroupName[]>> {
  const takers = inByteOrder(groups);
  const items = inByteOrder(cachegroups);
  const owners = yield* shareOutInSteps({
    costs: yield* distancesInSteps(takers, items),
    loads: takers.map(({ load = 0 }) => load),
    previous: new Int32Array(items.length).fill(NOBODY),
  });
  const taken = takers.map((): CachegroupName[] => []);
  for (const [item, { name }] of items.entries()) taken[owners[item] ?? NOBODY]?.push(name);
  return new Map(takers.map(({ name }, taker) => [name, taken[taker] ?? []]));
}

/** By group, then cachegroup. */
export function distancesKm(
  groups: readonly GroupPlace[],
  cachegroups: readonly CachegroupPlace[],
): Float64Array[] {
  return finish(distancesInSteps(groups, cachegroups));
}

function distancesInSteps(
  groups: readonly GroupPlace[],
  cachegroups: readonly CachegroupPlace[],
): Work<Float64Array[]> {
  const places = cachegroups.map(({ coordinates }) => placeAt(coordinates));
  return mapped(groups, ({ coordinates }) => {
    const from = placeAt(coordinates);
    return Float64Array.from(places, (place) => distanceKm(from, place));
  });
}

/** Sorted by name. If several have the same name, the last one counts. */
export function inByteOrder<Named extends { readonly name: string }>(all: readonly Named[]): Named[] {
  const byName = new Map(all.map((one) => [one.name, one]));
  return [...byName.values()].sort((a, b) => byByteOrder(a.name, b.name));
}
