import type { CacheClock } from './impossible-steps.ts';

/** Many network drivers update their counters only this often. */
export const MAX_STEP_MS = 2000;

/** Whether the counters move in such steps. They are `possible` if that cannot be seen yet. */
export type Steps = 'known' | 'possible';

/** The interface counters of one response. Local times are on the monotonic clock. */
export interface Reading {
  /** Bytes sent per interface, in a fixed order. 0n means that the cache has not read the counter yet. */
  readonly bytesOut: readonly bigint[];
  /** The speed of each interface. If it is absent or not positive, it is unknown. */
  readonly speedsKbps?: readonly number[];
  /** The `Date` header in ms since the epoch, if the response has one. */
  readonly dateMs?: number | undefined;
  readonly requestedMs: number;
  readonly arrivedMs: number;
  /** The cache's own timestamp for the counters, or null if there is none. */
  readonly stampMs: number | null;
  /** True if the cache read the counters for this request. Otherwise only `stampMs` gives their age. */
  readonly isLive: boolean;
  /** True if some counters may still be those of the refresh before `stampMs`. */
  readonly isRefreshing?: boolean | undefined;
  readonly missedPolls: number;
  /** True if it may come just after the last one. It then prolongs the window, so that a burst is no overload. */
  readonly isExtra?: boolean | undefined;
  readonly steps?: Steps | undefined;
}

/** The estimated time at which the cache read its counters, give or take `errorMs`. */
export interface ReadingTime {
  readonly timeMs: number;
  readonly errorMs: number;
  readonly stampMs: number | null;
  /** From the timestamp, or else from the `Date` header. Null if there is neither. */
  readonly clock: CacheClock | null;
}

/** If the cache's clock drifts from ours by more than this between two readings, it was adjusted. */
const MAX_CLOCK_DRIFT_MS = 20_000;

type CounterTest = (now: bigint, before: bigint) => boolean;

export function anyCounter(now: readonly bigint[], before: readonly bigint[], test: CounterTest): boolean {
  for (let at = 0; at < now.length; at++) if (test(now[at] ?? 0n, before[at] ?? 0n)) return true;
  return false;
}

/** Returns the ms between two readings, by the cache's clock if that is plausible. */
export function elapsed(before: ReadingTime, now: ReadingTime, durationMs: number): number {
  const localMs = now.timeMs - before.timeMs;
  if (before.stampMs === null || now.stampMs === null) return localMs;
  const cacheMs = now.stampMs - before.stampMs;
  const isLongEnough = cacheMs > Math.max(0, localMs - durationMs) / 2;
  return isLongEnough && Math.abs(cacheMs - localMs) <= MAX_CLOCK_DRIFT_MS ? cacheMs : localMs;
}
