import { setTimeout as sleep } from 'node:timers/promises';
import { cachegroupName, type MonitorName } from '../../common/ids.ts';
import { planScenario, playScenario } from '../scenario.ts';
import type { SimulatedCdn, SimulatedCdnOptions } from '../simulated-cdn.ts';
import type { WorldMonitor } from '../world-parts.ts';
import type { MonitorView, Narrator } from './narrator.ts';

/** The settings that all forms of the demo share. */
export interface DemoContext extends ScenarioRunOptions {
  /** Main file of the monitor. */
  readonly main: string;
  /** A temporary folder for config files. */
  readonly folder: string;
  /** Returns the next free port, starting at the requested one. */
  nextPort(): Promise<number>;
  /** The CDN, with these monitors in Traffic Ops. */
  cdnWith(monitors: readonly WorldMonitor[]): SimulatedCdnOptions;
  /** One line that describes the CDN. */
  describe(cdn: SimulatedCdn): string;
}

/** Describes a local monitor in a cachegroup. */
export function localMonitor(name: MonitorName, cachegroup: string, port: number): WorldMonitor {
  return {
    name,
    fqdn: 'localhost',
    ip: '127.0.0.1',
    port,
    cachegroup: cachegroupName(cachegroup),
    status: 'ONLINE',
  };
}

export interface ScenarioRunOptions {
  readonly seed: number;
  readonly seconds: number;
  readonly ending: AbortController;
}

/** A monitor whose events are shown, and its name in the output. */
export interface WatchedMonitor {
  readonly name: string;
  readonly view: MonitorView;
}

/**
 * Runs the scenario and prints what the monitors report, until the time is up or `ending` is aborted.
 * `runningMonitors` is called repeatedly, because monitors may be killed.
 */
export async function narrateScenario(
  cdn: SimulatedCdn,
  narrator: Narrator,
  runningMonitors: () => readonly WatchedMonitor[],
  { seed, seconds, ending }: ScenarioRunOptions,
): Promise<void> {
  /** The index of the newest event printed for each monitor. */
  const lastIndexes = new Map<MonitorView, number>();
  await Promise.all(runningMonitors().map((monitor) => printNewEvents(monitor, lastIndexes, null)));
  const startedAt = performance.now();
  const stop = playScenario(cdn, planScenario(cdn.world, { seed, seconds }), {
    onStep: (step) => narrator.step(step, performance.now()),
    onNewEdge: (name) => narrator.newEdge(name, performance.now()),
    onError: (error) => {
      console.error('The simulated CDN failed:', error);
      process.exitCode = 1;
      ending.abort();
    },
  });
  try {
    let countedAt = Number.NEGATIVE_INFINITY;
    while (!ending.signal.aborted && performance.now() - startedAt < seconds * 1000) {
      const monitors = runningMonitors();
      await Promise.all(monitors.map((monitor) => printNewEvents(monitor, lastIndexes, narrator)));
      if (performance.now() - countedAt > 3000 && !ending.signal.aborted) {
        countedAt = performance.now();
        narrator.counts((await monitors[0]?.view.counts()) ?? null, countedAt);
      }
      await pause(narrator.awaiting ? 25 : 250, ending.signal);
    }
  } finally {
    stop();
  }
}

/**
 * Prints a monitor's new events. On the first call, or if `narrator` is null, they are only marked as seen.
 */
async function printNewEvents(
  { name, view }: WatchedMonitor,
  lastIndexes: Map<MonitorView, number>,
  narrator: Narrator | null,
): Promise<void> {
  const last = lastIndexes.get(view);
  if (last === undefined && !(await view.isReady())) return;
  const events = await view.eventsAfter(last ?? -1);
  lastIndexes.set(view, events.at(-1)?.index ?? last ?? -1);
  if (last === undefined || narrator === null) return;
  for (const event of events) narrator.event(event, name, performance.now());
}

/** Sleeps; an abort ends it early, without an error. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(ms, undefined, { signal }).catch(() => {});
}

/**
 * Waits until the monitor is ready. Returns the reason on timeout, or null if it is ready or the demo ends.
 */
export async function untilReady(
  view: MonitorView,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<string | null> {
  const startedAt = performance.now();
  while (!signal.aborted && !(await view.isReady())) {
    if (performance.now() - startedAt > timeoutMs) return `did not get ready within ${timeoutMs / 1000} s`;
    await pause(100, signal);
  }
  return null;
}
