import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { until } from '../../../common/testing/waiting.ts';
import { CacheFarm } from '../../../sim/cache-farm.ts';
import type { CacheState } from '../../../sim/simulated-cache.ts';
import { secondOpinionReply } from '../../serve/distributed/second-opinion.ts';
import { parseQuery } from '../../serve/http/url.ts';
import {
  cacheServer,
  networkInterface,
  profile,
  settings,
  snapshotOf,
  statesOf,
} from '../../testing/configs.ts';
import { IsolationDetector } from './isolation-detector.ts';
import { RemoteProbes } from './remote-probes.ts';

const edge1 = cacheName('edge-1');
const ADDRESS = '127.0.0.1';
const LONG_MS = 60_000;

/** A monitor that polls nothing itself, and a cache that others ask about. */
async function remoteProbesOf(t: TestContext, state: Partial<CacheState> = {}) {
  const farm = await CacheFarm.start();
  t.after(() => farm.close());
  const described = { name: edge1, fqdn: 'edge-1.cdn.test', address: ADDRESS, format: 'astats' } as const;
  const port = await farm.add(
    { ...described, interfaceName: 'bond0', remapHosts: [] },
    { ownPort: true, state },
  );
  const parts = {
    caches: [cacheServer(edge1, { port, interfaces: [networkInterface([`${ADDRESS}/32`])] })],
    profiles: [
      profile({
        connectionTimeoutMs: LONG_MS,
        thresholds: [
          { stat: 'loadavg', comparator: '<', value: 25 },
          { stat: 'availableBandwidthInKbps', comparator: '>', value: 1000 },
        ],
      }),
    ],
  };
  const states = statesOf(parts);
  const isolation = new IsolationDetector();
  const remoteProbes = new RemoteProbes({
    userAgent: 'traffic_monitor/1.2.3',
    isolation,
    cacheNamed: (cache) => states.get(cache)?.monitored,
  });
  t.after(() => remoteProbes.stop());
  const apply = (): void =>
    remoteProbes.apply({ monitoring: snapshotOf(parts).monitoring, settings: settings().monitor });
  apply();
  return { farm, remoteProbes, isolation, apply };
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
      const { remoteProbes } = await remoteProbesOf(t, state);
      const { reason: text, ...flags } = await asked(remoteProbes.poll(edge1, 'ipv4', LONG_MS));
      assert.deepEqual(flags, { isReached, isHealthy: false });
      assert.match(text, reason);
    });
  }

  it('is not cut short by one monitor that hardly waits: others may wait for it too', async (t) => {
    const { remoteProbes, farm } = await remoteProbesOf(t, { latencyMs: 20 });
    const both = [remoteProbes.poll(edge1, 'ipv4', 1), remoteProbes.poll(edge1, 'ipv4', LONG_MS)];
    assert.deepEqual(await Promise.all(both.map(asked)), [healthy, healthy]);
    assert.equal(farm.cache(edge1).healthPolls, 1);
  });

  it('is made once for all that ask at the same time, and again for those that ask later', async (t) => {
    const { remoteProbes, farm } = await remoteProbesOf(t);
    const both = [remoteProbes.poll(edge1, 'ipv4', LONG_MS), remoteProbes.poll(edge1, 'ipv4', LONG_MS)];
    assert.deepEqual(await Promise.all(both.map(asked)), [healthy, healthy]);
    assert.equal(farm.cache(edge1).healthPolls, 1);
    await until('it is polled again', async () => {
      await asked(remoteProbes.poll(edge1, 'ipv4', LONG_MS));
      return farm.cache(edge1).healthPolls === 2;
    });
    assert.equal(remoteProbes.total, 2);
  });

  it('uses the newest config', async (t) => {
    const { remoteProbes, farm, apply } = await remoteProbesOf(t, { behaviour: { kind: 'hang' } });
    const old = remoteProbes.poll(edge1, 'ipv4', LONG_MS);
    await farm.update(edge1, { behaviour: { kind: 'healthy' } });
    apply();
    assert.deepEqual(await asked(remoteProbes.poll(edge1, 'ipv4', LONG_MS)), healthy);
    assert.equal(await old, null);
  });

  it('measures the bandwidth from one poll to the next', async (t) => {
    const { remoteProbes } = await remoteProbesOf(t, { kbps: 19_999_900, speedMbps: 20_000 });
    assert.deepEqual(await asked(remoteProbes.poll(edge1, 'ipv4', LONG_MS)), healthy);
    await until('its bandwidth is known', async () => {
      const { isHealthy, reason } = await asked(remoteProbes.poll(edge1, 'ipv4', LONG_MS));
      return !isHealthy && reason.startsWith('availableBandwidthInKbps too low');
    });
  });

  it('is refused for caches that this monitor cannot judge', async (t) => {
    const { remoteProbes, isolation } = await remoteProbesOf(t);
    assert.equal(remoteProbes.poll(cacheName('edge-9'), 'ipv4', LONG_MS), 'no cache is called "edge-9"');
    assert.match(String(remoteProbes.poll(edge1, 'ipv6', LONG_MS)), /does not poll cache "edge-1" over ipv6/);
    isolation.configure({ otherGroups: 1, pollIntervalMs: 1000, peerIntervalMs: 1000 }, 0);
    isolation.setCaches(new Set(), 1000);
    assert.match(String(remoteProbes.poll(edge1, 'ipv4', LONG_MS)), /cut off from the caches/);
  });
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
      const { remoteProbes } = await remoteProbesOf(t);
      const reply = await secondOpinionReply(parseQuery(query), remoteProbes);
      assert.equal(reply.status, status);
      assert.match(String(reply.body), body);
    });
  }
});

async function asked(found: ReturnType<RemoteProbes['poll']>) {
  const result = await found;
  if (result === null || typeof result === 'string') throw new Error(result ?? 'no result');
  return result;
}
