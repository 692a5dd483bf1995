/** Does adding groups make each monitor's work smaller? Runs one CDN with groups of two real monitors. */

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { constants, setPriority } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CacheName, monitorName } from '../common/ids.ts';
import { temporaryFolder } from '../common/testing/folders.ts';
import { freePort } from '../sim/listening.ts';
import { writeMonitorFiles } from '../sim/monitor-process.ts';
import { SimulatedCdn } from '../sim/simulated-cdn.ts';
import { buildWorld, type WorldOptions } from '../sim/world.ts';
import { buildMonitor, spawnBuiltMonitor } from './built-monitor.ts';
import { cpuSeconds, residentMb } from './process-usage.ts';
import { chosenNumbers, printHeader } from './turns.ts';

const MEMBERS = 2;
const CACHEGROUP_SIZE = 20;
const INTERVAL_MS = 3000;
const START_LIMIT_MS = 300_000;
const WARM_UP_MS = 20_000;
const PHASE_MS = 18_000;
const READ_LIMIT_MS = 5000;

interface Monitor {
  readonly url: string;
  readonly child: ChildProcess;
}

type States = Readonly<Record<CacheName, { readonly isAvailable: boolean } | undefined>>;

/** The first three are per monitor, and polls are per cache and interval from all monitors. */
interface Phase {
  readonly millicores: number;
  readonly residentMb: number;
  readonly kbPerSecond: number;
  readonly pollsPerLive: number;
  readonly pollsPerDead: number;
  readonly healthyDown: number;
  /** The last read that had a dead cache available, or failed. */
  readonly deadUpUntilS: number;
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** Prints one row for each number in BENCH_GROUPS. */
export async function printScaleOut(): Promise<void> {
  const [caches = 2400] = chosenNumbers('BENCH_CACHES', [2400]);
  buildMonitor();
  printHeader(
    ...['groups', 'all ready, s', 'connections per cache', 'millicores', 'MB', 'KB/s'],
    ...['polls per live cache', 'polls per dead cache', 'healthy down', 'dead down after, s'],
  );
  for (const groups of chosenNumbers('BENCH_GROUPS', [1, 4, 8])) {
    const { readyS, connections, calm, outage } = await measure(groups, caches);
    const both = (key: keyof Phase, digits: number): string =>
      `${calm[key].toFixed(digits)}, ${outage[key].toFixed(digits)}`;
    const cells = [
      ...[groups, readyS.toFixed(0), connections.toFixed(1)],
      ...[both('millicores', 0), both('residentMb', 0), both('kbPerSecond', 1), both('pollsPerLive', 2)],
      ...[outage.pollsPerDead.toFixed(1), both('healthyDown', 0), outage.deadUpUntilS.toFixed(0)],
    ];
    console.log(`| ${cells.join(' | ')} |`);
  }
}

async function measure(groups: number, caches: number) {
  const cdn = await SimulatedCdn.start({ world: await worldOf(groups, caches) });
  using folder = temporaryFolder();
  const monitors: Monitor[] = [];
  let peak = 0;
  const counting = setInterval(() => {
    peak = Math.max(peak, cdn.farm.connections);
  }, 100);
  try {
    const startMs = performance.now();
    for (const monitor of cdn.world.monitors) monitors.push(await startMonitor(cdn, monitor, folder.path));
    for (const monitor of monitors) {
      while ((await statesOf(monitor)) === null) {
        if (performance.now() - startMs > START_LIMIT_MS || monitor.child.exitCode !== null)
          throw new Error(`${monitor.url} has not become ready; use an idle machine, or fewer groups`);
        await sleep(500);
      }
    }
    const started = { readyS: (performance.now() - startMs) / 1000, connections: peak / caches };
    await sleep(WARM_UP_MS);
    const calm = await measurePhase(cdn, monitors, new Set());
    const region = new Set(
      cdn.world.cachegroups.flatMap(({ cachegroup }, at) => (at % 10 === 0 ? cachegroup : [])),
    );
    const dead = cdn.world.caches.flatMap(({ name, cachegroup }) => (region.has(cachegroup) ? name : []));
    return { ...started, calm, outage: await measurePhase(cdn, monitors, new Set(dead)) };
  } finally {
    clearInterval(counting);
    for (const { child } of monitors) if (child.kill('SIGKILL')) await once(child, 'exit');
    await cdn.close();
  }
}

/** Monitors in the same cachegroup form a group. */
async function worldOf(groups: number, edges: number): Promise<Omit<WorldOptions, 'cachePort'>> {
  const layout = {
    ...{ edges, cachegroups: Math.ceil(edges / CACHEGROUP_SIZE), deliveryServices: 1 },
    intervals: { health: INTERVAL_MS, peers: INTERVAL_MS, trafficOps: 60_000 },
  };
  const { cachegroups } = buildWorld({ ...layout, cachePort: 0 });
  const monitors = [];
  for (const [group, { cachegroup }] of cachegroups.slice(0, groups).entries())
    for (let member = 0; member < MEMBERS; member++) {
      const address = { fqdn: '127.0.0.1', ip: '127.0.0.1', port: await freePort() };
      monitors.push({ name: monitorName(`tm-${group}-${member}`), ...address, cachegroup, status: 'ONLINE' });
    }
  return { ...layout, monitors };
}

async function startMonitor(
  cdn: SimulatedCdn,
  monitor: SimulatedCdn['world']['monitors'][number],
  folder: string,
): Promise<Monitor> {
  const settings = {
    distributed_polling: true,
    stat_polling: false,
    health_flush_interval_ms: 200,
    // On a full machine, the metrics take long.
    serve_write_timeout_ms: START_LIMIT_MS,
  };
  const files = await writeMonitorFiles(join(folder, monitor.name), cdn.trafficOps, monitor, settings);
  const child = spawnBuiltMonitor(files);
  // Busy monitors must not starve this process, which plays the caches.
  if (child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_LOW);
  return { url: `http://127.0.0.1:${monitor.port}`, child };
}

/** Makes these caches hang, while one router reads the monitors in turn. */
async function measurePhase(
  cdn: SimulatedCdn,
  monitors: readonly Monitor[],
  dead: ReadonlySet<CacheName>,
): Promise<Phase> {
  const live = cdn.world.caches.flatMap(({ name }) => (dead.has(name) ? [] : name));
  const mean = (read: (pid: number) => number): number =>
    sum(monitors.map(({ child }) => read(child.pid ?? 0))) / monitors.length;
  const pollsOf = (names: Iterable<CacheName>): number =>
    sum([...names].map((name) => cdn.farm.cache(name).healthPolls));
  const bytesBefore = await Promise.all(monitors.map(peerBytesOf));
  for (const name of dead) await cdn.farm.update(name, { behaviour: { kind: 'hang' } });
  const before = { ms: performance.now(), cpu: mean(cpuSeconds), live: pollsOf(live), dead: pollsOf(dead) };
  const elapsedS = (): number => (performance.now() - before.ms) / 1000;
  let [healthyDown, deadUpUntilS] = [0, 0];
  for (let turn = 0; elapsedS() < PHASE_MS / 1000; turn++) {
    const states = await statesOf(monitors[turn % monitors.length] as Monitor);
    if (states !== null)
      healthyDown = Math.max(healthyDown, live.filter((name) => !states[name]?.isAvailable).length);
    if ([...dead].some((name) => states === null || states[name]?.isAvailable)) deadUpUntilS = elapsedS();
    await sleep(1000);
  }
  const intervals = (1000 * elapsedS()) / INTERVAL_MS;
  const work = {
    millicores: (1000 * (mean(cpuSeconds) - before.cpu)) / elapsedS(),
    residentMb: mean(residentMb),
    pollsPerLive: (pollsOf(live) - before.live) / live.length / intervals,
    pollsPerDead: (pollsOf(dead) - before.dead) / Math.max(1, dead.size) / intervals,
  };
  const bytes = sum(await Promise.all(monitors.map(peerBytesOf))) - sum(bytesBefore);
  return { ...work, kbPerSecond: bytes / 1000 / monitors.length / elapsedS(), healthyDown, deadUpUntilS };
}

/** Returns null unless the monitor answers with 200 in time. */
async function statesOf({ url }: Monitor): Promise<States | null> {
  try {
    const response = await fetch(`${url}/publish/CrStates`, { signal: AbortSignal.timeout(READ_LIMIT_MS) });
    const text = await response.text();
    return response.ok ? JSON.parse(text).caches : null;
  } catch {
    return null;
  }
}

/** Returns the bytes of the requests that a monitor has served to others, in both directions. */
async function peerBytesOf({ url }: Monitor): Promise<number> {
  // The monitor may close a kept connection just as it is used.
  const response = await fetch(`${url}/metrics`).catch(() => fetch(`${url}/metrics`));
  const metrics = await response.text();
  return sum([...metrics.matchAll(/^tm_peer_bytes_total\S* (\S+)$/gm)].map(([, value]) => Number(value)));
}
