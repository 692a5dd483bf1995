import { setTimeout as sleep } from 'node:timers/promises';
import { recommendedParameters } from '../sim/router/busy-cachegroups.ts';
import { MonitorUnderTest, type Program } from './monitor-under-test.ts';
import type { NginxCaches } from './nginx-caches.ts';
import { cpuSeconds, residentMb } from './process-usage.ts';
import type { Window } from './turns.ts';

export interface PollCost {
  readonly program: Program;
  readonly caches: number;
  /** CPU, user and system, per poll. */
  readonly microseconds: number;
  /** The fraction of due polls that ran. */
  readonly done: number;
  readonly residentMb: number;
}

/** The profile of the polled caches. */
export interface PolledProfile {
  readonly format: 'astats' | 'stats_over_http';
  /** Sets all five parameters of docs/concepts/protections.md. */
  readonly isProtected: boolean;
}

const INTERVAL_MS = 1000;

const allProtections = { ...recommendedParameters, 'health.errors.max.percent': 10 };

/** Reads BENCH_FORMAT and BENCH_PROTECTION. */
export function chosenProfile(): PolledProfile {
  const format = process.env['BENCH_FORMAT'] ?? 'astats';
  if (format !== 'astats' && format !== 'stats_over_http')
    throw new Error(`BENCH_FORMAT must be astats or stats_over_http, not "${format}"`);
  return { format, isProtected: process.env['BENCH_PROTECTION'] === 'yes' };
}

/** Measures the cost of polling the health of each cache once a second. */
export async function measurePollCost(
  program: Program,
  caches: number,
  nginx: NginxCaches,
  port: number,
  { warmupMs, measureMs, format, isProtected }: Window & PolledProfile,
): Promise<PollCost> {
  const tested = await MonitorUnderTest.start(
    program,
    port,
    {
      cachePort: nginx.port,
      edges: caches,
      cachegroups: 12,
      intervals: { health: INTERVAL_MS },
      formats: [format],
      profile: { parameters: isProtected ? allProtections : {} },
    },
    { stat_polling: false },
  );
  try {
    await sleep(warmupMs);
    const before = { answered: await nginx.answered(), cpu: cpuSeconds(tested.pid), time: performance.now() };
    await sleep(measureMs);
    // The request for nginx's count is counted too.
    const polls = (await nginx.answered()) - before.answered - 1;
    const elapsedMs = performance.now() - before.time;
    const due = (elapsedMs / (INTERVAL_MS * 0.97)) * caches;
    const cpu = cpuSeconds(tested.pid) - before.cpu;
    if (!(await tested.isReady()))
      throw new Error(
        `${program} failed to poll some of ${caches} caches; use an idle machine, or fewer caches`,
      );
    return {
      program,
      caches,
      microseconds: (cpu / polls) * 1e6,
      done: polls / due,
      residentMb: residentMb(tested.pid),
    };
  } finally {
    await tested.stop();
  }
}
