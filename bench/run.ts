// npm run bench [-- poll formats stats serve latency assign blocks sizing soak detect overload share sites scale-out cdn-size operator memory ui] : measures monitor and operator on this machine and prints a table.

import { measureAssignment } from './assignment-time.ts';
import { buildMonitor } from './built-monitor.ts';
import { printCdnSizes } from './cdn-size.ts';
import { printDetection } from './detect.ts';
import { NginxCaches } from './nginx-caches.ts';
import { measureOperatorMemory } from './operator-memory.ts';
import { measureOperator } from './operator-scale.ts';
import { measureOverload } from './overload.ts';
import { compareFormats, comparePolls } from './poll-comparison.ts';
import { measureAssignmentBlock, measureBlocks, measureSize, measureSoak, type Scenario } from './scale.ts';
import { printScaleOut } from './scale-out.ts';
import { compareServing } from './serve-rate.ts';
import {
  budgetMb,
  concurrentChecks,
  type MonitorShare,
  measureIdle,
  measureSharedGroup,
} from './shared-group.ts';
import { measureSiteTraffic } from './site-traffic.ts';
import { compareStatPolls } from './stat-cost.ts';
import { chosenNumbers, printHeader } from './turns.ts';
import { compareLatency } from './verdict-latency.ts';
import { measureWebUi } from './web-ui.ts';

const CACHE_PORT = 18_090;
const MONITOR_PORT = 18_093;

async function withNginx(measure: (nginx: NginxCaches, port: number) => Promise<void>): Promise<void> {
  const nginx = await NginxCaches.start(CACHE_PORT);
  try {
    await measure(nginx, MONITOR_PORT);
  } finally {
    await nginx.stop();
  }
}

async function assignment(): Promise<void> {
  for (const { what, ms, baselineMs } of measureAssignment(200, 5000)) {
    const times = `${(ms / baselineMs).toFixed(1)} times the JSON round trip of ${baselineMs.toFixed(1)} ms`;
    console.log(`${what}, ${times}: ${ms.toFixed(0)} ms`);
  }
}

/**
 * 50,000 targets, three monitors, polls every five minutes, checks that take 30 s. Everything runs five times
 * as fast, or BENCH_SPEED times.
 */
async function sharedGroup(): Promise<void> {
  buildMonitor();
  const speed = Number(process.env['BENCH_SPEED'] ?? 5);
  const options = {
    targets: 50_000,
    monitors: 3,
    intervalMs: 300_000 / speed,
    checkMs: 30_000 / speed,
    measureMs: 40_000,
    port: MONITOR_PORT,
  };
  const idle = await measureIdle(options);
  const shares = await measureSharedGroup(options);
  console.log(
    '| monitor | targets | checks a second | in flight | resident, MB | beyond idle, MB | its own, MB | of one processor |',
  );
  console.log('| --- | --- | --- | --- | --- | --- | --- | --- |');
  const beyondIdle = (share: MonitorShare): number => share.residentMb - idle.residentMb;
  for (const [index, share] of [idle, ...shares].entries()) {
    const { polled, checksPerSecond, inFlight, residentMb, privateMb, cpu } = share;
    const cells = [
      index === 0 ? 'idle' : index,
      polled,
      checksPerSecond.toFixed(0),
      inFlight,
      residentMb.toFixed(0),
      index === 0 ? '' : beyondIdle(share).toFixed(0),
      privateMb.toFixed(0),
      `${(cpu * 100).toFixed(0)} %`,
    ];
    console.log(`| ${cells.join(' | ')} |`);
  }
  const most = Math.max(...shares.map(beyondIdle));
  const limit = budgetMb(options);
  console.log(
    `Beyond an idle monitor: ${most.toFixed(1)} MB at most, ${most <= limit ? 'within' : 'OVER'} the limit of ${limit.toFixed(1)} MB`,
  );
  console.log(
    `(the budget is 2 KB for each of ${options.targets} targets and 2 KB for each of ${concurrentChecks(options)} running checks, per monitor; 1 MB = 1024 KB)`,
  );
}

