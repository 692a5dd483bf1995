/** Finds the caches that have failed most. */

import { cacheName } from '../../common/ids.ts';
import type { Availability } from '../api/cache-routes.ts';
import type { FailedCache, OutagesDocument } from '../api/web-ui-routes.ts';
import type { Caches, CdnHistory } from './cdn-history.ts';
import { isOutage, withCause } from './change.ts';

/** The list has this many caches with the most outages, and as many with the longest downtime. */
export const MAX_RANKED = 100;

type Outages = Omit<OutagesDocument, 'historyFromMs'>;
type Totals = Pick<Availability, 'outages' | 'downMs'>;

const byOutages = (a: Totals, b: Totals): number => b.outages - a.outages || b.downMs - a.downMs;
const byDowntime = (a: Totals, b: Totals): number => b.downMs - a.downMs || b.outages - a.outages;

/** Ranks the caches of the CDN by their outages in the last `spanMs`. */
export function rankOutages(history: CdnHistory, caches: Caches, spanMs: number, nowMs: number): Outages {
  const listed = new Map<string, number>();
  for (const change of history.log.changes)
    if (change.subject === 'cache' && isOutage(change, spanMs, nowMs))
      listed.set(change.name, (listed.get(change.name) ?? 0) + 1);
  const counted = history.hours.failures(spanMs, nowMs);
  const failed = [...new Set([...counted.keys(), ...listed.keys()])].sort().flatMap((name) => {
    const cachegroup = caches.get(cacheName(name))?.monitored.server.cachegroup;
    const { outages = 0, downMs = 0 } = counted.get(name) ?? {};
    if (cachegroup === undefined) return [];
    return { name, cachegroup, outages: Math.max(1, outages, listed.get(name) ?? 0), downMs };
  });
  const worst = new Set(
    [byOutages, byDowntime].flatMap((order) => failed.toSorted(order).slice(0, MAX_RANKED)),
  );
  const ranked = [...worst].map(({ name, cachegroup, outages }): FailedCache => {
    const availability = history.hours.availability(name, spanMs, nowMs);
    const last = history.log.ofCache(name).findLast((change) => isOutage(change, nowMs, nowMs));
    return {
      name,
      cachegroup,
      ...availability,
      outages: Math.max(outages, availability.outages),
      lastOutage: last ? { timeMs: last.timeMs, reason: last.reason, cause: withCause(last).cause } : null,
    };
  });
  return { count: failed.length, caches: ranked.sort(byOutages) };
}
