import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { cachegroupName } from '../../common/ids.ts';
import { sleep, until } from '../../common/testing/waiting.ts';
import { type MonitorChild, MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { tcpServer } from '../../monitor/testing/servers.ts';
import { buildMonitoring } from '../../sim/monitoring-document.ts';
import { SimulatedCdn, type SimulatedCdnOptions } from '../../sim/simulated-cdn.ts';
import { buildWorld } from '../../sim/world.ts';

const world = { edges: 6, cachegroups: 2, intervals: { health: 300, trafficOps: 500 } };

async function startCdn(t: TestContext, options: SimulatedCdnOptions = {}): Promise<SimulatedCdn> {
  const cdn = await SimulatedCdn.start({ world, ...options });
  t.after(() => cdn.close());
  return cdn;
}

/** A monitor that serves the states of a CDN. */
async function startOpen(t: TestContext, cdn: SimulatedCdn, monitor: Record<string, unknown> = {}) {
  const folder = await MonitorFolder.create(t, cdn);
  folder.write({ monitor });
  const child = folder.start(t);
  await folder.untilOpen(child);
  return { folder, child };
}

interface RequestLoop {
  /** Waits until this many more answers have come. */
  answered(count: number): Promise<void>;
  /** Returns the answers other than 200. */
  stop(): Promise<readonly string[]>;
}

/** Requests CrStates in a tight loop. */
function startRequests(folder: MonitorFolder): RequestLoop {
  let going = true;
  let good = 0;
  const bad: string[] = [];
  const loop = (async () => {
    while (going) {
      try {
        const { status } = await folder.get('/publish/CrStates');
        if (status === 200) good++;
        else bad.push(`status ${status}`);
      } catch (error) {
        bad.push(String(error));
      }
      await sleep(2);
    }
  })();
  return {
    async answered(count) {
      const wanted = good + count;
      await until(`${count} answers`, () => good >= wanted || bad.length > 0);
    },
    async stop() {
      going = false;
      await loop;
      return bad;
    },
  };
}

describe('a starting monitor', { concurrency: 2 }, () => {
  it('answers 503 until it knows its caches, then 200; it is alive all the time', async (t) => {
    const cdn = await startCdn(t);
    await cdn.trafficOps.setMode('refuse');
    const folder = await MonitorFolder.create(t, cdn);
    const child = folder.start(t);
    await until('it listens', async () => (await folder.statusOf('/healthz')) === 200);
    assert.equal(await folder.statusOf('/publish/CrStates'), 503);
    assert.equal(await folder.statusOf('/readyz'), 503);
    assert.equal(await folder.statusOf('/'), 200);
    await cdn.trafficOps.setMode('up');
    await folder.untilOpen(child);
    assert.equal(await folder.statusOf('/readyz'), 200);
    assert.equal(await folder.statusOf('/healthz'), 200);
    const states = await folder.states();
    assert.equal(Object.keys(states).length, 6);
    await until('all are up', async () => Object.values(await folder.states()).every((s) => s.isAvailable));
    for (const path of [
      '/publish/CrConfig',
      '/publish/EventLog',
      '/publish/Stats',
      '/publish/ConfigDoc',
      '/publish/PeerStates',
      '/api/cache-statuses',
      '/api/monitor-config',
      '/api/crconfig-history',
    ]) {
      const { status, text } = await folder.get(path);
      assert.equal(status, 200, path);
      assert.equal(typeof JSON.parse(text), 'object', path);
    }
    assert.equal((await folder.get('/api/cache-available-count')).text, '6');
  });

  it('polls over IPv4 for IPv6 too, if configured', async (t) => {
    const cdn = await startCdn(t, { world: { ...world, ipv6: true } });
    const { folder } = await startOpen(t, cdn, { cache_polling_protocol: 'ipv4forboth' });
    const overIpv6 = async () => Object.values(await folder.states()).map((state) => state.ipv6Available);
    await until('all are up', async () => (await overIpv6()).every((isUp) => isUp));
    const [cache] = cdn.world.caches;
    assert.ok(cache);
    await cdn.farm.update(cache.name, {
      behaviour: { kind: 'redirect', location: 'http://elsewhere.test/' },
    });
    await until('one is down', async () => (await overIpv6()).filter((isUp) => !isUp).length === 1);
  });

  it('serves the built-in web UI while static_file_dir cannot be read, after a SIGHUP too', async (t) => {
    const folder = await MonitorFolder.create(t, null);
    folder.write({ monitor: { static_file_dir: join(folder.path, 'gone') } });
    const child = folder.start(t);
    const errors = () => child.stderr.split('static_file_dir cannot be read').length - 1;
    await until('it serves', async () => (await folder.statusOf('/')) === 200);
    assert.equal(errors(), 1);
    child.signal('SIGHUP');
    await until('the error is logged again', () => errors() === 2);
    assert.equal(await folder.statusOf('/page/format.js'), 200);
  });

  it('serves its metrics, before it knows its caches and after', async (t) => {
    const cdn = await startCdn(t, { trafficOps: { mode: 'refuse' } });
    const folder = await MonitorFolder.create(t, cdn);
    folder.write({ monitor: { metrics_per_cache: true } });
    const child = folder.start(t);
    await until('it serves', async () => (await folder.statusOf('/healthz')) === 200);
    const before = await folder.get('/metrics');
    assert.equal(before.status, 200);
    assert.equal(before.headers['content-type'], 'text/plain; version=0.0.4; charset=utf-8');
    assert.match(before.text, /^tm_gate_open 0$/m);
    assert.match(before.text, /^tm_traffic_ops_reachable 0$/m);
    await cdn.trafficOps.setMode('up');
    await folder.untilOpen(child);
    const [cache] = cdn.world.caches;
    assert.ok(cache);
    const hasMetric = async (line: RegExp): Promise<boolean> =>
      line.test((await folder.get('/metrics')).text);
    await until('the monitor is ready', () => hasMetric(/^tm_gate_open 1$/m));
    await until('the cache is up', () =>
      hasMetric(new RegExp(`^tm_cache_available{cache="${cache.name}",.*} 1$`, 'm')),
    );
    await cdn.farm.update(cache.name, {
      behaviour: { kind: 'redirect', location: 'http://elsewhere.test/' },
    });
    await until('the failure is counted', () =>
      hasMetric(
        new RegExp(
          `^tm_poll_failures_total{cachegroup="${cache.cachegroup}",poller="health",reason="status"} [1-9]`,
          'm',
        ),
      ),
    );
    await until('the cache is down', () =>
      hasMetric(new RegExp(`^tm_cache_available{cache="${cache.name}",.*} 0$`, 'm')),
    );
  });

  it('sends its metrics to statsd, and elsewhere after a SIGHUP', async (t) => {
    const cdn = await startCdn(t);
    const statsd = async () => {
      const lines: string[] = [];
      const socket = createSocket('udp4', (packet) => lines.push(...packet.toString().split('\n')));
      await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve));
      t.after(() => socket.close());
      return { lines, statsd_address: `127.0.0.1:${socket.address().port}` };
    };
    const [first, second] = [await statsd(), await statsd()];
    const { statsd_address } = first;
    const { folder, child } = await startOpen(t, cdn, { statsd_address, statsd_interval_ms: 100 });
    const open = 'tm_gate_open:1|g|#monitor:tm-01';
    await until('the first statsd gets metrics', () => first.lines.includes(open));
    folder.write({ monitor: { statsd_address: second.statsd_address } });
    child.signal('SIGHUP');
    await until('the second statsd gets metrics', () => second.lines.includes(open));
  });

  it('works with a Traffic Ops that has only API 4.x (D9)', async (t) => {
    const cdn = await startCdn(t, { trafficOps: { versions: ['4.0', '4.1'] } });
    const { folder } = await startOpen(t, cdn);
    assert.equal(Object.keys(await folder.states()).length, 6);
    assert.ok(cdn.trafficOps.counts.unsupportedVersion > 0);
  });

  it('becomes ready although all caches are ONLINE and never polled, and notices the first that is not (D4)', async (t) => {
    const { caches } = buildWorld({ ...world, cachePort: 1 });
    const statuses = new Map(caches.map(({ name }) => [name, 'ONLINE'] as const));
    const cdn = await startCdn(t, { world: { ...world, statuses } });
    const { folder } = await startOpen(t, cdn);
    assert.ok(Object.values(await folder.states()).every((state) => state.isAvailable));
    assert.equal(cdn.farm.polls, 0);
    await cdn.relay({ statuses: new Map([...statuses].slice(1)) });
    await until('the REPORTED one is polled', () => cdn.farm.polls > 0);
  });

  it('becomes ready although a cache cannot be polled, which is down with the reason (D5)', async (t) => {
    const cdn = await startCdn(t);
    const monitoring = buildMonitoring(
      { ...cdn.world, caches: cdn.world.caches },
      {},
      { health: 300, trafficOps: 500 },
    );
    const [first, ...others] = monitoring.trafficServers;
    assert.ok(first);
    const trafficServers = [{ ...first, interfaces: [] }, ...others];
    cdn.trafficOps.serveVerbatim({ monitoring: { ...monitoring, trafficServers } });
    const { folder } = await startOpen(t, cdn);
    const state = (await folder.states())[first.hostname];
    assert.equal(state?.isAvailable, false);
    assert.match(state?.status ?? '', /cannot be polled: no interface has a service address/);
  });

  it('reports who polls a new cache as soon as it is known', async (t) => {
    const cdn = await startCdn(t);
    const { folder } = await startOpen(t, cdn);
    const polledHere = async (): Promise<readonly string[]> =>
      Object.keys(JSON.parse((await folder.get('/api/monitor-groups')).text).caches);
    const [cachegroup] = cdn.world.cachegroups;
    assert.ok(cachegroup !== undefined);
    const added = await cdn.addEdge(cachegroupName(cachegroup.cachegroup));
    await until('the new cache to be known', async () => {
      assert.ok((await polledHere()).length > 0, 'this response could be cached for a second');
      return added in (await folder.states());
    });
    // Changes are collected for 10 ms. This counts answers, not time, because the monitor may be slow.
    let stale = 0;
    while (!(await polledHere()).includes(added)) {
      assert.ok(++stale < 4, 'a stale response is served');
      await sleep(20);
    }
  });

  it('starts from its backup files, with thresholds, while Traffic Ops is down (D10, D11)', async (t) => {
    const cdn = await startCdn(t);
    const { folder, child } = await startOpen(t, cdn);
    await until('backup files are written', () =>
      ['crconfig.backup', 'tmconfig.backup'].every((name) => existsSync(join(folder.path, name))),
    );
    child.signal('SIGTERM');
    assert.deepEqual(await child.ended, { code: 0, signal: null });

    await cdn.trafficOps.setMode('refuse');
    const second = folder.start(t);
    await folder.untilOpen(second);
    const [cache] = cdn.world.caches;
    assert.ok(cache);
    await until('it is up', async () => (await folder.states())[cache.name]?.isAvailable === true);
    await cdn.farm.update(cache.name, { loadAverage: 99 });
    await until('it is down', async () => (await folder.states())[cache.name]?.isAvailable === false);
    assert.match((await folder.states())[cache.name]?.status ?? '', /loadavg too high \(99\.00 > 25\.00\)/);
    assert.equal(JSON.parse((await folder.get('/publish/ConfigDoc')).text).usingDummyTO, true);
  });

  it('on an empty disk while Traffic Ops is down uses the gzipped snapshot in snapshot_seed_dir', async (t) => {
    const cdn = await startCdn(t);
    const first = await startOpen(t, cdn);
    const backups = ['crconfig', 'tmconfig'];
    const fileOf = (name: string): string => join(first.folder.path, `${name}.backup`);
    await until('both backup files', () => backups.every((name) => existsSync(fileOf(name))));
    await cdn.trafficOps.setMode('refuse');
    const folder = await MonitorFolder.create(t, cdn);
    for (const name of backups)
      writeFileSync(join(folder.path, `${name}.json.gz`), gzipSync(readFileSync(fileOf(name))));
    folder.write({ monitor: { snapshot_seed_dir: folder.path, traffic_ops_min_retry_interval_ms: 10 } });
    await folder.untilOpen(folder.start(t));
    assert.equal((await folder.get('/publish/CrConfig')).text, readFileSync(fileOf('crconfig'), 'utf8'));

    // It does so even if it cannot write the backup files.
    const unwritable = await MonitorFolder.create(t, cdn);
    const paths = Object.fromEntries(backups.map((name) => [`${name}_backup_file`, `/dev/null/${name}`]));
    unwritable.write({ monitor: { snapshot_seed_dir: folder.path, ...paths } });
    await unwritable.untilOpen(unwritable.start(t));
  });
});