/** Measures with BENCH_MONITORS in each site, first with all caches healthy and then with one in a hundred dead. */
async function siteTraffic(): Promise<void> {
  const caches = Number(process.env['BENCH_CACHES'] ?? 5000);
  const monitorsPerSite = Number(process.env['BENCH_MONITORS'] ?? 2);
  const nginx = await NginxCaches.start(CACHE_PORT);
  try {
    console.log('| dead caches | site | its caches | KB/s for each monitor of another site |');
    console.log('| --- | --- | --- | --- |');
    for (const deadCaches of [0, Math.round(caches / 100)]) {
      for (const one of await measureSiteTraffic({ caches, deadCaches, monitorsPerSite, nginx }))
        console.log(
          `| ${deadCaches} | ${one.site} | ${one.caches} | ${(one.bytesPerSecond / 1000).toFixed(1)} |`,
        );
    }
  } finally {
    await nginx.stop();
  }
}

async function operatorMemory(): Promise<void> {
  console.log('| caches | monitoring config, MB | CDN snapshot, MB | operator, MB | at most, MB |');
  console.log('| --- | --- | --- | --- | --- |');
  for (const [caches, cachegroups] of [
    [24, 12],
    [5000, 500],
    [20_000, 2000],
  ] as const) {
    const { monitoringMb, snapshotMb, lastMb, peakMb } = await measureOperatorMemory(caches, cachegroups);
    const values = [monitoringMb.toFixed(1), snapshotMb.toFixed(1), lastMb.toFixed(0), peakMb.toFixed(0)];
    console.log(`| ${[caches, ...values].join(' | ')} |`);
  }
}

function overload(): Promise<void> {
  return measureOverload({
    loadPercents: (process.env['BENCH_LOADS'] ?? '80,90,100,110,120').split(',').map(Number),
    minimumPercent: Number(process.env['BENCH_PERCENT'] ?? 75),
    historyCount: Number(process.env['BENCH_HISTORY'] ?? 5),
    hasStatistics: process.env['BENCH_STATISTICS'] === 'yes',
    measureMs: Number(process.env['BENCH_SECONDS'] ?? 150) * 1000,
  });
}

/** Runs a measurement for each size in BENCH_CACHES, without and with statistics, or as BENCH_STATISTICS says. */
function forEachSize(
  sizes: readonly number[],
  measure: (scenario: Scenario) => Promise<void>,
  statistics = 'no,yes',
): Promise<void> {
  return withNginx(async (nginx, port) => {
    for (const word of (process.env['BENCH_STATISTICS'] ?? statistics).split(',')) {
      for (const caches of chosenNumbers('BENCH_CACHES', sizes))
        await measure({ caches, hasStatistics: word === 'yes', nginx, port });
    }
  });
}

async function blocks(scenario: Scenario): Promise<void> {
  await measureBlocks(scenario);
  if (!scenario.hasStatistics) await measureAssignmentBlock(scenario);
}

function sizing(): Promise<void> {
  printHeader(
    'caches',
    'health, stat interval',
    'cores',
    'floor.ts per poll',
    'due polls done',
    'memory (peak)',
  );
  return forEachSize([1000, 5000, 20_000], measureSize);
}

const measurements: ReadonlyMap<string, () => Promise<void>> = new Map([
  ['poll', () => comparePolls(CACHE_PORT, MONITOR_PORT)],
  ['formats', () => compareFormats(CACHE_PORT, MONITOR_PORT)],
  ['stats', () => withNginx(compareStatPolls)],
  ['serve', () => withNginx(compareServing)],
  ['latency', () => compareLatency(MONITOR_PORT)],
  ['assign', assignment],
  ['blocks', () => forEachSize([500, 5000, 20_000], blocks)],
  ['sizing', sizing],
  ['soak', () => forEachSize([1000], (scenario) => measureSoak(scenario, 30), 'yes')],
  ['detect', printDetection],
  ['overload', overload],
  ['share', sharedGroup],
  ['sites', siteTraffic],
  ['scale-out', printScaleOut],
  ['cdn-size', () => withNginx(printCdnSizes)],
  ['operator', () => measureOperator(200, 5000)],
  ['memory', operatorMemory],
  ['ui', () => withNginx((nginx, port) => measureWebUi(10_000, nginx, port))],
]);

/** These run only when named: they take minutes each and need an idle host. */
const onRequest = [
  'formats',
  'blocks',
  'sizing',
  'soak',
  'detect',
  'overload',
  'share',
  'sites',
  'scale-out',
  'cdn-size',
  'operator',
  'memory',
  'ui',
];

const all = [...measurements.keys()].filter((name) => !onRequest.includes(name));
const chosen = process.argv.length > 2 ? process.argv.slice(2) : all;
for (const name of chosen) {
  const measure = measurements.get(name);
  if (measure === undefined)
    throw new Error(`unknown measurement "${name}": ${[...measurements.keys()].join(', ')}`);
  await measure();
}
