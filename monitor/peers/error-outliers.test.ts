import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { described } from '../health/findings.ts';
import { NO_PROTECTION } from '../health/protection.ts';
import { goodPoll } from '../health/testing/builders.ts';
import { DOWN, type Verdict } from '../health/verdict.ts';
import { ErrorOutliers } from './error-outliers.ts';
import { firstOf, ProtectedCdn } from './testing/protected-cdn.ts';

const outliers = ({ caches, first }: ProtectedCdn) =>
  caches.map(({ monitored }) => monitored.name).filter((name) => first.outliers.get(name) !== null);

/** Hands a cache to another monitor, which reports this verdict. */
function report({ first, nowMs }: ProtectedCdn, name: string, verdict: Verdict, errorShare = 0): void {
  first.states.setPolledElsewhere(new Set([cacheName(name)]));
  first.states.receive(cacheName(name), {
    verdict,
    errorShare,
    from: 'apac',
    lastPollMs: nowMs,
    receivedMs: nowMs,
  });
}

const DEAD = { ...DOWN, cause: described('REPORTED - connection refused') };

describe('a cache with far more 5xx than its cachegroup', () => {
  it('is found without any parameter, and stays available', () => {
    const cdn = new ProtectedCdn({}).set(firstOf('a', 8), { errorShare: 0.01 });
    cdn.set(['a0'], { errorShare: 0.5 }).set(['a1'], { errorShare: 0.07 }).run(30);
    assert.deepEqual([outliers(cdn), cdn.down], [['a0'], []]);
    const { share, typicalShare } = cdn.first.outliers.get(cacheName('a0')) ?? {};
    assert.deepEqual([share, typicalShare], [0.5, 0.01]);
    assert.deepEqual(outliers(cdn.set(['a0'], { errorShare: 0 }).run(10)), []);
  });

  it('does not block the ejection of a milder one if its own profile has no limit', () => {
    const cdn = new ProtectedCdn({ maxErrorPercent: 10 }).configure(['a0'], { protection: NO_PROTECTION });
    cdn.set(['a0'], { errorShare: 1 }).set(['a1'], { errorShare: 0.3 }).run(20);
    assert.deepEqual([outliers(cdn), cdn.down], [['a0'], ['a1']]);
  });

  it('stays found through a second without errors', () => {
    const cdn = new ProtectedCdn({}).set(['a0'], { errorShare: 0.5 }).run(20);
    assert.deepEqual(outliers(cdn.set(['a0'], { errorShare: 0 }).run(1)), ['a0']);
  });

  it('is forgotten when its whole cachegroup is drained', () => {
    const cdn = new ProtectedCdn({}).set(['a0'], { errorShare: 0.5 }).run(20);
    assert.deepEqual(outliers(cdn.configure(firstOf('a', 8), { status: 'ADMIN_DOWN' }).run(1)), []);
  });

  it('is forgotten when another monitor reports it down, with its last share', () => {
    const cdn = new ProtectedCdn({ kind: 'groups' }).set(['a0'], { errorShare: 0.5 }).run(20);
    report(cdn, 'a0', DEAD, 0.5);
    assert.deepEqual(outliers(cdn.run(1)), []);
  });

  it('is not compared with idle caches, which a broken origin does not affect', () => {
    const cdn = new ProtectedCdn({}).set(firstOf('a', 8), { requestsPerSecond: 0 }).run(130);
    cdn.set(['a0', 'a1'], { requestsPerSecond: 1000, errorShare: 0.6 });
    assert.deepEqual(outliers(cdn.run(20)), []);
  });

  it('is found and confirmed after one due review, however many caches other monitors poll', () => {
    const cdn = new ProtectedCdn({ cachegroups: { a: 8, b: 2500 } }).set(['a0'], { errorShare: 0.5 });
    const remote = new ErrorOutliers({ polledLocally: [], eject() {}, endHold() {}, forgetErrors() {} });
    const { sorted } = cdn.first.combined;
    // The second of these reviews takes the turn of `a`.
    for (const ms of [0, 1000]) remote.review(sorted, ms, cdn.nowMs);
    cdn.run(20);
    for (let ms = 60_000; ms < 75_000; ms += 1000) remote.review(sorted, ms, cdn.nowMs, ms === 60_000);
    assert.notEqual(remote.get(cacheName('a0')), null);
  });

  it('stays found between its turns, if other monitors poll thousands of caches', () => {
    const cdn = new ProtectedCdn({ cachegroups: { a: 8, b: 2500 } }).set(['a0'], { errorShare: 0.5 });
    const remote = new ErrorOutliers({ polledLocally: [], eject() {}, endHold() {}, forgetErrors() {} });
    let found = '';
    const review = (): void => {
      remote.review(cdn.first.combined.sorted, cdn.nowMs, cdn.nowMs);
      found += remote.get(cacheName('a0')) === null ? '-' : 'x';
    };
    cdn.run(18, review).set(['a0'], { errorShare: 0 }).run(12, review);
    assert.match(found, /^-+x{4,}-+$/);
  });

  for (const [what, polledHere, hasSnapshots] of [
    ['that this monitor polls', 8, false],
    ['after each snapshot', 0, true],
  ] as const) {
    it(`does not wait for a turn among thousands of caches, in a cachegroup ${what}`, () => {
      const cdn = new ProtectedCdn({ cachegroups: { a: 8, b: 2501 } }).set(['a0'], { errorShare: 0.5 });
      const { states, combined } = cdn.first;
      const polledLocally = states.sorted.slice(0, polledHere);
      const monitor = new ErrorOutliers({
        polledLocally: polledLocally.map(({ state }) => state),
        eject() {},
        endHold() {},
        forgetErrors() {},
      });
      cdn.run(14, () => {
        monitor.review(hasSnapshots ? [...combined.sorted] : combined.sorted, cdn.nowMs, cdn.nowMs);
        assert.equal(monitor.get(cacheName('a0')) !== null, outliers(cdn).includes(cacheName('a0')));
      });
      assert.deepEqual(outliers(cdn), ['a0']);
    });
  }
});

