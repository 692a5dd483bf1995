/** Delays between logins and between polls. These functions are pure: the random number is an argument. */

import { backoffDelay } from '../backoff.ts';

/** The login delay if the configured limits are invalid, as in the Go monitor. */
const INVALID_LIMITS_DELAY_MS = 30_000;
/** The Go monitor shortens every interval from Traffic Ops by 3 %. */
const INTERVAL_FACTOR = 0.97;
/** Node fires timers that are longer than this immediately. */
const MAX_TIMER_MS = 2 ** 31 - 1;
/** Leaves time for other work, however short the configured fallback interval is. */
const MIN_POLL_MS = 10;
/**
 * A smaller `tm.polling.interval` was probably meant in seconds (five minutes are 300 s), and would flood
 * Traffic Ops.
 */
export const MIN_INTERVAL_MS = 400;
/** An interval with too many zeros would stop polling, so a correction in Traffic Ops would never arrive. */
export const MAX_INTERVAL_MS = 300_000;

/** The pause after an oversized response. Fetching it again is expensive for both sides and rarely helps. */
export const TOO_LARGE_PAUSE_MS = 60_000;

/**
 * Returns the pause that a `Retry-After` header asks for, in seconds or as a date, or 0. It is limited like the
 * poll interval, so that a mistake cannot stop polling.
 *
 * @param nowMs the time of the response, on the server's clock if that is known
 */
export function retryAfterMs(header: string | undefined, nowMs: number): number {
  const text = header?.trim() ?? '';
  const isDate = /^[a-z]{3}/i.test(text);
  const pauseMs = isDate ? Date.parse(text) - nowMs : Number(text) * 1000;
  return pauseMs > 0 ? Math.min(pauseMs, MAX_INTERVAL_MS) : 0;
}

/**
 * Returns the delay after a failed login: exponential backoff with jitter.
 * @param attempt the number of earlier failures, 0 for the first
 * @param random uniform in [0, 1)
 */
export function loginDelayMs(attempt: number, minMs: number, maxMs: number, random: number): number {
  if (!(minMs > 0) || !(maxMs > minMs)) return INVALID_LIMITS_DELAY_MS;
  const base = backoffDelay(minMs, maxMs, attempt);
  return Math.min(base + random * (base - minMs), maxMs, MAX_TIMER_MS);
}

/** Returns true if a `tm.polling.interval` value is usable. */
export const isInterval = (given: unknown): given is number =>
  typeof given === 'number' && given >= MIN_INTERVAL_MS && given <= MAX_INTERVAL_MS;

/**
 * Returns the time between the starts of two Traffic Ops polls: 0.97 times the given `tm.polling.interval`, or
 * times the fallback if that is missing or invalid.
 */
export function pollIntervalMs(given: unknown, fallbackMs: number): number {
  const interval = (isInterval(given) ? Math.trunc(given) : fallbackMs) * INTERVAL_FACTOR;
  return Math.min(MAX_TIMER_MS, Math.max(MIN_POLL_MS, interval));
}

/** Returns true once the login has failed often enough to fall back to the backup files. */
export function mayUseDisk(failedLogins: number, diskAfterFailures: number): boolean {
  return failedLogins > diskAfterFailures;
}
