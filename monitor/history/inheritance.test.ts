import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { deliveryServiceId } from '../../common/ids.ts';
import { finish } from '../../common/work.ts';
import { DAY_MS } from './availability.ts';
import type { NewChange } from './change.ts';
import { HistoryReader, NoHistoryError } from './history-format.ts';
import { EDGE, START_MS, started, veteran, watcher } from './testing/monitor.ts';

describe('a starting monitor', () => {
  it('gets incidents, since, availability and trends', () => {
    const [old, tm] = [veteran(), started(7300, 'up')];
    old.until(7301);
    tm.inherit(old.lines());
    assert.deepEqual([tm.changes(), tm.since()], [['100 down', '130 up'], '130']);
    assert.deepEqual(
      tm.history.log.ofCache(EDGE).map(({ incident, seenBy }) => [incident, seenBy]),
      old.history.log.ofCache(EDGE).map(({ incident }) => [incident, 'old']),
    );
    assert.deepEqual(tm.past(), old.past());
    assert.deepEqual(tm.history.trends.points, old.history.trends.points);
    assert.deepEqual(tm.history.trends.weekPoints, old.history.trends.weekPoints);
    assert.equal(tm.history.fromMs, START_MS + 1000);
  });

  it('shows one outage for a cache that is still down, and its own since after the recovery', () => {
    const [old, tm] = [veteran(), started(300, 'down')];
    old.sees(200, 'down');
    old.until(301);
    tm.inherit(old.lines());
    assert.deepEqual([tm.changes().slice(2), tm.since()], [['200 down'], '200']);
    tm.sees(400, 'up');
    assert.deepEqual([tm.changes().slice(2), tm.since()], [['200 down', '400 up'], '400']);
    assert.partialDeepStrictEqual(tm.past().availability.day, { outages: 2, downMs: 230_000 });
  });

  it('has a change once, whichever side of its start each monitor saw it on', () => {
    for (const [oldSees, newSees] of [
      [300.9, 301.1],
      [301.1, 300.9],
      [302.5, 300.9],
    ] as const) {
      const [old, tm] = [veteran(), watcher('new')];
      tm.sees(300, 'up');
      if (newSees > 301) tm.open(301);
      tm.sees(newSees, 'down');
      tm.open(301);
      if (oldSees < 302) old.sees(oldSees, 'down');
      for (const one of [old, tm]) one.until(302);
      tm.inherit(old.lines());
      assert.match(tm.changes().join(), /^100 down,130 up,300\.9 down$/);
    }
  });

  it('has a change once that it sees only after inheriting it', () => {
    const [old, tm] = [veteran(), started(300, 'up')];
    old.sees(300.9, 'down');
    tm.inherit(old.lines());
    tm.sees(301.5, 'down');
    tm.sees(310, 'up');
    assert.deepEqual(tm.changes().slice(2), ['300.9 down', '310 up']);
  });

  it('counts an outage once that it inherits a moment before it sees it', () => {
    const [old, tm] = [veteran(), started(300, 'up')];
    old.sees(301.9, 'down');
    for (const one of [old, tm]) one.until(302);
    tm.inherit(old.lines());
    tm.sees(302.1, 'down');
    tm.sees(310, 'up');
    assert.equal(tm.past().availability.day.outages, 2);
  });

  it('drops its own verdicts that routers never got', () => {
    const [old, tm] = [veteran(), watcher('new')];
    tm.sees(300, 'down');
    tm.sees(302, 'up');
    tm.open(303);
    old.until(303);
    tm.inherit(old.lines());
    assert.deepEqual([tm.changes(), tm.ofCache().length, tm.since()], [['100 down', '130 up'], 2, '130']);
  });

  it('names the other monitor where that one wrote "this monitor"', () => {
    const [old, tm] = [veteran(), started(300, 'up')];
    old.peerSees('down', old.nowMs());
    tm.inherit(old.lines());
    assert.equal(tm.history.log.disputes[0]?.reason, 'down for tm-2; available for old');
  });

  it('has a cause once, but keeps a repeated one', () => {
    const [old, tm] = [veteran(), watcher('new')];
    const cause = (second: number, subject: 'monitor' | 'snapshot', reason = ''): NewChange => ({
      ...{ timeMs: START_MS + second * 1000, subject, name: 'x', cachegroup: null, reason },
      kind: subject === 'monitor' ? 'started' : 'applied',
    });
    for (const one of [cause(200, 'monitor'), cause(280, 'snapshot', 'a'), cause(290, 'monitor')])
      old.history.log.add(one);
    for (const one of [cause(291, 'monitor'), cause(295, 'snapshot', 'a'), cause(296, 'snapshot', 'b')])
      tm.history.log.add(one);
    tm.open(300);
    tm.inherit(old.lines());
    assert.deepEqual(
      tm.history.log.causes.map(({ timeMs }) => (timeMs - START_MS) / 1000),
      [200, 280, 290, 296],
    );
  });

  it('counts no time twice, wherever the two are between their regular counts', () => {
    const [old, tm] = [veteran(), started(300, 'up')];
    old.until(301);
    for (const second of [305, 310]) {
      const [atMs, other] = [START_MS + second * 1000, old.history.hours];
      finish(tm.history.hours.inherit(other.hours(atMs), atMs, new Set()));
    }
    assert.equal(tm.history.hours.availability(EDGE, DAY_MS, START_MS + 320_000).watchedMs, 319_000);
  });

  it('does not add a start that it has inherited already', () => {
    const [old, tm] = [veteran(), started(300, 'up')];
    const start = (second: number): NewChange => ({
      timeMs: START_MS + second * 1000,
      subject: 'monitor',
      name: 'x',
      cachegroup: null,
      kind: 'started',
      reason: '',
    });
    old.history.log.add(start(200));
    tm.inherit(old.lines());
    for (const second of [199, 202]) tm.history.log.add(start(second));
    assert.deepEqual(
      tm.history.log.causes.map(({ seenBy }) => seenBy),
      ['old', undefined],
    );
  });

  it('does not add a start that its own earlier run has seen', () => {
    const [earlier, tm] = [watcher('new'), started(300, 'up')];
    const start = { subject: 'monitor', name: 'x', cachegroup: null, kind: 'started', reason: '' } as const;
    earlier.open(0);
    earlier.history.log.add({ ...start, timeMs: START_MS + 280_000 });
    earlier.until(290);
    tm.inherit(earlier.lines());
    tm.history.log.add({ ...start, timeMs: START_MS + 280_050 });
    assert.equal(tm.history.log.causes.length, 1);
  });

  it('takes nothing twice from a monitor that it asks again', () => {
    const [old, tm] = [watcher('old'), started(300, 'up')];
    for (const reason of ['statuses', 'caches'])
      old.history.log.add({
        timeMs: START_MS,
        subject: 'snapshot',
        name: 's',
        cachegroup: null,
        kind: 'applied',
        reason,
      });
    tm.inherit(old.lines());
    tm.inherit(old.lines());
    assert.deepEqual(
      tm.history.log.causes.map(({ reason }) => reason),
      ['statuses', 'caches'],
    );
  });

  it('ignores what a wrong clock puts into the future', () => {
    const [old, tm] = [veteran(), started(20, 'up')];
    old.until(9000);
    tm.inherit(old.lines());
    assert.deepEqual(tm.changes(), []);
    assert.ok(tm.history.watched.periods.every(([, toMs]) => toMs <= tm.nowMs()));
    assert.ok(tm.history.trends.points.every(({ timeMs }) => timeMs <= tm.nowMs()));
    assert.equal(tm.since(), 'before 20');
  });
});

