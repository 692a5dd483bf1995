import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { PathTime } from '../../common/path-time.ts';
import { until } from '../../common/testing/waiting.ts';
import { CacheFarm } from '../../sim/cache-farm.ts';
import type { CacheState } from '../../sim/simulated-cache.ts';
import type { MonitorSettings } from '../config/settings.ts';
import { CacheConnection } from '../poll/cache-connection.ts';
import { secondOpinionReply } from '../serve/fleet/second-opinion.ts';
import { parseQuery } from '../serve/http/url.ts';
import {
  cacheServer,
  networkInterface,
  profile,
  settings,
  snapshotOf,
  statesOf,
} from '../testing/configs.ts';
import { httpServer } from '../testing/servers.ts';
import { type ExtraPoll, ExtraPolls } from './extra-polls.ts';
import type { ExtraPollResult } from './verdicts/messages.ts';

const edge1 = cacheName('edge-1');
const ADDRESS = '127.0.0.1';
const LONG_MS = 60_000;

/** A monitor that polls nothing itself, and a cache that others ask about. */
async function extraPollsOf(t: TestContext, state: Partial<CacheState> = {}) {
  const farm = await CacheFarm.start();
  t.after(() => farm.close());
  const described = { name: edge1, fqdn: 'edge-1.cdn.test', address: ADDRESS, format: 'astats' } as const;
  const port = await farm.add(
    { ...described, interfaceName: 'bond0', remapHosts: [] },
    { ownPort: true, state },
  );
  return { farm, ...extraPollsAt(t, port) };
}

function extraPollsAt(t: TestContext, port: number, connectionTimeoutMs = LONG_MS, isFar = false) {
  const parts = {
    caches: [cacheServer(edge1, { port, interfaces: [networkInterface([`${ADDRESS}/32`])] })],
    profiles: [
      profile({
        connectionTimeoutMs,
        thresholds: [
          { stat: 'loadavg', comparator: '<', value: 25 },
          { stat: 'availableBandwidthInKbps', comparator: '>', value: 1000 },
        ],
      }),
    ],
  };
  const states = statesOf(parts);
  const network = { cutOffReason: null as string | null };
  const extraPolls = new ExtraPolls({
    userAgent: 'traffic_monitor/1.2.3',
    mode: Object.assign(network, { decider: { pathTo: () => new PathTime() } }),
    onFault: (error) => assert.fail(String(error)),
    states: {
      get: (cache) => {
        const monitored = states.get(cache)?.monitored;
        return monitored && { monitored: isFar ? { ...monitored, isFar } : monitored };
      },
    },
  });
  t.after(() => extraPolls.stop());
  const apply = (changes: Partial<MonitorSettings> = {}): void =>
    extraPolls.apply({ monitoring: snapshotOf(parts).monitoring, settings: settings({}, changes).monitor });
  apply();
  const send = (changes: Partial<ExtraPoll> = {}): Promise<ExtraPollResult | null> =>
    new Promise((resolve) =>
      extraPolls.send({ cache: edge1, family: 'ipv4', isProbe: false, ...changes }, resolve),
    );
  return { extraPolls, network, apply, send };
}

