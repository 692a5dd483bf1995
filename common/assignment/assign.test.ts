import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type CachegroupName, cachegroupName, type GroupName, groupName } from '../ids.ts';
import { assign } from './assign.ts';
import { bucketOf } from './buckets.ts';
import { assignClosest } from './closest.ts';
import { leavesGap, type Plan, type PlanInput } from './plan.ts';
import {
  anyInputs,
  assignable,
  countsOf,
  group,
  names,
  place,
  plainInputs,
  problemTexts,
  worldOf,
} from './testing/plan-inputs.ts';

const owners = (plan: Plan) => Object.fromEntries(plan.owners);

describe('a plan for groups that are all up', () => {
  it('equals that of the Go monitor if there is no previous plan', async () => {
    await fc.assert(
      fc.property(plainInputs, (input) => {
        fc.pre(input.groups[0]?.strategy === 'closest');
        const plan = assign(input);
        for (const [name, cachegroups] of assignClosest(input.groups, input.cachegroups)) {
          for (const cachegroup of cachegroups) assert.equal(plan.owners.get(cachegroup), name);
        }
      }),
    );
  });

  it('gives every cachegroup an owner, and no problem is reported', async () => {
    await fc.assert(
      fc.property(plainInputs, (input) => {
        const plan = assign(input);
        for (const { name } of input.cachegroups)
          assert.ok(input.groups.some((one) => one.name === plan.owners.get(name)));
        assert.equal(plan.owners.size, input.cachegroups.length);
        assert.ok(
          plan.problems.every(({ kind }) => kind === 'no-coordinates'),
          `${problemTexts(plan)}`,
        );
      }),
    );
  });

  it('is even: by cachegroups with closest, by used buckets with buckets', async () => {
    await fc.assert(
      fc.property(plainInputs, (input) => {
        const plan = assign(input);
        const load = (name: GroupName) => {
          const own = [...plan.homes].filter(([, home]) => home === name).map(([cachegroup]) => cachegroup);
          return input.groups[0]?.strategy === 'closest' ? own.length : new Set(own.map(bucketOf)).size;
        };
        const loads = input.groups.map(({ name }) => load(name));
        assert.ok(Math.max(...loads) - Math.min(...loads) <= 1, `${loads}`);
      }),
    );
  });

  it('keeps a bucket together', () => {
    const { groups, cachegroups } = worldOf(7, 2000);
    const plan = assign({
      groups: groups.map((one) => assignable(one, { strategy: 'buckets' })),
      cachegroups,
      previous: null,
    });
    const ownerOf = new Map([...plan.owners].map(([name, owner]) => [bucketOf(name), owner]));
    for (const [name, owner] of plan.owners) assert.equal(owner, ownerOf.get(bucketOf(name)));
    const counts = countsOf(plan, groups);
    assert.ok(Math.max(...counts) < 1.3 * Math.min(...counts), `${counts}`);
  });
});

describe('any plan', () => {
  it('gives every cachegroup an owner that does not exclude it, or reports why not', async () => {
    await fc.assert(
      fc.property(anyInputs, (input) => {
        const plan = assign(input);
        const missing = new Set(
          plan.problems.flatMap((one) => (one.kind === 'excluded-by-all' ? one.cachegroup : [])),
        );
        for (const { name } of input.cachegroups) {
          const owner = input.groups.find((one) => one.name === plan.owners.get(name));
          const excluded = input.groups.every(({ excludes }) => excludes.includes(name));
          if (input.groups.length === 0) assert.ok(plan.problems.some(({ kind }) => kind === 'no-groups'));
          else assert.equal(owner === undefined, excluded);
          assert.equal(missing.has(name), input.groups.length > 0 && excluded);
          assert.ok(owner === undefined || !owner.excludes.includes(name));
        }
      }),
    );
  });

  it('gives a cachegroup whose home is down an active owner that does not exclude it, or reports why not', async () => {
    await fc.assert(
      fc.property(anyInputs, (input) => {
        const plan = assign(input);
        const onDuty = input.groups.filter((one) => one.onDuty);
        const gaps = new Set(
          plan.problems.flatMap((one) => (one.kind === 'no-stand-in' ? one.cachegroup : [])),
        );
        for (const [name, owner] of plan.owners) {
          const possible = onDuty.filter(({ excludes }) => !excludes.includes(name));
          const covered = onDuty.some((one) => one.name === owner);
          assert.equal(covered, possible.length > 0, name);
          if (onDuty.length > 0) assert.equal(gaps.has(name), !covered);
          else assert.ok(plan.problems.some(({ kind }) => kind === 'all-groups-down'));
        }
      }),
    );
  });

  it('does not depend on the order of groups and cachegroups', async () => {
    await fc.assert(
      fc.property(anyInputs, (input) => {
        const turned: PlanInput = {
          ...input,
          groups: input.groups.toReversed(),
          cachegroups: input.cachegroups.toReversed(),
        };
        assert.deepEqual(assign(turned), assign(input));
      }),
    );
  });

  it('does not change when it is planned again', async () => {
    await fc.assert(
      fc.property(anyInputs, (input) => {
        const plan = assign(input);
        assert.deepEqual(assign({ ...input, previous: plan }), plan);
      }),
    );
  });

  it('lists failovers in the order of cachegroups, not in the order in which backup groups were found', () => {
    const excludes = names('a');
    const groups = [
      group('away', 0, { onDuty: false, claims: names('a', 'z') }),
      ...[10, 20, 30].map((longitude) => group(`near-${longitude}`, longitude, { excludes })),
      group('far', 90),
    ];
    const cachegroups = [place('a', 0), place('z', 20)];
    const { failovers } = assign({ groups, cachegroups, previous: null });
    assert.deepEqual(
      failovers.map(({ cachegroup }) => cachegroup),
      ['a', 'z'],
    );
  });
});