describe('the history of an earlier run', () => {
  it('keeps since after a short break, but not after a long one', () => {
    const saved = veteran().lines();
    const sinceAt = (second: number): string => {
      const tm = started(second, 'up', 'old');
      tm.inherit(saved);
      assert.equal(tm.history.log.changes[0]?.seenBy, undefined);
      return tm.since();
    };
    assert.deepEqual([sinceAt(1000), sinceAt(1100)], ['130', 'before 1100']);
  });

  it('counts an outage that began during the restart', () => {
    const tm = started(300, 'down');
    tm.inherit(veteran().lines());
    assert.deepEqual([tm.changes().at(-1), tm.past().availability.day.outages], ['300 already-down', 2]);
  });

  it('leaves a gap for the time in which no monitor ran', () => {
    const tm = started(300, 'up');
    tm.inherit(veteran().lines());
    assert.deepEqual(tm.history.watched.gapsBefore(tm.nowMs()), [[START_MS + 130_000, START_MS + 301_000]]);
  });

  it('does not end with an outage that is over', () => {
    const [old, tm] = [veteran(), started(300, 'up')];
    const id = deliveryServiceId('demo');
    old.sees(200, 'down');
    old.history.recordServices({ sorted: [id], isAvailable: () => false }, () => '', old.nowMs());
    tm.history.recordServices({ sorted: [id], isAvailable: () => true }, () => '', tm.nowMs());
    tm.inherit(old.lines());
    assert.deepEqual(
      tm.history.log.changes.slice(3).map(({ name, kind, reason }) => `${name} ${kind}: ${reason}`),
      [
        'edge-1 up: it recovered while no monitor was watching',
        'demo up: it changed while no monitor was watching',
      ],
    );
  });

  it('is completed by another monitor, which sends only the rest', () => {
    const [earlier, other, tm] = [veteran(), veteran(), started(5000, 'up', 'old')];
    for (const one of [earlier, other]) one.sees(200, 'down');
    other.sees(4000, 'up');
    other.until(5001);
    tm.inherit(earlier.lines());
    const rest = other.lines(earlier.nowMs());
    assert.doesNotMatch(rest.join(), new RegExp(`\\[${START_MS + 100_000},"cache"`));
    tm.inherit(rest);
    assert.deepEqual([tm.changes(), tm.since()], [other.changes(), '4000']);
    assert.deepEqual(tm.past().availability, other.past().availability);
  });
});

