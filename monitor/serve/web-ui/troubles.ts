/** Finds out which caches are unconfirmed, since when caches have trouble, and who shares this monitor's. */

import { monotonicNow } from '../../../common/time.ts';
import type { ReachMatrix } from '../../api/map-routes.ts';
import type { Since } from '../../api/shared-schemas.ts';
import { type CacheView, upFromOf } from '../../peers/cache-view.ts';
import { refusalOf } from '../refusal.ts';
import type { Served } from '../served.ts';

const sinceTime = (timeMs: number | null | undefined): Since | null =>
  timeMs == null ? null : { timeMs, isLonger: false };

/** Returns the members of `CacheTableSource` about trouble. They hold for one table. */
export function troublesOf(served: Served, isAvailable: (state: CacheView) => boolean) {
  const { network, cdnHistory, outliers } = served;
  const isRefusing = refusalOf(served) !== null;
  const refusedSince = isRefusing ? refusalSince(served) : null;
  const isLastState = ({ monitored }: CacheView): boolean => network.isUnknown(monitored.name);
  return {
    isUnconfirmed: (state: CacheView): boolean => isLastState(state) || (isRefusing && isAvailable(state)),
    troubleSinceOf: (state: CacheView, isUnconfirmed: boolean): Since | null => {
      const { name } = state.monitored;
      if (isUnconfirmed) return isLastState(state) ? sinceTime(state.lastPollMs) : refusedSince;
      const kept = cdnHistory.keptSince(name);
      if (kept !== null) return kept;
      if (upFromOf(state) !== null)
        return sinceTime(cdnHistory.log.ofCache(name).findLast(({ kind }) => kind === 'path-lost')?.timeMs);
      const startMs = outliers.get(name)?.sinceMs;
      return startMs === undefined ? null : sinceTime(Math.round(Date.now() - monotonicNow() + startMs));
    },
  };
}

/** Returns null in the first seconds, before the history has the entry. */
function refusalSince({ cdnHistory, monitorName }: Served): Since | null {
  const self = monitorName();
  const last = cdnHistory.log.causes.findLast(({ subject, name }) => subject === 'monitor' && name === self);
  return last?.kind === 'no-verdicts' ? sinceTime(last.timeMs) : null;
}

/** Returns the other groups, or the peers, that find no working cache. It is empty if one of them does. */
export function othersFailing({ groups, peering, views }: Served): readonly string[] {
  if (groups !== null) return failingGroups(groups.reachMatrix(), groups.values.self?.group);
  const peers = peering.states.sorted.filter(({ isAvailable }) => isAvailable);
  const worksForPeer = ({ monitored: { name, status } }: CacheView): boolean =>
    status === 'REPORTED' && peers.some(({ answer }) => answer.caches.get(name)?.isAvailable);
  return views.sorted.some(worksForPeer) ? [] : peers.map(({ name }) => name);
}

export function failingGroups({ groups }: ReachMatrix, own: string | undefined): readonly string[] {
  const others = groups.filter(({ name }) => name !== own);
  if (others.some(({ cachegroups }) => cachegroups.includes('yes') || cachegroups.includes('partly')))
    return [];
  return others.filter(({ cachegroups }) => cachegroups.includes('no')).map(({ name }) => name);
}
