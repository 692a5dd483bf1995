import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { hasOwnVerdict, isPolledLocally } from '../health/cache-state.ts';
import type { HealthConfig } from '../health/cache-states.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { parseStatusText } from '../health/parse-status-text.ts';
import { NO_PROTECTION } from '../health/protection.ts';
import { statusText } from '../health/status-text.ts';
import { configOf, failedPoll, goodPoll, monitoredCache } from '../health/testing/builders.ts';
import { WatchedStates } from '../health/testing/watched-states.ts';
import type { Verdict } from '../health/verdict.ts';

const edge1 = cacheName('edge-1');
const up: Verdict = {
  isAvailable: true,
  ipv4Available: true,
  ipv6Available: false,
  cause: parseStatusText('seen there'),
};

const full: Verdict = {
  isAvailable: false,
  ipv4Available: false,
  ipv6Available: false,
  cause: parseStatusText('REPORTED - available; eth0: maximum bandwidth exceeded'),
};

const elsewhere = (changes: Partial<Omit<MonitoredCache, 'name'>> = {}): HealthConfig =>
  configOf([monitoredCache(changes)], { polledElsewhere: new Set([edge1]) });

function states(config: HealthConfig): WatchedStates {
  const watched = new WatchedStates('scripted');
  watched.apply(config, 0);
  return watched;
}

const receive = (watched: WatchedStates, verdict = up, receivedMs = 9000): boolean =>
  watched.receive(edge1, { verdict, lastPollMs: 8000, from: 'tm-far', receivedMs });

describe('a cache that another monitor polls', () => {
  it('has the verdict of that monitor, with its source, and counts as known', () => {
    const watched = states(elsewhere());
    assert.equal(watched.isComplete, false);
    receive(watched);
    const { verdict, lastPollMs, source } = watched.of();
    const isLocal = isPolledLocally(watched.of());
    assert.deepEqual({ verdict, lastPollMs, isLocal }, { verdict: up, lastPollMs: 8000, isLocal: false });
    assert.partialDeepStrictEqual(source, { kind: 'received', from: 'tm-far', receivedMs: 9000 });
    assert.equal(watched.isComplete, true);
    assert.deepEqual(watched.tracked.polledLocally, []);
  });

  it('keeps the same verdict object while only times change', () => {
    const watched = states(elsewhere());
    receive(watched);
    const { verdict } = watched.of();
    const { revision } = watched.combined;
    receive(watched, { ...up }, 10_000);
    assert.equal(watched.of().verdict, verdict);
    assert.equal(watched.combined.revision, revision);
  });

  it('is down if Traffic Ops says so here, even if the other monitor does not know that yet', () => {
    const watched = states(elsewhere({ status: 'ADMIN_DOWN' }));
    receive(watched);
    assert.equal(watched.flags(), 'down');
    assert.equal(statusText(watched.of().verdict), 'ADMIN_DOWN - available');
    receive(watched, full);
    assert.equal(statusText(watched.of().verdict), statusText(full));
  });

  it("ignores received verdicts if it is ONLINE, unknown, or this monitor's own but unpollable", () => {
    const online = states(elsewhere({ status: 'ONLINE' }));
    receive(online, { ...up, isAvailable: false });
    assert.equal(online.flags(), 'up 4 6');
    const unpollable = states({
      ...configOf([monitoredCache()]),
      unpollable: new Map([[edge1, 'no address']]),
    });
    receive(unpollable);
    assert.equal(unpollable.flags(), 'down');
    const watched = states(configOf([]));
    receive(watched);
    assert.equal(watched.get(edge1), undefined);
  });
});

