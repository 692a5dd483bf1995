import { setTimeout as sleep } from 'node:timers/promises';
import { cachegroupName, type MonitorName } from '../../common/ids.ts';
import type { SimulatedCdn, SimulatedCdnOptions } from '../simulated-cdn.ts';
import type { WorldMonitor } from '../world-parts.ts';
import type { MonitorView } from './monitor-view.ts';
import type { Screen } from './screen.ts';

/** The settings that all forms of the demo share. */
export interface DemoContext {
  readonly seed: number;
  readonly seconds: number;
  readonly startsPaused: boolean;
  readonly ending: AbortController;
  readonly screen: Screen;
  /** Main file of the monitor. */
  readonly main: string;
  /** A temporary folder for config files. */
  readonly folder: string;
  /** Returns the next free port, starting at the requested one. */
  nextPort(): Promise<number>;
  /** The CDN, with these monitors in Traffic Ops. */
  cdnWith(monitors: readonly WorldMonitor[]): SimulatedCdnOptions;
  /** Describes the CDN for the first lines of the output. */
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
