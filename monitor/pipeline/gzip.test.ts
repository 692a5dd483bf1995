import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { check, smallCdn } from '../commands/check/testing/checking.ts';
import { ExtraPolls } from '../fleet/extra-polls.ts';
import { GzipGuard } from '../poll/gzip-guard.ts';
import { cacheServer, profile, settings, snapshotOf, statesOf } from '../testing/configs.ts';
import { httpServer } from '../testing/servers.ts';
import { at, edge1, pollingOf } from './testing/polling.ts';

const statsOverHttp = profile({
  pollingFormat: 'stats_over_http',
  // Without `application=`, health polls and stat polls have one URL, so the order of the polls does not matter.
  pollingUrl: 'http://${hostname}/_stats',
  connectionTimeoutMs: 60_000,
});

/** A cache whose statistics grow with each request. `gzip` says which requests asked for it. */
async function growingCache(t: TestContext, stepBytes = 60_000) {
  const gzip: boolean[] = [];
  const { port } = await httpServer(t, ({ headers }, response) => {
    const padding = ' '.repeat(stepBytes * gzip.push(headers['accept-encoding'] === 'gzip'));
    const global = { 'plugin.system_stats.loadavg.one': 1, 'plugin.system_stats.net.bond0.tx_bytes': 1 };
    response.writeHead(200, { 'Content-Type': 'text/json' }).end(JSON.stringify({ global }) + padding);
  });
  return { gzip, server: { ...at('127.0.0.1'), port } };
}

it('health polls and stat polls stop asking for gzip before the statistics reach 480 kB', async (t) => {
  const { gzip, server } = await growingCache(t);
  pollingOf(t).apply(server, { profile: statsOverHttp });
  await until('ten polls', () => gzip.length >= 10);
  assert.deepEqual([gzip[0], gzip.includes(true), gzip.includes(true, 7)], [false, true, false]);
});

it('probes and checks share what they know of the size', async (t) => {
  const { gzip, server } = await growingCache(t);
  const parts = { caches: [cacheServer(edge1, server)], profiles: [statsOverHttp] };
  const polls = new ExtraPolls({
    ...{ userAgent: 'tm', gzip: new GzipGuard(), onFault: assert.ifError },
    states: statesOf(parts),
  });
  t.after(() => polls.stop());
  polls.apply({ monitoring: snapshotOf(parts).monitoring, settings: settings().monitor });
  for (const isProbe of [true, false, true, false, true, false])
    await new Promise((resolve) => polls.send({ cache: edge1, family: 'ipv4', isProbe }, resolve));
  assert.deepEqual(gzip, [false, true, true, true, false, false]);
});

it('--check --poll asks for gzip only after a small payload', async (t) => {
  for (const [bytes, isAsked] of [
    [150_000, true],
    [250_000, false],
  ] as const) {
    const { gzip, server } = await growingCache(t, bytes);
    const parameters = {
      'health.polling.format': 'stats_over_http',
      'health.polling.url': `http://127.0.0.1:${server.port}/_stats`,
    };
    const { folder } = await smallCdn(t, { world: { edges: 1, cachegroups: 1, profile: { parameters } } });
    await check(folder, ['--poll']);
    assert.deepEqual(gzip, [false, isAsked]);
  }
});
