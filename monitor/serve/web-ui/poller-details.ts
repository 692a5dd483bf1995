/** The part of a cache's details that only a monitor that polls it has. */

import { cacheName } from '../../../common/ids.ts';
import type { Limit } from '../../api/shared-schemas.ts';
import type { PollerDetails } from '../../fleet/values/details-format.ts';
import type { Poller } from '../../fleet/values/values-format.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import { explain } from '../../health/explain.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import { localCause, localStatusText } from '../cache-statuses.ts';
import { shownValues, substituteOf } from '../cache-values.ts';
import { marksOf } from '../protection-marks.ts';
import type { Served } from '../served.ts';
import { type FromPoller, measuredDetail, NOT_FORWARDED, peerVerdicts } from './caches.ts';
import { limitsOf } from './limits.ts';

export const limitsOfCache = (served: Served, state: CacheView): readonly Limit[] =>
  limitsOf(state, {
    profile: served.snapshot()?.monitoring.profiles.get(state.monitored.server.profile) ?? null,
    statPolling: served.settings().monitor.statPolling,
    outlier: marksOf(served, state).outlier,
    substitute: substituteOf(served, state),
  });

/** Returns the details of a cache that this monitor polls, for another monitor. */
export function ownDetails(served: Served, state: CacheView, self: Poller): PollerDetails {
  const { verdict, monitored } = state;
  const own = {
    name: self.monitor,
    isAvailable: verdict?.isAvailable ?? null,
    ipv4Available: verdict?.ipv4Available ?? null,
    ipv6Available: verdict?.ipv6Available ?? null,
    reason: localStatusText(state) || 'no verdict',
    cause: verdict === null ? undefined : explain(localCause(state)),
  };
  return {
    poller: self,
    measured: measuredDetail(state, shownValues(served, state), limitsOfCache(served, state)),
    verdicts: [own, ...peerVerdicts(served.peering.states.sorted, state)],
    polls: served.recent.of(monitored.name),
  };
}

/** Fetches the details of a cache if another monitor polls it. */
export async function fromPoller({ groups, views }: Served, name = ''): Promise<FromPoller> {
  const state = views.get(cacheName(name));
  if (groups === null || state === undefined || state.phase === 'online' || isPolledLocally(state))
    return NOT_FORWARDED;
  const { values } = groups;
  const { details, error } = await groups.details.fetch(state.monitored.name);
  const poller = details?.poller ?? values.pollerOf(state.monitored.name);
  const polledBy = poller && { monitor: poller.monitor, group: values.groupOf(poller) };
  const owner = polledBy?.monitor ?? `group ${groups.groupOf(state.monitored.name) ?? 'unknown'}`;
  return { details, polledBy, pollerError: error && `cannot get the details from ${owner}: ${error}` };
}
