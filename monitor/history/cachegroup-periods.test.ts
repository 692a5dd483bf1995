import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CachegroupPeriods, MAX_CACHEGROUP_PERIODS } from './cachegroup-periods.ts';
import { fullCachegroups } from './outages.ts';
import { START_MS, started, veteran } from './testing/monitor.ts';
import { WEEK_MS } from './watched-time.ts';

type Watcher = ReturnType<typeof veteran>;

function fill(tm: Watcher, second: number, uses: Readonly<Record<string, number>>): void {
  tm.until(second);
  tm.history.periods.full.record(tm.nowMs(), new Map(Object.entries(uses)));
}

const seconds = (timeMs: number | null) => (timeMs === null ? 'now' : (timeMs - START_MS) / 1000);

const listed = (tm: Watcher): string[] =>
  fullCachegroups(tm.history, WEEK_MS, tm.nowMs()).first.map(
    ({ cachegroup, fromMs, toMs, peakUse, peakMs }) =>
      `${cachegroup} ${seconds(fromMs)}-${seconds(toMs)}: ${peakUse} at ${seconds(peakMs)}`,
  );

it('a full cachegroup has one period with its peak, which a short pause does not end', () => {
  const tm = veteran();
  fill(tm, 200, { paris: 0.81 });
  fill(tm, 215, { paris: 0.93 });
  fill(tm, 230, {});
  fill(tm, 500, { paris: 0.85 });
  fill(tm, 515, {});
  fill(tm, 900, { paris: 0.8 });
  assert.deepEqual(listed(tm), ['paris 900-now: 0.8 at 900', 'paris 200-515: 0.93 at 215']);
});

it('it survives a restart, and ends when the monitor stopped watching', () => {
  const [old, tm] = [veteran(), started(2000, 'up', 'old')];
  fill(old, 200, { paris: 0.9 });
  old.until(260);
  tm.inherit(old.lines(), true);
  tm.inherit(old.lines());
  assert.deepEqual(listed(tm), ['paris 200-260: 0.9 at 200']);
});

it('the oldest periods make room, and the history says so', () => {
  const periods = new CachegroupPeriods(0);
  for (let at = 1; at <= MAX_CACHEGROUP_PERIODS + 1; at++) periods.record(at, new Map([[`group-${at}`, 1]]));
  assert.equal(periods.all.length, 0.9 * MAX_CACHEGROUP_PERIODS);
  assert.ok(periods.completeFromMs > 0.1 * MAX_CACHEGROUP_PERIODS);
});
