import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../sim/listening.ts';
import type { ProfileParameters } from '../sim/monitoring-document.ts';
import {
  type BusyCachegroup,
  busyCdn,
  isVictim,
  recommendedParameters,
  withoutMinimum,
} from '../sim/router/busy-cachegroups.ts';
import { SimulatedRouter } from '../sim/router/simulated-router.ts';
import type { CachegroupTraffic } from '../sim/router/traffic-model.ts';
import { SimulatedCdn } from '../sim/simulated-cdn.ts';
import { MonitorUnderTest } from './monitor-under-test.ts';

export interface OverloadOptions {
  readonly loadPercents: readonly number[];
  /** `health.min.available.percent` of the cachegroups that have their own minimum. */
  readonly minimumPercent: number;
  readonly historyCount: number;
  readonly hasStatistics: boolean;
  /** The time from the death of the caches to the end. */
  readonly measureMs: number;
}

interface Setup {
  readonly cachegroups: readonly BusyCachegroup[];
  readonly monitorParameters?: ProfileParameters;
  /** True if the first cachegroup spills to the second. */
  readonly spills?: boolean;
}

const WARMUP_MS = 15_000;
const GOAL_PERCENT = 98;

/** Half of the first cachegroup dies. The rest is then full, and the second has room for all of its demand. */
const SPILL_LOADS = [75, 10];

/** Kills a cache in one cachegroup for each load and protection, and prints what the others carry. */
export async function measureOverload(options: OverloadOptions): Promise<void> {
  const { loadPercents, minimumPercent } = options;
  const minimum = { 'health.min.available.percent': minimumPercent };
  const stated = [{}, minimum, { ...recommendedParameters, ...minimum }];
  const spilling = Object.entries({
    'minimum of 0, as in Go': withoutMinimum,
    defaults: {},
    holds: { 'health.hold.max.ms': 300_000 },
    [`minimum of ${minimumPercent} %`]: minimum,
  });
  const runAll = (setups: readonly Setup[]) => Promise.all(setups.map((one) => run(one, options)));
  const cachegroups = loadPercents.flatMap((loadPercent) =>
    stated.map((parameters) => ({ loadPercent, parameters })),
  );
  const [ofStated, ofDefaults, spilled] = await Promise.all([
    run({ cachegroups, monitorParameters: withoutMinimum }, options),
    // The default minimum counts the whole CDN, so each load needs a CDN of its own.
    runAll(loadPercents.map((loadPercent) => ({ cachegroups: [{ loadPercent, parameters: {} }] }))),
    runAll(
      spilling.map(([, parameters]) => ({
        cachegroups: SPILL_LOADS.map((loadPercent) => ({ loadPercent, parameters })),
        spills: true,
      })),
    ),
  ]);

  console.log('Each cell: the share of the demand that is carried, and the most changes of one live cache.');
  console.log(
    `| load | the seven could carry | minimum of 0, as in Go | defaults | minimum of ${minimumPercent} % | also fall, rise and holds |`,
  );
  console.log('| --- | --- | --- | --- | --- | --- |');
  const rows = loadPercents.map((loadPercent, at) => {
    const row = ofStated
      .slice(at * stated.length, (at + 1) * stated.length)
      .toSpliced(1, 0, ...(ofDefaults[at] ?? []));
    const { possibleBits = 0, demandBits = 1 } = row[0] ?? {};
    console.log(
      `| ${loadPercent} % | ${percent(possibleBits / demandBits)} | ${row.map(cell).join(' | ')} |`,
    );
    return row;
  });
  console.log(goalLine('With the defaults', ofDefaults.flat()));
  console.log(
    goalLine(
      'With a minimum in the cachegroup',
      rows.flatMap((row) => row.slice(2)),
    ),
  );
  console.log(
    '\n| a full cachegroup beside one with room | spills | is carried in all |\n| --- | --- | --- |',
  );
  for (const [at, [title]] of spilling.entries())
    console.log(`| ${title} | ${spillCells(spilled[at] ?? [])} |`);
}

async function run(
  { cachegroups, monitorParameters = {}, spills = false }: Setup,
  { historyCount, hasStatistics, measureMs }: OverloadOptions,
): Promise<CachegroupTraffic[]> {
  const { options, demandKbps } = busyCdn(cachegroups, {
    profile: { historyCount },
    intervals: { health: 3000, stat: 6000 },
    monitorParameters,
  });
  await using stack = new AsyncDisposableStack();
  const cdn = stack.adopt(await SimulatedCdn.start(options), (one) => one.close());
  const [port, [first, second]] = [await freePort(), [...demandKbps.keys()]];
  const spillsTo = new Map(spills && first && second ? [[first, second]] : []);
  const router = SimulatedRouter.start(cdn, { monitorUrl: `http://127.0.0.1:${port}`, demandKbps, spillsTo });
  stack.defer(() => router.close());
  const monitor = await MonitorUnderTest.startOn(cdn.world, port, {
    settings: { stat_polling: hasStatistics },
  });
  stack.defer(() => monitor.stop());

  await sleep(WARMUP_MS);
  const { caches } = cdn.world;
  const half = caches.filter(({ cachegroup }) => cachegroup === first).filter((_, at) => at % 2 === 0);
  for (const { name } of spills ? half : caches.filter(isVictim))
    await cdn.farm.update(name, { behaviour: { kind: 'refused' } });
  router.resetTotals();
  await sleep(measureMs);
  const results = router.report();
  // A monitor that has crashed would otherwise look stable.
  const missed = results.flatMap(({ caches }) => caches).find((cache) => cache.isDead && cache.isAvailable);
  if (missed !== undefined) throw new Error(`${missed.name} is dead, but still reported available`);
  await (await fetch(`${monitor.url}/publish/CrStates`)).arrayBuffer();
  return results;
}

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`;

function cell({ caches, carriedBits, demandBits }: CachegroupTraffic): string {
  const changes = caches.filter(({ isDead }) => !isDead).map((cache) => cache.changes);
  return `${percent(carriedBits / demandBits)}, ${Math.max(...changes)}`;
}

function goalLine(title: string, results: readonly CachegroupTraffic[]): string {
  const lowest = Math.min(...results.map(({ carriedBits, possibleBits }) => carriedBits / possibleBits));
  const result = 100 * lowest >= GOAL_PERCENT ? 'meets' : 'MISSES';
  return `${title}: at least ${percent(lowest)} of what the caches could carry, which ${result} the goal of ${GOAL_PERCENT} %`;
}

/** Both shares are of the full cachegroup's demand. */
function spillCells([full, neighbour]: readonly CachegroupTraffic[]): string {
  if (full === undefined || neighbour === undefined)
    throw new Error('the CDN that spills lacks a cachegroup');
  const share = Math.max(0, neighbour.carriedBits - neighbour.demandBits) / full.demandBits;
  return `${percent(share)} | ${percent(share + full.carriedBits / full.demandBits)}`;
}
