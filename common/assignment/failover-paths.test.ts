import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { CachegroupName } from '../ids.ts';
import { assign } from './assign.ts';
import { inByteOrder } from './closest.ts';
import type { AssignableGroup, Plan } from './plan.ts';
import { anyInputs, group, names, place } from './testing/plan-inputs.ts';

describe('a failover with blocked paths', () => {
  const orphans = ['u', 'v', 'w', 'x', 'y', 'z'];
  const cachegroups = [...orphans, 'b', 'c', 'd', 'e'].map((name, i) => place(name, i));

  /** Group a is down, and e is too far away to be one of its three neighbours. */
  const planWith = (
    changes: Record<string, Partial<AssignableGroup>>,
    previous: Plan | null = null,
  ): Plan => {
    const live = ['b', 'c', 'd', 'e'].map((name, i) =>
      group(name, 30 * (i + 1), { claims: names(name), ...changes[name] }),
    );
    return assign({
      groups: [group('a', 0, { onDuty: false, claims: names(...orphans) }), ...live],
      cachegroups,
      previous,
    });
  };
  const backupsIn = ({ failovers }: Plan): string => failovers.map(({ standIn }) => standIn).join('');
  const blocked = { unreachable: names(...orphans) };

  it('prefers a far group that reaches the cachegroups', () => {
    assert.equal(backupsIn(planWith({})), 'dcbdcb');
    assert.equal(backupsIn(planWith({ b: blocked, c: blocked, d: blocked })), 'eeeeee');
  });

  it('uses the closest groups if no group that may poll them reaches them', () => {
    const plan = planWith({ b: blocked, c: blocked, d: blocked, e: { excludes: names(...orphans) } });
    assert.equal(backupsIn(plan), 'dcbdcb');
  });

  it('moves nothing back when the paths open', () => {
    assert.equal(backupsIn(planWith({}, planWith({ b: blocked, c: blocked }))), 'dddddd');
  });

  it('gives a group that returns its share', () => {
    const down = { onDuty: false };
    const plan = planWith({ d: down, e: down }, planWith({ c: down, d: down, e: down }));
    const ofA = plan.failovers.filter(({ home }) => home === 'a');
    assert.equal(ofA.filter(({ standIn }) => standIn === 'c').length, 3);
  });

  it('moves a cachegroup exactly when its backup group cannot reach it and another can, unless the strategy is nearest', async () => {
    const cases = anyInputs.chain((input) => {
      const some = fc.subarray(input.cachegroups.map(({ name }) => name));
      const paths = fc.tuple(
        ...input.groups.map((one) => some.map((unreachable) => ({ ...one, unreachable }))),
      );
      return fc.tuple(fc.constant(input), paths, paths);
    });
    const reaches = ({ onDuty, excludes, unreachable = [] }: AssignableGroup, name: CachegroupName) =>
      onDuty && !excludes.includes(name) && !unreachable.includes(name);
    await fc.assert(
      fc.property(cases, ([input, first, groups]) => {
        fc.pre(inByteOrder(groups)[0]?.strategy !== 'nearest');
        const before = assign({ ...input, groups: first });
        const after = assign({ ...input, groups, previous: before });
        assert.deepEqual(after.homes, before.homes);
        for (const [name, owner] of before.owners) {
          const reaching = groups.filter((one) => reaches(one, name)).map((one) => one.name);
          const mustMove =
            owner !== before.homes.get(name) && reaching.length > 0 && !reaching.includes(owner);
          assert.ok(
            (mustMove ? reaching : [owner]).some((one) => one === after.owners.get(name)),
            name,
          );
        }
      }),
    );
  });
});
