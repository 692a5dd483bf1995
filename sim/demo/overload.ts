import { busyCdn, isVictim, recommendedParameters, withoutMinimum } from '../router/busy-cachegroups.ts';
import { SimulatedRouter } from '../router/simulated-router.ts';
import type { SimulatedCdn } from '../simulated-cdn.ts';
import type { DemoContext } from './context.ts';
import { Narrator } from './narrator.ts';
import { RouterNews } from './router-news.ts';
import { runTour } from './run-tour.ts';
import { demoMonitor, runOneMonitor } from './single-monitor.ts';
import type { TourStep } from './tour.ts';

/** Eight caches are below their thresholds. Seven are above them, but can carry everything. */
const LOAD_PERCENT = 95;

/** The caches are dead for 72 s of every two minutes. */
const DEAD_MS = 72_000;
const ALIVE_MS = 48_000;

/** Kills a cache in two busy cachegroups, only one of which is protected. Resolves with the exit code. */
export async function showOverload(context: DemoContext): Promise<number> {
  const server = await demoMonitor(context);
  const { options, demandKbps } = busyCdn(
    [withoutMinimum, recommendedParameters].map((parameters) => ({ loadPercent: LOAD_PERCENT, parameters })),
    context.cdnWith([server]).world,
  );
  return runOneMonitor(context, server, options, async (cdn, monitorUrl) => {
    context.screen.print(introduction(cdn));
    const router = SimulatedRouter.start(cdn, { monitorUrl, demandKbps });
    const narrator = new Narrator(context.screen);
    const news = new RouterNews((cache) => router.statusOf(cache));
    // The verdicts of the unprotected cachegroup change every few seconds, so the router's summary replaces them.
    const report = (step: TourStep | null, nowMs: number): void => {
      if (step !== null) news.restart();
      for (const traffic of router.report())
        for (const text of news.about(traffic, nowMs)) narrator.note('router', text, nowMs);
    };
    try {
      await runTour(context, { cdn, monitorUrl, narrator, steps: planOverload(cdn), report });
      for (const traffic of router.report()) narrator.note('total', news.summary(traffic), performance.now());
    } finally {
      router.close();
    }
  });
}

function* planOverload({ world }: SimulatedCdn): Generator<TourStep, never> {
  const caches = world.caches.filter(isVictim).map(({ name }) => name);
  const [unprotected, guarded] = world.cachegroups.map(({ cachegroup }) => cachegroup);
  for (;;) {
    yield {
      kind: 'fault',
      text: `${caches.join(' and ')} die`,
      look: `Caches tab: ${unprotected} loses more caches, ${guarded} keeps its seven`,
      action: { kind: 'caches', caches, state: { behaviour: { kind: 'refused' } }, available: false },
      lastsMs: DEAD_MS,
    };
    yield {
      kind: 'repair',
      text: `${caches.join(' and ')} are back`,
      look: null,
      action: { kind: 'caches', caches, state: { behaviour: { kind: 'healthy' } }, available: true },
      lastsMs: ALIVE_MS,
    };
  }
}

function introduction({ world }: SimulatedCdn): string {
  const [unprotected, guarded] = world.cachegroups.map(({ cachegroup }) => cachegroup);
  const parameters = Object.entries(recommendedParameters).map(([name, value]) => `${name} ${value}`);
  return (
    `Traffic follows the monitor's verdicts.\nBoth cachegroups run at ${LOAD_PERCENT} % of their bandwidth thresholds.\n` +
    'Each will lose one of its eight caches; the other seven could carry everything.\n' +
    `${unprotected} has no protection, as with the Go monitor. ${guarded} has:\n  ${parameters.join('\n  ')}\n`
  );
}
