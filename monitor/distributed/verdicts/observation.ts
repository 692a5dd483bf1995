/** What monitors tell each other. All times are on this monitor's monotonic clock, unless stated otherwise. */

import type { GroupName } from '../../../common/ids.ts';
import { isUnmeasured } from '../../health/overload.ts';
import type { Verdict } from '../../health/verdict.ts';

/** A monitor, as this one knows it. */
export interface Observer {
  readonly group: GroupName;
  /** Empty for a whole group of older monitors. */
  readonly name: string;
  /** True for Go monitors and earlier releases. They send only verdicts, which count as answers. */
  readonly isOlder: boolean;
  /** The time of its latest news, received directly or through another monitor. */
  heardMs: number;
  /** The start of its latest poll that got any response from a cache. */
  respondedMs: number;
  /** True while it has not polled all its caches yet. */
  isStarting: boolean;
  /** Keyed by `pathKey`. */
  readonly paths: Map<string, Path>;
}

/** How a monitor reaches one cachegroup over one IP family. */
export interface Path {
  /** The time of the last usable answer from any of its caches, or minus infinity. */
  readonly answeredMs: number;
  /** The start of the failures since that answer, or null if there were none. */
  readonly failingMs: number | null;
  /** The duration of the last probe, which includes connecting. */
  readonly probeMs: number;
}

/** One monitor's latest poll of one cache over one IP family. */
export interface Observation {
  readonly observer: Observer;
  /** `unhealthy`: the cache answered and breaks a rule. `failed`: there was no usable answer. */
  readonly result: 'healthy' | 'unhealthy' | 'failed';
  /** The verdict from this poll, as if the cache were REPORTED. The status text of a failure is only the error. */
  readonly verdict: Verdict;
  /** True for a scheduled poll, false for a check. Only scheduled polls measure rates and statistics. */
  readonly isScheduled: boolean;
  /** True if the observer's own network worked while the poll failed. */
  readonly isConfirmed: boolean;
  /** The end of the poll. */
  readonly atMs: number;
  /** The start of the bad news: failures, an unhealthy cache, or a later poll that is overdue. Otherwise null. */
  readonly sinceMs: number | null;
  /** The published `lastPoll`, on the observer's wall clock. */
  readonly lastPollMs: number | null;
  /** The share of 5xx from 0 to 1. Absent if it is unknown. */
  readonly errorShare?: number | undefined;
  /** Orders the observations of one observer, which may arrive over several routes. */
  readonly sequence: number;
  /** The time at which this monitor learned that the result had changed. */
  changedMs: number;
}

export const NEVER = Number.NEGATIVE_INFINITY;

export const isAnswer = ({ result }: Observation): boolean => result !== 'failed';

/** Returns true for a failed poll whose service URL has passed. */
export const isServing = ({ result, verdict }: Observation): boolean =>
  result === 'failed' && isUnmeasured(verdict.cause);
