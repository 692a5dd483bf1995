import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inTurns, median, ratioCell } from './turns.ts';

test('a ratio pairs each value with the baseline of its own round', () => {
  assert.equal(ratioCell([20, 60, 40], [10, 20, 40]), '2.00 (1.00 to 3.00)');
  assert.equal(ratioCell([3], [2]), '1.50');
});

test('the median of an even number of values is the mean of the middle two', () => {
  assert.equal(median([10, 1, 2, 4]), 3);
});

test('programs take turns, in reverse order every other round', async () => {
  let turn = 0;
  const resultsOf = await inTurns(['baseline', 'monitor'], async () => turn++);
  assert.deepEqual(resultsOf('baseline'), [0, 3, 4]);
  assert.deepEqual(resultsOf('monitor'), [1, 2, 5]);
});
