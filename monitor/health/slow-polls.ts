import { isTimeStat } from '../../common/snapshot/parameters.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { OVERLOADED, PASSED } from './overload.ts';
import { FROM_AFAR, type Streak } from './streak.ts';
import { type PollTimes, violation } from './thresholds.ts';
import type { PollEvaluation } from './verdict.ts';

export type Answer = Extract<PollEvaluation, { kind: 'vitals' }>;

/** Returns true if a poll violates a threshold on `queryTime` or `serviceTime`. */
export const isSlowPoll = ({ computedThresholds }: MonitoredCache, times: PollTimes): boolean =>
  computedThresholds.some((one) => {
    const timeMs = one.stat === 'queryTime' ? times.queryTimeMs : times.serviceTimeMs;
    return isTimeStat(one.stat) && timeMs !== undefined && violation(one, timeMs) !== null;
  });

/** Adds an answer to `streak`. A single slow one may only have lost a packet, so it is returned without its times. */
export function unlessSlowOnce(streak: Streak, cache: MonitoredCache, poll: Answer): Answer {
  const counts = streak.counts(PASSED, isSlowPoll(cache, poll) ? OVERLOADED : PASSED, FROM_AFAR);
  return counts ? poll : { ...poll, queryTimeMs: 0, serviceTimeMs: undefined };
}
