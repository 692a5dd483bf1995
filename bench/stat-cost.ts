import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { MonitorUnderTest, type Program } from './monitor-under-test.ts';
import type { NginxCaches } from './nginx-caches.ts';
import { cpuSeconds, residentMb } from './process-usage.ts';
import {
  chosenNumbers,
  chosenWindow,
  percent,
  printHeader,
  printRow,
  ratioCell,
  type Window,
} from './turns.ts';

interface PollingCost {
  /** CPU, user and system, per poll; every other poll is a stat poll. */
  readonly microseconds: number;
  /** The fraction of due polls that ran. */
  readonly done: number;
  readonly residentMb: number;
}

export interface StatCost extends PollingCost {
  /** An answer with all statistics of all caches. */
  readonly whole: {
    readonly bytes: number;
    /** Share of the due polls that were done while it was sent. */
    readonly done: number;
  };
}

/** The interval of both health polls and stat polls. */
const INTERVAL_MS = 2000;

/** The warm-up is long enough to fill the histories of 30 values. */
const STAT_WINDOW: Window = { warmupMs: 65_000, measureMs: 12_000 };

/**
 * Prints the CPU time of polls with statistics as a ratio to `bare.ts`. The monitor needs a long warm-up, so it
 * runs once, and the baseline runs before and after it.
 */
export async function compareStatPolls(nginx: NginxCaches, port: number): Promise<void> {
  const notes: string[] = [];
  printHeader(
    'caches',
    'times bare.ts',
    'due polls done',
    'memory',
    'all statistics',
    'due polls done meanwhile',
  );
  for (const caches of chosenNumbers('BENCH_CACHES', [1000])) {
    const bare = (): Promise<PollingCost> =>
      whilePolling('bare', caches, nginx, port, (tested) =>
        measurePolling(tested, caches, nginx, chosenWindow()),
      );
    const first = await bare();
    const ours = await measureStatCost(caches, nginx, port, STAT_WINDOW);
    const last = await bare();
    printRow(
      caches,
      ratioCell([ours.microseconds, ours.microseconds], [first.microseconds, last.microseconds]),
      percent(ours.done),
      `${ours.residentMb.toFixed(0)} MB`,
      `${(ours.whole.bytes / 1e6).toFixed(0)} MB`,
      percent(ours.whole.done),
    );
    for (const [name, { microseconds, done }] of [
      ['bare', first],
      ['monitor', ours],
      ['bare', last],
    ] as const)
      notes.push(
        `${caches} caches, ${name}: ${microseconds.toFixed(0)} µs of CPU per poll, ${percent(done)} of due polls`,
      );
  }
  console.log(`\n${notes.join('\n')}`);
}

/**
 * The cost of polling `caches` caches with full statistics, and how a request for all statistics affects the
 * polls.
 */
function measureStatCost(
  caches: number,
  nginx: NginxCaches,
  port: number,
  window: Window,
): Promise<StatCost> {
  const measure = async (tested: MonitorUnderTest): Promise<StatCost> => ({
    ...(await measurePolling(tested, caches, nginx, window)),
    whole: await measureWhole(tested, caches, nginx),
  });
  return whilePolling('monitor', caches, nginx, port, measure);
}

async function whilePolling<Result>(
  program: Program,
  caches: number,
  nginx: NginxCaches,
  port: number,
  measure: (tested: MonitorUnderTest) => Promise<Result>,
): Promise<Result> {
  const options = {
    cachePort: nginx.port,
    edges: caches,
    cachegroups: 12,
    intervals: { health: INTERVAL_MS, stat: INTERVAL_MS },
  };
  const tested = await MonitorUnderTest.start(program, port, options, { stat_polling: true });
  try {
    return await measure(tested);
  } finally {
    await tested.stop();
  }
}

const duePolls = (caches: number, sinceMs: number): number =>
  2 * ((performance.now() - sinceMs) / (INTERVAL_MS * 0.97)) * caches;

async function measurePolling(
  { pid }: MonitorUnderTest,
  caches: number,
  nginx: NginxCaches,
  window: Window,
): Promise<PollingCost> {
  await sleep(window.warmupMs);
  const before = { answered: await nginx.answered(), cpu: cpuSeconds(pid), time: performance.now() };
  await sleep(window.measureMs);
  const polls = (await nginx.answered()) - before.answered - 1;
  return {
    microseconds: ((cpuSeconds(pid) - before.cpu) / polls) * 1e6,
    done: polls / duePolls(caches, before.time),
    residentMb: residentMb(pid),
  };
}

async function measureWhole(
  { url }: MonitorUnderTest,
  caches: number,
  nginx: NginxCaches,
): Promise<StatCost['whole']> {
  const before = { answered: await nginx.answered(), time: performance.now() };
  // Another process reads the answer, so that the load of this process does not change the result.
  const flags = ['--silent', '--fail', '--output', '/dev/null', '--write-out', '%{size_download}'];
  const { stdout } = await promisify(execFile)('curl', [...flags, `${url}/publish/CacheStatsNew`]);
  const polls = (await nginx.answered()) - before.answered - 1;
  return { bytes: Number(stdout), done: polls / duePolls(caches, before.time) };
}
