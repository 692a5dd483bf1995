import { setFlagsFromString } from 'node:v8';

/**
 * V8 flags. Bodies and histories are buffers outside the heap, and by default V8 collects the whole heap
 * after every few MB of them. With stat polls of 200 caches that takes half of the monitor's CPU time. These
 * flags make it count buffers as heap, and collect when the total has grown by a fixed percentage.
 */
export const SWITCHES = ['--external-memory-accounted-in-global-limit', '--heap-growing-percent'] as const;

/**
 * How much the heap may grow between two collections. A small heap is quick to collect, and statistics are too large
 * to double.
 */
const GROWTH_PERCENT = { small: 30, large: 100, withStatistics: 50 };

/** Returns the flags to set. A percentage on Node's command line takes precedence. */
export function collectionFlags(percent: number, { execArgv }: Pick<NodeJS.Process, 'execArgv'>): string[] {
  const [countBuffers, growth] = SWITCHES;
  const isSet = execArgv.some((flag) => flag.replaceAll('_', '-').startsWith(growth));
  return isSet ? [countBuffers] : [countBuffers, `${growth}=${percent}`];
}

/** Tunes the garbage collector and the compiler at startup. */
export function tuneV8(hasStatistics: boolean): void {
  for (const flag of collectionFlags(GROWTH_PERCENT[hasStatistics ? 'withStatistics' : 'small'], process))
    setFlagsFromString(flag);
  if (!hasStatistics) for (const flag of sizeFlags('small')) setFlagsFromString(flag);
}

/**
 * Returns the flags that depend on how much a monitor has to do. The large values are V8's defaults. With them,
 * a small monitor's young generation would soon take over 100 MB, and optimizing its code a second time
 * would cost more CPU than it saves.
 */
export function sizeFlags(size: 'small' | 'large'): string[] {
  const [growth, invocations] = size === 'small' ? [1, 30_000] : [2, 3000];
  return [`--semi-space-growth-factor=${growth}`, `--invocation-count-for-turbofan=${invocations}`];
}

/** A monitor without statistics is small unless it exceeds both. Its garbage comes from polls, not from caches. */
const SMALL_MONITOR = { caches: 500, pollsPerSecond: 200 };

/** Returns to V8's defaults, if the monitor has much to do. */
export function growIfLarge(polledCaches: number, intervalMs: number, hasStatistics: boolean): void {
  const { caches, pollsPerSecond } = SMALL_MONITOR;
  if (!hasStatistics && polledCaches <= Math.max(caches, (pollsPerSecond * intervalMs) / 1000)) return;
  const percent = GROWTH_PERCENT[hasStatistics ? 'withStatistics' : 'large'];
  for (const flag of [...collectionFlags(percent, process), ...sizeFlags('large')]) setFlagsFromString(flag);
}

/** The delay of the collection, so that several changes in a row cause only one. */
const SETTLE_MS = 3000;

let timer: NodeJS.Timeout | undefined;

/**
 * Frees the garbage of a snapshot, which is several times its size. With few polls, V8 would keep it for
 * hours. A collection pauses polling for a few hundred ms, so it runs only if Node.js has `--expose-gc`.
 */
export function scheduleGc(): void {
  const { gc } = globalThis;
  if (gc === undefined) return;
  clearTimeout(timer);
  timer = setTimeout(() => gc({ type: 'major', flavor: 'last-resort' }), SETTLE_MS).unref();
}
