/** Does a monitor's CPU follow its own caches? Runs one real monitor in each of three CDNs, all at the same time. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setInterval as every, setTimeout as sleep } from 'node:timers/promises';
import { encodeAssignment } from '../common/assignment/document.ts';
import { cdnName, groupName, monitorName } from '../common/ids.ts';
import { temporaryFolder } from '../common/testing/folders.ts';
import { freePort } from '../sim/listening.ts';
import { writeMonitorFiles } from '../sim/monitor-process.ts';
import { SimulatedTrafficOps } from '../sim/traffic-ops.ts';
import { buildWorld, type World } from '../sim/world.ts';
import { buildMonitor, spawnBuiltMonitor } from './built-monitor.ts';
import { LightGroup } from './light-group.ts';
import type { NginxCaches } from './nginx-caches.ts';
import { cpuSeconds, residentMb } from './process-usage.ts';
import { chosenNumbers, printHeader, printRow } from './turns.ts';

interface Size {
  readonly caches: number;
  readonly cachegroups: number;
}

const SIZES: readonly Size[] = [
  { caches: 2400, cachegroups: 120 },
  { caches: 20_000, cachegroups: 120 },
  { caches: 20_000, cachegroups: 1000 },
];

/** The real monitor polls this many cachegroups of this size. */
const OWN = { group: groupName('own'), cachegroups: 15, cachegroupSize: 20 };
const OTHER_GROUPS = 7;
const INTERVAL_MS = 3000;
const ROUTER_INTERVAL_MS = 2000;

export async function printCdnSizes(nginx: NginxCaches): Promise<void> {
  const [seconds = 0] = chosenNumbers('BENCH_SECONDS', [120]);
  buildMonitor();
  const worlds = SIZES.map((size) => worldOf(size, nginx.port));
  const results = await Promise.all(worlds.map((world) => measure(world, 1000 * seconds)));
  printHeader('caches', 'cachegroups', 'millicores', 'times the first', 'MB');
  for (const [at, { millicores, mb }] of results.entries()) {
    const { caches, cachegroups } = SIZES[at] as Size;
    const ratio = millicores / (results[0]?.millicores ?? Number.NaN);
    printRow(caches, cachegroups, millicores.toFixed(1), ratio.toFixed(2), mb.toFixed(0));
  }
}

function worldOf({ caches, cachegroups }: Size, cachePort: number): World {
  const intervals = { health: INTERVAL_MS, peers: INTERVAL_MS, trafficOps: 60_000 };
  const options = { cachePort, cachegroups, deliveryServices: 1, intervals };
  const edges = cachegroups * OWN.cachegroupSize;
  const others = buildWorld(options).cachegroups.slice(OWN.cachegroups);
  const extraEdges = Array.from(
    { length: caches - edges },
    (_, at) => others[at % others.length]?.cachegroup ?? [],
  );
  return buildWorld({ ...options, edges, extraEdges: extraEdges.flat() });
}

/** Warms up for `measureMs`, and then measures for as long. */
async function measure(world: World, measureMs: number): Promise<{ millicores: number; mb: number }> {
  const names = world.cachegroups.map(({ cachegroup }) => cachegroup);
  const lightGroups = Array.from({ length: OTHER_GROUPS }, (_, group) => {
    const share = names.slice(OWN.cachegroups).filter((_name, at) => at % OTHER_GROUPS === group);
    return new LightGroup(`other-${group}`, world, share, INTERVAL_MS);
  });
  const self = { name: monitorName('own-0'), host: '127.0.0.1', port: await freePort() };
  const own = { name: OWN.group, cachegroups: names.slice(0, OWN.cachegroups), members: [self] };
  const groups = [own, ...(await Promise.all(lightGroups.map((one) => one.listen())))];
  using folder = temporaryFolder();
  const assignment = join(folder.path, 'assignment.json');
  const head = {
    version: 1,
    revision: 1,
    cdn: cdnName(world.cdn),
    group: OWN.group,
    redundancy: 'All',
  } as const;
  await writeFile(assignment, encodeAssignment({ ...head, groups, handovers: [], failovers: [] }));
  const trafficOps = await SimulatedTrafficOps.start(world);
  const settings = { stat_polling: false, assignment_file: assignment, health_flush_interval_ms: 200 };
  const child = spawnBuiltMonitor(
    await writeMonitorFiles(folder.path, trafficOps, { ...self, ip: self.host }, settings),
  );
  const [url, ended] = [`http://${self.host}:${self.port}`, new AbortController()];
  repeat(ROUTER_INTERVAL_MS, 0, ended.signal, () =>
    fetch(`${url}/publish/CrStates`).then((one) => one.bytes()),
  );
  for (const [at, group] of lightGroups.entries())
    repeat(INTERVAL_MS, (at * INTERVAL_MS) / OTHER_GROUPS, ended.signal, () => group.ask(url));
  try {
    const pid = child.pid ?? 0;
    await sleep(measureMs);
    const before = cpuSeconds(pid);
    await sleep(measureMs);
    const result = { millicores: (1e6 * (cpuSeconds(pid) - before)) / measureMs, mb: residentMb(pid) };
    await checkCalm(url, world);
    return result;
  } finally {
    ended.abort();
    if (child.kill('SIGKILL')) await once(child, 'exit');
    for (const group of lightGroups) group.close();
    await trafficOps.close();
  }
}

/** Requests fail while the monitor starts. `checkCalm` shows whether they have worked since. */
function repeat(
  intervalMs: number,
  delayMs: number,
  signal: AbortSignal,
  send: () => Promise<unknown>,
): void {
  const run = async (): Promise<void> => {
    await sleep(delayMs);
    for await (const _ of every(intervalMs, null, { signal })) await send().catch(() => {});
  };
  run().catch(() => {});
}

/** @throws AssertionError unless the monitor has served all caches from the reports of the light groups */
async function checkCalm(url: string, world: World): Promise<void> {
  const metrics = await (await fetch(`${url}/metrics`)).text();
  const polled = Number(/^tm_caches_polled_here (\S+)$/m.exec(metrics)?.[1]);
  assert.equal(
    polled,
    OWN.cachegroups * OWN.cachegroupSize,
    'the monitor has taken caches over; use an idle machine',
  );
  const { caches } = JSON.parse(await (await fetch(`${url}/publish/CrStates`)).text());
  const available = world.caches.filter(({ name }) => caches[name]?.status === 'REPORTED - available');
  assert.equal(available.length, world.caches.length, 'some caches are not available; use an idle machine');
}
