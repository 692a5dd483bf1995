/** Reads `/api/overview` for the web UI and for `status`. */

import { listOf } from './format.ts';
import { withPeriod } from './reasons.ts';
import type { Overview } from './types.ts';

/** Counts each cache once. `unconfirmed` are those that were last known to be available. */
export function cacheCountsIn(overview: Overview) {
  const { all, available, down, unpolled, outOfService } = overview.caches;
  // The counts may be some seconds older than the refusal.
  const up = overview.refusal === null ? overview.caches.up : 0;
  return { all, up, unconfirmed: available - up, down, waiting: unpolled, out: outOfService };
}

/** Returns true if no cache works for this monitor, nor for any other that it hears. */
export const isTotalOutage = ({ failedPolls, othersFailing }: Overview) =>
  failedPolls != null && othersFailing.length > 0;

/** Returns the notice about polls that all fail, or an empty string. */
export function failedPollsText(overview: Overview): string {
  const { failedPolls, othersFailing } = overview;
  if (failedPolls == null) return '';
  return isTotalOutage(overview)
    ? `Total outage: no cache works for this monitor or for ${listOf(othersFailing)}. Polls here get: ${failedPolls}. Check the caches and what they share, such as a firewall rule or the health URL.`
    : `All polls of this monitor fail: ${failedPolls}. Either these caches are all down, or this monitor cannot reach them. Try one from another host.`;
}

/** Returns the notice about the refusal, or an empty string. */
export function refusalText(overview: Overview): string {
  const { refusal } = overview;
  if (refusal === null) return '';
  // The gate's reason suspects this monitor's own network.
  return isTotalOutage(overview) && refusal.code === 'not-ready'
    ? 'Routers get no answer from this monitor until a cache answers again.'
    : `Routers get no answer from this monitor: ${withPeriod(refusal.reason)}`;
}
