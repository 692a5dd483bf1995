import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { cacheName, deliveryServiceId } from '../../common/ids.ts';
import type { HealthProtocol } from '../config/settings.ts';
import { DeliveryServiceStates } from '../health/delivery-service-states.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { statusText } from '../health/status-text.ts';
import { configOf, failedPoll, goodPoll, monitoredCache, serviceIds } from '../health/testing/builders.ts';
import { DOWN } from '../health/verdict.ts';
import { TestStates } from '../testing/test-states.ts';
import { combine } from './combine.ts';
import type { CombinedStates } from './combined-states.ts';
import type { PeerVerdict } from './peer-answer.ts';
import type { PeerStates, PolledPeer } from './peer-states.ts';
import { answered, answerOf, failed } from './testing/answers.ts';

/** Wires up everything that decides availability, from polls to the combined states. */
class TestMonitor {
  readonly events: AvailabilityEvent[] = [];
  /** Whether the cache was disputed, for each change that the history gets. */
  readonly disputes: boolean[] = [];
  readonly peers: PeerStates<string>;
  readonly local: TestStates;
  readonly combined: CombinedStates;

  constructor(isDistributed = false) {
    const onEvent = (event: AvailabilityEvent): void => void this.events.push(event);
    this.local = new TestStates(isDistributed ? 'groups' : 'legacy', {
      deliveryServices: new DeliveryServiceStates(onEvent),
      onEvent,
      onChange: ({ isDisputed }) => this.disputes.push(isDisputed),
    });
    this.peers = this.local.peers;
    this.combined = this.local.combined;
  }

  apply(
    monitoredCaches: readonly MonitoredCache[],
    names: readonly string[],
    protocol: HealthProtocol = 'optimistic',
  ): void {
    const config = configOf(monitoredCaches, { deliveryServices: serviceIds('demo') });
    this.peers.apply(names, 5000);
    this.local.apply(config, 0, protocol);
  }

  peer(result: PolledPeer<string>): void {
    this.local.hear(result);
  }

  flags(name = 'edge-1'): string {
    const { isAvailable, ipv4Available, ipv6Available } = this.combined.get(cacheName(name))?.served ?? {};
    return `${isAvailable ? 'up' : 'down'}${ipv4Available ? ' 4' : ''}${ipv6Available ? ' 6' : ''}`;
  }

  /** Returns the override events since the last call. */
  overrides(): string[] {
    return this.events
      .splice(0)
      .filter(({ description }) => description.startsWith('Health protocol override'))
      .map(
        ({ name, description }) =>
          `${name}: ${description.replace('Health protocol override condition ', '')}`,
      );
  }
}

const edge = (name = 'edge-1', changes: Partial<Omit<MonitoredCache, 'name'>> = {}): MonitoredCache =>
  monitoredCache({ name, hasIpv6: false, deliveryServices: serviceIds('demo'), ...changes });

function withPeer(protocol: HealthProtocol = 'optimistic', isDistributed = false): TestMonitor {
  const monitor = new TestMonitor(isDistributed);
  monitor.apply([edge('edge-1'), edge('edge-2')], ['tm-b', 'tm-c'], protocol);
  for (const cache of ['edge-1', 'edge-2']) monitor.local.record(goodPoll({ cache }));
  return monitor;
}

