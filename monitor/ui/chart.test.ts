import assert from 'node:assert/strict';
import { it } from 'node:test';
import { chooseTicks, fitSpan, roundTop, withGaps } from './page/chart.ts';

const MINUTE = 60_000;

it('a chart covers its points until now, five minutes at least and its range at most', () => {
  const from = (minute: number) =>
    fitSpan([{ timeMs: minute * MINUTE }], 60 * MINUTE, 100 * MINUTE).fromMs / MINUTE;
  assert.deepEqual([99, 70, 0].map(from), [95, 70, 40]);
});

it('the time axis has a few round times', () => {
  const ticks = (from: number, to: number) =>
    chooseTicks({ fromMs: from * MINUTE, toMs: to * MINUTE }).map((ms) => ms / MINUTE);
  assert.deepEqual(ticks(7, 22), [10, 15, 20]);
  assert.deepEqual(ticks(7, 367), [60, 120, 180, 240, 300, 360]);
});

it('the scale ends at a round number', () => {
  assert.deepEqual([0, 1, 66, 950, 2_100_000].map(roundTop), [1, 1, 80, 1000, 3_000_000]);
});

it('no line covers a time without points', () => {
  const points = [0, 10, 20, 90].map((timeMs) => ({ timeMs, value: 1 }));
  assert.deepEqual(
    withGaps(points, 10).map(({ value }) => value),
    [1, 1, 1, null, 1],
  );
});
