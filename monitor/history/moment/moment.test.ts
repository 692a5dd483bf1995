import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { finish } from '../../../common/work.ts';
import { type MomentRow, momentFields } from '../../api/moment-route.ts';
import { cacheServer } from '../../testing/configs.ts';
import type { NewChange } from '../change.ts';
import { MAX_CHANGES } from '../change-log.ts';
import { EDGE, START_MS, started, veteran, watcher } from '../testing/monitor.ts';
import { momentOf } from './moment.ts';

type Watcher = ReturnType<typeof watcher>;

const ms = (second: number): number => START_MS + second * 1000;

const momentAt = (tm: Watcher, second: number) =>
  finish(momentOf(tm.history, tm.combined, ms(second), tm.nowMs()));

function edgeAt(tm: Watcher, second: number): MomentRow {
  const cells = momentAt(tm, second).table.rows.find(([name]) => name === EDGE) ?? [];
  return Object.fromEntries(momentFields.map((field, at) => [field, cells[at]])) as MomentRow;
}

const log = (tm: Watcher, second: number, change: Omit<NewChange, 'timeMs' | 'cachegroup'>): void =>
  tm.history.log.add({ timeMs: ms(second), cachegroup: null, ...change });

/** Pushes the older changes out of the CDN-wide list. */
function flood(tm: Watcher): void {
  const change = {
    timeMs: tm.nowMs(),
    subject: 'service',
    cachegroup: null,
    kind: 'up',
    reason: '',
  } as const;
  for (let at = 0; at < 2 * MAX_CHANGES; at++) tm.history.log.add({ ...change, name: 'video' });
}

describe('the state of a cache at a moment', () => {
  const flaps = fc.record({
    isUp: fc.boolean(),
    lasting: fc.array(fc.integer({ min: 5, max: 3000 }), { minLength: 1, maxLength: 25 }),
  });

  /** Returns the monitor, and the state in the first and the last second of each phase. */
  function play({ isUp, lasting }: { isUp: boolean; lasting: number[] }) {
    const tm = started(0, isUp ? 'up' : 'down');
    let second = 1;
    const truth = lasting.flatMap((seconds, at) => {
      const [from, isAvailable] = [second, isUp === (at % 2 === 0)];
      tm.sees(from, isAvailable ? 'up' : 'down');
      second += seconds;
      return [from, second - 1].map((one) => [one, isAvailable ? 'available' : 'down'] as const);
    });
    tm.until(second);
    return { tm, truth, second };
  }

  it('is what routers got, also for a monitor that has inherited that time', async () => {
    await fc.assert(
      fc.property(flaps, fc.boolean(), fc.boolean(), (plan, isUpLater, isEarlierRun) => {
        const { tm, truth, second } = play(plan);
        const heir = started(second + 30, isUpLater ? 'up' : 'down', isEarlierRun ? 'new' : 'other');
        heir.inherit(tm.lines(), isEarlierRun);
        for (const [at, state] of truth)
          assert.deepEqual([at, edgeAt(tm, at).state, edgeAt(heir, at).state], [at, state, state]);
      }),
      { numRuns: 30 },
    );
  });

  it('is unknown, and never wrong, once its changes have made room for newer ones', () => {
    const { tm, truth } = play({ isUp: true, lasting: [4000, ...Array(24).fill(200)] });
    flood(tm);
    const told = truth.map(([at, state]) => [state, edgeAt(tm, at).state]);
    assert.ok(told.every(([state, said]) => said === state || said === 'unknown'));
    assert.deepEqual([told[0]?.[1], told[5]?.[1], told.at(-1)?.[1]], ['available', 'unknown', 'available']);
    assert.match(momentAt(tm, 4500).notes.join(), /no longer has the changes/);
  });

  it('has the start and the reason of that time', () => {
    const { sinceMs, reason } = edgeAt(veteran(), 129);
    assert.deepEqual([sinceMs, /refused/.test(reason)], [ms(100), true]);
  });

  it('is unconfirmed only while its cachegroup was', () => {
    const tm = started(0, 'up');
    const { history, combined } = tm;
    const { cachegroup } = cacheServer('edge-1');
    tm.until(60);
    history.recordUptime(combined, () => null, ms(60));
    history.periods.unconfirmed.record(ms(60), new Map([[cachegroup, 1]]));
    history.periods.unconfirmed.record(ms(120), new Map());
    tm.until(300);
    const counts = [30, 90, 200].map((second) => momentAt(tm, second).caches);
    assert.deepEqual(
      counts.map(({ available, unconfirmed }) => `${available} ${unconfirmed}`),
      ['1 0', '0 1', '1 0'],
    );
  });

  it('has no traffic from before it began', () => {
    const tm = started(0, 'up');
    tm.sees(130, 'down');
    tm.until(180);
    assert.deepEqual([edgeAt(tm, 125).kbps, edgeAt(tm, 135).kbps], [1000, null]);
  });

  it('is unknown in an hour in which version 0.4.0 has recorded unconfirmed time', () => {
    const tm = started(0, 'up');
    tm.until(60);
    tm.history.recordUptime(tm.combined, () => null, ms(60));
    tm.until(300);
    assert.equal(edgeAt(tm, 90).state, 'unknown');
  });
});

