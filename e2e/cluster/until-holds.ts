import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../common/log.ts';

/**
 * The pause between two checks grows with the wait, which therefore ends at most 5 % late. Ten checks a second
 * through a whole rollout would take the CPU that the starting monitors need.
 */
const pauseAfter = (waitedMs: number): number => Math.min(1000, Math.max(100, waitedMs / 20));

/**
 * Waits until `check` returns true; an error counts as false. After the timeout it throws an error with the
 * text of `hint` and of the last error.
 */
export async function untilHolds(
  what: string,
  check: () => Promise<boolean>,
  timeoutMs: number,
  hint: () => Promise<string>,
): Promise<void> {
  const startMs = performance.now();
  let last = '';
  while (performance.now() - startMs < timeoutMs) {
    try {
      if (await check()) return;
    } catch (error) {
      last = ` (last error: ${messageOf(error)})`;
    }
    await sleep(pauseAfter(performance.now() - startMs));
  }
  throw new Error(`waited ${timeoutMs / 1000} s for ${what}${last}; ${await hint()}`);
}