describe('claims and exclusions', () => {
  const cachegroups = [place('a', 0), place('b', 10), place('c', 20), place('d', 30)];

  it('a claimed cachegroup goes to the group that claims it, and counts as part of its share', () => {
    const groups = [group('near', 0), group('far', 90, { claims: names('a', 'b') })];
    const plan = assign({ groups, cachegroups, previous: null });
    assert.deepEqual(owners(plan), { a: 'far', b: 'far', c: 'near', d: 'near' });
    assert.deepEqual(plan.problems, []);
  });

  it('an excluded one goes to another group, even if that is far away', () => {
    const groups = [group('near', 0, { excludes: names('a') }), group('far', 90)];
    assert.equal(assign({ groups, cachegroups, previous: null }).owners.get(cachegroupName('a')), 'far');
  });

  it('a new claim moves a cachegroup that was planned elsewhere', () => {
    const groups = [group('near', 0), group('far', 90)];
    const before = assign({ groups, cachegroups, previous: null });
    const claiming = [group('near', 0), group('far', 90, { claims: names('a') })];
    const after = assign({ groups: claiming, cachegroups, previous: before });
    assert.equal(after.owners.get(cachegroupName('a')), 'far');
    assert.deepEqual(countsOf(after, groups), [2, 2]);
  });

  it('a bucket that no group may take as a whole is split', () => {
    const [first, second] = sameBucket();
    const plan = assign({
      groups: [
        group('one', 0, { strategy: 'buckets', excludes: [first] }),
        group('two', 0, { strategy: 'buckets', excludes: [second] }),
      ],
      cachegroups: [first, second].map((name) => ({ name, coordinates: null })),
      previous: null,
    });
    assert.deepEqual(owners(plan), { [first]: 'two', [second]: 'one' });
  });

  for (const [what, groups, problems] of [
    [
      'excluded by every group',
      [group('one', 0, { excludes: names('a') }), group('two', 0, { excludes: names('a', 'b') })],
      [
        `every group excludes cachegroup "a", so the monitors choose a group, which polls it anyway; remove it from one group's exclude`,
      ],
    ],
    [
      'claimed by two groups',
      [group('two', 0, { claims: names('a') }), group('one', 0, { claims: names('a') })],
      [
        'cachegroup "a" is in cacheGroups of "one" and of "two": "one" polls it, because its name comes first; remove it from one of them',
      ],
    ],
    [
      'not known',
      [group('one', 0, { claims: names('x') }), group('two', 0, { excludes: names('y') })],
      [
        'group "one" has "x" in cacheGroups: no cachegroup with caches of this CDN has that name, so it is ignored',
        'group "two" has "y" in exclude: no cachegroup with caches of this CDN has that name, so it is ignored',
      ],
    ],
    [
      'claimed and excluded by one group',
      [group('one', 0, { claims: names('a'), excludes: names('a') }), group('two', 0)],
      [
        'group "one" has cachegroup "a" in cacheGroups and in exclude: the group does not poll it; remove it from one of the two',
      ],
    ],
    [
      'to be shared out by two strategies',
      [group('one', 0), group('two', 0, { strategy: 'buckets' })],
      [
        'group "two" asks for strategy buckets, but all groups of a CDN use the same one: closest, from "one", the first group by name',
      ],
    ],
    [
      'of a CDN without groups',
      [],
      ['no monitor polls any of the 4 cachegroups: there is no group of monitors; create one'],
    ],
    [
      'of a group without coordinates',
      [assignable({ name: groupName('one'), coordinates: null })],
      [
        'group "one" has no coordinates: it is treated as if it were at 0,0, and may get cachegroups that are far away; set its location to a cachegroup with coordinates',
      ],
    ],
  ] as const) {
    it(`a problem is reported: a cachegroup ${what}`, () => {
      assert.deepEqual(problemTexts(assign({ groups, cachegroups, previous: null })), problems);
    });
  }
});

