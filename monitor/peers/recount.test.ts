import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Recount } from './recount.ts';

/** Returns the seconds at which a step every 15 s has to count, if a verdict changes at these seconds. */
function countedAt(roundMs: number, ...changes: readonly number[]): number[] {
  const counted = { states: { changeRevision: 0 }, combined: { revision: 0 } };
  const recount = new Recount(counted, () => roundMs);
  return Array.from({ length: 11 }, (_, step) => 15 * step).filter((second) => {
    counted.combined.revision += Number(changes.includes(second));
    return recount.isDue(1000 * second);
  });
}

it('with rare polls, caches are counted once per round', () =>
  assert.deepEqual(countedAt(60_000), [0, 15, 75, 135]));

it('a changed verdict is counted at once, and again in the next step', () =>
  assert.deepEqual(countedAt(60_000, 45), [0, 15, 45, 60, 120]));

it('with frequent polls, every step counts', () => assert.equal(countedAt(15_000).length, 11));