describe('SIGHUP', { concurrency: 2 }, () => {
  it('with a changed config applies it, and keeps states and serving', async (t) => {
    const cdn = await startCdn(t);
    const { folder, child } = await startOpen(t, cdn);
    const log = join(folder.path, 'info.log');
    const requests = startRequests(folder);
    const reloads = (): number =>
      existsSync(log) ? readFileSync(log, 'utf8').split('reloaded both config files').length - 1 : 0;
    for (let i = 1; i <= 3; i++) {
      folder.write({ monitor: { log_location_info: log, max_events: 100 + i } });
      child.signal('SIGHUP');
      await until('the config is applied', () => reloads() === i);
    }
    await requests.answered(20);
    assert.deepEqual(await requests.stop(), []);
    assert.ok(child.running);
  });

  it('with another listener moves there', async (t) => {
    const cdn = await startCdn(t);
    const { folder, child } = await startOpen(t, cdn);
    const { port: elsewhere } = await MonitorFolder.create(t, cdn);
    folder.write({ ops: { httpListener: `127.0.0.1:${elsewhere}` } });
    child.signal('SIGHUP');
    const moved = async (): Promise<boolean> => {
      const response = await fetch(`http://127.0.0.1:${elsewhere}/publish/CrStates`).catch(() => null);
      if (response === null) return false;
      await response.arrayBuffer();
      assert.equal(response.status, 200);
      return true;
    };
    await until('it serves there, without a 503 between', moved);
    await until('the old one is closed', async () => (await folder.statusOf('/healthz')) === 0);
  });

  it('with a bad config keeps the old one', async (t) => {
    const cdn = await startCdn(t);
    const { folder, child } = await startOpen(t, cdn);
    const taken = await tcpServer(t, () => {});
    const requests = startRequests(folder);
    const refusals = (): number => child.stderr.split('the new config is refused').length - 1;
    const breakages: readonly (() => void)[] = [
      () => writeFileSync(folder.config, '{'),
      () => folder.write({ ops: { httpListener: `127.0.0.1:${taken.port}` } }),
      () => folder.write({ ops: { httpListener: `127.0.0.1:${folder.port}`, url: 'ftp://x' } }),
      () => folder.write({ ops: { url: cdn.trafficOps.url }, monitor: { stat_polling: true } }),
    ];
    for (const [i, breakConfig] of breakages.entries()) {
      breakConfig();
      child.signal('SIGHUP');
      await until('it is refused', () => refusals() === i + 1);
    }
    await requests.answered(20);
    assert.deepEqual(await requests.stop(), []);
    assert.match(child.stderr, /EADDRINUSE/);
    assert.match(child.stderr, /stat_polling cannot be changed while the monitor runs; restart it/);
  });
});