describe('a poll for another group', { concurrency: true }, () => {
  const healthy = { isReached: true, isHealthy: true, reason: 'available' };
  const found: readonly [what: string, state: Partial<CacheState>, isReached: boolean, reason: RegExp][] = [
    ['an overloaded cache', { loadAverage: 60 }, true, /^loadavg too high \(60\.00 > 25\.00\)$/],
    ['a cache that asks not to be used', { notAvailable: true }, true, /^system\.notAvailable == true$/],
    ['a cache that answers with an error', { httpStatus: 500 }, true, /^bad HTTP status: 500$/],
    ['a dead cache', { behaviour: { kind: 'reset' } }, false, /connection reset by peer$/],
  ];
  for (const [what, state, isReached, reason] of found) {
    it(`finds ${what}`, async (t) => {
      const { extraPolls } = await extraPollsOf(t, state);
      const { reason: text, ...flags } = await asked(extraPolls.poll(edge1, 'ipv4', LONG_MS));
      assert.deepEqual(flags, { isReached, isHealthy: false });
      assert.match(text, reason);
    });
  }

  it('is not cut short by one monitor that hardly waits: others may wait for it too', async (t) => {
    const { extraPolls, farm } = await extraPollsOf(t, { latencyMs: 20 });
    const both = [extraPolls.poll(edge1, 'ipv4', 1), extraPolls.poll(edge1, 'ipv4', LONG_MS)];
    assert.deepEqual(await Promise.all(both.map(asked)), [healthy, healthy]);
    assert.equal(farm.cache(edge1).healthPolls, 1);
  });

  it('is made once for all that ask at the same time, and again for those that ask later', async (t) => {
    const { extraPolls, farm } = await extraPollsOf(t);
    const both = [extraPolls.poll(edge1, 'ipv4', LONG_MS), extraPolls.poll(edge1, 'ipv4', LONG_MS)];
    assert.deepEqual(await Promise.all(both.map(asked)), [healthy, healthy]);
    assert.equal(farm.cache(edge1).healthPolls, 1);
    await until('it is polled again', async () => {
      await asked(extraPolls.poll(edge1, 'ipv4', LONG_MS));
      return farm.cache(edge1).healthPolls === 2;
    });
    assert.equal(extraPolls.total, 2);
  });

  it('uses the newest config once a running poll has ended', async (t) => {
    const { extraPolls, apply } = await extraPollsOf(t);
    const running = extraPolls.poll(edge1, 'ipv4', LONG_MS);
    apply({ maxBodyBytes: 1 });
    const both = [running, extraPolls.poll(edge1, 'ipv4', LONG_MS)];
    assert.deepEqual(await Promise.all(both.map(asked)), [healthy, healthy]);
    assert.equal((await asked(extraPolls.poll(edge1, 'ipv4', LONG_MS))).isHealthy, false);
  });

  it('measures the bandwidth from one poll to the next', async (t) => {
    const { extraPolls } = await extraPollsOf(t, { kbps: 19_999_900, speedMbps: 20_000 });
    assert.deepEqual(await asked(extraPolls.poll(edge1, 'ipv4', LONG_MS)), healthy);
    await until('its bandwidth is known', async () => {
      const { isHealthy, reason } = await asked(extraPolls.poll(edge1, 'ipv4', LONG_MS));
      return !isHealthy && reason.startsWith('availableBandwidthInKbps too low');
    });
  });

  it('is refused for caches that this monitor cannot judge', async (t) => {
    const { extraPolls, network } = await extraPollsOf(t);
    assert.equal(extraPolls.poll(cacheName('edge-9'), 'ipv4', LONG_MS), 'no cache is called "edge-9"');
    assert.match(String(extraPolls.poll(edge1, 'ipv6', LONG_MS)), /does not poll cache "edge-1" over ipv6/);
    network.cutOffReason = 'this monitor is cut off from the caches';
    assert.match(String(extraPolls.poll(edge1, 'ipv4', LONG_MS)), /cut off from the caches/);
  });
});

describe('a second opinion or a probe', { concurrency: true }, () => {
  it('returns the measurements, and only a second opinion is counted', async (t) => {
    const { extraPolls, send } = await extraPollsOf(t, { loadAverage: 60 });
    for (const isProbe of [false, true]) {
      const { evaluation, response } = (await send({ isProbe })) ?? assert.fail();
      assert.ok(evaluation.kind === 'vitals');
      assert.deepEqual([evaluation.vitals.loadAverage, response, extraPolls.total], [60, 'some', 1]);
    }
  });

  it('counts an HTTP error as a response', async (t) => {
    const { send } = await extraPollsOf(t, { httpStatus: 500 });
    const { evaluation, response } = (await send()) ?? assert.fail();
    assert.ok(evaluation.kind === 'error');
    assert.match(evaluation.reason, /^id edge-1 url \S+ fetch error: bad HTTP status: 500$/);
    assert.equal(response, 'some');
  });

  for (const [what, isProbe, retries] of [
    ['retries a second opinion once', false, 1],
    ['does not retry a first probe', true, 0],
  ] as const) {
    it(`${what} if the cache is silent`, async (t) => {
      const { port } = await httpServer(t, () => {});
      const onRetry = t.mock.fn();
      const result = await extraPollsAt(t, port, 100).send({ isProbe, onRetry });
      assert.deepEqual(
        [result?.evaluation.kind, result?.response, onRetry.mock.callCount()],
        ['error', 'none', retries],
      );
    });
  }

  it('keeps the connection of a second opinion, and opens a new one for each probe', async (t) => {
    const system = {
      'inf.name': 'bond0',
      'proc.net.dev': 'bond0:1 1 0 0 0 0 0 0 1',
      'proc.loadavg': '0.30 0.12 0.21 8/863 1421',
    };
    const server = await httpServer(t, (_request, response) => response.end(JSON.stringify({ system })));
    const { send } = extraPollsAt(t, server.port);
    const connections: number[] = [];
    for (const isProbe of [false, false, true, true, false]) {
      assert.equal((await send({ isProbe }))?.evaluation.kind, 'vitals');
      connections.push(server.connections());
    }
    assert.deepEqual(connections, [1, 1, 2, 3, 3]);
  });

  it('shares a running poll, but never a finished one', async (t) => {
    const { farm, send } = await extraPollsOf(t);
    const [first, second] = await Promise.all([send(), send()]);
    assert.deepEqual([second, farm.cache(edge1).healthPolls], [first ?? assert.fail(), 1]);
    await send();
    assert.equal(farm.cache(edge1).healthPolls, 2);
  });

  it('is sent while this monitor is cut off', async (t) => {
    const { network, send } = await extraPollsOf(t);
    network.cutOffReason = 'this monitor is cut off from the caches';
    for (const isProbe of [false, true]) assert.equal((await send({ isProbe }))?.response, 'some');
  });

  it('has no result for an unknown cache or family, and reports that later', async (t) => {
    const { extraPolls, send } = await extraPollsOf(t);
    const done = t.mock.fn();
    extraPolls.send({ cache: cacheName('edge-9'), family: 'ipv4', isProbe: false }, done);
    assert.equal(done.mock.callCount(), 0);
    assert.equal(await send({ family: 'ipv6' }), null);
    assert.deepEqual(
      done.mock.calls.map((call) => call.arguments),
      [[null]],
    );
  });

  it('has no result if the monitor stops', async (t) => {
    const { extraPolls, send } = await extraPollsOf(t, { behaviour: { kind: 'hang' } });
    const running = send();
    extraPolls.stop();
    assert.equal(await running, null);
  });
});

