import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../sim/listening.ts';
import type { ProfileParameters } from '../sim/monitoring-document.ts';
import { busyCdn, isVictim, recommendedParameters } from '../sim/router/busy-cachegroups.ts';
import { SimulatedRouter } from '../sim/router/simulated-router.ts';
import type { CachegroupTraffic } from '../sim/router/traffic-model.ts';
import { SimulatedCdn } from '../sim/simulated-cdn.ts';
import { MonitorUnderTest } from './monitor-under-test.ts';

export interface OverloadOptions {
  readonly loadPercents: readonly number[];
  /** `health.min.available.percent` of the protected cachegroups. */
  readonly minimumPercent: number;
  readonly historyCount: number;
  readonly hasStatistics: boolean;
  /** The time from the death of the caches to the end. */
  readonly measureMs: number;
}

const WARMUP_MS = 15_000;
const GOAL_PERCENT = 98;

/** Kills a cache in one cachegroup for each load and protection, and prints what the others carry. */
export async function measureOverload(options: OverloadOptions): Promise<void> {
  const minimum = { 'health.min.available.percent': options.minimumPercent };
  const protections: readonly (readonly [string, ProfileParameters])[] = [
    ['none', {}],
    [`minimum ${options.minimumPercent} %`, minimum],
    ['minimum, fall, rise, hold', { ...recommendedParameters, ...minimum }],
  ];
  const variants = options.loadPercents.flatMap((loadPercent) =>
    protections.map(([protection, parameters]) => ({ loadPercent, protection, parameters })),
  );
  const { options: cdnOptions, demandKbps } = busyCdn(variants, {
    profile: { historyCount: options.historyCount },
    intervals: { health: 3000, stat: 6000 },
  });
  const cdn = await SimulatedCdn.start(cdnOptions);
  const port = await freePort();
  const router = SimulatedRouter.start(cdn, { monitorUrl: `http://127.0.0.1:${port}`, demandKbps });
  const results = await killAndWatch(cdn, router, port, options).finally(() => {
    router.close();
    return cdn.close();
  });

  console.log(
    '| load | protection | carried, of demand | of what the caches could carry | changes per cache: mean | most |',
  );
  console.log('| --- | --- | --- | --- | --- | --- |');
  let lowest = 100;
  for (const [index, traffic] of results.entries()) {
    const { loadPercent, protection } = variants[index] ?? {};
    console.log(`| ${loadPercent} % | ${protection} | ${cells(traffic).join(' | ')} |`);
    if (protection !== 'none') lowest = Math.min(lowest, percentOfPossible(traffic));
  }
  console.log(
    `With protection: at least ${lowest.toFixed(1)} % of what the caches could carry, which ${lowest >= GOAL_PERCENT ? 'meets' : 'MISSES'} the goal of ${GOAL_PERCENT} %`,
  );
}

async function killAndWatch(
  cdn: SimulatedCdn,
  router: SimulatedRouter,
  port: number,
  { hasStatistics, measureMs }: OverloadOptions,
): Promise<CachegroupTraffic[]> {
  const settings = { stat_polling: hasStatistics };
  const monitor = await MonitorUnderTest.startOn(cdn.world, port, { settings });
  try {
    await sleep(WARMUP_MS);
    for (const { name } of cdn.world.caches.filter(isVictim))
      await cdn.farm.update(name, { behaviour: { kind: 'refused' } });
    router.resetTotals();
    await sleep(measureMs);
    const results = router.report();
    // A monitor that has crashed would otherwise look stable.
    const missed = results.flatMap(({ caches }) => caches).find((cache) => cache.isDead && cache.isAvailable);
    if (missed !== undefined) throw new Error(`${missed.name} is dead, but still reported available`);
    await (await fetch(`${monitor.url}/publish/CrStates`)).arrayBuffer();
    return results;
  } finally {
    await monitor.stop();
  }
}

const percentOfPossible = ({ carriedBits, possibleBits }: CachegroupTraffic): number =>
  (100 * carriedBits) / possibleBits;

function cells(traffic: CachegroupTraffic): string[] {
  const changes = traffic.caches.filter(({ isDead }) => !isDead).map((cache) => cache.changes);
  return [
    `${((100 * traffic.carriedBits) / traffic.demandBits).toFixed(1)} %`,
    `${percentOfPossible(traffic).toFixed(1)} %`,
    (changes.reduce((sum, count) => sum + count, 0) / changes.length).toFixed(1),
    String(Math.max(...changes)),
  ];
}
