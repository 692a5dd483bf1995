import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { NO_PROTECTION } from '../health/protection.ts';
import { failedPoll, goodPoll, sampleOf } from '../health/testing/builders.ts';
import { type Answer, firstOf, ProtectedCdn } from './testing/protected-cdn.ts';

const ANSWERS: Readonly<Record<string, Answer>> = {
  g: 'good',
  o: 'overloaded',
  d: 'dead',
  n: 'not-available',
};

/** Gives `a0` one answer per letter, and returns its availability after each: `+` or `-`. */
const play = (cdn: ProtectedCdn, letters: string): string =>
  [...letters]
    .map((letter) =>
      cdn
        .set(['a0'], { answer: ANSWERS[letter] as Answer })
        .run(1)
        .down.includes('a0')
        ? '-'
        : '+',
    )
    .join('');

describe('health.fall 3 and health.rise 2', () => {
  const start = (more = {}) => new ProtectedCdn({ cachegroups: { a: 2 }, fall: 3, rise: 2, ...more });

  for (const [what, answers, expected, more] of [
    ['take three failures and two answers in a row', 'ddgdddgdgg', '+++++----+'],
    ['count overloads too', 'oogodogogg', '+++++----+'],
    ['leave a cache alone that fails every other poll', 'dgdgdgdg', '++++++++'],
    ['apply notAvailable and its end immediately', 'ngng', '-+-+'],
    ['let a kept cache fail twice', 'oooddodddoo', '++++++++--+', { minPercent: 100 }],
    ['count each IP family alone', 'ddddddgggg', '+++++---++', { hasIpv6: true }],
  ] as const) {
    for (const monitors of [1, 2])
      it(`${what}, with ${monitors} monitors`, () =>
        assert.equal(play(start({ monitors, ...more }), answers), expected));
  }

  it('need only one failure over the second IP family, unless that has answered meanwhile', () => {
    const cdn = start({ hasIpv6: true });
    const record = (cache: string, family: 'ipv4' | 'ipv6', poll = failedPoll) =>
      cdn.first.states.record(poll({ cache, family, endMs: ++cdn.nowMs }));
    for (const cache of ['a0', 'a1']) {
      for (let polls = 0; polls < 3; polls++) record(cache, 'ipv4');
      if (cache === 'a1') record(cache, 'ipv6', (poll) => goodPoll(poll));
      record(cache, 'ipv6');
    }
    assert.deepEqual([cdn.flags('a0'), cdn.flags('a1')], ['', '6']);
  });

  it('apply a change of status immediately', () => {
    const cdn = start();
    assert.deepEqual(cdn.configure(['a0'], { status: 'ADMIN_DOWN' }).down, ['a0']);
    assert.equal(play(cdn.run(2).configure(['a0'], { status: 'REPORTED' }), 'g'), '+');
  });

  it('ask for another poll over the same family while the result is open', () => {
    const cdn = start({ hasIpv6: true }).set(['a0'], { answer: 'dead' });
    const state = cdn.first.states.tracked.get(cacheName('a0'));
    const open: unknown[] = [];
    cdn.run(6, () => open.push(state?.undecided?.family ?? null));
    assert.deepEqual(open, ['ipv4', 'ipv4', 'ipv4', 'ipv4', 'ipv6', null]);
  });

  it('ask for no poll over an address that a snapshot has removed', () => {
    const answer = (_: string, family: string) => (family === 'ipv6' ? 'dead' : 'good');
    const cdn = start({ hasIpv6: true }).set(['a0'], { answer }).run(2);
    const state = cdn.first.states.tracked.get(cacheName('a0'));
    assert.equal(state?.undecided?.family, 'ipv6');
    cdn.configure(['a0'], { hasIpv6: false });
    assert.equal(state?.undecided, null);
  });

  for (const [answer, seconds, down] of [
    ['dead', 3, ['a0']],
    ['overloaded', 2, ['a0']],
    ['good', 2, []],
  ] as const) {
    it(`give a starting monitor its verdict on a cache that is ${answer} after ${seconds} polls`, () => {
      const cdn = start().set(['a0'], { answer });
      const { states } = cdn.restart(0);
      cdn.run(seconds - 1);
      assert.equal(states.isComplete, false);
      assert.deepEqual(cdn.run(1).down, down);
    });
  }

  it('count stat polls for a threshold on a payload statistic', () => {
    const cdn = start().configure(['a0'], { rawThresholds: [{ stat: 'queue', comparator: '<', value: 5 }] });
    const afterStatPoll = (queue: number) => {
      cdn.first.states.record(
        goodPoll({ cache: 'a0', poller: 'stat', endMs: cdn.nowMs + 500 }, sampleOf({ stats: { queue } })),
      );
      return cdn.run(5).down.length === 0 ? '+' : '-';
    };
    assert.equal([1, 9, 9, 1, 9, 9, 9, 1, 1].map(afterStatPoll).join(''), '++++++--+');
  });
});

