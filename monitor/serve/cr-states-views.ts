import type { CacheName } from '../../common/ids.ts';
import { endpointOf } from '../../common/snapshot/cache-identity.ts';
import type { PeerUplink } from '../api/router-routes.ts';
import type { CacheView } from '../peers/cache-view.ts';
import type { CacheViews } from '../peers/cache-views.ts';
import type { CombinedStates } from '../peers/combined-states.ts';
import type { MovedCaches } from '../peers/moved-caches.ts';
import type { CrStatesView, PublishedCache } from './cr-states.ts';

/** Selects the verdicts that other monitors get in distributed mode. */
export interface GroupVerdicts {
  /** The caches that this monitor polls itself and has a verdict on, sorted by name. */
  readonly ownCaches: readonly CacheView[];
  /**
   * Returns true if this monitor's group polls the cache, or is still handing it over, and has a verdict on
   * it.
   */
  hasGroupVerdict(cache: CacheName): boolean;
}

/** The same for the peers of legacy mode. */
export interface PeerVerdicts {
  /** The caches on which this monitor has a verdict of its own, sorted by name. */
  readonly ownCaches: readonly CacheView[];
  readonly uplink: PeerUplink;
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

/**
 * @param group null in legacy mode, where a monitor reports on all caches
 * @param newNames returns the former names that routers may still know, each with the current one
 */
export function crStatesViews(
  views: Pick<CacheViews, 'sorted'>,
  combined: CombinedStates,
  group: GroupVerdicts | null,
  newNames: () => NewNames = () => [],
  movingFrom: MovedCaches['movingFrom'] = new Map(),
  peers: PeerVerdicts | null = null,
): CrStatesViews {
  const all = viewOf(() => withFormerNames(combined, newNames()), combined.deliveryServices);
  if (group === null) {
    const forPeers = {
      staysForPeers: () => combined.stays(Date.now()),
      ...(peers && { uplinkForPeers: () => peers.uplink }),
    };
    const raw = viewOf(
      () => (peers?.ownCaches ?? views.sorted).map((view) => asRaw(view, movingFrom)),
      combined.localServices,
      forPeers,
    );
    return { all, raw, local: all };
  }
  const groupCaches = (): CrStatesView['sorted'] =>
    combined.sorted.filter(({ monitored }) => group.hasGroupVerdict(monitored.name));
  return {
    all,
    raw: viewOf(() => group.ownCaches.map((view) => asRaw(view, movingFrom)), combined.localServices),
    local: viewOf(groupCaches, combined.deliveryServices),
  };
}

/** The verdict on a cache that has moved is about its old endpoint until the new one has a result. */
export function asRaw(view: CacheView, movingFrom?: MovedCaches['movingFrom']): PublishedCache {
  const { monitored, verdict, lastPollMs, unproven } = view;
  const polled = (unproven.length > 0 && movingFrom?.get(monitored.name)) || monitored.server;
  return { monitored, served: verdict, lastPollMs, endpoint: endpointOf(polled) };
}

type NewNames = Iterable<readonly [former: CacheName, current: CacheName]>;

function withFormerNames(combined: CombinedStates, newNames: NewNames): CrStatesView['sorted'] {
  const former = [...newNames].flatMap(([name, current]) => {
    const cache = combined.get(current);
    return cache ? { monitored: { name }, served: cache.served, lastPollMs: cache.lastPollMs } : [];
  });
  if (former.length === 0) return combined.sorted;
  return [...combined.sorted, ...former].sort((a, b) => (a.monitored.name < b.monitored.name ? -1 : 1));
}

const viewOf = (
  sorted: () => CrStatesView['sorted'],
  deliveryServices: CrStatesView['deliveryServices'],
  forPeers: Pick<CrStatesView, 'staysForPeers' | 'uplinkForPeers'> = {},
): CrStatesView => ({
  get sorted() {
    return sorted();
  },
  deliveryServices,
  ...forPeers,
});
