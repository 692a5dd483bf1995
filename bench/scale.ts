import { execFile } from 'node:child_process';
import { rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { temporaryFolder } from '../common/testing/folders.ts';
import type { World } from '../sim/world.ts';
import { type LargeCdnOptions, largeCdn, polledCaches } from './large-cdn.ts';
import { MonitorUnderTest } from './monitor-under-test.ts';
import type { NginxCaches } from './nginx-caches.ts';
import { chosenProfile, measurePollCost } from './poll-cost.ts';
import { cpuSeconds, peakMb, residentMb } from './process-usage.ts';
import { chosenWindow, percent, printRow } from './turns.ts';

const ROUTES = [
  '/metrics',
  '/publish/CrStates',
  '/publish/CrStates?raw',
  '/publish/CrConfig',
  '/publish/PeerStates',
  '/publish/DistributedPeerStates',
  '/publish/EventLog',
  '/publish/Stats',
  '/publish/ConfigDoc',
  '/publish/DsStats',
  '/publish/CacheStats?stats=kbps,maxKbps',
  '/publish/CacheStatsNew?stats=sample_19&wildcard=1',
  '/publish/StatSummary?stats=system.inf.speed',
  '/api/group-statistics',
  '/api/cache-statuses',
  '/api/cache-count',
  '/api/cache-available-count',
  '/api/cache-down-count',
  '/api/bandwidth-kbps',
  '/api/bandwidth-capacity-kbps',
  '/api/version',
  '/api/traffic-ops-uri',
  '/api/monitor-config',
  '/api/crconfig-history',
  '/api/monitor-groups',
  '/api/overview',
  '/api/caches',
  '/api/delivery-services',
  '/api/cache-index',
  '/api/incidents',
  '/api/changes',
  '/api/trends',
  '/api/outages',
];

/** The same as the first size of the `poll` benchmark, which prints the floor's cost too. */
const FLOOR_CACHES = 2000;

export interface Scenario {
  readonly caches: number;
  readonly hasStatistics: boolean;
  readonly nginx: NginxCaches;
  readonly port: number;
}

/** The defaults of Traffic Control, or longer ones where one core could not keep up with them. */
function intervalsOf({ caches, hasStatistics }: Scenario): {
  readonly health: number;
  readonly stat: number;
} {
  return { health: hasStatistics && caches > 5000 ? 6000 : 3000, stat: Math.max(6000, caches * 3) };
}

/** The monitor is its own peer, so that it reads the CrStates of the whole CDN, as in production. */
const optionsOf = (scenario: Scenario): LargeCdnOptions => ({
  caches: scenario.caches,
  cachePort: scenario.nginx.port,
  peerPort: scenario.port,
  intervals: intervalsOf(scenario),
  format: chosenProfile().format,
});

const start = (scenario: Scenario, settings: object, isProbed: boolean): Promise<MonitorUnderTest> =>
  MonitorUnderTest.startOn(largeCdn(optionsOf(scenario)), scenario.port, {
    settings: { stat_polling: scenario.hasStatistics, ...settings },
    isProbed,
    nodeFlags: [
      // The image and the packages start Node.js with one helper thread; its own default is 4.
      `--v8-pool-size=${process.env['BENCH_HELPER_THREADS'] ?? 1}`,
      // docs/operations/sizing.md recommends this for a monitor that needs more than 6 GB.
      ...(scenario.hasStatistics && scenario.caches > 5000 ? ['--max-old-space-size=12288'] : []),
    ],
  });

/** Prints the longest block of the event loop, CPU time and memory for a snapshot, a scrape and each route. */
export async function measureBlocks(scenario: Scenario): Promise<void> {
  const { caches, hasStatistics } = scenario;
  const tested = await start(scenario, {}, true);
  try {
    const megabytes = (document: unknown): string => (JSON.stringify(document).length / 1e6).toFixed(0);
    const { monitoring, snapshot } = largeCdn(optionsOf(scenario));
    console.log(
      `\n${caches} caches, ${monitoring.deliveryServices.length} delivery services, ${hasStatistics ? 'with' : 'without'} statistics; documents of ${megabytes(monitoring)} and ${megabytes(snapshot)} MB\n`,
    );
    console.log(
      '| step | longest block, ms | in CPU time, ms | longest GC pause, ms | took, s | CPU beyond polls, s | memory, MB | answer, MB |',
    );
    console.log(`${'| --- '.repeat(8)}|`);
    await sleep(hasStatistics ? intervalsOf(scenario).stat : 5000);
    const cores = await step(tested, 'polls, peer, unchanged Traffic Ops', null, () => sleep(12_000, null));
    const inForceMs: number[] = [];
    for (const revision of [1, 2]) {
      const world = largeCdn(optionsOf(scenario), revision);
      tested.prepareSnapshot(world)();
      // The step starts with the first of the two downloads.
      await tested.nextDownload('monitoring');
      const lastDownload = tested.nextDownload('snapshot');
      await step(tested, 'new snapshot', cores, async () => {
        await applied(tested, world);
        inForceMs.push(performance.now() - (await lastDownload));
        return null;
      });
    }
    const seconds = inForceMs.map((ms) => (ms / 1000).toFixed(2)).join(' and ');
    const summary = `new snapshots: in force ${seconds} s after the last download; peak memory ${peakMb(tested.pid).toFixed(0)} MB`;
    for (const route of ROUTES) await step(tested, route, cores, () => download(tested.url + route));
    console.log(`\n${summary}; ${await countFailures(tested)} caches went down`);
  } finally {
    await tested.stop();
  }
}

/** Measures the same in distributed mode, for an assignment that gives the group 40,000 cachegroups. */
export async function measureAssignmentBlock(scenario: Scenario): Promise<void> {
  using folder = temporaryFolder();
  const file = join(folder.path, 'assignment.json');
  const { cdn, cachegroups } = largeCdn(optionsOf(scenario));
  const names = Array.from(
    { length: 40_000 },
    (_, index) => cachegroups[index]?.cachegroup ?? `planned-${index}`,
  );
  const write = async (revision: number): Promise<void> => {
    const groups = [
      {
        name: 'all',
        cachegroups: names,
        members: [{ name: 'tm-01', host: '127.0.0.1', port: scenario.port }],
      },
    ];
    await writeFile(
      `${file}.new`,
      JSON.stringify({ version: 1, revision, cdn, group: 'all', redundancy: 'All', groups }),
    );
    await rename(`${file}.new`, file);
  };
  await write(1);
  const tested = await start(scenario, { distributed_polling: true, assignment_file: file }, true);
  try {
    await sleep(5000);
    const cores = await step(tested, 'distributed mode: polls', null, () => sleep(6000, null));
    await step(tested, 'assignment of 40,000 cachegroups', cores, () =>
      write(2).then(() => sleep(6000, null)),
    );
    await step(tested, 'distributed mode: /metrics', cores, () => download(`${tested.url}/metrics`));
  } finally {
    await tested.stop();
  }
}

/** Prints the monitor's size, beside the cost of `floor.ts` before and after it as a measure of the machine. */
export async function measureSize(scenario: Scenario): Promise<void> {
  const { caches, hasStatistics, nginx, port } = scenario;
  const { health, stat } = intervalsOf(scenario);
  const options = { ...chosenWindow(), format: 'astats', isProtected: false } as const;
  const floor = async (): Promise<number> =>
    (await measurePollCost('floor', FLOOR_CACHES, nginx, port, options)).microseconds;
  const before = await floor();
  const size = await measureSteadyState(scenario);
  const floorMicroseconds = (before + (await floor())) / 2;
  printRow(
    caches,
    hasStatistics ? `${health / 1000} s, ${stat / 1000} s` : `${health / 1000} s`,
    size.cores.toFixed(2),
    `${floorMicroseconds.toFixed(0)} µs`,
    percent(size.done),
    `${size.steadyMb.toFixed(0)} (${size.peakMb.toFixed(0)}) MB`,
  );
}

interface Size {
  readonly cores: number;
  /** The fraction of due polls that ran. */
  readonly done: number;
  readonly steadyMb: number;
  readonly peakMb: number;
}

/** Measures CPU and memory with full histories, and the peak of a new snapshot. */
async function measureSteadyState(scenario: Scenario): Promise<Size> {
  const { caches, hasStatistics, nginx } = scenario;
  const { health, stat } = intervalsOf(scenario);
  const tested = await start(scenario, {}, false);
  try {
    // The monitor is ready after two stat polls of each cache, and keeps 30 values.
    await sleep(hasStatistics ? 28 * stat : 60_000);
    const before = { cpu: cpuSeconds(tested.pid), answered: await nginx.answered(), ms: performance.now() };
    await sleep(30_000);
    const elapsedMs = performance.now() - before.ms;
    const cores = ((cpuSeconds(tested.pid) - before.cpu) * 1000) / elapsedMs;
    const pollsPerMs = (1 / health + (hasStatistics ? 1 / stat : 0)) / 0.97;
    const done =
      ((await nginx.answered()) - before.answered) / (elapsedMs * pollsPerMs * polledCaches(caches));
    const steadyMb = residentMb(tested.pid);
    const world = largeCdn(optionsOf(scenario), 1);
    tested.prepareSnapshot(world)();
    await applied(tested, world);
    const size = { cores, done, steadyMb, peakMb: peakMb(tested.pid) };
    if (hasStatistics && caches === 5000) {
      const bytes = await download(`${tested.url}/publish/CacheStatsNew?hc=0`, []);
      console.log(`CacheStatsNew?hc=0 of ${caches} caches: ${(bytes / 1e9).toFixed(1)} GB, complete`);
    }
    return size;
  } finally {
    await tested.stop();
  }
}

/** Prints the memory of a monitor that gets a new snapshot each minute. */
export async function measureSoak(scenario: Scenario, minutes: number): Promise<void> {
  const tested = await start(scenario, {}, false);
  try {
    console.log('| minutes | memory, MB: least | most |\n| --- | --- | --- |');
    let samples: number[] = [];
    for (let minute = 1; minute <= minutes; minute++) {
      // The number of delivery services goes up and down, so that the CDN itself does not grow.
      const world = largeCdn(optionsOf(scenario), minute % 5);
      const stats = { ...world.snapshot.stats, date: 1_700_000_000 + minute };
      tested.prepareSnapshot({ ...world, snapshot: { ...world.snapshot, stats } })();
      for (let second = 0; second < 60; second += 5) {
        await sleep(5000);
        samples.push(residentMb(tested.pid));
      }
      for (const route of ['/publish/CrStates', '/metrics']) await download(tested.url + route);
      if (minute % 5 !== 0) continue;
      console.log(
        `| ${minute - 5} to ${minute} | ${Math.min(...samples).toFixed(0)} | ${Math.max(...samples).toFixed(0)} |`,
      );
      samples = [];
    }
  } finally {
    await tested.stop();
  }
}

/**
 * Runs one step and prints its row.
 * @param cores the monitor's baseline CPU use, or null if this step measures it
 * @param action returns the size of a response, or null
 * @returns the cores that the monitor used
 */
async function step(
  tested: MonitorUnderTest,
  name: string,
  cores: number | null,
  action: () => Promise<number | null>,
): Promise<number> {
  await tested.loopStats();
  const before = { cpu: cpuSeconds(tested.pid), ms: performance.now() };
  const bytes = await action();
  const seconds = (performance.now() - before.ms) / 1000;
  const cpu = cpuSeconds(tested.pid) - before.cpu;
  // A block shows in the probe only when its timer has run again.
  await sleep(20);
  const { blockMs, blockCpuMs, collectionMs } = await tested.loopStats();
  const cells = [
    name,
    blockMs.toFixed(0),
    blockCpuMs.toFixed(0),
    collectionMs.toFixed(0),
    seconds.toFixed(2),
    cores === null ? `(${(cpu / seconds).toFixed(2)} cores)` : Math.max(0, cpu - cores * seconds).toFixed(2),
    residentMb(tested.pid).toFixed(0),
    bytes === null ? '' : (bytes / 1e6).toFixed(1),
  ];
  console.log(`| ${cells.join(' | ')} |`);
  return cpu / seconds;
}

/** Waits until routers get a snapshot. */
async function applied(tested: MonitorUnderTest, { snapshot }: World): Promise<null> {
  for (;;) {
    await sleep(50);
    const overview = (await (await fetch(`${tested.url}/api/overview`)).json()) as {
      snapshot: { dateMs: number };
    };
    if (overview.snapshot.dateMs === snapshot.stats.date * 1000) return null;
  }
}

/** Returns how often a cache in service has gone down. All caches are healthy, so it should be 0. */
async function countFailures({ url }: MonitorUnderTest): Promise<number> {
  const { changes } = (await (await fetch(`${url}/api/changes?limit=30000`)).json()) as {
    changes: readonly { subject: string; kind: string }[];
  };
  return changes.filter(({ subject, kind }) => subject === 'cache' && kind === 'down').length;
}

/** Reads an answer in another process. @returns its bytes on the wire @throws if it is incomplete */
async function download(url: string, options = ['--header', 'Accept-Encoding: gzip']): Promise<number> {
  const args = [
    '--silent',
    '--fail',
    '--output',
    '/dev/null',
    '--write-out',
    '%{size_download}',
    ...options,
    url,
  ];
  return Number((await promisify(execFile)('curl', args)).stdout);
}
