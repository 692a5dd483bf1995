/**
 * 200 healthy caches beside costly caches and clients, with a heap of 512 MB. CI runs one cache of each kind
 * together and reports the times. `npm test -- neighbours` runs all of them, each kind alone and then all
 * together, for a minute each, and asserts the times.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { reportTime } from '../../common/testing/timings.ts';
import { until } from '../../common/testing/waiting.ts';
import { INTERVAL_FACTOR } from '../../monitor/poll/polling-parameters.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { COSTLY_KINDS, type CostlyKind, clientsThatDoNotRead, costlyCaches } from './neighbours.ts';

const IS_MEASURING = process.env['NEIGHBOURS'] === 'measure';
const HEALTHY = 200;
const INTERVAL_MS = 1000;
/** A health poll in each interval, and a stat poll in every second one. */
const POLLS_PER_INTERVAL = 1.5;
const WATCHED_POLLS = IS_MEASURING ? 90 : 12;
const CLIENTS = 300;
/** Long enough that no poll or wait times out on a busy host. */
const LONG_TIMEOUT_MS = 240_000;

/** All kinds together exceed the memory for bodies, so the largest answers may never be read. */
const EVICTED = /too many large answers are in memory/;

// The monitor inherits it.
process.env['NODE_OPTIONS'] = '--max-old-space-size=512';

/** Starts a CDN with simulated healthy caches, and test servers for the costly ones. */
async function cdnWith(t: TestContext, kinds: readonly CostlyKind[]) {
  const costlyCount = kinds.reduce((sum, { caches }) => sum + caches, 0);
  const cdn = await SimulatedCdn.start({
    world: {
      edges: HEALTHY + costlyCount,
      formats: ['astats', 'stats_over_http'],
      profile: { connectionTimeoutMs: LONG_TIMEOUT_MS, thresholds: { loadavg: '25.0' } },
      intervals: { health: INTERVAL_MS, stat: 2 * INTERVAL_MS },
    },
    state: { extraStats: 500 },
  });
  t.after(() => cdn.close());
  const healthy = new Set(cdn.world.caches);
  const costly = new Map<string, { kind: CostlyKind; port: number }>();
  for (const kind of kinds) {
    for (const port of await costlyCaches(t, kind)) {
      const cache = [...healthy].find(({ format }) => format === kind.format);
      assert.ok(cache);
      healthy.delete(cache);
      costly.set(cache.name, { kind, port });
    }
  }
  const { monitoring } = cdn.world;
  const trafficServers = monitoring.trafficServers.map((server) => {
    const port = costly.get(server.hostname)?.port;
    if (port === undefined) return server;
    const ipAddresses = [{ address: '127.0.0.1', gateway: null, serviceAddress: true }];
    const interfaces = server.interfaces.map((one) => ({ ...one, ipAddresses }));
    return { ...server, port, ip: '127.0.0.1', interfaces };
  });
  cdn.trafficOps.serveVerbatim({ monitoring: { ...monitoring, trafficServers } });
  return { cdn, healthy: [...healthy].map(({ name }) => name), costly };
}

async function run(t: TestContext, kinds: readonly CostlyKind[], clients: number) {
  const { cdn, healthy, costly } = await cdnWith(t, kinds);
  const folder = await MonitorFolder.create(t, cdn);
  const timeouts = IS_MEASURING ? {} : { serve_write_timeout_ms: LONG_TIMEOUT_MS };
  folder.write({ monitor: { stat_polling: true, log_location_warning: 'stdout', ...timeouts } });
  const child = folder.start(t);
  await folder.untilOpen(child);
  const heads = clientsThatDoNotRead(t, folder.port, clients);

  const polls = () =>
    healthy.map((name) => cdn.farm.cache(name)).map((cache) => cache.healthPolls + cache.fullPolls);
  const sum = (numbers: readonly number[]) => numbers.reduce((all, one) => all + one, 0);
  const [before, startMs] = [polls(), performance.now()];
  const times: number[] = [];
  let peakMib = 0;
  const unreported = new Set(kinds);
  const isDone = async () => {
    const askedMs = performance.now();
    const states = await folder.states();
    times.push(performance.now() - askedMs);
    peakMib = Math.max(peakMib, child.residentMib ?? 0);
    const down = healthy.filter((name) => states[name]?.isAvailable !== true);
    assert.deepEqual(down, []);
    const lines = child.stdout.split('\n');
    for (const [name, { kind }] of costly) {
      const reported = [
        states[name]?.status,
        ...lines.filter((line) => line.includes(`cache ${name}: `)),
      ].join();
      if (kind.notice.test(reported) || (kinds.length > 1 && EVICTED.test(reported))) unreported.delete(kind);
    }
    const isPolled = polls().every((count, index) => count >= (before[index] ?? 0) + WATCHED_POLLS);
    return isPolled && unreported.size === 0 && heads.length === clients;
  };
  await until(
    'the healthy caches are polled again, and the others are reported',
    isDone,
    LONG_TIMEOUT_MS,
  ).catch((error: Error) => {
    const missing = [...unreported].map(({ name }) => name);
    assert.fail(`${error.message}; not reported: ${missing}; ${heads.length} clients have an answer`);
  });

  const due =
    (HEALTHY * POLLS_PER_INTERVAL * (performance.now() - startMs)) / (INTERVAL_MS * INTERVAL_FACTOR);
  const missed = Math.max(0, 1 - (sum(polls()) - sum(before)) / due);
  const slowMs = times.sort((a, b) => a - b)[Math.floor(times.length * 0.99)] ?? 0;
  reportTime(`CrStates at the 99th percentile ${t.name}`, slowMs);
  t.diagnostic(`missed polls: ${(missed * 100).toFixed(1)} %; memory: at most ${peakMib.toFixed(0)} MiB`);
  if (IS_MEASURING) {
    assert.ok(missed <= 0.02, `${missed} of the polls were missed`);
    assert.ok(slowMs <= 250, `CrStates took ${slowMs} ms`);
  }
  const refusals = heads.filter((head) => !head.startsWith('HTTP/1.1 200'));
  for (const head of refusals) assert.match(`${head}\r\n`, /^HTTP\/1.1 503 .*\r\nRetry-After: 5\r\n/s);
  if (clients > 0) assert.ok(refusals.length > 0 && refusals.length < clients, `${refusals.length} refused`);
  assert.ok(child.running, child.stderr);
}

if (IS_MEASURING) {
  for (const kind of COSTLY_KINDS) test(`healthy caches beside ${kind.name}`, (t) => run(t, [kind], 0));
  test(`healthy caches beside ${CLIENTS} clients that do not read`, (t) => run(t, [], CLIENTS));
  test('healthy caches beside all costly caches and clients together', (t) => run(t, COSTLY_KINDS, CLIENTS));
} else {
  const oneOfEach = COSTLY_KINDS.map((kind) => ({ ...kind, caches: 1 }));
  test('healthy caches beside a costly cache of each kind and clients that do not read', (t) =>
    run(t, oneOfEach, CLIENTS));
}
