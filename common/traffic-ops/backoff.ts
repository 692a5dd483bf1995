import type { MonitorParameters } from './parameters.ts';

/** How long to wait for the next login and for the next poll. Pure functions: chance is an argument. */

/** The contract's waiting time for configured limits that make no sense. */
const NONSENSE_LIMITS_MS = 30_000;
/** The contract shortens every interval of Traffic Ops by 3 %. */
const INTERVAL_FACTOR = 0.97;
/** Node fires timers that are longer than this immediately. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;
/** However short the configured fallback is, the loop must leave time for other work. */
const SHORTEST_POLL_MS = 10;
/**
 * A smaller `tm.polling.interval` was probably meant in seconds (five minutes are 300 s), and would flood
 * Traffic Ops.
 */
export const SHORTEST_GIVEN_MS = 400;
/**
 * A mistake with too many zeros would stop the polls, so that the correction in Traffic Ops would not arrive.
 */
export const LONGEST_GIVEN_MS = 300_000;

/** After an answer that was too large: receiving it again costs both sides much, and rarely helps. */
export const TOO_LARGE_PAUSE_MS = 60_000;

/**
 * Milliseconds to wait after a failed login; rule: reference 2.3.
 *
 * @param attempt failed logins before this one: 0 for the first failure
 * @param chance uniform in [0, 1)
 */
export function loginDelayMs(attempt: number, minMs: number, maxMs: number, chance: number): number {
  if (!(minMs > 0) || !(maxMs > minMs)) return NONSENSE_LIMITS_MS;
  const base = minMs * 2 ** attempt;
  const delay = base >= maxMs ? maxMs : Math.min(maxMs, base + chance * (base - minMs));
  return Math.min(delay, LONGEST_TIMER_MS);
}

/** Whether a `tm.polling.interval` can be used. */
export const isInterval = (given: unknown): given is number =>
  typeof given === 'number' && given >= SHORTEST_GIVEN_MS && given <= LONGEST_GIVEN_MS;

/**
 * Milliseconds from the start of one poll of Traffic Ops to the start of the next: `tm.polling.interval`, or the
 * fallback when that is missing or cannot be used; times 0.97; rule: reference 2.5.
 */
export function pollIntervalMs(parameters: MonitorParameters | undefined, fallbackMs: number): number {
  const given = parameters?.get('tm.polling.interval');
  const interval = (isInterval(given) ? Math.trunc(given) : fallbackMs) * INTERVAL_FACTOR;
  return Math.min(LONGEST_TIMER_MS, Math.max(SHORTEST_POLL_MS, interval));
}

/** Whether the login has failed often enough to use the backup files. Rule: reference 2.3. */
export function mayUseDisk(failedLogins: number, diskAfterFailures: number): boolean {
  return failedLogins > diskAfterFailures;
}
