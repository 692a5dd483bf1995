/** Measures one row of `detect.ts`, and sends it the result. All its programs end when it exits. */

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { openSync } from 'node:fs';
import { Agent } from 'node:http';
import { join, resolve } from 'node:path';
import { monitorName } from '../common/ids.ts';
import { moduleFile, projectFolder } from '../common/program-info.ts';
import { sleep, until } from '../common/testing/waiting.ts';
import { addressIn, type Site, sites, TRAFFIC_OPS_ADDRESS } from '../e2e/continents/layout.ts';
import { createNetwork, ping } from '../e2e/continents/network.ts';
import { INTERVAL_FACTOR } from '../monitor/poll/polling-parameters.ts';
import type { PublishedState } from '../monitor/testing/monitor-child.ts';
import { buildCrConfig } from '../sim/crconfig-document.ts';
import { freePort } from '../sim/listening.ts';
import { spawnMonitor, writeMonitorFiles } from '../sim/monitor-process.ts';
import { buildMonitoring } from '../sim/monitoring-document.ts';
import { buildServerList } from '../sim/server-list.ts';
import { ask } from '../sim/testing/ask.ts';
import { SimulatedTrafficOps } from '../sim/traffic-ops.ts';
import { buildWorld } from '../sim/world.ts';
import type { WorldCache, WorldMonitor } from '../sim/world-parts.ts';

export interface Row {
  readonly hasGroups: boolean;
  /** Between sites. Above 0, this must be the first process of its own namespaces. */
  readonly roundTripMs: number;
  readonly fall: number;
  /** Crashes of one cache in each cachegroup. */
  readonly rounds: number;
}

export interface Detection {
  /** From each SIGKILL until all monitors report the cache down. */
  readonly downMs: readonly number[];
  /** From the moment that it listens again until all report it up. */
  readonly upMs: readonly number[];
  /** Per cache, from all monitors, before the first crash. */
  readonly pollsPerInterval: number;
  readonly healthyDown: number;
  /** As measured, or null on loopback. */
  readonly roundTripMs: number | null;
}

const CACHES = 24;
const CACHEGROUPS = 6;
const INTERVAL_MS = 3000;
const TIMEOUT_MS = 2000;
const COUNTED_INTERVALS = 3;
/** A random part of an interval is added, so that crashes are unrelated to polls. */
const CALM_MS = 7000;
const READ_EVERY_MS = 20;
const LIMIT_MS = 60_000;

type Placed<Part> = Part & { readonly site: Site; readonly address: string };

/** Each site has two cachegroups, and with groups a monitor that owns them. */
async function layOut({ hasGroups, roundTripMs }: Row) {
  const world = buildWorld({ cachePort: await freePort(), edges: CACHES, cachegroups: CACHEGROUPS });
  const caches: Placed<WorldCache>[] = [];
  const monitors: Placed<WorldMonitor>[] = [];
  const owners: Record<string, string> = {};
  for (const [index, site] of sites.entries()) {
    const own = world.cachegroups.filter((_, at) => at % sites.length === index).map((one) => one.cachegroup);
    for (const cache of world.caches.filter(({ cachegroup }) => own.includes(cachegroup))) {
      const address = roundTripMs > 0 ? addressIn(site, 100 + caches.length) : cache.address;
      caches.push({ ...cache, site, address });
    }
    const [cachegroup] = own;
    if (cachegroup === undefined || (index > 0 && !hasGroups)) continue;
    const address = roundTripMs > 0 ? addressIn(site, 11) : '127.0.0.1';
    const listener = { address, ip: address, fqdn: address, port: await freePort() };
    monitors.push({ name: monitorName(`tm-${site}`), ...listener, cachegroup, site, status: 'ONLINE' });
    if (hasGroups) owners[`distributed_polling.cachegroups.${cachegroup}`] = own.join();
  }
  return { ...world, caches, monitors, owners };
}

type Layout = Awaited<ReturnType<typeof layOut>>;

async function startMonitors(row: Row, layout: Layout, folder: string): Promise<void> {
  const isFar = row.roundTripMs > 0;
  const profile = { connectionTimeoutMs: TIMEOUT_MS, parameters: { 'health.fall': row.fall } };
  const intervals = { health: INTERVAL_MS, peers: INTERVAL_MS };
  const content = {
    cdn: layout.cdn,
    monitoring: buildMonitoring(layout, profile, intervals, { monitorParameters: layout.owners }),
    snapshot: buildCrConfig(layout, layout.snapshot.stats.date),
    servers: buildServerList(layout),
  };
  const trafficOps = await SimulatedTrafficOps.start(content, isFar ? { address: TRAFFIC_OPS_ADDRESS } : {});
  for (const monitor of layout.monitors) {
    const files = await writeMonitorFiles(join(folder, monitor.name), trafficOps, monitor, {
      distributed_polling: row.hasGroups,
      stat_polling: false,
      log_location_event: 'stdout',
      // Restores the monitor's default, which the simulator shortens.
      health_flush_interval_ms: undefined,
    });
    spawnMonitor(resolve(process.env['BENCH_ROOT'] ?? projectFolder, 'monitor/main.ts'), files, {
      wrapper: isFar ? ['ip', 'netns', 'exec', monitor.site] : [],
      output: openSync(join(folder, `${monitor.name}.log`), 'w'),
    });
  }
}

