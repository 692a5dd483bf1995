import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { START_MS, started, veteran, type watcher } from './testing/monitor.ts';

const [HOUR, DAY] = [3600, 86_400];
const OUTAGE = ['100 down', '130 up'];

/** The earlier run saw an outage of 30 s, and ended after 90 minutes. */
const END = 5400;

function earlierRun() {
  const tm = veteran();
  tm.until(END);
  return tm;
}

function restarted(earlier: ReturnType<typeof watcher>, second: number) {
  const tm = started(second, 'up', 'old');
  tm.inherit(earlier.lines(), true);
  return tm;
}

function assertWhole(tm: ReturnType<typeof watcher>) {
  const { availability, trend } = tm.past();
  const { trends } = tm.history;
  assert.deepEqual(tm.changes(), OUTAGE);
  assert.partialDeepStrictEqual(availability.day, { outages: 1, downMs: 30_000 });
  assert.ok(
    availability.day.watchedMs >= (END - 1) * 1000 && availability.day.watchedMs <= (END + 200) * 1000,
  );
  assert.ok(trend.points.length >= END / 120);
  for (const range of ['6h', '7d'] as const)
    assert.ok(trends.ofCdn(range, tm.nowMs()).points.some(({ down }) => down === 1));
}

for (const [error, seconds] of [
  ['two hours behind', -2 * HOUR],
  ['so far behind that it repeats the outage', 90 - END],
  ['a year behind', -365 * DAY],
  ['two days ahead', 2 * DAY],
  ['30 days ahead', 30 * DAY],
] as const)
  describe(`a clock that is ${error} loses no history`, () => {
    it('at the start, until it is corrected', () => {
      const tm = restarted(earlierRun(), END + seconds);
      tm.until(END + seconds + 15);
      tm.jump(END + 15);
      assertWhole(tm);
      assert.equal(tm.since(), '130');
      assertWhole(restarted(tm, END + 30));
    });

    it('for a whole run', () => {
      const tm = restarted(earlierRun(), END + seconds);
      tm.until(END + seconds + 60);
      assertWhole(restarted(tm, END + 60));
    });

    it('in the middle of a run', () => {
      const tm = earlierRun();
      tm.jump(END + seconds);
      tm.until(END + seconds + 15);
      tm.jump(END + 15);
      assertWhole(tm);
    });
  });

it('the time that a clock skips does not count as watched', () => {
  const tm = restarted(earlierRun(), END - 2 * HOUR);
  assert.equal(tm.history.watched.hasJumped(START_MS + (END + 500) * 1000), true);
  tm.jump(END + 500);
  assert.deepEqual(tm.history.watched.gapsBefore(tm.nowMs()).at(-1), [START_MS + END * 1000, tm.nowMs()]);
});

it('incidents end after a week of recording, also those in the future, but a cache keeps its past ones', () => {
  const tm = veteran();
  tm.jump(30 * DAY);
  tm.sees(30 * DAY + 1, 'down');
  tm.sees(30 * DAY + 2, 'up');
  const changesAfter = (fromHour: number, toHour: number) => {
    for (let hour = fromHour; hour <= toHour; hour++) tm.jump(hour * HOUR);
    return tm.changes().length;
  };
  assert.deepEqual([changesAfter(1, 168), changesAfter(169, 171)], [4, 0]);
  assert.equal(tm.ofCache().length, 2);
});
