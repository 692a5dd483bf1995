/** Puts the causes that the monitor serves into words. */

import type { Change, Explanation } from './types.ts';

/** Only verdicts have a cause. Other changes, such as a new snapshot, have only their text. */
export const causeIn = ({ reason, cause }: Pick<Change, 'reason' | 'cause'>): Explanation =>
  cause ?? { summary: reason };

/** Returns the group or monitor that finds the cache healthy while others cannot reach it. */
export const reachedBy = ({ sightings }: Explanation) =>
  sightings?.find(({ problem }) => problem === null)?.by;

/** Returns a text such as `connection refused, seen by emea; amer reaches it`. The labels precede those parts. */
export function causeText(cause: Explanation, { reachedLabel = '', keptLabel = 'kept available: ' } = {}) {
  const [{ summary, keptBecause }, by] = [cause, reachedBy(cause)];
  const parts = [summary, by && `${reachedLabel}${by} reaches it`, keptBecause && keptLabel + keptBecause];
  return parts.filter(Boolean).join('; ');
}

/** Ends a sentence whose last part is an error, which may have its own period. */
export const withPeriod = (text: string) => (/[.!?]$/.test(text) ? text : `${text}.`);