describe('the longer timeout for large answers', () => {
  for (const [name, isFar, expected] of [
    [
      'applies to second opinions and probes of a far cache, but not to a request to /api/second-opinion',
      true,
      [true, true, false],
    ],
    ['never applies to a near cache', false, [false, false, false]],
  ] as const) {
    it(name, async (t) => {
      const fetch = t.mock.method(CacheConnection.prototype, 'fetch');
      const { port } = await httpServer(t, (_request, response) => response.end('{}'));
      const { extraPolls, send } = extraPollsAt(t, port, LONG_MS, isFar);
      await send();
      await send({ isProbe: true });
      await extraPolls.poll(edge1, 'ipv4', LONG_MS);
      assert.deepEqual(
        fetch.mock.calls.map((call) => (call.this as CacheConnection).path !== undefined),
        expected,
      );
    });
  }
});

describe('/api/second-opinion', () => {
  const refused: readonly [query: string, status: number, body: RegExp][] = [
    ['', 400, /name the cache/],
    ['cache=edge-1&family=ipv5', 400, /ipv4 or ipv6, not 'ipv5'/],
    ['cache=edge-1&timeoutMs=soon', 400, /positive number, not 'soon'/],
    ['cache=edge-9', 503, /^no cache is called "edge-9"\n$/],
  ];
  for (const [query, status, body] of refused) {
    it(`answers ${status} to "${query}"`, async (t) => {
      const { extraPolls } = await extraPollsOf(t);
      const reply = await secondOpinionReply(parseQuery(query), extraPolls);
      assert.equal(reply.status, status);
      assert.match(String(reply.body), body);
    });
  }
});

it('second opinions give values from the second answer on, until one fails', async (t) => {
  const { extraPolls, farm, send } = await extraPollsOf(t, { loadAverage: 7 });
  const loadAfterOpinion = () => send().then(() => extraPolls.opinionsOf(edge1)?.health.vitals?.loadAverage);
  assert.deepEqual([await loadAfterOpinion(), await loadAfterOpinion()], [undefined, 7]);
  await farm.update(edge1, { httpStatus: 500 });
  assert.equal(await loadAfterOpinion(), undefined);
});

async function asked(found: ReturnType<ExtraPolls['poll']>) {
  const result = await found;
  if (result === null || typeof result === 'string') throw new Error(result ?? 'no result');
  return result;
}

it('a second opinion may run for minutes', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const waiting: ServerResponse[] = [];
  const { port } = await httpServer(t, (_request, response) => waiting.push(response));
  const result = extraPollsAt(t, port, 600_000).send();
  await until('the request', () => waiting.length === 1);
  const laterMs = performance.now() + 130_000;
  t.mock.method(performance, 'now', () => laterMs);
  t.mock.timers.tick(130_000);
  waiting[0]?.writeHead(500).end();
  assert.equal((await result)?.evaluation.kind, 'error');
});