for (const [monitors, protocol] of [
  [1, 'optimistic'],
  [2, 'optimistic'],
  [2, 'pessimistic'],
] as const) {
  describe(`health.errors.max.percent 10, with ${monitors} ${protocol} monitors`, () => {
    const start = (more = {}) => new ProtectedCdn({ monitors, protocol, maxErrorPercent: 10, ...more });
    const neverEjects = (cdn: ProtectedCdn) => cdn.run(120, () => assert.deepEqual(cdn.down, []));

    it('ejects a cache for longer each time, and takes it back when it is repaired', () => {
      const cdn = start({ cachegroups: { a: 3 } })
        .run(10)
        .set(['a0'], { errorShare: 1 });
      const cycle = () => [cdn.runUntil('a0', false), cdn.runUntil('a0', true)];
      // The first second of each hold passes before the next poll.
      assert.deepEqual([cycle(), cycle(), cycle()].flat(), [12, 29, 12, 59, 12, 119]);
      cdn.runUntil('a0', false);
      assert.match(
        cdn.status('a0'),
        /^REPORTED - share of 5xx too high \(100 % > 10 %, cachegroup 0 %\); held until 03:\d\d:\d\d UTC, fourth ejection in 5 min$/,
      );
      cdn.set(['a0'], { errorShare: 0 }).runUntil('a0', true);
      neverEjects(cdn);
    });

    it('ejects nothing for a broken origin, even if one cache shows it first', () => {
      neverEjects(start().set(['a0'], { errorShare: 0.6 }).run(7).set(firstOf('a', 8), { errorShare: 0.6 }));
    });

    it('ejects nothing for a handful of requests, a short burst, or a share below the limit', () => {
      const cdn = start().run(10).set(['a0'], { errorShare: 1, requestsPerSecond: 0.5 });
      cdn.set(['a1'], { errorShare: 0.09 }).set(['a2'], { errorShare: 1 });
      neverEjects(cdn.run(2).set(['a2'], { errorShare: 0 }));
    });

    for (const [size, most] of [
      [1, 0],
      [2, 1],
      [8, 1],
      [20, 2],
    ] as const) {
      it(`lets a bad object that moves on take out ${most} of ${size} caches`, () => {
        const cdn = start({ cachegroups: { a: size } });
        const all = firstOf('a', size);
        let mostDown = 0;
        cdn.run(150, () => {
          const { down } = cdn;
          mostDown = Math.max(mostDown, down.length);
          cdn
            .set(all, { errorShare: 0 })
            .set(all.filter((name) => !down.includes(name)).slice(0, 1), { errorShare: 0.3 });
        });
        assert.equal(mostDown, most);
      });
    }

    it('ejects nothing for a burst that stays in the window of a quiet cache', () => {
      const cdn = start().set(firstOf('a', 8), { requestsPerSecond: 8 }).run(30);
      neverEjects(cdn.set(['a0'], { errorShare: 1 }).run(4).set(['a0'], { errorShare: 0 }));
    });

    it('counts an ejected cache while it fails over one IP family or both', () => {
      const answer = (_: string, family: string) => (family === 'ipv6' ? 'dead' : 'good');
      const cdn = start({ hasIpv6: true })
        .set(firstOf('a', 8), { answer })
        .set(['a0', 'a1'], { errorShare: 1 });
      const onlyFirstIsEjected = () => {
        assert.deepEqual(cdn.down, ['a0']);
        assert.match(cdn.status('a0'), /^REPORTED - share of 5xx too high/);
      };
      cdn.runUntil('a0', false);
      cdn.run(10, onlyFirstIsEjected).set(['a0'], { answer: 'dead' }).run(15, onlyFirstIsEjected);
    });

    it('takes an ejected cache back when the last other one dies', () => {
      const cdn = start({ cachegroups: { a: 2 } }).set(['a0'], { errorShare: 0.3 });
      cdn.runUntil('a0', false);
      assert.deepEqual(cdn.set(['a1'], { answer: 'dead' }).run(2).down, ['a1']);
    });

    for (const mild of [0.15, 0.7]) {
      it(`gives the slot of a cache with a share of ${mild} to a broken one, which keeps it`, () => {
        const cdn = start().set(['a0'], { errorShare: mild });
        cdn.runUntil('a0', false);
        cdn.set(['a5'], { errorShare: 1 }).run(15, () => assert.ok(cdn.down.length <= 1));
        assert.deepEqual(cdn.down, ['a5']);
        cdn.run(200, () => assert.ok(!cdn.down.includes('a0')));
        cdn.set(['a5'], { errorShare: 0 }).runUntil('a5', true);
        assert.ok(cdn.runUntil('a0', false) < 5);
      });
    }

    it('keeps the slot for only a minute for a cache that returns to no traffic', () => {
      const cdn = start().set(['a0'], { errorShare: 0.2 }).set(['a5'], { errorShare: 1 });
      cdn.runUntil('a5', false);
      cdn.set(['a5'], { requestsPerSecond: 0 }).runUntil('a5', true);
      assert.equal(cdn.runUntil('a0', false), 60);
    });

    it('frees the slot of a cache that dies as it returns', () => {
      const cdn = start().set(['a0'], { errorShare: 0.2 }).set(['a5'], { errorShare: 1 });
      cdn.runUntil('a5', false);
      cdn.runUntil('a5', true);
      assert.deepEqual(cdn.set(['a5'], { answer: 'dead' }).run(3).down, ['a0', 'a5']);
    });

    it('chooses by name between similar shares, which each monitor measures a little differently', () => {
      for (const errorShare of [0.48, 0.52]) {
        const cdn = start().set(['a0'], { errorShare }).set(['a5'], { errorShare: 0.5 });
        assert.deepEqual(cdn.run(20).down, ['a0']);
      }
    });

    it('chooses the worst cache, and a minimum does not keep it', () => {
      const cdn = start({ minPercent: 100 })
        .set(['a0'], { errorShare: 0.2 })
        .set(['a5'], { errorShare: 0.6 });
      assert.deepEqual(cdn.run(20).down, ['a5']);
      assert.deepEqual(cdn.set(firstOf('a', 8), { answer: 'overloaded' }).run(2).down, ['a5']);
    });
  });
}

