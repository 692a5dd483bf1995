/** Finds the caches that have failed most, the full cachegroups, and the times in which nobody could tell. */

import { cacheName } from '../../common/ids.ts';
import type { Availability } from '../api/cache-routes.ts';
import type { Change, FailedCache, OutagesDocument } from '../api/web-ui-routes.ts';
import { fullPeriodsIn } from './cachegroup-periods.ts';
import type { Caches, CdnHistory } from './cdn-history.ts';
import { isOutage, withCause } from './change.ts';

/** The list has this many caches with the most outages, and as many with the longest downtime. */
export const MAX_RANKED = 100;

const MAX_LISTED = 10;

type Outages = Pick<OutagesDocument, 'count' | 'caches'>;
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

/** Finds the caches of the CDN whose state was unknown in the last `spanMs`. They may have been down. */
export function unknownCaches(
  history: CdnHistory,
  caches: Caches,
  spanMs: number,
  nowMs: number,
): OutagesDocument['unknown'] {
  const found = [...history.hours.unknownTimes(spanMs, nowMs)]
    .filter(([name, ms]) => ms >= 1000 && caches.get(cacheName(name)) !== undefined)
    .sort((a, b) => b[1] - a[1]);
  return {
    count: found.length,
    first: found.slice(0, MAX_LISTED).map(([name, unknownMs]) => ({ name, unknownMs })),
  };
}

/** Finds the periods of the last `spanMs` in which this monitor, or every monitor, had no verdicts for routers. */
export function timesWithoutVerdicts(
  history: Pick<CdnHistory, 'log' | 'watched'>,
  spanMs: number,
  nowMs: number,
): OutagesDocument['withoutVerdicts'] {
  const periods = periodsWithoutVerdicts(history, nowMs).filter(
    ({ toMs }) => (toMs ?? nowMs) > nowMs - spanMs,
  );
  return { count: periods.length, first: periods.slice(0, MAX_LISTED) };
}

/** Returns all such periods, newest first. */
export function periodsWithoutVerdicts(
  { log, watched }: Pick<CdnHistory, 'log' | 'watched'>,
  nowMs: number,
): OutagesDocument['withoutVerdicts']['first'] {
  const entries = log.causes.filter(({ subject, timeMs }) => subject === 'monitor' && timeMs <= nowMs);
  const periodOf = ({ name, kind, timeMs, reason, incident, seenBy }: Change, next: Change | undefined) => {
    if (kind !== 'no-verdicts' || (seenBy !== undefined && watched.includes(timeMs))) return [];
    // The entries of another monitor stop when this one begins to watch, so their end may be missing.
    const resumedMs = seenBy && watched.periods.find(([fromMs]) => fromMs > timeMs)?.[0];
    const endMs = Math.min(next?.timeMs ?? Number.POSITIVE_INFINITY, resumedMs || Number.POSITIVE_INFINITY);
    return { monitor: name, fromMs: timeMs, toMs: Number.isFinite(endMs) ? endMs : null, reason, incident };
  };
  const sorted = entries.sort((a, b) => a.timeMs - b.timeMs);
  return [...Map.groupBy(sorted, ({ name }) => name).values()]
    .flatMap((own) => own.flatMap((entry, at) => periodOf(entry, own[at + 1])))
    .sort((a, b) => b.fromMs - a.fromMs);
}

/** Finds the periods of the last `spanMs` in which a cachegroup was at least nearly full. */
export function fullCachegroups(
  { periods }: CdnHistory,
  spanMs: number,
  nowMs: number,
): OutagesDocument['full'] {
  const all = fullPeriodsIn(periods.full, [nowMs - spanMs, nowMs]);
  all.sort((a, b) => (b.toMs ?? nowMs) - (a.toMs ?? nowMs) || b.peakUse - a.peakUse);
  return { count: all.length, first: all.slice(0, MAX_RANKED) };
}
