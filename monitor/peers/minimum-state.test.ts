import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MinimumState } from './minimum-state.ts';

const HOUR_MS = 3_600_000;

it('a minimum does not stay in force for an extra hour if the clock is set back by one', () => {
  const state = new MinimumState();
  state.adopt(HOUR_MS + 60_000, HOUR_MS);
  const isInForceAt = (nowMs: number): boolean => {
    state.update(null, true, nowMs);
    return state.isInForce;
  };
  assert.deepEqual([isInForceAt(HOUR_MS), isInForceAt(0)], [true, false]);
});
