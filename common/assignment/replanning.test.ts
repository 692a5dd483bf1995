import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { reportTime } from '../testing/timings.ts';
import { assign } from './assign.ts';
import { bucketOf } from './buckets.ts';
import type { Plan, PlanInput } from './plan.ts';
import {
  assignable,
  countsOf,
  evenStrategies,
  group,
  moved,
  plainInputs,
  worldOf,
} from './testing/plan-inputs.ts';

const sizes = fc.integer({ min: 1, max: 12 });

describe('a new plan moves no more than an even distribution needs:', () => {
  for (const strategy of evenStrategies) {
    const inputs = plainInputs.map((input) => ({
      ...input,
      groups: input.groups.map((one) => ({ ...one, strategy })),
    }));
    const unitsOf = ({ cachegroups }: PlanInput): number =>
      strategy === 'closest'
        ? cachegroups.length
        : new Set(cachegroups.map(({ name }) => bucketOf(name))).size;
    /** Cachegroups or buckets that have moved. */
    const movedUnits = (before: Plan, after: Plan): number => {
      const elsewhere = [...after.homes].filter(([name, home]) => (before.homes.get(name) ?? home) !== home);
      return new Set(elsewhere.map(([name]) => (strategy === 'closest' ? name : bucketOf(name)))).size;
    };

    it(`${strategy}: for a new group, its share moves, and only to it`, async () => {
      await fc.assert(
        fc.property(inputs, (input) => {
          const before = assign(input);
          const added = group('new', 17, { strategy });
          const after = assign({ ...input, groups: [...input.groups, added], previous: before });
          assert.ok(movedUnits(before, after) <= Math.ceil(unitsOf(input) / (input.groups.length + 1)));
          for (const [name, home] of after.homes)
            assert.ok(home === before.homes.get(name) || home === added.name);
        }),
      );
    });

    it(`${strategy}: for a deleted group, only its cachegroups move`, async () => {
      await fc.assert(
        fc.property(inputs, fc.nat(), (input, which) => {
          fc.pre(input.groups.length > 1);
          const gone = input.groups[which % input.groups.length]?.name;
          const before = assign(input);
          const groups = input.groups.filter(({ name }) => name !== gone);
          const after = assign({ ...input, groups, previous: before });
          for (const [name, home] of after.homes)
            assert.ok(home === before.homes.get(name) || before.homes.get(name) === gone);
        }),
      );
    });

    it(`${strategy}: for a new cachegroup nothing moves, for a deleted one at most one`, async () => {
      await fc.assert(
        fc.property(inputs, (input) => {
          const smaller = { ...input, cachegroups: input.cachegroups.slice(1) };
          const [small, large] = [assign(smaller), assign(input)];
          assert.equal(moved(small.homes, assign({ ...input, previous: small }).homes), 0);
          assert.ok(movedUnits(large, assign({ ...smaller, previous: large })) <= 1);
        }),
      );
    });

    it(`${strategy}: for a group that is down, only its cachegroups move, and they all move back later`, async () => {
      await fc.assert(
        fc.property(inputs, fc.nat(), (input, which) => {
          fc.pre(input.groups.length > 1);
          const down = input.groups[which % input.groups.length]?.name;
          const before = assign(input);
          const groups = input.groups.map((one) => ({ ...one, onDuty: one.name !== down }));
          const during = assign({ ...input, groups, previous: before });
          for (const [name, owner] of during.owners) {
            if (before.owners.get(name) === down) assert.notEqual(owner, down);
            else assert.equal(owner, before.owners.get(name));
          }
          assert.deepEqual(assign({ ...input, previous: during }), before);
        }),
      );
    });
  }

  it('after any sequence of changes the plan is still even and complete', async () => {
    const changes = fc.array(
      fc.record({ groups: sizes, cachegroups: fc.integer({ min: 0, max: 60 }), down: fc.nat() }),
      {
        maxLength: 8,
      },
    );
    await fc.assert(
      fc.property(changes, fc.constantFrom(...evenStrategies), (steps, strategy) => {
        let previous: Plan | null = null;
        for (const { groups, cachegroups, down } of steps) {
          const world = worldOf(groups, cachegroups);
          const input: PlanInput = {
            groups: world.groups.map((one, i) =>
              assignable(one, { strategy, onDuty: groups === 1 || i !== down % groups }),
            ),
            cachegroups: world.cachegroups,
            previous,
          };
          const plan: Plan = assign(input);
          assert.equal(plan.owners.size, cachegroups);
          const onDuty = new Set(input.groups.filter((one) => one.onDuty).map(({ name }) => name));
          for (const owner of plan.owners.values()) assert.ok(onDuty.has(owner));
          if (strategy === 'closest') {
            const counts = countsOf(plan, world.groups);
            assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, `${counts}`);
          }
          previous = plan;
        }
      }),
    );
  });
});

describe('5,000 cachegroups and 200 groups', () => {
  for (const strategy of evenStrategies) {
    it(`are planned with ${strategy}, the first time and again`, () => {
      const world = worldOf(200, 5000);
      const groups = world.groups.map((one) => assignable(one, { strategy }));
      const startMs = performance.now();
      const plan = assign({ ...world, groups, previous: null });
      assert.equal(plan.owners.size, 5000);
      const fewer = groups.slice(0, 190).map((one, i) => ({ ...one, onDuty: i % 10 !== 0 }));
      assert.equal(assign({ ...world, groups: fewer, previous: plan }).owners.size, 5000);
      reportTime(`planning 5,000 cachegroups with ${strategy}, twice`, performance.now() - startMs);
    });
  }
});