/** Two cachegroups of one bucket. */
function sameBucket(): [CachegroupName, CachegroupName] {
  const first = cachegroupName('cg-0');
  for (let i = 1; ; i++) {
    const second = cachegroupName(`cg-${i}`);
    if (bucketOf(second) === bucketOf(first)) return [first, second];
  }
}

describe('while a group is down', () => {
  const cachegroups = Array.from({ length: 18 }, (_, i) => place(`cg-${10 + i}`, i * 10));
  const groups = ['a', 'b', 'c', 'd', 'e', 'f'].map((name, i) => group(name, i * 30));
  const withDown = (...down: string[]) => groups.map((one) => ({ ...one, onDuty: !down.includes(one.name) }));

  it('the three closest groups each take over a third of its cachegroups', () => {
    const before = assign({ groups, cachegroups, previous: null });
    const plan = assign({ groups: withDown('a'), cachegroups, previous: before });
    assert.deepEqual(plan.failovers.map(({ standIn }) => standIn).sort(), ['b', 'c', 'd']);
    assert.ok(
      plan.failovers.every(({ cachegroup, home }) => home === 'a' && plan.homes.get(cachegroup) === 'a'),
    );
  });

  it('and another goes down too, live backup groups keep what they took over', () => {
    const one = assign({
      groups: withDown('a'),
      cachegroups,
      previous: assign({ groups, cachegroups, previous: null }),
    });
    const two = assign({ groups: withDown('a', 'c'), cachegroups, previous: one });
    for (const [name, owner] of one.owners)
      if (owner !== 'c') assert.equal(two.owners.get(name), owner, name);
    assert.ok(![...two.owners.values()].some((owner) => owner === 'a' || owner === 'c'));
  });

  it('and a group closer than a backup group returns, the failovers stay', () => {
    const two = assign({
      groups: withDown('a', 'b'),
      cachegroups,
      previous: assign({ groups, cachegroups, previous: null }),
    });
    const one = assign({ groups: withDown('a'), cachegroups, previous: two });
    const ofA = [...one.homes].filter(([, home]) => home === 'a').map(([name]) => name);
    assert.deepEqual(
      ofA.map((name) => one.owners.get(name)),
      ofA.map((name) => two.owners.get(name)),
    );
  });

  it('and all others too, nothing moves: perhaps only their reports are missing', () => {
    const one = assign({
      groups: withDown('a'),
      cachegroups,
      previous: assign({ groups, cachegroups, previous: null }),
    });
    const none = assign({ groups: withDown('a', 'b', 'c', 'd', 'e', 'f'), cachegroups, previous: one });
    assert.deepEqual(none.owners, one.owners);
    assert.deepEqual(problemTexts(none), [
      'no group has a live monitor: cachegroups stay assigned as before; find out why the monitors do not run',
    ]);
    assert.ok(none.problems.every(leavesGap));
  });

  it('a cachegroup that every live group excludes stays with it, and a problem is reported', () => {
    const only = withDown('a').map((one) => (one.name === 'a' ? one : { ...one, excludes: names('cg-10') }));
    const plan = assign({ groups: only, cachegroups, previous: null });
    assert.equal(plan.owners.get(cachegroupName('cg-10')), 'a');
    assert.deepEqual(problemTexts(plan), [
      `no monitor polls cachegroup "cg-10": its group "a" is down, and every other group is down or excludes it; repair "a", or remove the cachegroup from a live group's exclude`,
    ]);
  });
});
