import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Spacing } from './spacing.ts';

/** Runs as often as it may from a time on. Returns the times. */
function runs(spacing: Spacing, fromMs: number, count: number, burst?: number): number[] {
  let nowMs = fromMs;
  return Array.from({ length: count }, () => {
    nowMs = Math.max(nowMs, spacing.nextMs(100, burst));
    spacing.addRun(nowMs, 100);
    return nowMs;
  });
}

it('runs keep their pause', () => assert.deepEqual(runs(new Spacing(), 0, 3), [0, 100, 200]));

it('only the first runs after a calm time need no pause', () => {
  const spacing = new Spacing();
  assert.deepEqual(runs(spacing, 0, 5, 3), [0, 0, 0, 100, 200]);
  assert.deepEqual(runs(spacing, 60_000, 4, 3), [60_000, 60_000, 60_000, 60_100]);
});

it('a burst does not prolong the pause before the next single run', () => {
  const spacing = new Spacing();
  runs(spacing, 0, 3, 3);
  assert.equal(spacing.nextMs(100), 100);
});
