import { setFlagsFromString } from 'node:v8';

/**
 * Flags of V8, as the Node.js that the project runs on knows them. Bodies and histories are buffers outside
 * the heap. By default V8 collects the whole heap after every few MB of such buffers: with the stat polls of
 * 200 caches that is three times a second, and takes half of the monitor's CPU time. With these flags it
 * counts buffers as part of the heap, and collects when both together have grown by a fixed share.
 */
export const SWITCHES = ['--external-memory-accounted-in-global-limit', '--heap-growing-percent'] as const;

/**
 * The flags to set. A share that Node.js was started with stays in force.
 *
 * @param hasStatistics histories take most of the memory, so the heap may grow by half instead of doubling
 */
export function collectionFlags(
  hasStatistics: boolean,
  { execArgv, version }: Pick<NodeJS.Process, 'execArgv' | 'version'>,
): string[] {
  const [countBuffers, growth] = SWITCHES;
  // Node.js 22 does not know it, and would print an error.
  const flags: string[] = Number.parseInt(version.slice(1), 10) >= 24 ? [countBuffers] : [];
  if (!execArgv.some((flag) => flag.replaceAll('_', '-').startsWith(growth))) {
    flags.push(`${growth}=${hasStatistics ? 50 : 100}`);
  }
  return flags;
}

export function collectByHeapSize(hasStatistics = true): void {
  for (const flag of collectionFlags(hasStatistics, process)) setFlagsFromString(flag);
}

/** Applying a snapshot takes less than this, and leaves only garbage behind. */
const SETTLE_MS = 3000;

let timer: NodeJS.Timeout | null = null;

/**
 * Called when a snapshot was applied. Its documents leave garbage of several times their size. With few
 * polls, V8 would keep that for hours. Works only where Node.js runs with `--expose-gc`, because it stops the
 * polls for some tenths of a second.
 */
export function collectGarbageSoon(): void {
  const { gc } = globalThis;
  if (gc === undefined) return;
  if (timer !== null) clearTimeout(timer);
  timer = setTimeout(() => {
    timer = null;
    gc();
  }, SETTLE_MS);
  timer.unref();
}