/** Returns the next count of polls from a process of `detect-caches.ts`. */
async function nextCount(child: ChildProcess): Promise<number> {
  const [polls] = await once(child, 'message', { signal: AbortSignal.timeout(LIMIT_MS) });
  return polls;
}

async function startCaches(caches: readonly WorldCache[]): Promise<ChildProcess> {
  const args = [JSON.stringify(caches)];
  const child = spawnMonitor(moduleFile('bench/detect-caches'), args, { output: 'inherit' });
  await nextCount(child);
  return child;
}

async function countPolls(children: readonly ChildProcess[]): Promise<number> {
  for (const child of children) child.send('count');
  return (await Promise.all(children.map(nextCount))).reduce((sum, polls) => sum + polls, 0);
}

/** Reads CrStates of every monitor from its own site. Like a router, it keeps the last good answer. */
class Routers {
  /** The caches that may be down. */
  readonly crashed = new Set<string>();
  /** All others that a monitor has reported down. */
  readonly healthyDown = new Set<string>();
  readonly #states: Readonly<Record<string, PublishedState>>[];
  readonly #reads = new EventTarget();

  constructor(monitors: readonly WorldMonitor[]) {
    this.#states = monitors.map(() => ({}));
    for (const [index, { ip, port }] of monitors.entries())
      void this.#read(index, `http://${ip}:${port}/publish/CrStates`);
  }

  allReport(name: string, isAvailable: boolean): boolean {
    return this.#states.every((states) => states[name]?.isAvailable === isAvailable);
  }

  /** Returns the ms from now until all monitors report this verdict. */
  async timeUntil(name: string, isAvailable: boolean): Promise<number> {
    const startMs = performance.now();
    while (!this.allReport(name, isAvailable)) {
      if (performance.now() - startMs > LIMIT_MS)
        throw new Error(`${name} was not reported ${isAvailable ? 'up' : 'down'} within ${LIMIT_MS} ms`);
      await once(this.#reads, 'read');
    }
    return performance.now() - startMs;
  }

  async #read(index: number, url: string): Promise<void> {
    for (const agent = new Agent({ keepAlive: true }); ; await sleep(READ_EVERY_MS)) {
      // A monitor that is starting refuses the connection.
      const answer = await ask(url, { agent }).catch(() => null);
      if (answer?.status === 200) this.#states[index] = JSON.parse(answer.body.toString()).caches;
      for (const [name, { isAvailable }] of Object.entries(this.#states[index] ?? {}))
        if (!isAvailable && !this.crashed.has(name)) this.healthyDown.add(name);
      this.#reads.dispatchEvent(new Event('read'));
    }
  }
}

async function crashRepeatedly(cache: WorldCache, first: ChildProcess, routers: Routers, rounds: number) {
  const times: { downMs: number; upMs: number }[] = [];
  for (let child = first; times.length < rounds;) {
    await sleep(CALM_MS + Math.random() * INTERVAL_MS);
    routers.crashed.add(cache.name);
    child.kill('SIGKILL');
    const downMs = await routers.timeUntil(cache.name, false);
    await sleep(Math.random() * INTERVAL_MS);
    child = await startCaches([cache]);
    times.push({ downMs, upMs: await routers.timeUntil(cache.name, true) });
    routers.crashed.delete(cache.name);
  }
  return times;
}

async function measure(row: Row, folder: string): Promise<Detection> {
  const layout = await layOut(row);
  const { caches, monitors } = layout;
  let roundTripMs: number | null = null;
  const farMonitor = monitors.at(-1);
  if (row.roundTripMs > 0 && farMonitor !== undefined) {
    await createNetwork({ monitors, caches, roundTripMs: row.roundTripMs, lossPercent: 0 });
    ({ roundTripMs } = await ping(sites[0], farMonitor));
  }
  const victims = [...Map.groupBy(caches, (one) => one.cachegroup).values()].flatMap((all) =>
    all.slice(0, 1),
  );
  const steady = await startCaches(caches.filter((cache) => !victims.includes(cache)));
  const running = await Promise.all(
    victims.map(async (cache) => ({ cache, child: await startCaches([cache]) })),
  );
  await startMonitors(row, layout, folder);
  const routers = new Routers(monitors);
  await until('all caches to be up', () => caches.every(({ name }) => routers.allReport(name, true)));
  await sleep(2 * INTERVAL_MS);
  routers.healthyDown.clear();

  const children = [steady, ...running.map(({ child }) => child)];
  const pollsBefore = await countPolls(children);
  await sleep(COUNTED_INTERVALS * INTERVAL_MS * INTERVAL_FACTOR);
  const polls = (await countPolls(children)) - pollsBefore;

  const crashes = running.map(({ cache, child }) => crashRepeatedly(cache, child, routers, row.rounds));
  const times = (await Promise.all(crashes)).flat();
  return {
    downMs: times.map(({ downMs }) => downMs),
    upMs: times.map(({ upMs }) => upMs),
    pollsPerInterval: polls / CACHES / COUNTED_INTERVALS,
    healthyDown: routers.healthyDown.size,
    roundTripMs,
  };
}

const [row = '', folder = ''] = process.argv.slice(2);
process.send?.(await measure(JSON.parse(row), folder), () => process.exit());
