import { setTimeout as sleep } from 'node:timers/promises';

/** The real clock, even while a test replaces it. */
const now = performance.now.bind(performance);

/** Long enough for a very busy machine. */
const LIMIT_MS = 60_000;

/**
 * Checks are a twentieth of the elapsed time apart, within these limits, to leave CPU for the awaited work.
 */
const [MIN_PAUSE_MS, MAX_PAUSE_MS] = [5, 100];

/**
 * Polls until `isTrue` returns true, and throws an error that names `what` after `limitMs`. Use it instead of
 * a fixed sleep.
 */
export async function until(
  what: string,
  isTrue: () => boolean | Promise<boolean>,
  limitMs = LIMIT_MS,
): Promise<void> {
  const started = now();
  while (!(await isTrue())) {
    const waitedMs = now() - started;
    if (waitedMs > limitMs) throw new Error(`waited ${limitMs} ms for: ${what}`);
    await sleep(Math.min(Math.max(waitedMs / 20, MIN_PAUSE_MS), MAX_PAUSE_MS));
  }
}

export { sleep };