it('continues an ejection after a restart', () => {
  const cdn = new ProtectedCdn({ monitors: 2, maxErrorPercent: 10 }).set(['a0'], { errorShare: 1 });
  cdn.runUntil('a0', false);
  const monitor = cdn.restart(1);
  cdn.run(20, () => assert.deepEqual(cdn.down, ['a0']));
  assert.equal(cdn.status('a0', monitor), cdn.status('a0'));
});

for (const answer of ['good', 'dead'] as const) {
  it(`lifts no stored ejection when a lone monitor starts, and its first polls are ${answer}`, () => {
    const cdn = new ProtectedCdn({ maxErrorPercent: 10 }).set(['a0'], { errorShare: 1 });
    cdn.runUntil('a0', false);
    const { hold } = cdn.first.states.tracked.get(cacheName('a0')) ?? assert.fail();
    const { states, outliers, combined } = cdn.restart(0);
    states.tracked.adoptHold(cacheName('a0'), hold);
    outliers.review(combined.sorted, cdn.nowMs, cdn.nowMs);
    cdn.set(firstOf('a', 8), { answer }).run(3).set(['a0'], { answer: 'good' }).run(3);
    assert.deepEqual(cdn.set(firstOf('a', 8), { answer: 'good' }).run(3).down, ['a0']);
  });
}