describe('a cache that fails here', () => {
  it('stays up while a peer sees it up, and each change of that has one event', () => {
    const monitor = withPeer();
    monitor.peer(answered('tm-b', answerOf({ 'edge-1': 'up 4' })));
    assert.deepEqual(monitor.overrides(), [], 'healthy here: no override (D49)');
    monitor.local.record(failedPoll());
    assert.equal(monitor.flags(), 'up 4');
    assert.deepEqual(monitor.overrides(), ['edge-1: detected; healthy on (at least) tm-b']);
    monitor.peer(answered('tm-c', answerOf({ 'edge-1': 'up 4' })));
    monitor.local.record(failedPoll({}, 'another reason'));
    assert.deepEqual(monitor.overrides(), []);
    const { served: verdict } = monitor.combined.get(cacheName('edge-1')) ?? {};
    assert.match(statusText(verdict), /another reason/, 'the text is the local one');
    monitor.local.record(goodPoll());
    assert.deepEqual(monitor.overrides(), ['edge-1: cleared; healthy locally']);
  });

  it('is reported healthy only on the peers that know it, while another has an older snapshot', () => {
    const monitor = withPeer();
    monitor.peer(answered('tm-b', answerOf({ 'edge-2': 'up 4' })));
    monitor.peer(answered('tm-c', answerOf({ 'edge-1': 'up 4' })));
    monitor.local.record(failedPoll());
    assert.deepEqual(monitor.overrides(), ['edge-1: detected; healthy on (at least) tm-c']);
  });

  it('has a single event if no peer sees it up', () => {
    const monitor = withPeer();
    monitor.events.length = 0;
    monitor.local.record(failedPoll());
    assert.equal(monitor.events.filter(({ name }) => name === 'edge-1').length, 1);
  });

  it('goes down when its last peer sees it down', () => {
    const monitor = withPeer();
    for (const peer of ['tm-b', 'tm-c']) monitor.peer(answered(peer, answerOf({ 'edge-1': 'up 4' })));
    monitor.local.record(failedPoll());
    assert.deepEqual(monitor.overrides(), ['edge-1: detected; healthy on (at least) tm-b, tm-c']);
    monitor.peer(answered('tm-b', answerOf({ 'edge-1': 'down' })));
    assert.equal(monitor.flags(), 'up 4');
    monitor.peer(answered('tm-c', answerOf({ 'edge-1': 'down' })));
    assert.equal(monitor.flags(), 'down');
    assert.deepEqual(monitor.overrides(), ['edge-1: irrelevant; not online on any peers']);
  });

  it('goes down when its peers are gone, by failure, age or config', () => {
    const gone: readonly ((monitor: TestMonitor) => void)[] = [
      (monitor) => monitor.peer(failed('tm-b')),
      (monitor) => monitor.local.rule.peersChanged(monitor.peers.expire(5000, 5000), 5000),
      (monitor) => monitor.apply([edge('edge-1'), edge('edge-2')], ['tm-c']),
    ];
    for (const leave of gone) {
      const monitor = withPeer();
      monitor.peer(answered('tm-b', answerOf({ 'edge-1': 'up 4' })));
      monitor.local.record(failedPoll());
      monitor.overrides();
      leave(monitor);
      assert.equal(monitor.flags(), 'down');
      assert.deepEqual(monitor.overrides(), ['edge-1: irrelevant; no peers online']);
    }
  });

  it('keeps its delivery service up', () => {
    const monitor = withPeer();
    monitor.peer(answered('tm-b', answerOf({ 'edge-1': 'up 4' })));
    const isUp = (): boolean => monitor.combined.localServices.isAvailable(deliveryServiceId('demo'));
    for (const cache of ['edge-1', 'edge-2']) monitor.local.record(failedPoll({ cache }));
    assert.equal(isUp(), true);
    monitor.peer(failed('tm-b'));
    assert.equal(isUp(), false);
  });
});

describe('the `since` of a cache', () => {
  const since = (monitor: TestMonitor) => monitor.combined.get(cacheName('edge-1'))?.since;

  it('is the time of the last change in its published availability', () => {
    const monitor = withPeer();
    monitor.peer(answered('tm-b', answerOf({ 'edge-1': 'up 4' })));
    monitor.local.record(failedPoll({ endMs: 3000 }));
    assert.equal(since(monitor)?.isLonger, true, 'a peer keeps it up');
    monitor.local.rule.peersChanged(monitor.peers.expire(5000, 5000), 5000);
    assert.deepEqual(since(monitor), { timeMs: 5000, isLonger: false });
    monitor.local.record(failedPoll({ endMs: 6000 }, 'another reason'));
    assert.equal(since(monitor)?.timeMs, 5000);
    monitor.local.record(goodPoll({ endMs: 7000 }));
    assert.deepEqual(since(monitor), { timeMs: 7000, isLonger: false });
  });

  it('may be earlier than the first verdict of this monitor', () => {
    const monitor = new TestMonitor();
    monitor.apply([edge()], []);
    assert.equal(since(monitor), null);
    monitor.local.record(failedPoll({ endMs: 2000 }));
    assert.deepEqual(since(monitor), { timeMs: 2000, isLonger: true });
  });
});

