import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../common/log.ts';

const checkIntervalMs = 100;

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
  const end = performance.now() + timeoutMs;
  let last = '';
  while (performance.now() < end) {
    try {
      if (await check()) return;
    } catch (error) {
      last = ` (last error: ${messageOf(error)})`;
    }
    await sleep(checkIntervalMs);
  }
  throw new Error(`waited ${timeoutMs / 1000} s for ${what}${last}; ${await hint()}`);
}
