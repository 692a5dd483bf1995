// npm run bench [-- poll formats stats serve latency assign blocks sizing soak lost overload share sites values operator memory ui] : measures monitor and operator on this machine and prints a table.

import { measureAssignment } from './assignment-time.ts';
import { measureFormats } from './format-cost.ts';
import { measureLostCaches } from './lost-caches.ts';
import { NginxCaches } from './nginx-caches.ts';
import { measureOperatorMemory } from './operator-memory.ts';
import { measureOperator } from './operator-scale.ts';
import { measureOverload } from './overload.ts';
import { chosenProfile, measurePollCost, type PollCost } from './poll-cost.ts';
import { measureAssignmentBlock, measureBlocks, measureSize, measureSoak, type Scenario } from './scale.ts';
import { measureServeRate } from './serve-rate.ts';
import {
  budgetMb,
  concurrentChecks,
  type MonitorShare,
  measureIdle,
  measureSharedGroup,
} from './shared-group.ts';
import { measureSiteTraffic } from './site-traffic.ts';
import { measureStatCost, STAT_WINDOW } from './stat-cost.ts';
import { valueTraffic } from './value-traffic.ts';
import { measureVerdictLatency } from './verdict-latency.ts';
import { measureWebUi } from './web-ui.ts';

const CACHE_PORT = 18_090;
const MONITOR_PORT = 18_093;
const SIZES = [500, 2000, 8000];
const window = { warmupMs: 8000, measureMs: 12_000 };

async function pollCosts(): Promise<void> {
  const options = { ...window, ...chosenProfile() };
  const nginx = await NginxCaches.start(CACHE_PORT);
  try {
    console.log(
      '| caches | bare, µs CPU per poll | monitor | times bare | polls done of due | memory, MB (KB per cache) |',
    );
    console.log('| --- | --- | --- | --- | --- | --- |');
    for (const caches of SIZES) {
      const bare = await measurePollCost('bare', caches, nginx, MONITOR_PORT, options);
      const ours = await measurePollCost('monitor', caches, nginx, MONITOR_PORT, options);
      console.log(row(bare, ours));
    }
  } finally {
    await nginx.stop();
  }
}

function row(bare: PollCost, ours: PollCost): string {
  const memory = `${ours.residentMb.toFixed(0)} (${((ours.residentMb * 1024) / ours.caches).toFixed(0)})`;
  const times = (ours.microseconds / bare.microseconds).toFixed(2);
  return `| ${ours.caches} | ${bare.microseconds.toFixed(0)} | ${ours.microseconds.toFixed(0)} | ${times} | ${(ours.done * 100).toFixed(1)} % | ${memory} |`;
}

async function statCosts(): Promise<void> {
  const nginx = await NginxCaches.start(CACHE_PORT);
  try {
    console.log('| caches | µs CPU per poll | polls done of due | memory, MB |');
    console.log('| --- | --- | --- | --- |');
    const summaries: string[] = [];
    for (const caches of [200, 1000]) {
      const { microseconds, done, residentMb, whole } = await measureStatCost(
        caches,
        nginx,
        MONITOR_PORT,
        STAT_WINDOW,
      );
      console.log(
        `| ${caches} | ${microseconds.toFixed(0)} | ${(done * 100).toFixed(1)} % | ${residentMb.toFixed(0)} |`,
      );
      summaries.push(
        `All statistics of ${caches} caches: ${(whole.bytes / 1e6).toFixed(0)} MB in ${(whole.tookMs / 1000).toFixed(1)} s, with ${(whole.done * 100).toFixed(1)} % of due polls; /healthz meanwhile p99 ${whole.p99Ms.toFixed(0)} ms`,
      );
    }
    for (const line of summaries) console.log(line);
  } finally {
    await nginx.stop();
  }
}

async function serveRate(): Promise<void> {
  const nginx = await NginxCaches.start(CACHE_PORT);
  try {
    const { caches, bodyBytes, requestsPerSecond, p99 } = await measureServeRate(4000, nginx, MONITOR_PORT);
    const size = `${(bodyBytes / 1024).toFixed(0)} KB`;
    console.log(
      `CrStates of ${caches} caches (${size}) while they are polled: ${requestsPerSecond.toFixed(0)} a second, p99 ${p99}`,
    );
  } finally {
    await nginx.stop();
  }
}