describe('a cache', () => {
  it('that Traffic Ops took out of service is down, whatever peers still report', () => {
    const monitor = withPeer();
    monitor.peer(answered('tm-b', answerOf({ 'edge-1': 'up 4', 'edge-2': 'up 4' })));
    monitor.apply([edge('edge-1', { status: 'ADMIN_DOWN' }), edge('edge-2')], ['tm-b']);
    assert.deepEqual([monitor.flags('edge-1'), monitor.flags('edge-2')], ['down', 'up 4']);
    assert.deepEqual(monitor.overrides(), []);
  });

  it('that only a peer sees down stays up, but its history shows the dispute', () => {
    const monitor = withPeer();
    monitor.disputes.length = 0;
    for (const flags of ['down', 'up 4']) monitor.peer(answered('tm-b', answerOf({ 'edge-1': flags })));
    assert.deepEqual(monitor.disputes, [true, false]);
  });

  it('that is ONLINE is up, whatever peers report', () => {
    const monitor = withPeer('pessimistic');
    monitor.peer(answered('tm-b', answerOf({ 'edge-1': 'down' })));
    monitor.apply([edge('edge-1', { status: 'ONLINE' })], ['tm-b'], 'pessimistic');
    assert.equal(monitor.flags(), 'up 4');
  });

  it('that is new is up as soon as a peer knows it, without an override event', () => {
    const monitor = new TestMonitor();
    monitor.apply([edge('edge-1')], ['tm-b']);
    monitor.peer(answered('tm-b', answerOf({ 'edge-1': 'up 4', 'edge-9': 'up 4' })));
    assert.equal(monitor.flags(), 'up 4');
    assert.deepEqual(monitor.overrides(), []);
    monitor.local.record(failedPoll());
    assert.deepEqual(monitor.overrides(), ['edge-1: detected; healthy on (at least) tm-b']);
  });
});

describe('the pessimistic protocol', () => {
  it('takes a cache down that any peer sees down, with an event', () => {
    const monitor = withPeer('pessimistic');
    monitor.peer(answered('tm-b', answerOf({ 'edge-1': 'up 4' })));
    assert.equal(monitor.flags(), 'up 4');
    monitor.peer(answered('tm-c', answerOf({ 'edge-1': 'down' })));
    assert.equal(monitor.flags(), 'down');
    assert.deepEqual(monitor.overrides(), ['edge-1: detected; unhealthy on (at least) tm-c']);
    monitor.peer(answered('tm-c', answerOf({ 'edge-1': 'up 4' })));
    assert.deepEqual(monitor.overrides(), ['edge-1: irrelevant; online on all peers']);
    monitor.peer(answered('tm-c', answerOf({ 'edge-1': 'down' })));
    monitor.local.record(failedPoll());
    assert.deepEqual(monitor.overrides().at(-1), 'edge-1: cleared; unhealthy locally');
  });

  it('gives the current reason of the peer that sees the cache down', () => {
    const monitor = withPeer('pessimistic');
    const status = (): string | undefined => statusText(monitor.combined.get(cacheName('edge-1'))?.served);
    for (const reason of ['loadavg too high', 'connection refused']) {
      monitor.peer(answered('tm-c', answerOf({ 'edge-1': `down: REPORTED - ${reason}` })));
      assert.equal(status(), `REPORTED - ${reason}; reported by tm-c`);
    }
    assert.equal(monitor.overrides().length, 1, 'a new reason causes no event');
    monitor.peer(failed('tm-c'));
    assert.equal(status(), 'REPORTED - available');
  });
});

