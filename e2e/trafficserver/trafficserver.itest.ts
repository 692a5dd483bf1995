import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { request } from 'undici';
import { until } from '../../common/testing/waiting.ts';
import { freePort } from '../../sim/listening.ts';
import { missingParts, TrafficServer } from './traffic-server.ts';
import { WatchingMonitor } from './watching-monitor.ts';

const missing = missingParts();
if (missing !== null) console.log(`SKIPPED: a real Apache Traffic Server as a cache: ${missing}`);

// Loopback is the one interface that every machine has; the kernel knows no speed for it.
const interfaceName = 'lo';
const remapped = 'remapped.example.net';
const systemStats = 'plugin.system_stats';

type Stats = ReadonlyMap<string, string>;

describe('a real Apache Traffic Server as a cache', { skip: missing ?? false }, () => {
  let cache: TrafficServer;

  before(async () => {
    cache = new TrafficServer(await freePort(), [remapped]);
    await cache.start();
  });

  after(() => cache.destroy());

  for (const accept of ['application/json', 'text/csv']) {
    test(`serves its statistics as ${accept}`, async () => {
      const host = { headers: { Host: remapped } };
      await (await fetch(`${cache.origin}/`, host)).arrayBuffer();
      // system_stats reads the system every five seconds; until then all values are 0.
      const stats = await waitForStats(cache, accept, `${systemStats}.current_processes`);
      for (const key of ['loadavg.one', 'loadavg.five', 'loadavg.fifteen', 'current_processes']) {
        assert.match(stats.get(`${systemStats}.${key}`) ?? 'missing', /^\d+$/, key);
      }
      for (const key of ['rx_bytes', 'tx_bytes']) {
        assert.ok(Number(stats.get(`${systemStats}.net.${interfaceName}.${key}`)) > 0, key);
      }
    });

    test(`is monitored with polls that accept ${accept}`, async () => {
      const monitorPort = await freePort();
      const cachePort = cache.port;
      const monitor = await WatchingMonitor.start({ cachePort, monitorPort, interfaceName, accept });
      try {
        const up = await monitor.until('up, with its load', (one) => one.combined_available && hasLoad(one));
        assert.equal(up.status, 'REPORTED - available');
        assert.equal(up.ipv4_available, true);
        assert.equal(up.interfaces[interfaceName]?.available, true);
        assert.equal(await monitor.isAvailable(), true);
        await monitor.until('traffic on the interface', (one) => {
          return (one.interfaces[interfaceName]?.bandwidth_kbps ?? 0) > 0;
        });

        await cache.stop();
        // While it stops, it may still reset connections that it has accepted.
        const down = await monitor.until('down, with connection refused', ({ status }) =>
          status.includes('connection refused'),
        );
        assert.match(down.status, /^REPORTED - .*fetch error: .*connection refused/);
        assert.equal(down.combined_available, false);
        assert.equal(await monitor.isAvailable(), false);

        await cache.start();
        const back = await monitor.until('up again', (one) => one.combined_available);
        assert.equal(back.status, 'REPORTED - available');
        assert.equal(await monitor.isAvailable(), true);
      } finally {
        await monitor.stop();
      }
    });
  }
});

test('a real Traffic Server survives its polls while it grows to 1,300 host names', {
  skip: missing ?? false,
}, async (t) => {
  const hosts = Array.from(
    { length: 1300 },
    (_, index) =>
      `edge-london-01.video-on-demand-of-customer-${index}.a-long-name-makes-up-for-unused-status-counters.cdn.example.net`,
  );
  const cache = new TrafficServer(await freePort(), hosts);
  t.after(() => cache.destroy());
  await cache.start();
  const watch = async (): Promise<WatchingMonitor> => {
    const ports = { cachePort: cache.port, monitorPort: await freePort() };
    const monitor = await WatchingMonitor.start({ ...ports, interfaceName, accept: 'text/json' });
    t.after(() => monitor.stop());
    return monitor;
  };
  const monitor = await watch();
  for (const [index, host] of hosts.entries()) {
    if (index % 260 === 0) await monitor.untilPolled();
    await (await request(cache.origin, { headers: { host } })).body.dump();
  }
  const statistics = await (await request(`${cache.origin}/_stats`)).body.text();
  t.diagnostic(`${statistics.length} bytes of statistics`);
  assert.ok(statistics.length > 550_000, `only ${statistics.length} bytes`);
  for (const each of [monitor, await watch()]) await each.untilPolled();
  assert.equal(cache.crash, null);
});

function hasLoad({ load_average }: { readonly load_average: number }): boolean {
  return load_average > 0;
}

/** Polls the statistics until `key` is above 0. */
async function waitForStats(cache: TrafficServer, accept: string, key: string): Promise<Stats> {
  let stats: Stats = new Map();
  await until(`${key} to be more than 0`, async () => {
    const response = await fetch(`${cache.origin}/_stats`, { headers: { Accept: accept } });
    const text = await response.text();
    const csv = accept === 'text/csv';
    assert.equal(response.headers.get('content-type'), csv ? 'text/csv' : 'text/json');
    stats = csv ? readCsv(text) : readJson(text);
    return Number(stats.get(key)) > 0;
  });
  return stats;
}

function readCsv(text: string): Stats {
  const rows = text.trim().split('\n');
  return new Map(rows.map((row) => [row.slice(0, row.indexOf(',')), row.slice(row.indexOf(',') + 1)]));
}

function readJson(text: string): Stats {
  const { global } = JSON.parse(text) as { global: Record<string, string | number> };
  return new Map(Object.entries(global).map(([key, value]) => [key, String(value)]));
}
