import type { CachegroupName, GroupName } from '../ids.ts';
import type { Coordinates } from '../snapshot/monitoring.ts';
import { byByteOrder } from '../strings.ts';
import { shareOut, UNASSIGNED } from './share-out.ts';

/** The location of a monitor group. */
export interface GroupPlace {
  readonly name: GroupName;
  /** Null if unknown, which counts as 0,0. */
  readonly coordinates: Coordinates | null;
}

/** A group that may already have cachegroups. */
export interface LoadedGroup extends GroupPlace {
  /** The number of cachegroups that it already has. Defaults to 0. */
  readonly load?: number;
}

export interface CachegroupPlace {
  readonly name: CachegroupName;
  /** Null if unknown, which counts as 0,0. */
  readonly coordinates: Coordinates | null;
}

/** Returns true for 0,0, which Traffic Ops sends for a cachegroup without coordinates. */
export const isUnplaced = (coordinates: Coordinates | null): boolean =>
  coordinates?.latitude === 0 && coordinates.longitude === 0;

/** Returns the warning about a site or a group, such as `site "london"`, whose cachegroup `isUnplaced`. */
export const unplacedWarning = (what: string, cachegroup: string): string =>
  `${what} is at 0,0, so it may get cachegroups that are far away; that is the default for a cachegroup without coordinates: enter those of cachegroup "${cachegroup}" in Traffic Ops and take a snapshot, or in the CDN file`;

/**
 * Distributes cachegroups as the Go monitor does. Groups take turns in the byte order of their names, and
 * each picks the closest remaining cachegroup, the first by name on a tie. Groups that already have
 * cachegroups wait until the others have as many. The result has every group, with its cachegroups in byte
 * order.
 */
export function assignClosest(
  groups: readonly LoadedGroup[],
  cachegroups: readonly CachegroupPlace[],
): Map<GroupName, CachegroupName[]> {
  const sortedGroups = inByteOrder(groups);
  const items = inByteOrder(cachegroups);
  const owners = shareOut({
    costs: distancesKm(sortedGroups, items),
    loads: sortedGroups.map(({ load = 0 }) => load),
    previous: new Int32Array(items.length).fill(UNASSIGNED),
  });
  const assigned = sortedGroups.map((): CachegroupName[] => []);
  for (const [item, { name }] of items.entries()) assigned[owners[item] ?? UNASSIGNED]?.push(name);
  return new Map(sortedGroups.map(({ name }, index) => [name, assigned[index] ?? []]));
}

/** Returns the distances, indexed by group and then by cachegroup. */
export function distancesKm(
  groups: readonly GroupPlace[],
  cachegroups: readonly CachegroupPlace[],
): Float64Array[] {
  const places = cachegroups.map(({ coordinates }) => placeAt(coordinates));
  return groups.map(({ coordinates }) => {
    const from = placeAt(coordinates);
    return Float64Array.from(places, (place) => distanceKm(from, place));
  });
}

/** Returns the cachegroup that is farthest from a group, in whole km, or null if there is no cachegroup. */
export function farthestFrom(
  group: Coordinates,
  cachegroups: readonly CachegroupPlace[],
): { readonly name: CachegroupName; readonly km: number } | null {
  const from = placeAt(group);
  const [farthest = null] = inByteOrder(cachegroups)
    .map(({ name, coordinates }) => ({ name, km: Math.round(distanceKm(from, placeAt(coordinates))) }))
    .sort((a, b) => b.km - a.km);
  return farthest;
}

/** Sorts by name. If names are duplicated, the last entry wins. */
export function inByteOrder<Named extends { readonly name: string }>(all: readonly Named[]): Named[] {
  const byName = new Map(all.map((one) => [one.name, one]));
  return [...byName.values()].sort((a, b) => byByteOrder(a.name, b.name));
}

const EARTH_RADIUS_KM = 6371.0;

/** A location, with the values that every distance needs precomputed. */
export interface Place {
  /** Both angles are in radians. */
  readonly latitude: number;
  readonly longitude: number;
  readonly cosLatitude: number;
}

/** Unknown coordinates count as 0,0, as in the Go monitor. */
export function placeAt(coordinates: Coordinates | null): Place {
  const latitude = radians(coordinates?.latitude ?? 0);
  return { latitude, longitude: radians(coordinates?.longitude ?? 0), cosLatitude: Math.cos(latitude) };
}

/**
 * Returns the great-circle distance by the haversine formula. The terms are in the same order as in the Go
 * monitor, so that rounding gives the same ties.
 */
export function distanceKm(from: Place, to: Place): number {
  const sinLatitude = Math.sin((to.latitude - from.latitude) / 2);
  const sinLongitude = Math.sin((to.longitude - from.longitude) / 2);
  const a = sinLatitude * sinLatitude + from.cosLatitude * to.cosLatitude * sinLongitude * sinLongitude;
  return 2 * EARTH_RADIUS_KM * Math.atan2(Math.sqrt(a), Math.sqrt(Math.max(0, 1 - a)));
}

const radians = (degrees: number): number => (degrees * Math.PI) / 180;
