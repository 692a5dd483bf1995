import { setTimeout as delay } from 'node:timers/promises';

/** The time source for loops. Tests pass their own. */
export interface Clock {
  /** Milliseconds since 1970, or since an arbitrary fixed moment for a monotonic clock. */
  now(): number;
  /** Resolves after `ms` milliseconds, or immediately and without an error when the signal is aborted. */
  sleep(ms: number, signal: AbortSignal): Promise<void>;
}

async function sleep(ms: number, signal: AbortSignal): Promise<void> {
  // This timer only fails on abort, which is a normal way for a sleep to end.
  await delay(ms, undefined, { signal }).catch(() => {});
}

/** The wall clock. It jumps when the system time is set. */
export const systemClock: Clock = { now: () => Date.now(), sleep };

/** A clock that never jumps. Use it to measure durations. */
export const monotonicClock: Clock = { now: () => performance.now(), sleep };

const { timeOrigin } = performance;

/**
 * Returns ms since 1970 without ever jumping: the wall clock at process start plus the time elapsed since.
 */
export const monotonicNow = (): number => timeOrigin + performance.now();

/** Timers and the monotonic clock that drives them. Tests pass their own. */
export interface Timers {
  /** Milliseconds since an arbitrary fixed moment. */
  now(): number;
  /** Calls `action` once, `ms` from now. */
  set(action: () => void, ms: number): object;
  /** Cancels a timer that `set` returned. */
  clear(timer: object): void;
}

export const systemTimers: Timers = {
  now: () => performance.now(),
  set: (action, ms) => setTimeout(action, ms),
  clear: (timer) => clearTimeout(timer as NodeJS.Timeout),
};