describe('a delivery service', () => {
  const demo = deliveryServiceId('demo');

  it('is up if it is up here or at an available peer', () => {
    const monitor = withPeer();
    for (const cache of ['edge-1', 'edge-2']) monitor.local.record(failedPoll({ cache }));
    const before = monitor.combined.revision;
    monitor.peer(answered('tm-b', answerOf({}, { demo: true, gone: true })));
    assert.equal(monitor.combined.deliveryServices.isAvailable(demo), true);
    assert.notEqual(monitor.combined.revision, before);
    assert.deepEqual(monitor.combined.deliveryServices.sorted, ['demo'], 'only those of the config');
    assert.equal(monitor.combined.localServices.isAvailable(demo), false);
    monitor.peer(failed('tm-b'));
    assert.equal(monitor.combined.deliveryServices.isAvailable(demo), false);
  });

  it('is down pessimistically if a peer that knows it reports it down', () => {
    const monitor = withPeer('pessimistic');
    monitor.peer(answered('tm-b', answerOf({}, {})));
    assert.equal(monitor.combined.deliveryServices.isAvailable(demo), true);
    monitor.peer(answered('tm-b', answerOf({}, { demo: false })));
    assert.equal(monitor.combined.deliveryServices.isAvailable(demo), false);
  });

  it('is down pessimistically if its caches fail here, although a peer reports it up', () => {
    const monitor = withPeer('pessimistic');
    monitor.peer(answered('tm-b', answerOf({}, { demo: true })));
    for (const cache of ['edge-1', 'edge-2']) monitor.local.record(failedPoll({ cache }));
    assert.equal(monitor.combined.deliveryServices.isAvailable(demo), false);
  });

  it('stays up pessimistically if a peer reports all services as down, but not the caches: it has no stat polls', () => {
    const monitor = withPeer('pessimistic');
    const up = { 'edge-1': 'up 4', 'edge-2': 'up 4' };
    monitor.peer(answered('tm-b', answerOf(up, { demo: false, other: false })));
    assert.equal(monitor.combined.deliveryServices.isAvailable(demo), true);
    monitor.peer(answered('tm-b', answerOf(up, { demo: false, other: true })));
    assert.equal(monitor.combined.deliveryServices.isAvailable(demo), false);
  });

  it('is decided by each member of a group alone: one that starts does not know the caches of other groups', () => {
    const monitor = withPeer('pessimistic', true);
    monitor.peer(answered('tm-b', answerOf({ 'edge-1': 'up 4' }, { demo: false, other: true })));
    assert.equal(monitor.combined.deliveryServices.isAvailable(demo), true);
    monitor.peer(answered('tm-b', answerOf({ 'edge-1': 'up 4' }, { demo: true })));
    for (const { monitored } of monitor.local.sorted)
      monitor.local.receive(monitored.name, { verdict: DOWN, from: 'tm-b', lastPollMs: 0, receivedMs: 0 });
    assert.equal(monitor.combined.deliveryServices.isAvailable(demo), false);
  });
});

const caches = ['edge-1', 'edge-2', 'edge-3'] as const;
const peerNames = ['tm-b', 'tm-c'] as const;
const flags = fc.constantFrom('up 4', 'up 6', 'up 4 6', 'down', 'down 4', 'down: REPORTED - gone');
const step = fc.oneof(
  fc.record({ poll: fc.constantFrom(...caches), isGood: fc.boolean() }),
  fc.record({
    peer: fc.constantFrom(...peerNames),
    answer: fc.option(fc.dictionary(fc.constantFrom(...caches), flags)),
  }),
  fc.record({
    statuses: fc.tuple(...caches.map(() => fc.constantFrom('REPORTED', 'ADMIN_DOWN', 'ONLINE', 'OFFLINE'))),
    names: fc.subarray([...peerNames]),
    protocol: fc.constantFrom<HealthProtocol>('optimistic', 'pessimistic'),
  }),
);

it('after any history, the combined states are the same as if computed from scratch', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (history) => {
      const monitor = new TestMonitor();
      let protocol: HealthProtocol = 'optimistic';
      for (const one of history) {
        if ('poll' in one) monitor.local.record((one.isGood ? goodPoll : failedPoll)({ cache: one.poll }));
        else if ('peer' in one)
          monitor.peer(one.answer === null ? failed(one.peer) : answered(one.peer, answerOf(one.answer)));
        else {
          protocol = one.protocol;
          const monitoredCaches = caches.map((name, at) =>
            edge(name, { status: one.statuses[at] as 'REPORTED' }),
          );
          monitor.apply(monitoredCaches, one.names, protocol);
        }
        let anyUp = false;
        for (const state of monitor.local.sorted) {
          const { name, status } = state.monitored;
          const opinions = status === 'REPORTED' ? monitor.peers.opinions(name) : [];
          const { served: verdict, isOverridden } = monitor.combined.get(name) ?? {};
          const reporterOf = (opinion: PeerVerdict): string | null => monitor.peers.reporterOf(name, opinion);
          assert.deepEqual(verdict, combine(state.verdict, opinions, protocol, reporterOf), name);
          const overruled =
            state.verdict !== null && state.verdict.isAvailable !== (verdict?.isAvailable ?? false);
          assert.equal(isOverridden, overruled);
          anyUp ||= verdict?.isAvailable ?? false;
        }
        assert.equal(monitor.combined.localServices.isAvailable(deliveryServiceId('demo')), anyUp);
      }
    }),
    { numRuns: 400 },
  );
});