it('a monitor keeps its since if another one has watched for a shorter time', () => {
  const [young, tm] = [started(300, 'up'), veteran()];
  tm.until(301);
  tm.inherit(young.lines());
  assert.equal(tm.since(), '130');
});

it('a monitor that was cut off gets what it has missed', () => {
  const [other, tm] = [veteran(), veteran()];
  tm.history.pause();
  other.sees(200, 'down');
  other.sees(210, 'up');
  tm.open(300);
  other.until(300);
  tm.inherit(other.lines(START_MS + 130_000));
  assert.deepEqual([tm.changes(), tm.since()], [other.changes(), '210']);
});

it('no order of restarts and outages loses or repeats an outage', () => {
  const step = fc.record({
    pause: fc.integer({ min: 2, max: 2000 }),
    restart: fc.constantFrom(0, 1, null, null),
  });
  const property = fc.property(fc.array(step, { maxLength: 14 }), (steps) => {
    const monitors = [started(0, 'up', 'tm-0'), started(0, 'up', 'tm-1')];
    const expected: string[] = [];
    let [second, state]: [number, 'up' | 'down'] = [1, 'up'];
    for (const { pause, restart } of steps) {
      second += pause;
      if (restart === null) {
        state = state === 'up' ? 'down' : 'up';
        expected.push(`${second} ${state}`);
        for (const tm of monitors) tm.sees(second, state);
        continue;
      }
      const tm = started(second - 1, state, `tm-${restart}`);
      monitors[restart] = tm;
      monitors[1 - restart]?.until(second);
      tm.inherit(monitors[1 - restart]?.lines() ?? []);
    }
    for (const tm of monitors) {
      tm.until(second + 1);
      assert.deepEqual(tm.changes(), expected);
      assert.equal(tm.since(), expected.at(-1)?.split(' ')[0] ?? 'before 0');
      assert.equal(tm.past().availability.week.outages, Math.ceil(expected.length / 2));
    }
  });
  fc.assert(property, { seed: 42, numRuns: 40 });
});