it('lifts no stored ejection when a monitor starts, and the ejected cache is the first that it polls', () => {
  const cdn = new ProtectedCdn({ maxErrorPercent: 10 }).set(['a0'], { errorShare: 1 });
  cdn.runUntil('a0', false);
  const { hold } = cdn.first.states.tracked.get(cacheName('a0')) ?? assert.fail();
  const { states, outliers, combined } = cdn.restart(0);
  states.tracked.adoptHold(cacheName('a0'), hold);
  states.record(goodPoll({ cache: 'a0', endMs: cdn.nowMs }));
  outliers.review(combined.sorted, cdn.nowMs, cdn.nowMs);
  assert.deepEqual(cdn.run(3).down, ['a0']);
});

it('takes an ejected cache back without delay if its poller and the last other cache fail together', () => {
  const cdn = new ProtectedCdn({ cachegroups: { a: 2 }, maxErrorPercent: 10 }).set(['a0'], { errorShare: 1 });
  cdn.runUntil('a0', false);
  cdn.first.states.setPolledElsewhere(new Set([cacheName('a0')]));
  cdn.run(2).first.states.setPolledElsewhere(new Set());
  assert.deepEqual(cdn.set(['a1'], { answer: 'dead' }).run(3).down, ['a1']);
});

it('counts an ejected cache while another monitor reports only that it does not answer', () => {
  const cdn = new ProtectedCdn({ maxErrorPercent: 10, kind: 'groups' }).set(['a0', 'a1'], { errorShare: 1 });
  cdn.runUntil('a0', false);
  report(cdn, 'a0', DEAD);
  assert.deepEqual(cdn.run(5).down, ['a0']);
});

it('frees the slot of a fixed cache as soon as one optimistic monitor takes it back', () => {
  const cdn = new ProtectedCdn({ monitors: 2, maxErrorPercent: 10 });
  cdn.set(['a0'], { errorShare: 0.2 }).set(['a5'], { errorShare: 1 }).runUntil('a5', false);
  cdn.monitors[1]?.states.tracked.endHold(cacheName('a5'), 'errors', cdn.nowMs);
  assert.deepEqual(cdn.set(['a5'], { errorShare: 0 }).run(5).down, ['a0']);
});
