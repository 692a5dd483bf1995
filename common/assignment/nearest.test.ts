import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { cachegroupName, groupName } from '../ids.ts';
import { assign } from './assign.ts';
import { distanceKm, farthestFrom, placeAt } from './closest.ts';
import type { AssignableGroup, PlanInput } from './plan.ts';
import { anyInputs, assignable, countsOf, group, names, place } from './testing/plan-inputs.ts';

const strategy = 'nearest';
const withNearest = (input: PlanInput): PlanInput => ({
  ...input,
  groups: input.groups.map((one) => ({ ...one, strategy })),
});

/** Cachegroups in a row from west to east. */
const continent = (name: string, count: number, latitude: number, longitude: number) =>
  Array.from({ length: count }, (_, index) => ({
    name: cachegroupName(`${name}-${index}`),
    coordinates: { latitude, longitude: longitude + 3 * index },
  }));
const cachegroups = [
  ...continent('amer', 15, 40, -120),
  ...continent('emea', 9, 51, 0),
  ...continent('apac', 3, 35, 130),
];
const groupsWith = (changes: Readonly<Record<string, Partial<AssignableGroup>>> = {}) =>
  ['amer-5', 'apac-0', 'emea-0'].map((location) => {
    const name = groupName(location.slice(0, 4));
    const coordinates = cachegroups.find((one) => one.name === location)?.coordinates ?? null;
    return assignable({ name, coordinates }, { strategy, ...changes[name] });
  });

describe('the strategy nearest', () => {
  it('keeps each cachegroup on its continent, where equal shares do not', () => {
    const abroad = (groups: readonly AssignableGroup[]) =>
      [...assign({ groups, cachegroups, previous: null }).owners].filter(
        ([name, owner]) => !name.startsWith(owner),
      );
    assert.deepEqual(abroad(groupsWith()), []);
    assert.ok(abroad(groupsWith().map((one) => ({ ...one, strategy: 'closest' }))).length >= 6);
  });

  it('gives each unclaimed cachegroup to the nearest group that may poll it', async () => {
    await fc.assert(
      fc.property(anyInputs.map(withNearest), ({ groups, ...input }) => {
        const { homes } = assign({ ...input, groups });
        for (const { name, coordinates } of input.cachegroups) {
          const allowed = groups.filter(({ excludes }) => !excludes.includes(name));
          if (allowed.some(({ claims }) => claims.includes(name))) continue;
          const km = (from: AssignableGroup) => distanceKm(placeAt(from.coordinates), placeAt(coordinates));
          const home = allowed.find((one) => one.name === homes.get(name));
          assert.equal(home === undefined ? Infinity : km(home), Math.min(...allowed.map(km)));
        }
      }),
    );
  });

  it('does not depend on the previous plan or the order of its input, while any group is up', async () => {
    await fc.assert(
      fc.property(anyInputs.map(withNearest), anyInputs, (input, earlier) => {
        fc.pre(input.groups.some(({ onDuty }) => onDuty));
        const again = {
          groups: input.groups.toReversed(),
          cachegroups: input.cachegroups.toReversed(),
          previous: assign({ ...earlier, cachegroups: input.cachegroups }),
        };
        assert.deepEqual(assign(again), assign(input));
      }),
    );
  });

  it('splits the cachegroups of groups at the same location', () => {
    const groups = [group('a', 0, { strategy }), group('b', 0, { strategy })];
    const many = Array.from({ length: 100 }, (_, index) => place(`cg-${index}`, index));
    const counts = countsOf(assign({ groups, cachegroups: many, previous: null }), groups);
    assert.ok(Math.min(...counts) >= 35, `${counts}`);
  });

  it('fails each cachegroup over to the nearest live group that can reach it', () => {
    const groups = groupsWith({ apac: { onDuty: false }, emea: { unreachable: names('apac-0') } });
    const { failovers } = assign({ groups, cachegroups: cachegroups.slice(0, -1), previous: null });
    assert.deepEqual(failovers, [
      { cachegroup: 'apac-0', home: 'apac', standIn: 'amer' },
      { cachegroup: 'apac-1', home: 'apac', standIn: 'emea' },
    ]);
  });
});

it('the farthest cachegroup is found by great-circle distance', () => {
  const origin = { latitude: 0, longitude: 170 };
  assert.deepEqual(farthestFrom(origin, [place('a', -170), place('b', 80)]), { name: 'b', km: 10_008 });
  assert.equal(farthestFrom(origin, []), null);
});
