import { setTimeout as sleep } from 'node:timers/promises';
import { request } from 'undici';
import type { SimulatedCache } from '../sim/simulated-cache.ts';
import { SimulatedCdn } from '../sim/simulated-cdn.ts';
import { MonitorUnderTest, type Program } from './monitor-under-test.ts';
import { chosenNumbers, inTurns, median, printHeader, printRow, ratioCell } from './turns.ts';

export interface VerdictLatency {
  /** ms from the cache's answer to the CrStates body with the new verdict. */
  readonly p50: number;
  readonly p99: number;
}

/** A change of a cache, and when the cache has first answered with it. */
interface Change {
  readonly healthy: boolean;
  answeredMs: number | null;
}

const READ_EVERY_MS = 5;
/** Simultaneous changes, among the caches that are changed in turn. */
const CHANGES = 20;
const CHANGED_CACHES = 100;
const SAMPLES = 400;

/** Prints the verdict latency as a ratio to `bare.ts`. */
export async function compareLatency(port: number): Promise<void> {
  const [caches = 0] = chosenNumbers('BENCH_CACHES', [2000]);
  const resultsOf = await inTurns(['bare', 'monitor'] as const, (program) =>
    measureVerdictLatency(program, caches, port),
  );
  const times = (program: 'bare' | 'monitor', key: keyof VerdictLatency): number[] =>
    resultsOf(program).map((result) => result[key]);
  const keys = ['p50', 'p99'] as const;
  printHeader('caches', ...keys.map((key) => `${key}, times bare.ts`));
  printRow(caches, ...keys.map((key) => ratioCell(times('monitor', key), times('bare', key))));
  console.log();
  for (const program of ['bare', 'monitor'] as const)
    console.log(
      `${program}: ${keys.map((key) => `${key} ${median(times(program, key)).toFixed(1)} ms`).join(', ')}`,
    );
}

/**
 * Overloads caches and relieves them again. Measures the time from the answer that shows it until a client
 * that reads CrStates every 5 ms sees the new verdict.
 */
async function measureVerdictLatency(
  program: Program,
  caches: number,
  port: number,
): Promise<VerdictLatency> {
  const cdn = await SimulatedCdn.start({ world: { edges: caches, intervals: { health: 1000 } } });
  const world = { cachePort: cdn.farm.port, edges: caches, intervals: { health: 1000 } };
  const tested = await MonitorUnderTest.start(program, port, world, { stat_polling: false });
  try {
    return summary(await collect(cdn, tested.url));
  } finally {
    await tested.stop();
    await cdn.close();
  }
}

async function collect(cdn: SimulatedCdn, url: string): Promise<number[]> {
  const pending = new Map<string, Change>();
  const latencies: number[] = [];
  const names = cdn.world.caches.slice(0, CHANGED_CACHES).map(({ name }) => name);
  for (const name of names) watchAnswers(cdn.farm.cache(name), () => pending.get(name));
  let next = 0;
  let healthy = false;
  while (latencies.length < SAMPLES) {
    while (pending.size < CHANGES) {
      const name = names[next % names.length];
      if (name === undefined || pending.has(name)) break;
      void cdn.farm.update(name, { loadAverage: healthy ? 0.2 : 99 });
      pending.set(name, { healthy, answeredMs: null });
      next++;
      if (next % names.length === 0) healthy = !healthy;
    }
    const body = await (await request(`${url}/publish/CrStates`)).body.text();
    const readMs = performance.now();
    for (const [name, change] of pending) {
      if (change.answeredMs === null || !body.includes(`"${name}":{"isAvailable":${change.healthy}`))
        continue;
      latencies.push(readMs - change.answeredMs);
      pending.delete(name);
    }
    await sleep(READ_EVERY_MS);
  }
  return latencies;
}

/** Records when the cache first answers after a change. */
function watchAnswers(cache: SimulatedCache, changeOf: () => Change | undefined): void {
  const payload = cache.payload.bind(cache);
  cache.payload = (...args) => {
    const change = changeOf();
    if (change !== undefined) change.answeredMs ??= performance.now();
    return payload(...args);
  };
}

function summary(latencies: number[]): VerdictLatency {
  const sorted = latencies.toSorted((a, b) => a - b);
  const at = (share: number): number =>
    sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
  return { p50: at(0.5), p99: at(0.99) };
}
