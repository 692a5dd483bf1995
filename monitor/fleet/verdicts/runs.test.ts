import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { RunSet, sizeOf, toRuns, union, without } from './runs.ts';

const index = fc.nat(30);
const indexes = fc.uniqueArray(index, { maxLength: 30 });

it('runs are joined, subtracted and counted like sets', () => {
  const holds = (a: number[], b: number[]): void => {
    assert.deepEqual(union(toRuns(a), toRuns(b)), toRuns(new Set([...a, ...b])));
    assert.deepEqual(without(toRuns(a), toRuns(b)), toRuns(a.filter((one) => !b.includes(one))));
    assert.equal(sizeOf(toRuns(a)), a.length);
  };
  fc.assert(fc.property(indexes, indexes, holds), { seed: 1 });
});

it("another monitor's runs may be empty, huge or cut off", () => {
  assert.deepEqual(without([0, 10], [1, 0, 1, 2, 0, 1, 3]), [0, 2, 3, 5]);
  assert.deepEqual(without([0, 2 ** 50], [1, 2 ** 50]), [0, 1]);
});

it('a set has the runs of its members, whenever they are read', () => {
  const holds = (steps: (readonly [number, boolean])[]): void => {
    const [set, members] = [new RunSet(), new Set<number>()];
    for (const [one, isRead] of steps) {
      if (members.delete(one)) set.delete(one);
      else {
        members.add(one);
        set.add(one);
      }
      if (isRead) assert.deepEqual([set.runs, set.size], [toRuns(members), members.size]);
    }
  };
  fc.assert(fc.property(fc.array(fc.tuple(index, fc.boolean()), { maxLength: 60 }), holds), { seed: 1 });
});

it('a set keeps an equal list as its own, also while a member leaves and comes back', () => {
  const [set, reported] = [new RunSet(), [1, 2]];
  for (const one of [1, 2]) set.add(one);
  assert.deepEqual(set.compare([2, 2]), [
    [1, 1],
    [3, 1],
  ]);
  assert.deepEqual(set.compare(reported), [[], []]);
  set.delete(2);
  set.add(2);
  assert.equal(set.runs, reported);
});
