import { monitorName } from '../../common/ids.ts';
import { MonitorProcess, writeMonitorFiles } from '../monitor-process.ts';
import { SimulatedCdn, type SimulatedCdnOptions } from '../simulated-cdn.ts';
import type { WorldMonitor } from '../world-parts.ts';
import { type DemoContext, localMonitor, untilReady } from './context.ts';
import { MonitorView } from './monitor-view.ts';
import { Narrator } from './narrator.ts';
import { runTour } from './run-tour.ts';
import { planTour } from './tour.ts';

const READY_TIMEOUT_MS = 60_000;

/** Runs one monitor that polls the whole CDN. Resolves with the exit code. */
export async function showOneMonitor(context: DemoContext): Promise<number> {
  const server = await demoMonitor(context);
  return runOneMonitor(context, server, context.cdnWith([server]), (cdn, monitorUrl) =>
    runTour(context, {
      cdn,
      monitorUrl,
      narrator: new Narrator(context.screen),
      steps: planTour(cdn.world, context.seed),
    }),
  );
}

export const demoMonitor = async (context: DemoContext): Promise<WorldMonitor> =>
  localMonitor(monitorName('tm-demo'), 'new-york', await context.nextPort());

/** Starts a CDN and its monitor, and runs `show` once the monitor is ready. Resolves with the exit code. */
export async function runOneMonitor(
  context: DemoContext,
  server: WorldMonitor,
  options: SimulatedCdnOptions,
  show: (cdn: SimulatedCdn, monitorUrl: string) => Promise<void>,
): Promise<number> {
  const { ending, screen } = context;
  const cdn = await SimulatedCdn.start(options);
  try {
    const files = await writeMonitorFiles(context.folder, cdn.trafficOps, server);
    const monitor = new MonitorProcess(context.main, files);
    process.once('exit', () => monitor.kill());
    let lost: string | null = null;
    monitor.ended.then((how) => {
      lost = how;
      ending.abort();
    });
    try {
      const url = `http://127.0.0.1:${server.port}`;
      screen.print(`${context.describe(cdn)}\nTraffic Monitor starting at ${url}`);
      const view = new MonitorView(url);
      const startedAt = performance.now();
      lost = (await untilReady(view, READY_TIMEOUT_MS, ending.signal)) ?? lost;
      if (lost === null && !ending.signal.aborted) {
        const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
        screen.print(`It knows all caches after ${seconds} s.\n\n${instructions(url)}`);
        await show(cdn, url);
      }
      if (lost === null) return 0;
      console.error(`\nThe monitor ${lost}. Its last output:\n${monitor.lastOutput || '(no output)'}`);
      return 1;
    } finally {
      await monitor.stop();
    }
  } finally {
    await cdn.close();
  }
}

const instructions = (url: string): string =>
  `Look at   ${url}/                    the web UI\n` +
  `          ${url}/publish/CrStates    what Traffic Router reads\n` +
  `          ${url}/publish/EventLog    what changed\n`;