describe('a moment', () => {
  it('has no states outside the recorded time', () => {
    const [old, tm] = [veteran(), started(1000, 'up', 'old')];
    tm.inherit(old.lines(), true);
    const moments = [-5, 500, 2000].map((second) => momentAt(tm, second));
    assert.deepEqual(
      moments.map(({ coverage }) => coverage),
      ['too-old', 'not-recorded', 'future'],
    );
    for (const { caches, notes } of moments) assert.deepEqual([caches.unknown, notes.length], [2, 1]);
  });

  it('has no states while routers were refused, even before the log has that', () => {
    const tm = veteran();
    const own = { subject: 'monitor', name: 'old', reason: 'no quorum' } as const;
    log(tm, 10, { ...own, kind: 'no-verdicts' });
    log(tm, 20, { ...own, kind: 'resumed' });
    tm.history.unloggedRefusal = { ...own, timeMs: ms(125), cachegroup: null, kind: 'no-verdicts' };
    assert.deepEqual(
      [9, 10, 20, 126].map((second) => momentAt(tm, second).coverage),
      ['recorded', 'no-verdicts', 'recorded', 'no-verdicts'],
    );
    const { refusal, caches } = momentAt(tm, 15);
    assert.deepEqual(
      [refusal, caches.available],
      [{ monitor: 'old', reason: 'no quorum', fromMs: ms(10), toMs: ms(20) }, 0],
    );
  });

  it('names this monitor if another one, whose history it has, refused routers too', () => {
    const [other, tm] = [veteran(), started(0, 'up')];
    tm.until(10);
    tm.history.pause();
    log(tm, 11, { subject: 'monitor', name: 'new', kind: 'no-verdicts', reason: '' });
    log(other, 12, { subject: 'monitor', name: 'old', kind: 'no-verdicts', reason: '' });
    other.history.watched.keepWithin([ms(0), ms(11)]);
    other.history.pause();
    tm.open(200);
    tm.inherit(other.lines());
    assert.equal(momentAt(tm, 15).refusal?.monitor, 'new');
  });

  it('has the failovers, lost groups and failed delivery services of that time', () => {
    const tm = veteran();
    const tokyo = { subject: 'cachegroup', name: 'tokyo' } as const;
    log(tm, 10, { subject: 'group', name: 'apac', kind: 'down', reason: '' });
    log(tm, 10, { subject: 'service', name: 'video', kind: 'down', reason: '' });
    log(tm, 11, { ...tokyo, kind: 'failover', reason: 'from apac to amer: apac is down' });
    log(tm, 20, { ...tokyo, kind: 'failover', reason: 'from amer to emea: amer is down' });
    log(tm, 30, { ...tokyo, kind: 'failback', reason: 'from emea back to apac' });
    const { failovers, lostGroups, servicesDown } = momentAt(tm, 25);
    assert.deepEqual(
      [failovers, lostGroups, servicesDown],
      [[{ cachegroup: 'tokyo', home: 'apac', standIn: 'emea', sinceMs: ms(20) }], ['apac'], ['video']],
    );
    assert.deepEqual([momentAt(tm, 5).lostGroups, momentAt(tm, 30).failovers], [[], []]);
  });

  it('does not show a cache before it joined in the same hour', () => {
    const tm = watcher('tm');
    tm.apply([cacheServer('edge-2')]);
    tm.open(0);
    tm.until(1200);
    log(tm, 1200, { subject: 'snapshot', name: 'edit', kind: 'applied', reason: '' });
    tm.apply(undefined, ms(1200));
    tm.sees(1200, 'up');
    tm.sees(2000, 'down');
    tm.until(2400);
    assert.deepEqual([momentAt(tm, 600).added, edgeAt(tm, 1800).state], [[EDGE], 'available']);
  });

  it('has the caches that have left since, and not those that have joined', () => {
    const tm = veteran();
    tm.until(7300);
    tm.apply([cacheServer('edge-2'), cacheServer('edge-3')], tm.nowMs());
    tm.until(7500);
    const { added, removed } = momentAt(tm, 110);
    assert.deepEqual([added, removed, edgeAt(tm, 110).state], [['edge-3'], [EDGE], 'down']);
  });
});
