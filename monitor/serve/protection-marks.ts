/** What the rules of docs/concepts/protections.md do to a cache now, for the routes and the metrics. */

import { findingsOf } from '../health/findings.ts';
import { type Hold, type HoldReason, reasonOf } from '../health/hold.ts';
import type { CacheView } from '../peers/cache-view.ts';
import type { Outlier } from '../peers/error-outliers.ts';
import type { KeptVerdict } from '../peers/minimum.ts';
import type { Served } from './served.ts';

export interface Marks {
  /** Set while a minimum keeps the cache available. */
  readonly kept: KeptVerdict | null;
  /** The hold that keeps it unavailable. */
  readonly hold: (Pick<Hold, 'untilMs' | 'count'> & { readonly reason: HoldReason }) | null;
  /** Set if it serves far more 5xx than its cachegroup. An ejected cache has the shares from its ejection. */
  readonly outlier: Outlier | null;
}

export const NO_MARKS: Marks = { kept: null, hold: null, outlier: null };

export type MarksOf = (state: CacheView) => Marks;

/** Returns `NO_MARKS` itself for a cache that has none. */
export function marksOf(
  { combined, outliers }: Pick<Served, 'combined' | 'outliers'>,
  { monitored: { name } }: CacheView,
): Marks {
  const cache = combined.get(name);
  if (cache === undefined) return NO_MARKS;
  if (cache.isAvailable) {
    const outlier = outliers.get(name);
    return cache.kept === null && outlier === null ? NO_MARKS : { kept: cache.kept, hold: null, outlier };
  }
  const { hold } = findingsOf(cache.served?.cause);
  if (hold === undefined) return NO_MARKS;
  const { errors, untilMs, count } = hold;
  return {
    kept: null,
    hold: { reason: reasonOf(hold), untilMs, count },
    outlier: errors && { share: errors.share, typicalShare: errors.typicalShare },
  };
}

/** Rounds a share to a hundredth of a percent, which keeps documents short. */
export const roundedShare = (share: number): number => Math.round(10_000 * share) / 10_000;
