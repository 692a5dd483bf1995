import assert from 'node:assert/strict';
import { it } from 'node:test';
import { clockShiftMs } from './clock-shift.ts';

it('the times of a monitor whose clock agrees stay as they are', () => {
  for (const delayMs of [-500, 0, 2900]) assert.equal(clockShiftMs(0, delayMs), 0);
});

it('a time that goes to a monitor with a wrong clock and back does not become later', () => {
  for (const skewMs of [-3_600_000, -6000, 6000, 3_600_000])
    for (const delayMs of [0, 2000]) {
      const there = clockShiftMs(0, skewMs + delayMs);
      assert.ok(Math.abs(there - skewMs) <= 3000);
      assert.ok(there + clockShiftMs(skewMs, delayMs) <= 0);
    }
});
