import assert from 'node:assert/strict';
import { it } from 'node:test';
import { LastingMinimum } from './lasting-minimum.ts';

const MINUTE_MS = 60_000;

it('a lasting minimum outlasts ten minutes of larger samples, but not twenty', () => {
  const minimum = new LastingMinimum();
  assert.equal(minimum.value, Number.POSITIVE_INFINITY);
  const values = Array.from({ length: 30 }, (_, minute) => {
    minimum.add(minute * MINUTE_MS, minute === 9 ? 1 : 80);
    return minimum.value;
  });
  assert.deepEqual([values[8], values[9], values[19], values[20]], [80, 1, 1, 80]);
});

it('a lasting minimum outlasts a gap of any length, and the late sample that ends it', () => {
  const minimum = new LastingMinimum();
  minimum.add(0, 1);
  minimum.add(600 * MINUTE_MS, 3000);
  assert.equal(minimum.value, 1);
});
