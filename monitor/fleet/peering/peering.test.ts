import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, monitorName } from '../../../common/ids.ts';
import { until } from '../../../common/testing/waiting.ts';
import { legacyModeOf } from '../../testing/links.ts';
import { httpServer } from '../../testing/servers.ts';
import type { PeeringConfig } from './peering.ts';

const configOf = (ports: Readonly<Record<string, number>>, quorumMin = 0): PeeringConfig => ({
  targets: Object.entries(ports).map(([name, port]) => ({
    peer: monitorName(name),
    url: `http://127.0.0.1:${port}`,
  })),
  options: {
    intervalMs: 25,
    timeoutMs: 120_000,
    keepAlive: true,
    accept: 'text/json',
    maxBodyBytes: 100_000,
  },
  pollIntervalMs: 25,
  quorumMin,
});

const edgeUp = '{"caches":{"edge-1":{"isAvailable":true,"ipv4Available":true}}}';

describe('the peers of a monitor', () => {
  it('are waited for until each has been asked once, whatever it answered', async (t) => {
    const good = await httpServer(t, (_request, response) => response.end(edgeUp));
    const bad = await httpServer(t, (_request, response) => response.end('no JSON'));
    const { peering, apply } = legacyModeOf(t);
    assert.equal(peering.waitingReason(), null, 'nobody to wait for');
    apply(configOf({ 'tm-b': good.port, 'tm-c': bad.port }));
    assert.equal(peering.waitingReason(), 'some peers not asked yet: tm-b, tm-c');
    await until('all are asked', () => peering.waitingReason() === null);
    assert.deepEqual(
      peering.states.available.map(({ name }) => name),
      ['tm-b'],
    );
    assert.match(
      peering.states.get(monitorName('tm-c'))?.error ?? '',
      /its answer cannot be read: invalid JSON/,
    );
  });

  it('make no quorum with answers that are too old', async (t) => {
    let isHanging = false;
    let hanging = 0;
    const servers = [1, 2].map(() =>
      httpServer(t, (_request, response) => (isHanging ? hanging++ : response.end(edgeUp))),
    );
    const [b, c] = await Promise.all(servers);
    assert.ok(b !== undefined && c !== undefined);
    const { peering, apply, mode } = legacyModeOf(t);
    apply(configOf({ 'tm-b': b.port, 'tm-c': c.port }, 2));
    assert.match(peering.quorumProblem() ?? '', /^number of peers available \(0\/2\)/);
    await until('both answer', () => peering.quorumProblem() === null);
    isHanging = true;
    await until('both peers hang', () => hanging === 2);
    const changed = t.mock.method(mode.decider, 'peersChanged');
    const [wallMs, monotonicMs] = [Date.now(), performance.now()];
    const expire = t.mock.method(peering.states, 'expire');
    // A method that is mocked twice is not restored.
    const now = t.mock.method(Date, 'now');
    for (const byMs of [-3_600_000, 3_600_000]) {
      now.mock.mockImplementation(() => wallMs + byMs);
      const checks = expire.mock.callCount();
      await until('the ages are checked', () => expire.mock.callCount() > checks);
      assert.equal(peering.quorumProblem(), null, 'setting the wall clock does not age an answer');
    }
    // Twice the interval and the timeout.
    t.mock.method(performance, 'now', () => monotonicMs + 2 * 120_025);
    await until('the answers expire', () => peering.states.available.length === 0);
    assert.match(peering.quorumProblem() ?? '', /^number of peers available \(0\/2\)/);
    assert.deepEqual(
      changed.mock.calls.flatMap(({ arguments: [{ caches }] }) => caches),
      ['edge-1'],
      'and the caches are combined again without them',
    );
    assert.deepEqual(peering.states.opinions(cacheName('edge-1')), []);
  });

  it('are reported as failed if they answer but have stopped polling', async (t) => {
    const polledOnce = edgeUp.replace('"isAvailable"', '"lastPoll":"2026-12-24T00:00:00Z","isAvailable"');
    const server = await httpServer(t, (_request, response) => response.end(polledOnce));
    const { peering, apply } = legacyModeOf(t);
    apply(configOf({ 'tm-b': server.port }));
    await until('an answer', () => peering.states.available.length === 1);
    const monotonicMs = performance.now();
    t.mock.method(performance, 'now', () => monotonicMs + 61_000);
    await until('a failure', () =>
      /no new poll of a cache for 6\d s/.test(`${peering.states.sorted[0]?.error}`),
    );
  });

  it('are a quorum as soon as they answer, even if it was checked before there was a config', async (t) => {
    const server = await httpServer(t, (_request, response) => response.end(edgeUp));
    const { peering, apply } = legacyModeOf(t);
    assert.equal(peering.quorumProblem(), null);
    const { options, ...config } = configOf({ 'tm-b': server.port, 'tm-c': server.port }, 2);
    apply({ ...config, options: { ...options, intervalMs: 500 } });
    assert.match(peering.quorumProblem() ?? '', /^number of peers available \(0\/2\)/);
    await until('both answer', () => peering.states.available.length === 2);
    assert.equal(peering.quorumProblem(), null);
  });

  it('keep their quorum while a new one was not asked yet, and lose it when that one fails', async (t) => {
    const server = await httpServer(t, (_request, response) => response.end(edgeUp));
    const bad = await httpServer(t, (_request, response) => response.end('no JSON'));
    const { peering, apply } = legacyModeOf(t);
    apply(configOf({ 'tm-b': server.port, 'tm-c': server.port }, 2));
    await until('both answer', () => peering.quorumProblem() === null);
    apply(configOf({ 'tm-b': server.port, 'tm-d': server.port }, 2));
    assert.equal(peering.quorumProblem(), null);
    await until('the new one answers', () => peering.waitingReason() === null);
    assert.equal(peering.quorumProblem(), null);
    apply(configOf({ 'tm-b': server.port, 'tm-e': bad.port }, 2));
    await until('the next one is asked', () => peering.waitingReason() === null);
    assert.match(peering.quorumProblem() ?? '', /^number of peers available \(1\/2\)/);
  });

  it('that the config removes do not count, and are not asked', async (t) => {
    const server = await httpServer(t, (_request, response) => response.end(edgeUp));
    const { peering, apply, events } = legacyModeOf(t);
    apply(configOf({ 'tm-b': server.port, 'tm-c': server.port }, 1));
    await until('both answer', () => peering.states.available.length === 2);
    apply(configOf({ 'tm-c': server.port }, 1));
    assert.deepEqual(
      peering.states.available.map(({ name }) => name),
      ['tm-c'],
    );
    assert.equal(peering.quorumProblem(), null, 'one peer is no quorum matter');
    assert.deepEqual(
      events.map(({ description }) => description),
      ['Peer is reachable', 'Peer is reachable'],
    );
    await until('one connection is left', () => server.open() === 1);
  });
});
