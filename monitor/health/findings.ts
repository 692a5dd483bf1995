/** The facts in a cause that later stages act on. They never come from its text. */

import { type Cause, type Findings, HEALTHY, type Measurement, type PollCause } from './cause.ts';
import type { Explanation } from './explanation.ts';
import { isBandwidthStat, isComputedStat } from './thresholds.ts';

const NONE: Findings = Object.freeze({});

export const described = (text: string, findings = NONE, explanation?: Explanation): Cause => ({
  kind: 'described',
  text,
  findings,
  explanation,
});

export function findingsOf(cause: Cause | undefined): Findings {
  if (cause === undefined || cause === HEALTHY || cause.kind === 'none') return NONE;
  if (cause.kind === 'described') return cause.findings;
  return cause.kind === 'overruled' ? findingsOf(cause.cause) : findingsOfPoll(cause);
}

function findingsOfPoll(cause: PollCause): Findings {
  if (cause.kind === 'poll-failed') {
    const { second, isServing, isTooSlow } = cause;
    if (second?.upFrom != null) return { upFrom: second.upFrom };
    return { overload: isServing ? 'unmeasured' : undefined, isTooSlow };
  }
  const isFull = cause.interfaces.some(({ kind }) => kind === 'max-bandwidth');
  const stats = cause.kind === 'threshold' ? [cause.violation.stat] : [];
  const isOverLimit = cause.kind === 'threshold' || (cause.kind === 'passed' && isFull);
  const isComplete = cause.interfaces.every(({ kind }) => kind !== 'missing');
  const isOnlySlow = cause.kind === 'threshold' && cause.isOnlySlow && cause.interfaces.length === 0;
  return {
    overload: isOverLimit && isComplete ? 'limit' : undefined,
    needs: measurementFor(stats, isFull),
    ...(isOnlySlow && { isOnlySlow }),
  };
}

/** Returns what it takes to check these violated statistics, or a full interface. */
export function measurementFor(stats: readonly string[], isFull: boolean): Measurement | undefined {
  if (isFull || stats.some(isBandwidthStat)) return 'rates';
  return stats.every(isComputedStat) ? undefined : 'statistics';
}

/** Returns the group that reaches the cache while the monitor that polled it does not, or null. */
export const reachedFrom = (cause: Cause): string | null => findingsOf(cause).upFrom ?? null;

/** Returns true if a cause says that the cache is held for its errors. */
export const isEjection = (cause: Cause): boolean => findingsOf(cause).hold?.errors != null;
