import type { CacheName } from '../../common/ids.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { CombinedStates } from '../peers/combined-states.ts';
import type { CrStatesView } from './cr-states.ts';

/** Selects the verdicts that other monitors get in distributed mode. */
export interface GroupVerdicts {
  /** Returns true if this monitor polls the cache itself and has a verdict on it. */
  hasOwnVerdict(cache: CacheName): boolean;
  /**
   * Returns true if this monitor's group polls the cache, or is still handing it over, and has a verdict on
   * it.
   */
  hasGroupVerdict(cache: CacheName): boolean;
}

/** The three views of `/publish/CrStates`. */
export interface CrStatesViews {
  /** The default view, for routers. */
  readonly all: CrStatesView;
  /** `?raw`: this monitor's own verdicts, without its peers. */
  readonly raw: CrStatesView;
  /** `?local`: the verdicts of this monitor's group. */
  readonly local: CrStatesView;
}

/** @param group null in legacy mode, where a monitor reports on all caches */
export function crStatesViews(
  states: CacheStates,
  combined: CombinedStates,
  group: GroupVerdicts | null,
): CrStatesViews {
  if (group === null) {
    const raw = viewOf(() => states.sorted, combined.localServices);
    return { all: combined, raw, local: combined };
  }
  return {
    all: combined,
    raw: viewOf(
      stableFilter(
        () => states.sorted,
        ({ monitored }) => group.hasOwnVerdict(monitored.name),
      ),
      combined.localServices,
    ),
    local: viewOf(
      stableFilter(
        () => combined.sorted,
        ({ monitored }) => group.hasGroupVerdict(monitored.name),
      ),
      combined.deliveryServices,
    ),
  };
}

const viewOf = (
  sorted: () => CrStatesView['sorted'],
  deliveryServices: CrStatesView['deliveryServices'],
): CrStatesView => ({
  get sorted() {
    return sorted();
  },
  deliveryServices,
});

/**
 * Filters the list, and returns the same array until the result changes, so that the writer keeps its
 * entries.
 */
function stableFilter<T>(all: () => readonly T[], fits: (one: T) => boolean): () => readonly T[] {
  let last: readonly T[] = [];
  return () => {
    const now = all().filter(fits);
    if (now.length !== last.length || now.some((one, index) => one !== last[index])) last = now;
    return last;
  };
}
