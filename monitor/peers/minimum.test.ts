import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { parseStatusText } from '../health/parse-status-text.ts';
import { NO_PROTECTION } from '../health/protection.ts';
import { statusText } from '../health/status-text.ts';
import { DOWN } from '../health/verdict.ts';
import { answerOf } from './testing/answers.ts';
import { firstOf, ProtectedCdn } from './testing/protected-cdn.ts';

const TOO_HIGH = 'loadavg too high (30.00 > 25.00)';
const overloaded = { answer: 'overloaded' } as const;

for (const [monitors, protocol] of [
  [1, 'optimistic'],
  [3, 'optimistic'],
  [3, 'pessimistic'],
] as const) {
  describe(`a minimum of 75 %, with ${monitors} ${protocol} monitors`, () => {
    const start = (more = {}) => new ProtectedCdn({ monitors, protocol, minPercent: 75, ...more });

    it('keeps all overloaded caches once too few pass, and ends by itself', () => {
      const cdn = start().set(['a0', 'a1'], overloaded).run(1);
      assert.deepEqual(cdn.down, ['a0', 'a1']);
      cdn.set(['a2', 'a3'], overloaded).run(60, () => assert.deepEqual(cdn.down, []));
      for (const monitor of cdn.monitors) {
        const kept = `REPORTED - kept available: only 4 of 8 caches pass their thresholds; ${TOO_HIGH}`;
        assert.equal(cdn.status('a0', monitor), kept);
        const raw = monitor.raw(cdn.nowMs)?.caches.get(cacheName('a0'));
        assert.deepEqual([raw?.isAvailable, statusText(raw)], [false, `REPORTED - ${TOO_HIGH}`]);
      }
      cdn.set(['a1', 'a2', 'a3'], { answer: 'good' }).run(1);
      assert.deepEqual(cdn.down, ['a0']);
    });

    it('stays for 5 minutes if its end overloads the others again and again', () => {
      const cdn = start().set(['a0'], overloaded);
      const others = firstOf('a', 8).slice(1);
      const states: string[] = [];
      const followVerdicts = () => {
        const { down } = cdn;
        cdn.set(others, { answer: down.includes('a0') ? 'overloaded' : 'good' });
        states.push(down.length === 0 ? '+' : '-');
      };
      cdn.run(10, followVerdicts).configure([], {});
      assert.match(
        cdn.status('a0'),
        /kept available: 7 of 8 caches pass their thresholds, but too few did in the last 5 min;/,
      );
      cdn.run(310, followVerdicts);
      assert.equal(states.join(''), `-+-+-${'+'.repeat(301)}-${'+'.repeat(13)}`);
      assert.equal(cdn.runUntil('a0', false), 289);
    });

    it('never keeps a cache that is dead, notAvailable or ADMIN_DOWN', () => {
      const cdn = start().set(firstOf('a', 8), overloaded).run(1);
      cdn.set(['a0'], { answer: 'dead' }).set(['a1'], { answer: 'not-available' });
      assert.deepEqual(cdn.configure(['a2'], { status: 'ADMIN_DOWN' }).run(1).down, ['a0', 'a1', 'a2']);
      assert.match(cdn.status('a3'), /only 0 of 7 caches/);
    });

    it('keeps only the IP families that answer, whichever was polled last', () => {
      const cdn = start({ hasIpv6: true }).set(firstOf('a', 8), overloaded);
      cdn
        .set(['a0'], { answer: (_: string, family: string) => (family === 'ipv6' ? 'dead' : 'overloaded') })
        .run(2);
      cdn.run(6, () => assert.deepEqual([cdn.down, cdn.flags('a0'), cdn.flags('a1')], [[], '4', '46']));
      assert.match(cdn.status('a0'), /; overloaded on IPv4$/);
      assert.deepEqual(cdn.set(['a0', 'a1'], { answer: 'dead' }).run(2).down, ['a0', 'a1']);
    });

    it('keeps both families from the first overloaded poll', () => {
      const cdn = start({ hasIpv6: true }).set(firstOf('a', 8), overloaded);
      cdn.run(3, () => assert.equal(cdn.flags('a0'), '46'));
      cdn.set(firstOf('a', 8), { answer: 'good' }).run(3, () => assert.equal(cdn.flags('a0'), '46'));
      assert.equal(cdn.status('a0'), 'REPORTED - available');
    });
  });
}

