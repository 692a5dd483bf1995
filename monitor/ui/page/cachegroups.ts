/** The data behind the table of cachegroups. */

import type { Load, MeasuredCache, UseLevel } from './capacity.ts';
import { hasFailed, levelOf, loadOf, sendingOf, survivalOf, useOf } from './capacity.ts';
import { wordsIn } from './format.ts';
import { sortedBy } from './sorting.ts';
import type { Cache, CachegroupSortKey, PageState } from './types.ts';

export interface Cachegroup extends Load {
  readonly name: string;
  /** The group of monitors, or empty in legacy mode. */
  readonly polledBy: string;
  /** The numbers of caches that a minimum keeps up, that have lost a path, and so on. */
  readonly kept: number;
  readonly pathLost: number;
  readonly outliers: number;
  readonly past?: Cache['past'];
}

type CountedCache = MeasuredCache & Partial<Pick<Cache, 'keptBy' | 'upFrom' | 'typicalErrorShare' | 'past'>>;

export const cachegroupsOf = (
  caches: readonly CountedCache[],
  pollerOf: (cachegroup: string) => string,
): Cachegroup[] =>
  [...Map.groupBy(caches, ({ cachegroup }) => cachegroup)].map(([name, members]) => ({
    ...loadOf(members),
    name,
    polledBy: pollerOf(name),
    kept: members.filter(({ keptBy }) => keptBy != null).length,
    pathLost: members.filter(({ upFrom }) => upFrom != null).length,
    outliers: members.filter(({ typicalErrorShare }) => typicalErrorShare != null).length,
    ...(members[0]?.past && { past: members[0].past }),
  }));

export interface CachegroupState {
  readonly word: string;
  readonly sign: string;
  readonly level: UseLevel;
  /** Its symbol on the map. All but `up` and `out` need attention. */
  readonly mark: 'down' | 'trouble' | 'unknown' | 'up' | 'out';
  readonly applies: (cachegroup: Cachegroup) => boolean;
}

const trouble = (word: string, level: UseLevel, applies: CachegroupState['applies']): CachegroupState => ({
  word,
  sign: '!',
  level,
  mark: 'trouble',
  applies,
});

const UP: CachegroupState = { word: 'Up', sign: '✓', level: 'good', mark: 'up', applies: () => true };

/** The worst state comes first, and a cachegroup has the first one that applies. */
const STATES: readonly CachegroupState[] = [
  { word: 'Down', sign: '✕', level: 'bad', mark: 'down', applies: hasFailed },
  { word: 'Unconfirmed', sign: '?', level: 'warn', mark: 'unknown', applies: (one) => one.unconfirmed > 0 },
  trouble('Full', 'bad', (one) => levelOf(one) === 'bad'),
  trouble('Kept up', 'bad', (one) => one.kept > 0),
  trouble('Nearly full', 'warn', (one) => levelOf(one) === 'warn'),
  // The history has the peak of such a period, but not the use at each moment.
  trouble('Over 80 %', 'warn', (one) => one.past?.isCachegroupNearlyFull === true),
  trouble('Some down', 'warn', (one) => one.down > 0),
  trouble('Serves 5xx', 'warn', (one) => one.outliers > 0),
  trouble('Path lost', 'warn', (one) => one.pathLost > 0),
  {
    word: 'Unknown',
    sign: '?',
    level: 'unknown',
    mark: 'unknown',
    applies: (one) => one.waiting > 0 && 'past' in one,
  },
  { word: 'Waiting', sign: '…', level: 'unknown', mark: 'unknown', applies: (one) => one.waiting > 0 },
  { word: 'Out', sign: '–', level: 'unknown', mark: 'out', applies: (one) => one.available === 0 },
  { ...UP, word: 'Has room', applies: (one) => levelOf(one) === 'good' },
];

/** A healthy cachegroup is just `Up` if the traffic or capacity of any of its caches is unknown. */
export const stateOfCachegroup = (cachegroup: Cachegroup): CachegroupState =>
  STATES.find(({ applies }) => applies(cachegroup)) ?? UP;

export const needsAttention = ({ mark }: CachegroupState) => mark !== 'up' && mark !== 'out';

const SURVIVAL_RANK = { no: 0, barely: 1, unknown: 2, yes: 3 };

/** Orders by `rank`, then by the highest use. Whole percents keep rows from swapping at every poll. */
const ranked = (rank: number, use: number | null) => rank + 1 / (2 + Math.round((use ?? 0) * 100));

/** Those that need attention come first, then those at risk. Those that are out of service come last. */
export function worstFirst(cachegroup: Cachegroup) {
  const state = stateOfCachegroup(cachegroup);
  if (state.mark === 'out') return 4;
  const use = useOf(cachegroup);
  if (needsAttention(state)) return ranked(STATES.indexOf(state) - STATES.length, use);
  const survival = survivalOf(cachegroup);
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
export function knownCapacity({ available, unconfirmed, usableKbps }: Load) {
  return available + unconfirmed > 0 && usableKbps === 0 ? null : usableKbps;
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
