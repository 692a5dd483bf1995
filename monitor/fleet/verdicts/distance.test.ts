import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Distance } from './distance.ts';

function measured(...samples: (readonly [durationMs: number, delayMs: number])[]): Distance {
  const distance = new Distance(3);
  for (const [index, [durationMs, delayMs]] of samples.entries())
    distance.add(1000 * index, durationMs, delayMs);
  return distance;
}

it('a round trip that repeats on a calm host is a distance', () => {
  const { mostMs, leastMs } = measured([80, 0], [80, 0], [95, 0], [80, 0]);
  assert.deepEqual([mostMs, leastMs], [80, 80]);
});

it("the monitor's own delay is no distance", () => {
  const { mostMs, leastMs } = measured([31, 30], [31, 30], [31, 30]);
  assert.deepEqual([mostMs, leastMs], [31, 1]);
});

it('a long delay that spared one request does not hide a distance', () => {
  assert.equal(measured([80, 0], [80, 100], [80, 0]).leastMs, 80);
});

it('round trips that differ by more than their length prove no distance', () => {
  assert.equal(measured([12, 0], [25, 0], [40, 0]).leastMs, 0);
});

it('requests that are sent together do not confirm each other', () => {
  const distance = new Distance(3);
  for (const [round, durationMs] of [130, 53, 216, 124, 192].entries())
    for (const offsetMs of [0, 1, 2, 3]) distance.add(1000 * round + offsetMs, durationMs, 0);
  assert.deepEqual([distance.rounds, distance.leastMs], [5, 0]);
});