describe('a minimum', () => {
  for (const [scope, minimum] of [
    ['a cachegroup', { minPercent: 75 }],
    ['the CDN', { cdnMinPercent: 75 }],
  ] as const) {
    it(`of ${scope} that stays after relapses outlasts a restart of every monitor, and still ends on time`, () => {
      const cdn = new ProtectedCdn({ monitors: 2, ...minimum }).set(['a0'], overloaded);
      for (let round = 0; round < 3; round++)
        cdn.set(['a1', 'a2'], overloaded).run(2).set(['a1', 'a2'], { answer: 'good' }).run(2);
      for (const index of [0, 1]) {
        cdn.restart(index);
        cdn.run(10, () => assert.deepEqual(cdn.down, []));
      }
      assert.equal(cdn.runUntil('a0', false), 279);
    });
  }

  it('counts no relapse if its end takes no cache down', () => {
    const cdn = new ProtectedCdn({ minPercent: 75 });
    for (const answer of ['dead', 'not-available', 'overloaded', 'overloaded'] as const)
      cdn.set(firstOf('a', 8), { answer: 'good' }).run(2).set(firstOf('a', 3), { answer }).run(2);
    assert.deepEqual(cdn.set(['a1', 'a2'], { answer: 'good' }).run(1).down, ['a0']);
  });

  it('changes nothing where it is not set', () => {
    const cdn = new ProtectedCdn({ hasIpv6: true }).set(firstOf('a', 8), overloaded).run(2);
    assert.deepEqual([cdn.down, cdn.status('a0')], [firstOf('a', 8), `REPORTED - ${TOO_HIGH}`]);
  });

  it('counts a cache as passing if only one optimistic monitor sees it overloaded', () => {
    const cdn = new ProtectedCdn({ monitors: 2, minPercent: 75 }).set(['a2'], overloaded);
    cdn.set(['a0', 'a1'], { answer: (monitor) => (monitor === 'tm-0' ? 'overloaded' : 'good') });
    assert.deepEqual(cdn.run(2).down, ['a2']);
  });

  it('does not keep an overloaded IP family while enough caches pass', () => {
    const cdn = new ProtectedCdn({ hasIpv6: true, minPercent: 75 });
    cdn.set(['a0'], { answer: (_, family) => (family === 'ipv6' ? 'overloaded' : 'good') }).run(2);
    cdn.run(2, () => assert.equal(cdn.flags('a0'), '4'));
  });

  it('lets a starting monitor hear of an overload before its own first poll', () => {
    const cdn = new ProtectedCdn({ monitors: 3, minPercent: 100 });
    const monitor = cdn.restart(0);
    const flagsAfter = (peer: string, a0: string): string => {
      monitor.hear(peer, answerOf({ a0 }), cdn.nowMs);
      return cdn.flags('a0');
    };
    assert.deepEqual(
      [flagsAfter('tm-1', `down: REPORTED - ${TOO_HIGH}`), flagsAfter('tm-2', 'up 4')],
      ['', '4'],
    );
  });

  it('shows in the history of a cache that it brings back because another one dies', () => {
    const cdn = new ProtectedCdn({ minPercent: 80 }).set(['a0'], overloaded).run(1);
    cdn.first.changed.length = 0;
    cdn.set(['a1'], { answer: 'dead' }).run(1);
    assert.deepEqual([cdn.down, cdn.first.changed], [['a1'], ['a1', 'a0']]);
  });

  it('does not keep a cache that a pessimistic peer reports down, but with an IP family up', () => {
    const cdn = new ProtectedCdn({ monitors: 2, protocol: 'pessimistic', minPercent: 100 });
    cdn
      .set(['a0'], overloaded)
      .run(1)
      .first.hear('tm-1', answerOf({ a0: 'down 4' }), cdn.nowMs);
    assert.equal(cdn.first.combined.get(cacheName('a0'))?.isAvailable, false);
  });

  it('counts dead caches against the cachegroup, and ONLINE ones not at all', () => {
    const cdn = new ProtectedCdn({ minPercent: 75 }).set(['a0', 'a1'], { answer: 'dead' });
    assert.deepEqual(cdn.set(['a2'], overloaded).run(1).down, ['a0', 'a1']);
    assert.deepEqual(cdn.configure(['a0', 'a1'], { status: 'ONLINE' }).down, ['a2']);
  });

  it("follows each cache's own profile, and a new snapshot immediately", () => {
    const cdn = new ProtectedCdn({ minPercent: 75 }).set(firstOf('a', 4), overloaded).run(1);
    const withPercent = (minPercent: number) => ({ protection: { ...NO_PROTECTION, minPercent } });
    assert.deepEqual(cdn.configure(['a0'], withPercent(0)).configure(['a1'], withPercent(50)).down, [
      'a0',
      'a1',
    ]);
    assert.deepEqual(cdn.set(['a7'], { answer: 'dead' }).run(1).down, ['a0', 'a7']);
  });

  it('for the CDN lets one cachegroup spill, but survives a mistyped threshold', () => {
    const cdn = new ProtectedCdn({ cachegroups: { a: 2, b: 2, c: 2, mid: 2 }, cdnMinPercent: 50 });
    cdn.configure(['mid0', 'mid1'], { type: 'MID', protection: NO_PROTECTION });
    assert.deepEqual(cdn.set(['a0', 'a1'], overloaded).run(1).down, ['a0', 'a1']);
    const all = cdn.caches.map(({ monitored }) => monitored.name);
    cdn.configure(all, { computedThresholds: [{ stat: 'loadavg', comparator: '>', value: 50 }] }).run(1);
    assert.deepEqual(cdn.down, ['mid0', 'mid1']);
    assert.match(
      cdn.status('b0'),
      /kept available: only 0 of 6 edge caches of the CDN pass their thresholds/,
    );
  });

  it('logs its start and its end, and counts no change for a cache that stays available', () => {
    const cdn = new ProtectedCdn({ cachegroups: { a: 2 }, minPercent: 100 });
    cdn.first.events.length = 0;
    cdn.set(['a0'], overloaded).run(5).set(['a0'], { answer: 'good' }).run(1);
    assert.deepEqual(
      cdn.first.events.filter((event) => event.includes('kept')),
      [
        `a0: REPORTED - kept available: only 1 of 2 caches pass their thresholds; ${TOO_HIGH}`,
        'a0: REPORTED - available; no longer kept available',
      ],
    );
    assert.equal(cdn.first.combined.get(cacheName('a0'))?.changes, 0);
  });

  for (const [protocol, down] of [
    ['optimistic', []],
    ['pessimistic', ['a0']],
  ] as const) {
    it(`treats a cache that one ${protocol} monitor cannot reach like the protocol does`, () => {
      const cdn = new ProtectedCdn({ monitors: 2, protocol, minPercent: 75 }).set(
        firstOf('a', 8),
        overloaded,
      );
      cdn.set(['a0'], { answer: (monitor: string) => (monitor === 'tm-0' ? 'dead' : 'overloaded') }).run(1);
      assert.deepEqual(cdn.down, down);
    });
  }

  it('stops keeping an IP family that a pessimistic peer sees overloaded and then dead', () => {
    const cdn = new ProtectedCdn({ monitors: 2, protocol: 'pessimistic', hasIpv6: true, minPercent: 100 });
    const flagsAfter = (overIpv6: 'overloaded' | 'dead') => {
      const answer = (monitor: string, family: string) =>
        monitor === 'tm-1' && family === 'ipv6' ? overIpv6 : 'good';
      return cdn.set(['a0'], { answer }).run(2).flags('a0');
    };
    assert.deepEqual([flagsAfter('overloaded'), flagsAfter('dead')], ['46', '4']);
  });

  it('reads the overloads of a Go peer', () => {
    const cdn = new ProtectedCdn({ cachegroups: { a: 2 }, monitors: 2, minPercent: 75 });
    cdn.set(['a0', 'a1'], { answer: 'dead' }).run(1);
    const opinion = (text: string) => ({ ...DOWN, cause: parseStatusText(text), lastPollMs: null });
    const caches = new Map([
      [cacheName('a0'), opinion('REPORTED - available; eth0: maximum bandwidth exceeded')],
      [cacheName('a1'), opinion(`REPORTED - ${TOO_HIGH}; eth1: not found in polled data`)],
    ]);
    cdn.first.hear('tm-1', { caches, deliveryServices: new Map() }, cdn.nowMs);
    assert.deepEqual([cdn.flags('a0'), cdn.flags('a1')], ['4', '']);
    assert.match(cdn.status('a0'), /kept available: .*maximum bandwidth exceeded$/);
  });
});