describe('a cache in a handover', () => {
  /** Returns the states of a monitor that has just begun to poll the cache. */
  function takingOver(gatedBy: HealthConfig['gatedBy'] = 'health'): WatchedStates {
    const watched = states({ ...elsewhere(), gatedBy });
    receive(watched);
    watched.setPolledElsewhere(new Set());
    return watched;
  }

  it('keeps its verdict and does not close the gate', () => {
    const watched = takingOver();
    assert.deepEqual(
      [watched.flags(), isPolledLocally(watched.of()), watched.isComplete],
      ['up 4', true, true],
    );
  });

  for (const [gatedBy, poll] of [
    ['health', goodPoll],
    ['health', failedPoll],
    ['stat', failedPoll],
  ] as const) {
    it(`counts as polled here after ${poll === goodPoll ? 'two good polls' : 'a failed poll'} if ${gatedBy} polls open the gate`, () => {
      const watched = takingOver(gatedBy);
      for (const isEnough of poll === goodPoll ? [false, true] : [true]) {
        watched.record(poll());
        assert.deepEqual([watched.flags(), hasOwnVerdict(watched.of())], ['up 4', isEnough]);
      }
      assert.equal(watched.of().state.own?.isAvailable, poll === goodPoll);
    });
  }

  it('then has its own polls as the local verdict, beside the decision', () => {
    const watched = takingOver();
    watched.record(goodPoll());
    receive(watched, full);
    assert.deepEqual([watched.flags(), watched.of().source?.kind], ['down', 'received']);
    watched.record(goodPoll());
    receive(watched, full);
    assert.deepEqual(
      [watched.flags(), watched.of().source?.kind, watched.combined.get(edge1)?.decided],
      ['up 4', 'poll', full],
    );
  });

  it('keeps the gate closed until there is a decision', () => {
    const watched = states(configOf([monitoredCache()]));
    for (let polls = 0; polls < 2; polls++) watched.record(failedPoll());
    assert.deepEqual([watched.isLocalComplete, watched.isComplete], [true, false]);
    receive(watched);
    assert.equal(watched.isComplete, true);
  });

  it('ignores a poll in flight when it leaves, and has to be polled again when it comes back', () => {
    const watched = takingOver();
    for (let polls = 0; polls < 2; polls++) watched.record(goodPoll());
    watched.setPolledElsewhere(new Set([edge1]));
    watched.record(failedPoll());
    assert.deepEqual([watched.flags(), watched.of().state.own, watched.isComplete], ['up 4', null, true]);
    watched.setPolledElsewhere(new Set());
    watched.record(goodPoll());
    assert.equal(hasOwnVerdict(watched.of()), false);
  });

  it('that cannot be polled stays down, whichever monitor owns it', () => {
    const watched = states(configOf([monitoredCache()], { unpollable: { 'edge-1': 'no address' } }));
    watched.setPolledElsewhere(new Set([edge1]));
    watched.setPolledElsewhere(new Set());
    assert.equal(watched.isLocalComplete, true);
    assert.equal(watched.flags(), 'down');
  });

  it('has the verdict of its group if only this monitor cannot poll it: the group uses the other family', () => {
    const unpollable = new Map([[edge1, 'cannot be polled: it has no IPv4 service address']]);
    const watched = states({ ...elsewhere({ hasIpv4: false }), protocol: 'ipv4forboth', unpollable });
    receive(watched, { ...up, ipv4Available: false, ipv6Available: true });
    assert.equal(watched.flags(), 'up 6');
  });

  for (const [what, before] of [
    ['was ONLINE', elsewhere({ status: 'ONLINE' })],
    ['could not be polled', { ...elsewhere(), unpollable: new Map([[edge1, 'no address']]) }],
  ] as const) {
    it(`counts as polled here only after polls of this monitor, even if it once ${what}`, () => {
      const watched = states(before);
      watched.apply(elsewhere(), 0);
      receive(watched);
      watched.setPolledElsewhere(new Set());
      assert.equal(hasOwnVerdict(watched.of()), false);
      watched.record(failedPoll());
      assert.equal(watched.flags(), 'up 4');
    });
  }
});

describe('a starting monitor that learns of a hold between its polls of both IP families', () => {
  for (const [first, second] of [
    ['ipv4', 'ipv6'],
    ['ipv6', 'ipv4'],
  ] as const) {
    it(`has no verdict of its own until it has polled ${first} again`, () => {
      const protection = { ...NO_PROTECTION, maxHoldMs: 600_000 };
      const watched = states(configOf([monitoredCache({ protection })]));
      watched.record(goodPoll({ family: first, endMs: 1000 }));
      watched.tracked.adoptHold(edge1, { errors: null, count: 3, firstMs: 0, untilMs: 60_000 });
      watched.record(goodPoll({ family: second, endMs: 2000 }));
      assert.equal(hasOwnVerdict(watched.of()), false);
      watched.record(goodPoll({ family: first, endMs: 3000 }));
      assert.equal(hasOwnVerdict(watched.of()), true);
      const { ipv4Available, ipv6Available } = watched.of().state.own ?? up;
      assert.deepEqual([ipv4Available, ipv6Available], [false, false]);
    });
  }
});
