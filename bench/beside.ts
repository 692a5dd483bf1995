// node bench/beside.ts FOLDER [CACHES [ROUNDS [NAME]]] : compares this checkout with another one.
import { execFile } from 'node:child_process';
import { dirname, resolve } from 'node:path';
import { promisify } from 'node:util';
import { NginxCaches } from './nginx-caches.ts';
import { chosenProfile, measurePollCost, type PollCost } from './poll-cost.ts';
import { requestRate, startServing } from './serve-rate.ts';
import { measureStatCost, STAT_WINDOW } from './stat-cost.ts';
import { measureVerdictLatency } from './verdict-latency.ts';

/** One of the two checkouts, with its own simulated caches and port. */
interface Side {
  readonly root: string;
  /** True for this checkout. */
  readonly isOwn: boolean;
  readonly caches: number;
  readonly nginx: NginxCaches;
  readonly port: number;
}

/** Runs one round, and returns the result of each side. */
type Round = (first: Side, second: Side) => Promise<[number, number]>;

const atOnce =
  (measure: (side: Side) => Promise<number>): Round =>
  (first, second) =>
    Promise.all([measure(first), measure(second)]);

const inTurn =
  (measure: (side: Side) => Promise<number>): Round =>
  async (first, second) => [await measure(first), await measure(second)];

const pollCost = ({ root, caches, nginx, port }: Side, profile = chosenProfile()): Promise<PollCost> =>
  measurePollCost('monitor', caches, nginx, port, { warmupMs: 15_000, measureMs: 15_000, ...profile }, root);

const protectionMicroseconds = async (side: Side): Promise<number> =>
  (await pollCost(side, { ...chosenProfile(), isProtected: side.isOwn })).microseconds;

const statMicroseconds = async ({ root, caches, nginx, port }: Side): Promise<number> =>
  (await measureStatCost(caches, nginx, port, STAT_WINDOW, root)).microseconds;

const latencyMs = async ({ root, caches, port }: Side): Promise<number> =>
  (await measureVerdictLatency('monitor', caches, port, root)).p50;

/** Runs the assignment benchmark of a checkout, and adds up its times. */
async function assignmentMs({ root }: Side): Promise<number> {
  const { stdout } = await promisify(execFile)(process.execPath, ['bench/run.ts', 'assign'], { cwd: root });
  return [...stdout.matchAll(/: (\d+) ms$/gm)].reduce((sum, [, ms]) => sum + Number(ms), 0);
}

const SERVE_TURNS = 10;

/** Runs both monitors, and loads each for a second in turn, so that a slow spell affects both. */
const serveRates: Round = async (first, second) => {
  const start = ({ root, caches, nginx, port }: Side) => startServing(caches, nginx, port, root);
  const monitors = await Promise.all([start(first), start(second)]);
  try {
    const rates: [number, number] = [0, 0];
    for (let turn = 0; turn < SERVE_TURNS; turn++) {
      for (const side of [0, 1] as const)
        rates[side] += (await requestRate(monitors[side].url, 1)) / SERVE_TURNS;
    }
    return rates;
  } finally {
    for (const monitor of monitors) await monitor.stop();
  }
};

const comparisons: ReadonlyMap<string, { readonly unit: string; readonly run: Round }> = new Map([
  ['poll', { unit: 'µs CPU per poll', run: atOnce(async (side) => (await pollCost(side)).microseconds) }],
  ['protection', { unit: 'µs CPU per poll', run: atOnce(protectionMicroseconds) }],
  ['resident', { unit: 'MB resident', run: atOnce(async (side) => (await pollCost(side)).residentMb) }],
  ['stats', { unit: 'µs CPU per poll', run: atOnce(statMicroseconds) }],
  ['serve', { unit: 'responses a second', run: serveRates }],
  ['latency', { unit: 'ms at p50', run: inTurn(latencyMs) }],
  ['assign', { unit: 'ms for all cases', run: atOnce(assignmentMs) }],
]);

/** Returns the table cells for the geometric mean of the ratios and its standard error. */
function meanDifference(ratios: readonly number[]): string[] {
  const percent = (share: number): string => `${(share * 100).toFixed(1)} %`;
  const logs = ratios.map(Math.log);
  const mean = logs.reduce((sum, log) => sum + log, 0) / logs.length;
  const variance = logs.reduce((sum, log) => sum + (log - mean) ** 2, 0) / (logs.length - 1);
  return [percent(Math.expm1(mean)), logs.length === 1 ? '' : percent(Math.sqrt(variance / logs.length))];
}

const [folder, caches = '2000', rounds = '12', name = 'poll'] = process.argv.slice(2);
if (folder === undefined) throw new Error('name the folder of another checkout, with its node_modules');
const comparison = comparisons.get(name);
if (comparison === undefined)
  throw new Error(`unknown comparison "${name}": ${[...comparisons.keys()].join(', ')}`);

const sideOf = async (root: string, isOwn: boolean, cachePort: number, port: number): Promise<Side> => ({
  root,
  isOwn,
  caches: Number(caches),
  nginx: await NginxCaches.start(cachePort),
  port,
});
const other = await sideOf(resolve(folder), false, 18_100, 18_120);
const own = await sideOf(dirname(import.meta.dirname), true, 18_110, 18_130);

try {
  const ratios: number[] = [];
  console.log(`| round | other, ${comparison.unit} | this | mean difference | standard error |`);
  console.log('| --- | --- | --- | --- | --- |');
  for (let round = 1; round <= Number(rounds); round++) {
    const isOwnFirst = round % 2 === 1;
    const [first, second] = await (isOwnFirst ? comparison.run(own, other) : comparison.run(other, own));
    const [before, now] = isOwnFirst ? [second, first] : [first, second];
    ratios.push(now / before);
    console.log(`| ${[round, before.toFixed(1), now.toFixed(1), ...meanDifference(ratios)].join(' | ')} |`);
  }
} finally {
  for (const { nginx } of [other, own]) await nginx.stop();
}
