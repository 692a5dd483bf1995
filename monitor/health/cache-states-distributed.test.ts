import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { hasOwnVerdict, isPolledLocally } from './cache-state.ts';
import type { HealthConfig } from './cache-states.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { parseStatusText, statusText } from './status-text.ts';
import {
  configOf,
  failedPoll,
  goodPoll,
  monitoredCache,
  networkInterface,
  sampleOf,
} from './testing/builders.ts';
import { WatchedStates } from './testing/watched-states.ts';
import type { Verdict } from './verdict.ts';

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
  const watched = new WatchedStates();
  watched.apply(config, 0);
  return watched;
}

const receive = (watched: WatchedStates, verdict = up, receivedMs = 9000): void =>
  watched.receive(edge1, { verdict, lastPollMs: 8000, from: 'tm-far', receivedMs });

describe('a cache that another monitor polls', () => {
  it('has the verdict of that monitor, with its source, and counts as known', () => {
    const watched = states(elsewhere());
    assert.equal(watched.isComplete, false);
    receive(watched);
    const { verdict, lastPollMs, source } = watched.of();
    const isLocal = isPolledLocally(watched.of());
    assert.deepEqual({ verdict, lastPollMs, isLocal }, { verdict: up, lastPollMs: 8000, isLocal: false });
    assert.deepEqual(source, { kind: 'received', from: 'tm-far', receivedMs: 9000 });
    assert.equal(watched.isComplete, true);
    assert.deepEqual(watched.polledLocally, []);
  });

  it('keeps the same verdict object while only times change', () => {
    const watched = states(elsewhere());
    receive(watched);
    const { verdict } = watched.of();
    const { verdictRevision } = watched;
    receive(watched, { ...up }, 10_000);
    assert.equal(watched.of().verdict, verdict);
    assert.equal(watched.verdictRevision, verdictRevision);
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
  it('keeps the received verdict until this monitor has polled it', () => {
    const watched = states(elsewhere());
    receive(watched);
    watched.apply(configOf([monitoredCache()]), 0);
    assert.deepEqual(
      [watched.flags(), isPolledLocally(watched.of()), watched.isComplete],
      ['up 4', true, true],
    );
    receive(watched, { ...up, ipv6Available: true });
    assert.equal(watched.flags(), 'up 4 6', 'the previous owner still decides');
    for (let polls = 0; polls < 2; polls++) watched.record(failedPoll());
    assert.equal(watched.of().source?.kind, 'poll');
    receive(watched);
    assert.equal(watched.of().verdict?.ipv4Available, false, 'now this monitor decides');
  });

  it('is not taken down by a failed first poll while others see it up: the network path is new', () => {
    const watched = states(elsewhere());
    receive(watched);
    watched.setPolledElsewhere(new Set());
    watched.record(failedPoll());
    assert.deepEqual([watched.flags(), hasOwnVerdict(watched.of())], ['up 4', false]);
    watched.record(failedPoll());
    assert.deepEqual([watched.flags(), hasOwnVerdict(watched.of())], ['down', true]);
  });

  it('also survives a failed first poll if this monitor owned it earlier while the others were unreachable', () => {
    const watched = states(configOf([monitoredCache()]));
    watched.setPolledElsewhere(new Set([edge1]));
    receive(watched);
    watched.setPolledElsewhere(new Set());
    watched.record(failedPoll());
    assert.deepEqual([watched.flags(), hasOwnVerdict(watched.of())], ['up 4', false]);
  });

  it('is not taken down by a failed first poll before others have answered: this monitor may be busy starting', () => {
    const watched = states(
      configOf([monitoredCache(), monitoredCache({ name: cacheName('edge-2') })], {
        polledElsewhere: new Set([cacheName('edge-2')]),
      }),
    );
    watched.record(failedPoll());
    assert.equal(hasOwnVerdict(watched.of()), false);
    receive(watched);
    assert.equal(watched.flags(), 'up 4');
  });

  it('counts as polled after a failed first poll if others see it down as well', () => {
    const watched = states(elsewhere());
    receive(watched, { ...up, isAvailable: false, ipv4Available: false });
    watched.setPolledElsewhere(new Set());
    watched.record(failedPoll());
    assert.equal(hasOwnVerdict(watched.of()), true);
  });

  for (const [gatedBy, everyMs] of [
    ['health', 2000],
    ['health', 6000],
    ['stat', 6000],
  ] as const) {
    it(`stays down if it is overloaded, even while there is no rate yet: ${gatedBy} polls every ${everyMs} ms`, () => {
      const eth0 = networkInterface({ maxBandwidth: 8_250_000 });
      const watched = states({ ...elsewhere({ monitoredInterfaces: [eth0] }), gatedBy });
      receive(watched, full);
      watched.setPolledElsewhere(new Set());
      for (let ms = 0; ms < 120_000; ms += everyMs) {
        // 9.5 Gbit/s, counted every 5 s.
        const sent = { eth0: 10n ** 12n + BigInt(Math.floor(ms / 5000) * 5000 * 1_187_500) };
        const sample = sampleOf({ sent, refreshMs: 5000 });
        watched.record(goodPoll({ poller: 'health', endMs: ms }, sample));
        if (gatedBy === 'stat') watched.record(goodPoll({ poller: 'stat', endMs: ms + 10 }, sample));
        if (gatedBy === 'stat' && ms > 10_000) watched.markPolled(edge1);
        assert.equal(watched.of().verdict?.isAvailable, false, `after ${ms} ms`);
      }
      assert.equal(watched.of().source?.kind, 'poll');
    });
  }

  it('is up after two good polls if others saw it down for another reason, although there is no rate yet', () => {
    const watched = states(elsewhere({ monitoredInterfaces: [networkInterface()] }));
    receive(watched, {
      ...full,
      cause: parseStatusText(
        'REPORTED - id edge-100gbps-1 url http://bandwidth.test/ fetch error: timed out',
      ),
    });
    watched.setPolledElsewhere(new Set());
    for (const endMs of [6000, 12_000])
      watched.record(goodPoll({ endMs }, sampleOf({ sent: { eth0: 10n ** 12n }, refreshMs: 5000 })));
    assert.equal(watched.of().verdict?.isAvailable, true);
  });

  it('keeps the last verdict of this monitor until the new owner has one', () => {
    const watched = states(configOf([monitoredCache()]));
    watched.record(goodPoll());
    watched.apply(elsewhere(), 0);
    assert.equal(watched.flags(), 'up 4');
    receive(watched, { ...up, isAvailable: false, ipv4Available: false });
    assert.equal(watched.flags(), 'down');
  });

  it('keeps the verdict of the old owner until this monitor has polled it often enough for the gate', () => {
    const watched = states(elsewhere());
    receive(watched);
    watched.setPolledElsewhere(new Set());
    watched.record(goodPoll());
    assert.deepEqual([watched.of().source?.kind, hasOwnVerdict(watched.of())], ['received', false]);
    receive(watched, { ...up, isAvailable: false });
    assert.equal(watched.flags(), 'down 4', 'the old owner sees it fail meanwhile');
    watched.record(goodPoll());
    assert.deepEqual([watched.of().source?.kind, hasOwnVerdict(watched.of())], ['poll', true]);
    assert.equal(watched.flags(), 'up 4');
  });

  it('does not close the gate, and has to be polled again when it comes back', () => {
    const watched = states(configOf([monitoredCache()]));
    watched.record(goodPoll());
    watched.record(goodPoll());
    watched.setPolledElsewhere(new Set([edge1]));
    assert.deepEqual(
      [watched.isComplete, isPolledLocally(watched.of()), hasOwnVerdict(watched.of())],
      [true, false, false],
    );
    watched.record(failedPoll());
    assert.equal(watched.flags(), 'up 4', 'a poll that was in flight is ignored');
    receive(watched);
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

  it('is not taken down by a failed first poll after the last other group is gone', () => {
    const watched = states(elsewhere());
    receive(watched);
    watched.apply(configOf([monitoredCache()]), 0);
    watched.record(failedPoll());
    assert.equal(watched.flags(), 'up 4');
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

  it('is down as soon as health polls fail, even if stat polls open the gate', () => {
    const watched = states({ ...elsewhere(), gatedBy: 'stat' });
    receive(watched);
    watched.setPolledElsewhere(new Set());
    for (let n = 1; n <= 5; n++) watched.record(failedPoll({ endMs: n * 1000 }));
    assert.equal(watched.flags(), 'down');
  });

  it('stays down if it is overloaded, even while its stat polls fail', () => {
    const eth0 = networkInterface({ maxBandwidth: 8_250_000 });
    const watched = states({ ...elsewhere({ monitoredInterfaces: [eth0] }), gatedBy: 'stat' });
    receive(watched, full);
    watched.setPolledElsewhere(new Set());
    for (let ms = 0; ms < 120_000; ms += 2000) {
      const sent = { eth0: 10n ** 12n + BigInt(Math.floor(ms / 5000) * 5000 * 1_187_500) };
      watched.record(goodPoll({ endMs: ms }, sampleOf({ sent, refreshMs: 5000 })));
      if (ms % 6000 === 0) watched.record(failedPoll({ poller: 'stat', endMs: ms }));
      assert.equal(watched.of().verdict?.isAvailable, false, `after ${ms} ms`);
    }
  });
});
