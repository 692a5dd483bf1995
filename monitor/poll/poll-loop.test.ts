import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { ManualTimers } from '../../common/testing/manual-time.ts';
import { systemTimers } from '../../common/time.ts';
import { PollLoop } from './poll-loop.ts';
import { Schedule } from './schedule.ts';

interface Turn {
  readonly id: string;
  readonly ms: number;
  readonly lateMs: number;
}

const EPOCH = 1_700_000_000_000;

/** Creates a schedule on a manual clock. */
function scheduleAt(t: TestContext, intervalMs: number, { seed = 'tm-1', maxEarlyTicks = 5 } = {}) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'], now: EPOCH });
  const ticks: Turn[] = [];
  const lost: number[] = [];
  const schedule = new Schedule({
    intervalMs,
    seed,
    maxEarlyTicks,
    onTick: (id, lateMs) => ticks.push({ id, lateMs, ms: Date.now() - EPOCH }),
    onLost: (count) => lost.push(count),
    timers: { ...systemTimers, now: () => Date.now() },
  });
  t.after(() => schedule.stop());
  const pass = (ms: number): void => {
    for (let i = 0; i < ms; i++) t.mock.timers.tick(1);
  };
  const timesOf = (id: string): number[] => ticks.filter((tick) => tick.id === id).map(({ ms }) => ms);
  return { schedule, ticks, lost, pass, timesOf };
}

const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `edge-${i}.cdn.test`);

function addAll(schedule: Schedule, ids: readonly string[]): void {
  for (const id of ids) schedule.add(id);
}

