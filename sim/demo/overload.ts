import { busyCdn, isVictim, recommendedParameters } from '../router/busy-cachegroups.ts';
import { SimulatedRouter } from '../router/simulated-router.ts';
import type { SimulatedCdn } from '../simulated-cdn.ts';
import { Narrator } from './narrator.ts';
import { RouterNews } from './router-news.ts';
import { type DemoContext, pause } from './run-scenario.ts';
import { demoMonitor, runOneMonitor } from './single-monitor.ts';

/** Eight caches are below their thresholds. Seven are above them, but can carry everything. */
const LOAD_PERCENT = 95;

/** In each cycle, the caches die and later return. */
const CYCLE_MS = 120_000;
const DEAD_FROM_MS = 3000;
const DEAD_UNTIL_MS = 75_000;

const WATCH_INTERVAL_MS = 250;

/** Kills a cache in two busy cachegroups, only one of which is protected. Resolves with the exit code. */
export async function showOverload(context: DemoContext): Promise<number> {
  const server = await demoMonitor(context);
  const { options, demandKbps } = busyCdn(
    [{}, recommendedParameters].map((parameters) => ({ loadPercent: LOAD_PERCENT, parameters })),
    context.cdnWith([server]).world,
  );
  return runOneMonitor(context, server, options, async (cdn, monitorUrl) => {
    console.log(introduction(cdn));
    const router = SimulatedRouter.start(cdn, { monitorUrl, demandKbps });
    try {
      await narrateOverload(cdn, router, context);
    } finally {
      router.close();
    }
  });
}

async function narrateOverload(
  cdn: SimulatedCdn,
  router: SimulatedRouter,
  { seconds, ending }: DemoContext,
): Promise<void> {
  const startedAt = performance.now();
  const narrator = new Narrator((line) => console.log(line), startedAt);
  const news = new RouterNews((cache) => router.statusOf(cache));
  const victims = cdn.world.caches.filter(isVictim).map(({ name }) => name);
  let wereDead = false;
  while (!ending.signal.aborted && performance.now() - startedAt < seconds * 1000) {
    const nowMs = performance.now();
    const cycleMs = (nowMs - startedAt) % CYCLE_MS;
    const areDead = cycleMs >= DEAD_FROM_MS && cycleMs < DEAD_UNTIL_MS;
    if (areDead !== wereDead) {
      wereDead = areDead;
      narrator.note('done', `${victims.join(' and ')} ${areDead ? 'die' : 'are back'}`, nowMs);
      for (const name of victims)
        await cdn.farm.update(name, { behaviour: { kind: areDead ? 'refused' : 'healthy' } });
    }
    for (const traffic of router.report())
      for (const text of news.about(traffic, nowMs)) narrator.note('router', text, nowMs);
    await pause(WATCH_INTERVAL_MS, ending.signal);
  }
  for (const traffic of router.report()) narrator.note('total', news.summary(traffic), performance.now());
}

function introduction({ world }: SimulatedCdn): string {
  const [unprotected, guarded] = world.cachegroups.map(({ cachegroup }) => cachegroup);
  const parameters = Object.entries(recommendedParameters).map(([name, value]) => `${name} ${value}`);
  return (
    `Traffic follows the monitor's verdicts. Both cachegroups run at ${LOAD_PERCENT} % of their bandwidth thresholds.\n` +
    'Each will lose one of its eight caches; the other seven could carry everything.\n' +
    `${unprotected} has no protection.\n${guarded} has ${parameters.join(', ')}.\n`
  );
}
