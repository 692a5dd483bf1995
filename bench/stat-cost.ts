import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { MonitorUnderTest } from './monitor-under-test.ts';
import type { NginxCaches } from './nginx-caches.ts';
import type { Window } from './poll-cost.ts';
import { cpuSeconds, residentMb } from './process-usage.ts';

export interface StatCost {
  /** CPU, user and system, per poll; every other poll is a stat poll. */
  readonly microseconds: number;
  /** The fraction of due polls that ran. */
  readonly done: number;
  readonly residentMb: number;
  /** An answer with all statistics of all caches. */
  readonly whole: {
    readonly bytes: number;
    readonly tookMs: number;
    /** Share of the due polls that were done while it was sent. */
    readonly done: number;
    /** The p99 response time of `/healthz` meanwhile. */
    readonly p99Ms: number;
  };
}

/** The interval of both health polls and stat polls. */
const INTERVAL_MS = 2000;
const PINGS_EVERY_MS = 5;

/** The warm-up is long enough to fill the histories of 30 values. */
export const STAT_WINDOW: Window = { warmupMs: 65_000, measureMs: 12_000 };

/**
 * The cost of polling `caches` caches with full statistics, and how a request for all statistics affects the
 * polls.
 * @param root the checkout to run; defaults to this one
 */
export async function measureStatCost(
  caches: number,
  nginx: NginxCaches,
  port: number,
  window: Window,
  root?: string,
): Promise<StatCost> {
  const options = {
    cachePort: nginx.port,
    edges: caches,
    cachegroups: 12,
    intervals: { health: INTERVAL_MS, stat: INTERVAL_MS },
  };
  const tested = await MonitorUnderTest.start('monitor', port, options, { stat_polling: true }, root);
  const due = (elapsedMs: number): number => 2 * (elapsedMs / (INTERVAL_MS * 0.97)) * caches;
  try {
    await sleep(window.warmupMs);
    const before = { cpu: cpuSeconds(tested.pid), answered: await nginx.answered(), time: performance.now() };
    await sleep(window.measureMs);
    const polls = (await nginx.answered()) - before.answered - 1;
    const elapsedMs = performance.now() - before.time;
    const microseconds = ((cpuSeconds(tested.pid) - before.cpu) / polls) * 1e6;
    const memory = residentMb(tested.pid);
    return {
      microseconds,
      done: polls / due(elapsedMs),
      residentMb: memory,
      whole: await measureWhole(tested, nginx, due),
    };
  } finally {
    await tested.stop();
  }
}

async function measureWhole(
  { url }: MonitorUnderTest,
  nginx: NginxCaches,
  due: (elapsedMs: number) => number,
): Promise<StatCost['whole']> {
  const pings: number[] = [];
  const before = { answered: await nginx.answered(), time: performance.now() };
  // Another process reads the answer, so that the load of this process does not change the result.
  const reader = spawn('curl', [
    '-s',
    `${url}/publish/CacheStatsNew`,
    '-o',
    '/dev/null',
    '-w',
    '%{size_download}',
  ]);
  let size = '';
  reader.stdout.on('data', (chunk: Buffer) => {
    size += chunk.toString();
  });
  const ended = once(reader, 'close').then(() => performance.now());
  let isOver = false;
  void ended.then(() => {
    isOver = true;
  });
  while (!isOver) {
    const startMs = performance.now();
    await (await fetch(`${url}/healthz`)).text();
    pings.push(performance.now() - startMs);
    await sleep(PINGS_EVERY_MS);
  }
  const tookMs = (await ended) - before.time;
  const polls = (await nginx.answered()) - before.answered - 1;
  pings.sort((a, b) => a - b);
  return {
    bytes: Number(size),
    tookMs,
    done: polls / due(performance.now() - before.time),
    p99Ms: pings[Math.floor(pings.length * 0.99)] ?? Number.NaN,
  };
}
