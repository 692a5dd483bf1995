import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { needsMorePolls } from './cache-state.ts';
import { HEALTHY } from './cause.ts';
import { statusText } from './status-text.ts';
import {
  configOf,
  failedPoll,
  goodPoll,
  monitoredCache,
  networkInterface,
  sampleOf,
} from './testing/builders.ts';
import { NOW, statesOf, upStates, WatchedStates } from './testing/watched-states.ts';

const noUrl = 'cannot be polled: its profile "EDGE1" has no health.polling.url';

describe('a poll', () => {
  it('changes the verdict, the time and the metrics of its own cache only', () => {
    const states = statesOf(monitoredCache(), monitoredCache({ name: 'edge-2' }));
    const stats = { 'proxy.process.http.current_client_connections': '17' };
    states.record(goodPoll({ endMs: 3000, durationMs: 12.7 }, sampleOf({ sent: { eth0: 5n }, stats })));
    const {
      verdict,
      lastPollMs,
      polls: { health, capacityKbps, connections },
    } = states.of();
    const { last, goodDurationMs } = health;
    assert.equal(statusText(verdict), 'REPORTED - available');
    assert.equal(lastPollMs, 3000);
    assert.deepEqual(last, { endMs: 3000, durationMs: 12.7, error: null });
    assert.deepEqual([goodDurationMs, capacityKbps, connections], [12.7, 10_000_000, 17]);
    assert.equal(states.of('edge-2').polls.health.last, null);
    assert.equal(states.tracked.polls, 1);
  });

  it('takes its time from the answer, also for rates; a failed poll has the time of its end', () => {
    const monitoredInterfaces = [networkInterface()];
    const states = statesOf(monitoredCache({ monitoredInterfaces }));
    states.record(goodPoll({ endMs: 9000 }, sampleOf({ timestampMs: 1000, sent: { eth0: 1000n } })));
    states.record(goodPoll({ endMs: 9001 }, sampleOf({ timestampMs: 2000, sent: { eth0: 126_000n } })));
    assert.equal(states.of().lastPollMs, 2000);
    assert.equal(states.of().polls.health.vitals?.kbpsOut, 1000);
    assert.equal(states.of().polls.health.spanMs, 1);
    states.record(failedPoll({ endMs: 9500 }));
    assert.equal(states.of().lastPollMs, 9500);
    assert.equal(states.of().polls.health.spanMs, 499);
  });

  it('that fails keeps the metrics of the last good one as the base of the next rate', () => {
    const states = statesOf(monitoredCache({ monitoredInterfaces: [networkInterface()] }));
    states.record(goodPoll({ endMs: 1000 }, sampleOf({ sent: { eth0: 1000n } })));
    states.record(failedPoll({ endMs: 2000, durationMs: 99 }));
    assert.equal(states.of().polls.health.vitals?.timeMs, 1000);
    assert.equal(states.of().polls.health.goodDurationMs, 12.7);
    states.record(goodPoll({ endMs: 3000 }, sampleOf({ sent: { eth0: 251_000n } })));
    assert.equal(states.of().polls.health.vitals?.kbpsOut, 1000);
  });

  it('is judged by whole milliseconds', () => {
    const computedThresholds = [{ stat: 'queryTime', comparator: '<=', value: 12 }] as const;
    const states = statesOf(monitoredCache({ computedThresholds }));
    states.record(goodPoll({ durationMs: 12.9 }));
    assert.equal(states.flags(), 'up 4');
    states.record(goodPoll({ durationMs: 13 }));
    assert.equal(statusText(states.of().verdict), 'REPORTED - queryTime too high (13.00 >= 12.00)');
  });

  const late: readonly [why: string, config: Parameters<typeof configOf>][] = [
    ['gone', [[]]],
    ['OFFLINE', [[monitoredCache({ status: 'OFFLINE' })]]],
    ['ONLINE', [[monitoredCache({ status: 'ONLINE' })]]],
    ['unpollable', [[monitoredCache()], { unpollable: { 'edge-1': noUrl } }]],
  ];
  for (const [why, config] of late) {
    it(`that ends late, for a cache that is ${why}, is ignored`, () => {
      const states = upStates();
      states.apply(configOf(...config), NOW);
      states.drainEvents();
      const { revision, polls } = states.tracked;
      const verdict = states.get(cacheName('edge-1'))?.verdict;
      states.record(goodPoll());
      states.record(failedPoll());
      assert.equal(states.get(cacheName('edge-1'))?.verdict, verdict);
      assert.deepEqual(
        [states.tracked.revision, states.tracked.polls, states.drainEvents()],
        [revision, polls, []],
      );
    });
  }

  it('of an unknown cache is ignored', () => {
    const states = new WatchedStates();
    states.record(goodPoll());
    assert.equal(states.tracked.polls, 0);
  });
});