describe('the format', () => {
  const read = (lines: readonly string[]) => {
    const reader = new HistoryReader({ cdn: 'cdn', self: 'new', latestMs: Number.MAX_VALUE, caches: 0 });
    for (const line of lines) reader.read(line);
    return reader.end();
  };
  const head = '{"history":1,"cdn":"cdn","monitor":"old","isComplete":true}';
  const END = '{"end":true}';

  it('of version 1 stays readable, with additions that this monitor does not know', () => {
    const tm = started(4000, 'up');
    tm.inherit([
      head,
      `{"watched":[[${START_MS},${START_MS + 4e6}]],"later":1}`,
      `{"states":[["cache","edge-1",true,${START_MS + 9000},false,"later"],["later","x",true,1,false]]}`,
      `{"changes":[[${START_MS + 5000},"snapshot","s",null,"applied","why","a-1",null,["line"]],[1,"later"]]}`,
      `{"cacheChanges":[[${START_MS + 9000},"cache","edge-1","cg-1","up","fine","a-2","first"]]}`,
      `{"points":[[${START_MS},1,3,2,6,5,4]]}`,
      '{"names":["edge-1"]}',
      `{"hour":{"timeMs":${START_MS},"upSeconds":"WgA=","downSeconds":"CgA=","outages":"AwA=","kbps":"sAQ=","loads":"lgA="}}`,
      `{"sample":{"timeMs":${START_MS},"states":"Ag==","kbps":"sAQ=","loads":"lgA="}}`,
      END,
    ]);
    const { log, trends } = tm.history;
    assert.partialDeepStrictEqual(log.causes, [{ kind: 'applied', details: ['line'], seenBy: 'old' }]);
    assert.deepEqual([tm.changes(), log.ofCache(EDGE)[0]?.seenBy, tm.since()], [[], 'first', '9']);
    assert.deepEqual(Object.values(trends.points[0] ?? {}), [START_MS, 1, 3, 2, 6, 5, 4, 2]);
    const { availability, trend } = tm.past();
    assert.partialDeepStrictEqual(availability.day, { share: 0.9, outages: 3 });
    assert.deepEqual(trend.points, [{ timeMs: START_MS, isAvailable: true, kbps: 2000, loadAverage: 1.5 }]);
  });

  for (const [lines, problem] of [
    [['<!doctype html>'], NoHistoryError],
    [[], NoHistoryError],
    [[head.replace('1', '2'), END], /has version 2, and this monitor reads version 1/],
    [[head.replace(':"cdn"', ':"other"'), END], /is of CDN "other", not "cdn"/],
    [[head], /its end is missing/],
    [[head, '{"changes":[["x","cache","a",null,"up","","1",null]]}', END], /invalid timeMs/],
    [[head, '{"changes":["x"]}', END], /expected a list/],
    [[head, '{"points":[[1,2,3]]}', END], /invalid points/],
    [['{"history":1}', END], /does not name its CDN/],
    [
      [head, '{"names":["a"]}', '{"sample":{"timeMs":1,"kbps":"","loads":"","states":""}}', END],
      /does not match its names/,
    ],
    [[head, ' '.repeat(129 * 2 ** 20)], /larger than 128 MB/],
  ] as const)
    it(`refuses: ${'name' in problem ? `${lines.length} lines of something else` : problem.source}`, () =>
      assert.throws(() => read(lines), problem));
});