it('SIGHUP with a bad config still reopens the logs, because log rotation needs that', async (t) => {
  const folder = await MonitorFolder.create(t, null);
  const log = join(folder.path, 'error.log');
  const isRefused = (): boolean =>
    existsSync(log) && readFileSync(log, 'utf8').includes('the new config is refused');
  folder.write({ monitor: { log_location_error: log } });
  const child = folder.start(t);
  await until('it serves', async () => (await folder.statusOf('/healthz')) === 200);
  const breakages: readonly (() => void)[] = [
    () => folder.write({ monitor: { stat_polling: true } }),
    () => writeFileSync(folder.opsCfg, '{'),
  ];
  for (const breakConfig of breakages) {
    renameSync(log, `${log}.1`);
    breakConfig();
    child.signal('SIGHUP');
    await until('the error is logged to a new file', isRefused);
  }
  assert.ok(child.running);
});

describe('SIGTERM', { concurrency: 2 }, () => {
  const unexpected = ({ stderr }: MonitorChild): readonly string[] =>
    stderr.split('\n').filter((line) => /unexpected/.test(line));

  it('makes the monitor not ready, but it serves until a second SIGTERM', async (t) => {
    const cdn = await startCdn(t);
    const { folder, child } = await startOpen(t, cdn, { drain_ms: 300_000 });
    child.signal('SIGTERM');
    await until('it is not ready', async () => (await folder.statusOf('/readyz')) === 503);
    const requests = startRequests(folder);
    await requests.answered(10);
    assert.equal(await folder.statusOf('/readyz'), 503);
    assert.equal(await folder.statusOf('/healthz'), 200);
    assert.deepEqual(await requests.stop(), []);
    assert.ok(child.running);
    assert.deepEqual(unexpected(child), []);
    child.signal('SIGTERM');
    assert.deepEqual(await child.ended, { code: 1, signal: null });
  });

  it('exits with 0 after drain_ms', async (t) => {
    const cdn = await startCdn(t);
    const drainMs = 1000;
    const { child } = await startOpen(t, cdn, { drain_ms: drainMs });
    const started = performance.now();
    child.signal('SIGTERM');
    assert.deepEqual(await child.ended, { code: 0, signal: null });
    const tookMs = performance.now() - started;
    assert.ok(tookMs >= drainMs - 50, `${tookMs} ms`);
    assert.deepEqual(unexpected(child), []);
  });
});