describe('the event of a cache', () => {
  it('comes when the cache goes up or down, and not in between', () => {
    const states = statesOf(monitoredCache({ hasIpv6: false }));
    states.record(failedPoll());
    assert.deepEqual(states.drainEvents(), [], 'it was not up before');
    states.record(goodPoll());
    assert.deepEqual(states.drainEvents(), ['edge-1: Protocol (IPv4) REPORTED - available (health) ']);
    states.record(goodPoll());
    assert.deepEqual(states.drainEvents(), []);
    states.record(failedPoll({}, 'EOF'));
    assert.deepEqual(states.drainEvents(), ['edge-1: Protocol (IPv4) REPORTED - EOF (health) ']);
    states.record(failedPoll({}, 'timed out'));
    assert.deepEqual(states.drainEvents(), []);
  });

  it('waits for both families to fail, and names the one that was polled', () => {
    const states = upStates();
    states.record(failedPoll({ family: 'ipv4' }));
    assert.deepEqual(states.drainEvents(), []);
    states.record(failedPoll({ family: 'ipv6' }));
    assert.deepEqual(states.drainEvents(), ['edge-1: Protocol (IPv6) REPORTED - timed out (health) ']);
  });

  it('has the flags, the type of the cache and the end of the poll', () => {
    const states = statesOf(monitoredCache({ type: 'MID' }));
    states.record(goodPoll({ family: 'ipv6', endMs: 7000 }, sampleOf({ timestampMs: 5000 })));
    assert.deepEqual(states.events, [
      {
        timeMs: 7000,
        description: 'Protocol (IPv6) REPORTED - available (health) ',
        cause: HEALTHY,
        name: 'edge-1',
        type: 'MID',
        isAvailable: true,
        ipv4Available: false,
        ipv6Available: true,
      },
    ]);
  });
});

describe('a cache counts as polled', () => {
  const good = goodPoll();
  const unwilling = goodPoll({}, sampleOf({ notAvailable: true }));
  const table: readonly [why: string, polls: ReturnType<typeof goodPoll>[], complete: boolean][] = [
    ['before any poll', [], false],
    ['after one good one', [good], false],
    ['after the second good one', [good, good], true],
    ['after the second good one, also over the other family', [good, goodPoll({ family: 'ipv6' })], true],
    ['after one that failed, while the other family may work', [failedPoll()], false],
    ['after one that failed over each family', [failedPoll(), failedPoll({ family: 'ipv6' })], true],
    ['after two that failed over one family', [failedPoll(), failedPoll()], true],
    ['after one in which it asks not to be used', [unwilling], true],
    ['after a good one and one that failed', [good, failedPoll({ family: 'ipv6' })], true],
  ];
  for (const [why, polls, complete] of table) {
    it(`${why}: ${complete ? 'yes' : 'no'}`, () => {
      const states = statesOf(monitoredCache());
      for (const poll of polls) states.record(poll);
      assert.equal(states.isComplete, complete);
      assert.deepEqual(
        states.sorted.filter(needsMorePolls).map(({ monitored }) => monitored.name),
        complete ? [] : ['edge-1'],
      );
    });
  }

  it('without any poll if it is ONLINE or unpollable, but not if it is ADMIN_DOWN', () => {
    const states = new WatchedStates();
    assert.equal(states.isComplete, false);
    const monitoredCaches = [
      monitoredCache({ name: 'admin', status: 'ADMIN_DOWN', hasIpv6: false }),
      monitoredCache({ name: 'on', status: 'ONLINE' }),
      monitoredCache({ name: 'mute' }),
    ];
    states.apply(configOf(monitoredCaches, { unpollable: { mute: noUrl } }), NOW);
    assert.deepEqual(
      states.sorted.filter(needsMorePolls).map(({ monitored }) => monitored.name),
      ['admin'],
    );
    assert.equal(states.isComplete, false);
    states.record(failedPoll({ cache: 'admin' }));
    assert.equal(states.isComplete, true);
  });

  it('for as long as it stays in the config', () => {
    const states = statesOf(monitoredCache());
    for (const family of ['ipv4', 'ipv6'] as const) states.record(failedPoll({ family }));
    states.apply(configOf([monitoredCache(), monitoredCache({ name: 'new' })]), NOW);
    assert.deepEqual(
      states.sorted.filter(needsMorePolls).map(({ monitored }) => monitored.name),
      ['new'],
    );
    states.apply(configOf([monitoredCache()]), NOW);
    assert.equal(states.isComplete, true);
  });
});

describe('revisions', () => {
  it('change with each poll; the verdict revision only with a verdict or its reason', () => {
    const states = upStates();
    const seen = (): [number, number] => [states.tracked.revision, states.tracked.verdictRevision];
    const { verdict } = states.of();
    const [revision, verdictRevision] = seen();
    states.record(goodPoll({ endMs: 99_000 }));
    assert.deepEqual(seen(), [revision + 1, verdictRevision]);
    assert.equal(states.of().verdict, verdict, 'the same object while nothing changes');
    states.record(failedPoll({}, 'EOF'));
    assert.deepEqual(seen(), [revision + 2, verdictRevision + 1]);
    states.record(failedPoll({}, 'timed out'));
    assert.deepEqual(seen(), [revision + 3, verdictRevision + 2], 'another reason');
    const failed = states.of().verdict;
    states.record(failedPoll({}, 'timed out'));
    assert.deepEqual(seen(), [revision + 4, verdictRevision + 2]);
    assert.equal(states.of().verdict, failed);
  });

  for (const [first, then] of [
    ['ipv4', 'ipv6'],
    ['ipv6', 'ipv4'],
  ] as const) {
    it(`of verdicts change if ${then} comes up after ${first} with the same status text`, () => {
      const states = statesOf(monitoredCache());
      states.record(goodPoll({ family: first }));
      const { verdictRevision } = states.tracked;
      states.record(goodPoll({ family: then }));
      assert.equal(states.tracked.verdictRevision, verdictRevision + 1);
      assert.equal(states.flags(), 'up 4 6');
    });
  }

  it('change with each config', () => {
    const states = upStates();
    const [{ revision, verdictRevision }, { sorted }] = [states.tracked, states];
    states.apply(configOf([monitoredCache()]), NOW);
    assert.ok(states.tracked.revision > revision && states.tracked.verdictRevision > verdictRevision);
    assert.notEqual(states.sorted, sorted, 'so that writers notice');
  });
});
