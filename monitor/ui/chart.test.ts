import assert from 'node:assert/strict';
import { it } from 'node:test';
import { chooseTicks, columnsOf, fitSpan, roundTop, statesText, tickLabel, withGaps } from './page/chart.ts';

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

it('the time axis of a day or a week shows dates', () => {
  const toMs = Date.parse('2026-12-29T10:20Z');
  const labels = (hours: number) => chooseTicks({ fromMs: toMs - hours * 60 * MINUTE, toMs }).map(tickLabel);
  assert.deepEqual(labels(24), ['12:00', '16:00', '20:00', '29 Dec', '04:00', '08:00']);
  assert.deepEqual(labels(168), ['23 Dec', '24 Dec', '25 Dec', '26 Dec', '27 Dec', '28 Dec', '29 Dec']);
});

it('the tooltips of a week include a single peak', () => {
  const points = Array.from({ length: 2016 }, (_, at) => ({
    timeMs: at * 5 * MINUTE,
    value: at === 777 ? 9 : 1,
  }));
  const columns = columnsOf(points, { fromMs: 0, toMs: 2016 * 5 * MINUTE }, 5 * MINUTE);
  assert.equal(columns.length, 60);
  assert.deepEqual(
    columns.map(({ high }) => high).filter(({ value }) => value > 1),
    [points[777]],
  );
});

it('a cache that went down after the last point is not described as free of outages', () => {
  const points = [{ timeMs: 0, isAvailable: true }];
  assert.equal(statesText(points, false, MINUTE), 'unavailable now');
  assert.equal(statesText(points, true, MINUTE), 'no outage recorded since 00:00:00');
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
