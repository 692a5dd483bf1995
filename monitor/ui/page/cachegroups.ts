/** The data behind the table of cachegroups. */

import type { Load, MeasuredCache } from './capacity.ts';
import { hasFailed, loadsByCachegroup, NEARLY_FULL, sendingOf, survivalOf, useOf } from './capacity.ts';
import { wordsIn } from './format.ts';
import { sortedBy } from './sorting.ts';
import type { CachegroupSortKey, PageState } from './types.ts';

export interface Cachegroup extends Load {
  readonly name: string;
  /** The group of monitors, or empty in legacy mode. */
  readonly polledBy: string;
}

export const cachegroupsOf = (
  caches: readonly MeasuredCache[],
  pollerOf: (cachegroup: string) => string,
): Cachegroup[] => loadsByCachegroup(caches).map((load) => ({ ...load, polledBy: pollerOf(load.name) }));

const SURVIVAL_RANK = { no: 0, barely: 1, unknown: 2, yes: 3 };

/** Orders by `rank`, then by the highest use. Whole percents keep rows from swapping at every poll. */
const ranked = (rank: number, use: number | null) => rank + 1 / (2 + Math.round((use ?? 0) * 100));

/** Failed ones come first, then full ones, then those at risk. Those that are out of service come last. */
function worstFirst(load: Load) {
  if (hasFailed(load)) return -3;
  if (load.available + load.waiting === 0) return 4;
  const use = useOf(load);
  const survival = survivalOf(load);
  if ((use ?? 0) >= NEARLY_FULL) return ranked(-1, use);
  return ranked(SURVIVAL_RANK[survival.answer], survival.use ?? use);
}

const sortValues: Record<CachegroupSortKey, (cachegroup: Cachegroup) => string | number | null> = {
  condition: worstFirst,
  name: ({ name }) => name,
  caches: ({ available, caches }) => available / caches,
  kbps: sendingOf,
  capacity: knownCapacity,
  use: useOf,
  survival: (load) => {
    const { answer, use } = survivalOf(load);
    return ranked(SURVIVAL_RANK[answer], use);
  },
  polledBy: ({ polledBy }) => polledBy,
};

/** Returns the capacity of the available caches, or null if none of them is measured. */
export function knownCapacity({ available, usableKbps }: Load) {
  return available > 0 && usableKbps === 0 ? null : usableKbps;
}

/** Returns the cachegroups that match all search words, sorted as selected. */
export function pickCachegroups(
  cachegroups: readonly Cachegroup[],
  state: Pick<PageState, 'cachegroupText' | 'cachegroupSort' | 'cachegroupDescending'>,
) {
  const words = wordsIn(state.cachegroupText);
  const passing = cachegroups.filter(({ name, polledBy }) => {
    const searched = `${name} ${polledBy}`.toLowerCase();
    return words.every((word) => searched.includes(word));
  });
  return sortedBy(passing, sortValues[state.cachegroupSort], state.cachegroupDescending, ({ name }) => name);
}
