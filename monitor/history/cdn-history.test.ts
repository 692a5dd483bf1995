import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { deliveryServiceId } from '../../common/ids.ts';
import { HEALTHY } from '../health/cause.ts';
import { described } from '../health/findings.ts';
import { parseStatusText } from '../health/parse-status-text.ts';
import { failed } from '../peers/testing/answers.ts';
import { cacheServer, recordError, recordGood, recordPathLost } from '../testing/configs.ts';
import { CdnHistory } from './cdn-history.ts';
import { EDGE, monitor } from './testing/monitor.ts';
import { CDN_STEP_MS, cacheStepMs, TREND_SPAN_MS, WEEK_STEP_MS } from './trends.ts';
import { WEEK_MS } from './watched-time.ts';

describe('the changes of a cache', () => {
  it('follow the published availability, not the reason', () => {
    const { states, combined, ofCache } = monitor('groups');
    recordGood(states, EDGE, 1);
    recordError(states, EDGE, 2, 'refused');
    recordError(states, EDGE, 3, 'timeout');
    recordGood(states, EDGE, 4);
    recordPathLost(states, EDGE, 5, 'amer');
    assert.deepEqual(ofCache(), ['2 down', '4 up', '5 path-lost']);
    assert.deepEqual(
      [5, 900_003, 900_004].map((nowMs) => combined.get(EDGE)?.recentChanges(nowMs)),
      [2, 1, 0],
    );
  });

  it('mark a cache that was already down when the monitor started', () => {
    const { states, ofCache } = monitor();
    recordError(states, EDGE, 1, 'refused');
    recordGood(states, EDGE, 2);
    recordError(states, EDGE, 3, 'refused');
    assert.deepEqual(ofCache(), ['1 already-down', '2 up', '3 down']);
  });

  it('do not show maintenance as a failure', () => {
    const { states, apply, ofCache } = monitor();
    recordGood(states, EDGE, 1);
    apply([cacheServer('edge-1', { status: 'ADMIN_DOWN' })], 2);
    assert.deepEqual(ofCache(), ['2 out']);
  });

  it('include verdicts of other groups', () => {
    const { states, history } = monitor('groups');
    states.setPolledElsewhere(new Set([EDGE]));
    for (const isAvailable of [true, false]) {
      const verdict = {
        isAvailable,
        ipv4Available: isAvailable,
        ipv6Available: false,
        cause: parseStatusText('REPORTED - x'),
      };
      states.receive(EDGE, { verdict, lastPollMs: 1, from: 'apac', receivedMs: 7 });
    }
    assert.partialDeepStrictEqual(history.log.changes, [
      { timeMs: 7, kind: 'down', cachegroup: 'cg-1', reason: 'REPORTED - x' },
    ]);
  });

  it('show no recovery when the last group loses a cache too', () => {
    const { states, ofCache } = monitor('groups');
    states.setPolledElsewhere(new Set([EDGE]));
    const causes = [
      described('REPORTED - down from emea, up from amer: gone', { upFrom: 'amer' }),
      described('REPORTED - available; last known state, the cache does not answer amer', {
        isLastState: true,
      }),
      HEALTHY,
    ];
    for (const [receivedMs, cause] of causes.entries()) {
      const verdict = { isAvailable: true, ipv4Available: true, ipv6Available: false, cause };
      states.receive(EDGE, { verdict, lastPollMs: 1, from: 'apac', receivedMs });
    }
    assert.deepEqual(ofCache(), ['0 path-lost', '2 up']);
  });

  it('include disputes, whichever monitor sees it down', () => {
    const { states, history, peerSees, ofCache } = monitor();
    recordGood(states, EDGE, 1);
    peerSees('down', 2);
    recordError(states, EDGE, 3, 'refused');
    assert.deepEqual(ofCache(), ['2 disputed', '3 down', '3 agreed']);
    peerSees('up 4', 4);
    assert.deepEqual(
      history.log.disputes.map(({ reason }) => reason),
      [
        'down for tm-2; available for this monitor',
        'all monitors see it down',
        'down for this monitor; available for tm-2',
      ],
    );
    assert.equal(history.log.changes.at(-1)?.reason, 'a peer sees it available');
  });
});

it('a peer has the time of its last change, also if it never answered', () => {
  const { peers, peerSees, history } = monitor();
  peers.record(failed('tm-2', 1));
  peers.record(failed('tm-2', 2));
  assert.deepEqual(peers.get('tm-2')?.since, { timeMs: 1, isLonger: true });
  peerSees('up 4', 3);
  peerSees('up 4', 4);
  assert.deepEqual(peers.get('tm-2')?.since, { timeMs: 3, isLonger: false });
  assert.partialDeepStrictEqual(history.log.changes, [{ subject: 'peer', name: 'tm-2', kind: 'up' }]);
});