describe('a schedule', () => {
  it('gives each member one tick per interval, always in the same slot', (t) => {
    const { schedule, pass, timesOf } = scheduleAt(t, 500);
    const ids = names(40);
    addAll(schedule, ids);
    schedule.start();
    pass(2000);
    for (const id of ids) {
      const [first = Number.NaN, ...later] = timesOf(id);
      assert.ok(first >= 0 && first <= 500, `${id} first at ${first}`);
      assert.deepEqual(
        later.map((ms) => ms - first),
        [500, 1000, 1500].slice(0, later.length),
      );
      assert.ok(later.length >= 3 - (first === 500 ? 1 : 0) && later.length <= 4);
    }
  });

  it('keeps the slots across a restart', (t) => {
    const { schedule, pass, timesOf } = scheduleAt(t, 500);
    schedule.add('edge-1');
    schedule.start();
    pass(600);
    schedule.stop();
    pass(333);
    schedule.start();
    pass(600);
    const slots = new Set(timesOf('edge-1').map((ms) => ms % 500));
    assert.equal(slots.size, 1, `ticks at ${timesOf('edge-1')}`);
  });

  for (const filled of ['before', 'after'] as const) {
    it(`spreads thousands of members that are added ${filled} the start: no slot has more than twice the mean`, (t) => {
      const { schedule, ticks, pass } = scheduleAt(t, 2000);
      const ids = names(8000);
      if (filled === 'before') addAll(schedule, ids);
      schedule.start();
      if (filled === 'after') addAll(schedule, ids);
      pass(2010);
      const perSlot = new Map<number, number>();
      for (const { ms } of ticks) perSlot.set(ms, (perSlot.get(ms) ?? 0) + 1);
      assert.ok(new Set(ticks.map(({ id }) => id)).size === 8000);
      const mean = 8000 / 200;
      assert.ok(Math.max(...perSlot.values()) <= 2 * mean, `${Math.max(...perSlot.values())} at once`);
      assert.ok(perSlot.size > 190, `only ${perSlot.size} slots are used`);
    });
  }

  it('gives a member that is added later its own slot', (t) => {
    const ids = names(20);
    const { schedule, pass, timesOf } = scheduleAt(t, 1000);
    schedule.start();
    for (const id of ids) {
      pass(7);
      schedule.add(id);
    }
    pass(2500);
    for (const id of ids) {
      assert.equal(new Set(timesOf(id).map((ms) => ms % 1000)).size, 1, `${id} at ${timesOf(id)}`);
      assert.ok(timesOf(id).length >= 2);
    }
  });

  it('gives a new member an early tick, and the next in its slot, at least half an interval later', (t) => {
    const { schedule, pass, timesOf } = scheduleAt(t, 1000);
    schedule.start();
    for (const id of names(40)) {
      pass(7);
      const cameMs = Date.now() - EPOCH;
      schedule.addEarly(id);
      pass(3000);
      const [first = Number.NaN, second = Number.NaN, ...later] = timesOf(id);
      assert.ok(first > cameMs && first <= cameMs + 20, `${id} came at ${cameMs}, first tick at ${first}`);
      assert.ok(second - first >= 490 && second - first <= 1510, `${id} at ${first} and ${second}`);
      assert.equal(later[0], second + 1000);
      schedule.remove(id);
    }
  });

  it('loses no early tick that meets a skipped regular one', (t) => {
    const { schedule, pass, timesOf } = scheduleAt(t, 1000);
    schedule.start();
    for (let count = 1; count <= 200; count++) {
      schedule.addEarly('edge-1');
      pass(10);
      assert.equal(timesOf('edge-1').length, count);
    }
  });

  it('limits the early ticks per slot, but never delays a member beyond its own slot', (t) => {
    const { schedule, ticks, pass, timesOf } = scheduleAt(t, 1000, { maxEarlyTicks: 2 });
    const ids = names(400);
    for (const id of ids) schedule.addEarly(id);
    schedule.start();
    pass(100);
    const early = ticks.length;
    assert.ok(
      early >= 2 * 9 + 20 && early <= 2 * 10 + 70,
      `${early} ticks: two in each slot, and a tenth in their own slots`,
    );
    pass(910);
    assert.equal(new Set(ticks.map(({ id }) => id)).size, ids.length);
    pass(2000);
    for (const id of ids)
      assert.ok(timesOf(id).length >= 2 && timesOf(id).length <= 4, `${id} at ${timesOf(id)}`);
  });

  it('has no tick for a new member that is removed before its first one', (t) => {
    const { schedule, ticks, pass } = scheduleAt(t, 1000);
    schedule.start();
    schedule.addEarly('edge-1');
    schedule.remove('edge-1');
    pass(2500);
    assert.deepEqual(ticks, []);
  });

  it('does not move the others when a member is removed', (t) => {
    const { schedule, ticks, pass, timesOf } = scheduleAt(t, 500);
    const ids = names(10);
    addAll(schedule, ids);
    schedule.start();
    pass(500);
    schedule.remove('edge-3.cdn.test');
    const before = ticks.length;
    pass(1000);
    assert.equal(timesOf('edge-3.cdn.test').filter((ms) => ms > 500).length, 0);
    assert.equal(ticks.length - before, 2 * 9);
  });

  it('has no more ticks after it was stopped, even if a tick stops it', (t) => {
    const { schedule, ticks, pass } = scheduleAt(t, 100);
    schedule.add('edge-1');
    schedule.start();
    pass(250);
    schedule.stop();
    const before = ticks.length;
    pass(500);
    assert.equal(ticks.length, before);
  });

  it('gives each member one tick after a long stall, not those that it missed', (t) => {
    const { schedule, ticks, pass } = scheduleAt(t, 500);
    const ids = names(30);
    addAll(schedule, ids);
    schedule.start();
    pass(500);
    ticks.length = 0;
    t.mock.timers.setTime(EPOCH + 60_000);
    pass(1);
    const counts = new Map<string, number>();
    for (const { id } of ticks) counts.set(id, (counts.get(id) ?? 0) + 1);
    assert.deepEqual([...counts.values()], Array(30).fill(1));
  });

  it('gives no member a tick within half an interval after a stall: rates need more time', (t) => {
    const { schedule, ticks, pass, timesOf } = scheduleAt(t, 500);
    const ids = names(30);
    addAll(schedule, ids);
    schedule.start();
    pass(500);
    ticks.length = 0;
    t.mock.timers.setTime(EPOCH + 60_000);
    pass(1500);
    for (const id of ids) {
      const [first = Number.NaN, second = Number.NaN, third = Number.NaN] = timesOf(id);
      assert.ok(second - first >= 240 && second - first <= 760, `${id} at ${timesOf(id)}`);
      assert.equal(third - second, 500);
    }
  });

  it('reports how late a tick comes, and how many ticks a long stall has lost', (t) => {
    const { schedule, ticks, lost, pass } = scheduleAt(t, 500);
    addAll(schedule, names(30));
    schedule.start();
    pass(1000);
    assert.ok(
      ticks.every(({ lateMs }) => lateMs >= 0 && lateMs < 10),
      'in its slot',
    );
    assert.deepEqual(lost, []);
    ticks.length = 0;
    t.mock.timers.setTime(EPOCH + 1000 + 5000);
    pass(1);
    assert.equal(ticks.length, 30);
    assert.ok(ticks.every(({ lateMs }) => lateMs >= 0 && lateMs <= 510));
    assert.ok(ticks.some(({ lateMs }) => lateMs > 250));
    // Ten intervals have passed. Only the ticks of the last one ran.
    assert.equal(lost[0], 9 * 30);
  });

  it('picks different slots for a different seed', (t) => {
    const slots = (seed: string): string => {
      const { schedule, pass, timesOf } = scheduleAt(t, 1000, { seed });
      const ids = names(20);
      addAll(schedule, ids);
      schedule.start();
      pass(1000);
      schedule.stop();
      const offsets = ids.map((id) => (timesOf(id)[0] ?? 0) % 1000).join();
      t.mock.timers.reset();
      return offsets;
    };
    assert.equal(slots('tm-1'), slots('tm-1'));
    assert.notEqual(slots('tm-1'), slots('tm-2'));
  });

  it('works with an interval shorter than a slot', (t) => {
    const { schedule, ticks, pass } = scheduleAt(t, 3);
    schedule.add('edge-1');
    schedule.start();
    pass(30);
    assert.ok(ticks.length >= 9 && ticks.length <= 11, `${ticks.length} ticks`);
  });
});

