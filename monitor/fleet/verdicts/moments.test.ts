import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Moments } from './moments.ts';

function answersAt(times: Iterable<number>): Moments {
  const moments = new Moments();
  for (const timeMs of times) moments.add(timeMs);
  return moments;
}

const every = (stepMs: number, length: number): number[] => Array.from({ length }, (_, at) => at * stepMs);

it('answers before and after an outage do not show that the network worked during it', () => {
  const moments = answersAt([1000, 9000]);
  assert.equal(moments.hasAny(2000, 8000), false);
  assert.equal(moments.hasAny(2000, 9000), true);
});

it('a slow answer counts for its own time, even if a later poll was answered first', () =>
  assert.equal(answersAt([3000, 1000]).hasAny(500, 1500), true));

it('a thousand answers a second do not push out the proof for a failure of ten seconds ago', () =>
  assert.equal(answersAt(every(1, 10_000)).hasAny(0, 100), true));

it('a monitor that has run for an hour remembers the last minute, but not the first', () => {
  const moments = answersAt(every(100, 36_000));
  assert.equal(moments.hasAny(3_540_000, 3_540_100), true);
  assert.equal(moments.hasAny(0, 60_000), false);
});

it('the failures of an outage do not each search all the answers from before it', () => {
  let comparisons = 0;
  const outageMs = { valueOf: () => 200_000 + ++comparisons } as number;
  assert.equal(answersAt(every(100, 1000)).hasAny(outageMs, 300_000), false);
  assert.ok(comparisons < 10, `${comparisons} comparisons`);
});

it('an answer just after a refusal counts, even if another one came just before it', () =>
  assert.equal(answersAt([1000, 1020, 1500]).hasAny(1010, 1040), true));

it('a slow answer takes the place of no other', () => {
  assert.equal(answersAt([1000, 1020, 900]).hasAny(1010, 1040), true);
  assert.equal(answersAt([1000, 900, 1020]).hasAny(800, 950), true);
});