it('a delivery service has the time of its last change, until it is removed', () => {
  const history = new CdnHistory();
  const id = deliveryServiceId('demo');
  const follow = (isAvailable: boolean, timeMs: number, sorted = [id]) =>
    history.recordServices({ sorted, isAvailable: () => isAvailable }, () => 'too much', timeMs);
  follow(true, 1);
  follow(true, 2);
  assert.deepEqual(history.serviceSince(id, true, 3), { timeMs: 1, isLonger: true });
  // It has changed, but the history has not seen that yet.
  assert.deepEqual(history.serviceSince(id, false, 3), { timeMs: 3, isLonger: false });
  follow(false, 4);
  assert.deepEqual(history.serviceSince(id, false, 9), { timeMs: 4, isLonger: false });
  assert.deepEqual(
    history.log.changes.map(({ kind, reason }) => [kind, reason]),
    [['down', 'too much']],
  );
  follow(false, 5, []);
  assert.equal(history.serviceSince(id, false, 9), null);
});

describe('trends', () => {
  function sampled() {
    const made = monitor();
    const { trends } = made.history;
    const sample = (timeMs: number, kbps: number | null = 8000) => {
      trends.addCdnPoint(
        made.combined.sorted,
        { kbps: kbps ?? 0, capacityKbps: 9000, availableCapacityKbps: 9000, usableKbps: 9000, unmeasured: 0 },
        timeMs,
      );
      trends.addCachePoints(made.combined.sorted, () => ({ kbps, loadAverage: kbps && 0.25 }), timeMs);
    };
    recordGood(made.states, EDGE, 1);
    return { ...made, trends, sample };
  }

  it('show an outage that began and ended between two points', () => {
    const { states, trends, sample } = sampled();
    sample(10);
    recordError(states, EDGE, 11, 'refused');
    recordGood(states, EDGE, 12);
    sample(20, null);
    sample(30);
    assert.deepEqual(
      trends.points.map(({ available, down }) => `${available}/${down}`),
      ['1/0', '0/1', '1/0'],
    );
    assert.deepEqual(trends.ofCache(EDGE, 30).slice(0, 2), [
      { timeMs: 10, isAvailable: true, kbps: 8000, loadAverage: 0.25 },
      { timeMs: 20, isAvailable: false, kbps: null, loadAverage: null },
    ]);
    assert.deepEqual([trends.ofCache('edge-2', 30), trends.ofCache('nobody', 30)], [[], []]);
  });

  it('follow a cache when others are added before it', () => {
    const { apply, trends, sample } = sampled();
    sample(10);
    apply([cacheServer('a-new-one'), cacheServer('edge-1')]);
    sample(20, 1);
    assert.deepEqual(
      trends.ofCache(EDGE, 30).map(({ kbps }) => kbps),
      [8000, 1],
    );
  });

  it("keep three digits of a cache's traffic", () => {
    const { trends, sample } = sampled();
    for (const [at, kbps] of [0, 999, 999.6, 12_345, 99_960_000].entries()) sample(10 + at, kbps);
    assert.deepEqual(
      trends.ofCache(EDGE, 30).map(({ kbps }) => kbps),
      [0, 999, 1000, 12_300, 100_000_000],
    );
  });

  it('have fewer points for each cache in a larger CDN', () => {
    assert.deepEqual(
      [0, 10_000, 10_001, 50_000].map((caches) => cacheStepMs(caches) / 60_000),
      [2, 2, 4, 10],
    );
  });

  it('keep six hours, and lose none if the clock is set back', () => {
    const { trends, sample } = sampled();
    for (let timeMs = 0; timeMs <= 2 * TREND_SPAN_MS; timeMs += CDN_STEP_MS) sample(timeMs);
    assert.equal(trends.points[0]?.timeMs, TREND_SPAN_MS + CDN_STEP_MS);
    assert.equal(trends.ofCache(EDGE, 2 * TREND_SPAN_MS).length, 180);
    sample(0);
    const shownAt = (nowMs: number) => trends.ofCdn('6h', nowMs).points.length;
    assert.deepEqual([shownAt(0), shownAt(2 * TREND_SPAN_MS)], [1, 1439]);
  });

  it('keep the worst moment of every five minutes for a week', () => {
    const { states, combined, trends, sample } = sampled();
    sample(10, 100);
    sample(20, 8500);
    trends.addCdnPoint(
      combined.sorted,
      { kbps: 9, capacityKbps: 9, availableCapacityKbps: 9, usableKbps: 9, unmeasured: 1 },
      20.5,
    );
    recordError(states, EDGE, 21, 'refused');
    sample(30, 0);
    recordGood(states, EDGE, 31);
    for (const timeMs of [40, 50, WEEK_STEP_MS]) sample(timeMs, 200);
    const shown = (nowMs = WEEK_STEP_MS) =>
      trends.ofCdn('7d', nowMs).points.map(({ kbps, down }) => `${kbps} kbps, ${down} down`);
    assert.deepEqual(shown(), ['8500 kbps, 1 down', '200 kbps, 0 down']);
    sample(WEEK_MS + 50, 300);
    assert.deepEqual(shown(WEEK_MS + 50), ['200 kbps, 0 down', '300 kbps, 0 down']);
  });
});
