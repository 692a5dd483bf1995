import assert from 'node:assert/strict';
import { it } from 'node:test';
import { measuredLine } from './page/history-charts.ts';

type Row = readonly [sum: number, unmeasured: number, available: number, shown: number | null];

const cases: Record<string, readonly Row[]> = {
  'has a gap at a restart, but not for ONLINE caches': [
    [64, 2, 12, 64],
    [0, 11, 12, null],
    [64, 2, 12, 64],
  ],
  'has a gap at the first start': [
    [20, 11, 12, null],
    [64, 0, 12, 64],
  ],
  'drops when only an ONLINE cache is left': [
    [64, 1, 14, 64],
    [0, 1, 1, 0],
  ],
  'has no gap for a few caches': [
    [64, 0, 60, 64],
    [61, 3, 60, 61],
  ],
  'is empty if no cache is ever measured': [[0, 12, 12, null]],
};
for (const [title, rows] of Object.entries(cases)) {
  it(`the line of traffic or capacity ${title}`, () => {
    const points = rows.map(([sum, unmeasured, available], timeMs) => ({
      timeMs,
      unmeasured,
      available,
      down: 0,
      kbps: sum,
      capacityKbps: sum,
      availableCapacityKbps: sum,
      usableKbps: sum,
    }));
    for (const key of ['kbps', 'usableKbps'] as const)
      assert.deepEqual(
        measuredLine(points, key).map(({ value }) => value),
        rows.map((row) => row[3]),
      );
  });
}