async function verdictLatency(): Promise<void> {
  const { caches, samples, p50, p99, max } = await measureVerdictLatency(2000, 400, MONITOR_PORT);
  console.log(
    `From the deciding answer to the changed CrStates, ${caches} caches, ${samples} changes: p50 ${p50.toFixed(1)} ms, p99 ${p99.toFixed(1)} ms, longest ${max.toFixed(1)} ms`,
  );
}

async function assignment(): Promise<void> {
  for (const { what, ms } of measureAssignment(200, 5000)) console.log(`${what}: ${ms.toFixed(0)} ms`);
}

/**
 * 50,000 targets, three monitors, polls every five minutes, checks that take 30 s. Everything runs five times
 * as fast, or BENCH_SPEED times.
 */
async function sharedGroup(): Promise<void> {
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

/** Runs with and without second opinions. The path stays cut for BENCH_CUT_SECONDS. */
async function lostCaches(): Promise<void> {
  const cutMs = Number(process.env['BENCH_CUT_SECONDS'] ?? 30) * 1000;
  const seconds = (...ms: readonly number[]): string =>
    `${ms.map((each) => (each / 1000).toFixed(1)).join(' / ')} s`;
  for (const opinionMs of [0, 1000]) {
    const { deadCaches, deadCachegroups, cutPath, deadGroup } = await measureLostCaches(opinionMs, cutMs);
    const mean = deadCaches.reduce((sum, ms) => sum + ms, 0) / deadCaches.length;
    const { unavailable, extraPolls, missedPolls, recoveryMs } = cutPath;
    const extra = deadCachegroups.map((each) => each.extraPolls).join(' / ');
    console.log(`second_opinion_ms ${opinionMs}`);
    console.log(`  a dead cache: mean ${seconds(mean)}, longest ${seconds(Math.max(...deadCaches))}`);
    console.log(
      `  a dead cachegroup: ${seconds(...deadCachegroups.map(({ ms }) => ms))}, ${extra} extra polls`,
    );
    console.log(
      `  a path cut for ${seconds(cutMs)}: ${unavailable} caches unavailable, ${extraPolls} extra polls, ${missedPolls} own polls missed; recovered after ${seconds(recoveryMs)}`,
    );
    console.log(`  a cache that dies with the monitors of its group: ${seconds(deadGroup)}`);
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
async function forEachSize(
  sizes: string,
  measure: (scenario: Scenario) => Promise<void>,
  statistics = 'no,yes',
): Promise<void> {
  const nginx = await NginxCaches.start(CACHE_PORT);
  try {
    for (const word of (process.env['BENCH_STATISTICS'] ?? statistics).split(',')) {
      for (const caches of (process.env['BENCH_CACHES'] ?? sizes).split(',').map(Number))
        await measure({ caches, hasStatistics: word === 'yes', nginx, port: MONITOR_PORT });
    }
  } finally {
    await nginx.stop();
  }
}

async function blocks(scenario: Scenario): Promise<void> {
  await measureBlocks(scenario);
  if (!scenario.hasStatistics) await measureAssignmentBlock(scenario);
}

function sizing(): Promise<void> {
  console.log(
    '| caches | health polls | stat polls | cores | polls done of due | memory, MB | peak with a new snapshot, MB |',
  );
  console.log('| --- | --- | --- | --- | --- | --- | --- |');
  return forEachSize('1000,5000,20000', measureSize);
}

async function webUi(): Promise<void> {
  const nginx = await NginxCaches.start(CACHE_PORT);
  try {
    await measureWebUi(10_000, nginx, MONITOR_PORT);
  } finally {
    await nginx.stop();
  }
}

const measurements: ReadonlyMap<string, () => Promise<void>> = new Map([
  ['poll', pollCosts],
  ['formats', () => measureFormats(CACHE_PORT, MONITOR_PORT)],
  ['stats', statCosts],
  ['serve', serveRate],
  ['latency', verdictLatency],
  ['assign', assignment],
  ['blocks', () => forEachSize('500,5000,20000', blocks)],
  ['sizing', sizing],
  ['soak', () => forEachSize('1000', (scenario) => measureSoak(scenario, 30), 'yes')],
  ['lost', lostCaches],
  ['overload', overload],
  ['share', sharedGroup],
  ['sites', siteTraffic],
  ['values', valueTraffic],
  ['operator', () => measureOperator(200, 5000)],
  ['memory', operatorMemory],
  ['ui', webUi],
]);

/** These run only when named: they take minutes each and need an idle host. */
const onRequest = [
  'formats',
  'blocks',
  'sizing',
  'soak',
  'lost',
  'overload',
  'share',
  'sites',
  'values',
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