describe('health.hold.max.ms', () => {
  const start = (more = {}) => new ProtectedCdn({ maxHoldMs: 120_000, ...more });
  const overloadOnce = (cdn: ProtectedCdn, names = ['a0']) =>
    cdn.set(names, { answer: 'overloaded' }).run(1).set(names, { answer: 'good' });
  /** Returns the seconds that `a0` is out after each of several overloads. */
  const holds = (cdn: ProtectedCdn, length: number) =>
    Array.from({ length }, () => overloadOnce(cdn).runUntil('a0', true));

  for (const monitors of [1, 3]) {
    it(`doubles with each repeat up to the limit, and starts again after 10 quiet minutes, with ${monitors} monitors`, () => {
      const cdn = start({ monitors, cachegroups: { a: 1 } });
      // The name `a0` shortens 15, 30, 60 and 120 s to 60 %.
      assert.deepEqual(holds(cdn, 5), [9, 18, 36, 72, 72]);
      assert.deepEqual(holds(cdn.run(601), 1), [9]);
    });
  }

  it('says until when and why', () => {
    const cdn = start();
    holds(cdn, 2);
    const held = 'held until 03:01:10 UTC, third overload in 1 min';
    assert.equal(overloadOnce(cdn).status('a0'), `REPORTED - loadavg too high (30.00 > 25.00); ${held}`);
    assert.equal(cdn.run(1).status('a0'), `REPORTED - ${held}`);
  });

  it('lets the caches of a cachegroup return at different times', () => {
    const cdn = overloadOnce(start(), firstOf('a', 8));
    const counts = new Set<number>();
    cdn.run(15, () => counts.add(cdn.down.length));
    assert.ok(counts.size >= 5 && counts.has(0), [...counts].join());
  });

  it('is overridden by a minimum', () => {
    const cdn = overloadOnce(start({ minPercent: 75 }), ['a0', 'a1']).run(1);
    assert.deepEqual(cdn.down, ['a0', 'a1']);
    assert.deepEqual(cdn.set(['a2'], { answer: 'dead' }).run(1).down, ['a2']);
    assert.match(cdn.status('a0'), /^REPORTED - kept available: only 5 of 8 caches .*; first overload$/);
  });

  it('keeps a minimum in force while its caches are held, although they pass again', () => {
    const cdn = start({ minPercent: 75 }).set(['a1'], { answer: 'overloaded' });
    overloadOnce(cdn, ['a0', 'a2']).run(5, () => assert.deepEqual(cdn.down, []));
  });

  it('does not delay the drain of a cache that a minimum keeps', () => {
    const cdn = overloadOnce(start({ minPercent: 100 })).run(1);
    assert.deepEqual(cdn.down, []);
    assert.deepEqual(cdn.configure(['a0'], { status: 'ADMIN_DOWN' }).down, ['a0']);
  });

  for (const [monitors, protocol, hasIpv6] of [
    [1, 'optimistic', true],
    [2, 'optimistic', false],
    [2, 'pessimistic', false],
  ] as const) {
    it(`takes no cache out when a minimum ends, with ${monitors} ${protocol} monitors`, () => {
      const cdn = start({ monitors, protocol, hasIpv6, cdnMinPercent: 50 }).set(firstOf('a', 8), {
        answer: 'overloaded',
      });
      cdn.run(20).set(firstOf('a', 8), { answer: 'good' });
      cdn.run(16, () => assert.deepEqual(cdn.down, []));
      assert.deepEqual(
        new Set(firstOf('a', 8).map((name) => cdn.status(name))),
        new Set(['REPORTED - available']),
      );
    });
  }

  it('ends with the minimum that has kept the cache, however long it is', () => {
    const cdn = start({ minPercent: 75 });
    holds(cdn, 3);
    overloadOnce(cdn).set(['a1', 'a2'], { answer: 'dead' }).run(2);
    assert.equal(cdn.set(['a1', 'a2'], { answer: 'good' }).run(2).status('a0'), 'REPORTED - available');
  });

  it('holds no cache that was only dead or slow', () => {
    const cdn = start();
    assert.equal(play(cdn, 'dg'), '-+');
    cdn.configure(['a0'], { computedThresholds: [{ stat: 'queryTime', comparator: '<', value: 1 }] });
    assert.equal(play(cdn, 'g'), '-');
    assert.equal(play(cdn.configure(['a0'], { computedThresholds: [] }), 'g'), '+');
  });

  it('does not spread from one optimistic monitor to its peers', () => {
    const cdn = start({ monitors: 2 });
    cdn.set(['a0'], { answer: (monitor: string) => (monitor === 'tm-1' ? 'overloaded' : 'good') });
    cdn.run(5, () => assert.deepEqual(cdn.down, []));
  });

  it('survives a restart of each monitor in turn, even if the peers answer late', () => {
    const [cdn, undisturbed] = [start({ monitors: 2 }), start({ monitors: 2 })];
    holds(cdn, 3);
    overloadOnce(cdn);
    for (const index of [0, 1]) {
      const monitor = cdn.restart(index);
      monitor.hearsPeers = false;
      cdn.run(5, () => assert.deepEqual([monitor.raw(cdn.nowMs), cdn.down], [null, ['a0']]));
      monitor.hearsPeers = true;
      cdn.run(5, () => assert.deepEqual(cdn.down, ['a0']));
      assert.match(cdn.status('a0', monitor), /fourth overload/);
    }
    const lateSeconds = 20 + cdn.runUntil('a0', true) - (holds(undisturbed, 4)[3] ?? 0);
    // The status text has whole seconds.
    assert.ok(Math.abs(lateSeconds) <= 1, `${lateSeconds} s`);
  });

  it('ends with a change of status, and follows a lower limit', () => {
    const cdn = overloadOnce(start(), firstOf('a', 3));
    cdn.configure(['a0'], { status: 'ADMIN_DOWN' }).configure(['a0'], { status: 'REPORTED' });
    cdn.configure(['a1'], { protection: { ...NO_PROTECTION, maxHoldMs: 2000 } });
    assert.deepEqual([cdn.run(1).down, cdn.run(2).down], [['a1', 'a2'], ['a2']]);
  });
});