describe('a slot with many members', () => {
  it('runs in batches of 3 ms, and a member that is removed meanwhile gets no tick', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const ids = names(100);
    const ticks: string[] = [];
    let nowMs = 0;
    const schedule = new Schedule({
      intervalMs: 1000,
      slotMs: 1000,
      seed: 'tm-1',
      onTick: (id) => {
        ticks.push(id);
        nowMs += 0.1;
      },
      timers: { ...systemTimers, now: () => nowMs },
    });
    t.after(() => schedule.stop());
    addAll(schedule, ids);
    schedule.start();
    nowMs = 1000;
    t.mock.timers.tick(1000);
    assert.equal(ticks.length, 32);
    schedule.remove(ids.pop() ?? '');
    for (let tick = 0; tick < 10; tick++) t.mock.timers.tick(1);
    assert.deepEqual(ticks, ids);
  });

  it('gets half as much time as it has waited', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    let [ticks, otherMs] = [0, 0];
    const timers = { ...systemTimers, now: () => otherMs + ticks };
    const schedule = new Schedule({
      intervalMs: 1000,
      slotMs: 1000,
      seed: 'tm-1',
      onTick: () => ticks++,
      timers,
    });
    t.after(() => schedule.stop());
    addAll(schedule, names(500));
    schedule.start();
    otherMs = 1000 + 2 * 150;
    t.mock.timers.tick(1000);
    assert.equal(ticks, 160);
  });

  it('does not make an early tick wait for it', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout', 'Date'], now: EPOCH });
    const onTick = t.mock.fn();
    const timers = { ...systemTimers, now: () => Date.now() };
    const schedule = new Schedule({
      intervalMs: 1000,
      slotMs: 1000,
      seed: 'tm-1',
      maxEarlyTicks: 1,
      onTick,
      timers,
    });
    t.after(() => schedule.stop());
    schedule.start();
    schedule.addEarly('edge-1');
    t.mock.timers.tick(30);
    assert.equal(onTick.mock.callCount(), 1);
  });
});

describe('a poll loop', () => {
  interface Target {
    readonly name: string;
    readonly url: string;
  }
  const a = { name: 'a', url: '/a' };
  const b = { name: 'b', url: '/b' };
  const hourly = { intervalMs: 3_600_000 };

  /** Creates a loop on a manual clock. `events` returns the driver's calls since it was last called. */
  function loopOf(t: TestContext, scheduleOptions: { maxEarlyTicks?: number } = {}) {
    const timers = new ManualTimers();
    const calls: string[] = [];
    const loop = new PollLoop<Target, { intervalMs: number }, { target: Target }>({
      nameOf: ({ name }) => name,
      isSame: (one, other) => one.url === other.url,
      open: (target) => {
        calls.push(`open ${target.url}`);
        return { target };
      },
      close: ({ target }) => calls.push(`close ${target.url}`),
      onTick: ({ target }) => calls.push(`poll ${target.url}`),
      scheduleOptions: () => ({ seed: 'tm-1', timers, ...scheduleOptions }),
    });
    t.after(() => loop.stop());
    return { loop, timers, events: () => calls.splice(0) };
  }

  it('reopens only changed targets, unless the options change', (t) => {
    const { loop, events } = loopOf(t);
    loop.apply([a, b], hourly);
    assert.deepEqual(events(), ['open /a', 'open /b']);
    loop.apply([{ ...a }, { ...b, url: '/moved' }], { ...hourly });
    assert.deepEqual(events(), ['close /b', 'open /moved']);
    loop.apply([a], { intervalMs: 1000 });
    assert.deepEqual(events(), ['close /a', 'close /moved', 'open /a']);
  });

  it('polls a new target early only if the driver allows early ticks', (t) => {
    for (const [scheduleOptions, polls] of [
      [{ maxEarlyTicks: 5 }, ['poll /b']],
      [{}, []],
    ] as const) {
      const { loop, timers, events } = loopOf(t, scheduleOptions);
      loop.apply([a], hourly);
      loop.apply([a, b], hourly);
      events();
      timers.pass(100);
      assert.deepEqual(events(), polls);
    }
  });

  it('closes all targets and its timer when it stops', (t) => {
    const { loop, timers, events } = loopOf(t);
    loop.apply([a, b], hourly);
    events();
    loop.stop();
    assert.deepEqual([events(), timers.nextMs, loop.options], [['close /a', 'close /b'], null, null]);
  });
});
