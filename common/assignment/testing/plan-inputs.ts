import * as fc from 'fast-check';
import { type CachegroupName, cachegroupName, type GroupName, groupName } from '../../ids.ts';
import type { CachegroupPlace, GroupPlace } from '../closest.ts';
import { type AssignableGroup, describeProblem, type Plan, type PlanInput, type Strategy } from '../plan.ts';

/** Few different values, so that ties apply. */
const coordinates = fc.option(
  fc.record({
    latitude: fc.integer({ min: -9, max: 9 }).map((tens) => tens * 10),
    longitude: fc.integer({ min: -18, max: 18 }).map((tens) => tens * 10),
  }),
);

const name = fc.stringMatching(/^[a-c][0-9]{1,2}$/);

export const groupPlaces: fc.Arbitrary<GroupPlace[]> = fc.uniqueArray(
  fc.record({ name: name.map(groupName), coordinates }),
  { maxLength: 12, selector: (group) => group.name },
);

export const cachegroupPlaces: fc.Arbitrary<CachegroupPlace[]> = fc.uniqueArray(
  fc.record({ name: name.map(cachegroupName), coordinates }),
  { maxLength: 60, selector: (cachegroup) => cachegroup.name },
);

/** The strategies that give equal shares and start from the previous plan. */
export const evenStrategies: readonly Strategy[] = ['closest', 'buckets'];
export const strategies: readonly Strategy[] = [...evenStrategies, 'nearest'];

export const names = (...all: string[]): CachegroupName[] => all.map(cachegroupName);

/** A cachegroup on the equator. */
export const place = (name: string, longitude: number): CachegroupPlace => ({
  name: cachegroupName(name),
  coordinates: { latitude: 0, longitude },
});

/** A group on the equator. */
export const group = (
  name: string,
  longitude: number,
  changes: Partial<AssignableGroup> = {},
): AssignableGroup => assignable({ name: groupName(name), coordinates: { latitude: 0, longitude } }, changes);

export const problemTexts = (plan: Plan): string[] => plan.problems.map(describeProblem);

export function assignable(place: GroupPlace, changes: Partial<AssignableGroup> = {}): AssignableGroup {
  return { strategy: 'closest', claims: [], excludes: [], onDuty: true, ...place, ...changes };
}

/** Groups that only differ by name and place. */
export const plainInputs: fc.Arbitrary<PlanInput> = fc
  .record({
    groups: groupPlaces,
    cachegroups: cachegroupPlaces,
    strategy: fc.constantFrom(...evenStrategies),
  })
  .filter(({ groups }) => groups.length > 0)
  .map(({ groups, cachegroups, strategy }) => ({
    groups: groups.map((place) => assignable(place, { strategy })),
    cachegroups,
    previous: null,
  }));

/** Inputs with conflicting claims and exclusions, unknown names, and groups that are down. */
export const anyInputs: fc.Arbitrary<PlanInput> = fc
  .record({ groups: groupPlaces, cachegroups: cachegroupPlaces })
  .chain(({ groups, cachegroups }) => {
    const names = fc.subarray([...cachegroups.map(({ name }) => name), cachegroupName('unknown')]);
    const few = fc.oneof(fc.constant([]), names);
    return fc.record({
      groups: fc.tuple(
        ...groups.map((place) =>
          fc.record({
            name: fc.constant(place.name),
            coordinates: fc.constant(place.coordinates),
            strategy: fc.constantFrom(...strategies),
            claims: few,
            excludes: few,
            onDuty: fc.boolean(),
          }),
        ),
      ),
      cachegroups: fc.constant(cachegroups),
      previous: fc.constant(null),
    });
  });

/** Counts the cachegroups that are in both plans and have changed owner. */
export function moved(
  before: ReadonlyMap<CachegroupName, GroupName>,
  after: ReadonlyMap<CachegroupName, GroupName>,
): number {
  return [...after].filter(([name, owner]) => (before.get(name) ?? owner) !== owner).length;
}

export function countsOf(plan: Plan, groups: readonly GroupPlace[]): number[] {
  const owners = [...plan.homes.values()];
  return groups.map(({ name }) => owners.filter((owner) => owner === name).length);
}

/** Returns a deterministic CDN of this size, spread over the world. */
export function worldOf(
  groups: number,
  cachegroups: number,
): { groups: GroupPlace[]; cachegroups: CachegroupPlace[] } {
  const at = (index: number) => ({
    latitude: ((index * 37) % 140) - 70,
    longitude: ((index * 101) % 360) - 180,
  });
  return {
    groups: Array.from({ length: groups }, (_, i) => ({
      name: groupName(`group-${i}`),
      coordinates: at(i * 7),
    })),
    cachegroups: Array.from({ length: cachegroups }, (_, i) => ({
      name: cachegroupName(`cg-${i}`),
      coordinates: at(i + i / 360),
    })),
  };
}
