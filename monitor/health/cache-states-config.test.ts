import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import type { ServerStatus } from '../../common/snapshot/monitoring.ts';
import { hasOwnVerdict } from './cache-state.ts';
import { statusText } from './status-text.ts';
import { configOf, failedPoll, goodPoll, monitoredCache, networkInterface } from './testing/builders.ts';
import { NOW, statesOf, upStates } from './testing/watched-states.ts';

const noUrl = 'cannot be polled: its profile "EDGE1" has no health.polling.url';

describe('a new config', () => {
  it('adds new caches as not polled', () => {
    const states = statesOf(monitoredCache());
    const { verdict, lastPollMs } = states.of();
    const polled = hasOwnVerdict(states.of());
    assert.deepEqual({ verdict, lastPollMs, polled }, { verdict: null, lastPollMs: null, polled: false });
  });

  it('sorts caches by name', () => {
    const names = ['b', 'a', 'C', 'a-1'].map((name) => monitoredCache({ name }));
    assert.deepEqual(
      statesOf(...names).sorted.map((state) => state.monitored.name),
      ['C', 'a', 'a-1', 'b'],
    );
  });

  it('keeps the state of a cache that stays, and applies the new config to it', () => {
    const states = upStates();
    const { verdict, lastPollMs } = states.of();
    const { vitals } = states.of().polls.health;
    states.apply(configOf([monitoredCache({ type: 'MID' })]), NOW);
    assert.equal(states.of().verdict, verdict);
    assert.equal(states.of().polls.health.vitals, vitals);
    assert.equal(states.of().lastPollMs, lastPollMs);
    assert.equal(states.of().monitored.type, 'MID');
    assert.deepEqual(states.drainEvents(), []);
  });

  it('drops a cache that is gone, and has no verdict on it when it is back', () => {
    const states = upStates();
    states.apply(configOf([]), NOW);
    assert.equal(states.get(cacheName('edge-1')), undefined);
    assert.deepEqual(states.sorted, []);
    states.apply(configOf([monitoredCache()]), NOW);
    assert.equal(states.of().verdict, null);
    assert.equal(states.isComplete, false);
  });

  for (const status of ['OFFLINE', 'invalid'] satisfies ServerStatus[]) {
    it(`drops a cache that is ${status}`, () => {
      const states = upStates();
      states.apply(configOf([monitoredCache({ status })]), NOW);
      assert.deepEqual(states.sorted, []);
      assert.equal(states.isComplete, true);
    });
  }

  it('sets ONLINE caches as configured, without an event', () => {
    const states = statesOf(monitoredCache({ status: 'ONLINE', hasIpv6: false }));
    assert.equal(states.flags(), 'up 4');
    assert.equal(statusText(states.of().verdict), '');
    assert.equal(states.of().lastPollMs, null);
    states.apply(configOf([monitoredCache({ status: 'ONLINE' })]), NOW);
    assert.equal(states.flags(), 'up 4 6');
    assert.deepEqual(states.drainEvents(), []);
  });

  it('marks a down cache as up when it becomes ONLINE', () => {
    const states = statesOf(monitoredCache());
    states.record(failedPoll());
    states.apply(configOf([monitoredCache({ status: 'ONLINE' })]), NOW);
    assert.equal(states.flags(), 'up 4 6');
    assert.equal(states.of().lastPollMs, null);
  });

  it('computes no rate over a time without polls', () => {
    for (const changes of [{ status: 'ONLINE' }, {}] as const) {
      const states = upStates();
      const unpollable = { 'edge-1': noUrl };
      states.apply(configOf([monitoredCache(changes)], 'status' in changes ? {} : { unpollable }), NOW);
      assert.equal(states.of().polls.health.vitals, null);
    }
  });

  it('keeps a cache up after a change from ONLINE to REPORTED, until it is polled', () => {
    const states = statesOf(monitoredCache({ status: 'ONLINE', hasIpv6: false }));
    states.apply(configOf([monitoredCache({ hasIpv6: false })]), NOW);
    assert.equal(states.flags(), 'up 4');
    assert.equal(states.isComplete, true);
    states.record(failedPoll());
    assert.equal(states.flags(), 'down');
    assert.deepEqual(states.drainEvents(), ['edge-1: Protocol (IPv4) REPORTED - timed out (health) ']);
  });

  it('marks a cache down as soon as it becomes ADMIN_DOWN, with an event', () => {
    const states = upStates();
    const { lastPollMs } = states.of();
    states.apply(configOf([monitoredCache({ status: 'ADMIN_DOWN' })]), NOW);
    assert.equal(states.flags(), 'down');
    assert.equal(states.of().lastPollMs, lastPollMs);
    const [event] = states.events;
    assert.deepEqual(event, {
      timeMs: NOW,
      description: 'Protocol (IPv4) ADMIN_DOWN - available (health) ',
      cause: { kind: 'out-of-service', status: 'ADMIN_DOWN', isAnswering: true, interfaces: [] },
      name: 'edge-1',
      type: 'EDGE',
      isAvailable: false,
      ipv4Available: false,
      ipv6Available: false,
    });
    for (const family of ['ipv4', 'ipv6'] as const) {
      states.record(goodPoll({ family }));
      assert.equal(states.flags(), 'down');
    }
    assert.equal(states.events.length, 1);
  });

  it('marks an ONLINE cache down as soon as it becomes ADMIN_DOWN', () => {
    const states = statesOf(monitoredCache({ status: 'ONLINE', hasIpv4: false }));
    states.apply(configOf([monitoredCache({ status: 'ADMIN_DOWN', hasIpv4: false })]), NOW);
    assert.equal(states.flags(), 'down');
    assert.deepEqual(states.drainEvents(), ['edge-1: Protocol (IPv6) ADMIN_DOWN - available (health) ']);
  });

  it('has no event for an ADMIN_DOWN cache that was down or is new', () => {
    const states = statesOf(monitoredCache());
    states.record(failedPoll());
    states.apply(
      configOf(['edge-1', 'new'].map((name) => monitoredCache({ name, status: 'ADMIN_DOWN' }))),
      NOW,
    );
    assert.equal(statusText(states.of().verdict), 'REPORTED - timed out');
    assert.equal(states.of('new').verdict, null);
    assert.deepEqual(states.drainEvents(), []);
  });

  it('lets a cache that leaves ADMIN_DOWN come up with its next good poll', () => {
    const states = statesOf(monitoredCache({ status: 'ADMIN_DOWN' }));
    states.record(goodPoll());
    states.apply(configOf([monitoredCache()]), NOW);
    assert.equal(states.flags(), 'down');
    states.record(goodPoll());
    assert.equal(states.flags(), 'up 4');
  });

  it('marks a cache down when it becomes unpollable, with the reason and an event', () => {
    const states = upStates();
    const monitoredInterfaces = [networkInterface()];
    states.apply(
      configOf([monitoredCache({ monitoredInterfaces })], { unpollable: { 'edge-1': noUrl } }),
      NOW,
    );
    assert.equal(states.flags(), 'down');
    assert.equal(states.of().lastPollMs, null);
    const status = `REPORTED - ${noUrl}; eth0: not found in polled data`;
    assert.equal(statusText(states.of().verdict), status);
    assert.deepEqual(states.drainEvents(), [`edge-1: Protocol (IPv4) ${status} (health) `]);
    states.apply(configOf([monitoredCache()], { unpollable: { 'edge-1': noUrl } }), NOW);
    assert.deepEqual(states.drainEvents(), []);
  });

  it('lets a cache that becomes pollable come up with its next good poll', () => {
    const states = upStates();
    states.apply(configOf([monitoredCache()], { unpollable: { 'edge-1': noUrl } }), NOW);
    states.apply(configOf([monitoredCache()]), NOW);
    assert.equal(states.flags(), 'down');
    states.record(goodPoll());
    assert.equal(states.flags(), 'up 4');
  });
});
