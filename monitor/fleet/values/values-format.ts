/** The body of `/api/cache-values`. It has columns of rounded numbers, because these compress best. */

import { createHash } from 'node:crypto';
import { type CacheName, cacheName } from '../../../common/ids.ts';
import { type CacheValuesDocument, cacheValues } from '../../api/monitor-routes.ts';
import { readCopy } from '../../api/reader.ts';
import { Unreadable } from '../../parse/unreadable.ts';
import type { CacheValues } from './cache-values.ts';

/** A monitor that polls caches. `site` is null without sites. */
export interface Poller {
  readonly monitor: string;
  readonly group: string;
  readonly site: string | null;
}

/** `takenMs` is the time at which the poller reported the values, on this monitor's monotonic clock. */
export interface Origin extends Poller {
  readonly takenMs: number;
  /** True if the values come from second opinions. A response may then have a second row for the cache, from polls. */
  readonly isCheck: boolean;
}

export interface ValuesRow {
  readonly cache: CacheName;
  readonly values: CacheValues;
  readonly origin: Origin;
}

/** The caches of a response. A reader that sends `hash` does not get the same list again. */
export interface Names {
  readonly hash: string;
  readonly caches: readonly CacheName[];
}

/** Keeps three significant digits, and at most two decimals. */
const rounded = (value: number | null): number | null =>
  value !== null && Number.isFinite(value) && value >= 0
    ? Math.round(100 * Number(value.toPrecision(3))) / 100
    : null;

export function writeValues(
  cdn: string,
  rows: readonly ValuesRow[],
  knownHash: string,
  nowMs: number,
): string {
  const caches = rows.map(({ cache }) => cache);
  const hash = createHash('sha256').update(JSON.stringify(caches)).digest('hex').slice(0, 16);
  const origins = new Map<Origin, number>();
  const limits = rows.map(({ values }) => rounded(values.interfaceLimitKbps ?? null));
  const columns = {
    origin: rows.map(({ origin }) => origins.getOrInsertComputed(origin, () => origins.size)),
    loadAverage: rows.map(({ values }) => rounded(values.loadAverage)),
    kbps: rows.map(({ values }) => rounded(values.kbps)),
    connections: rows.map(({ values }) => rounded(values.connections)),
    healthMs: rows.map(({ values }) => rounded(values.healthMs) ?? 0),
    capacityKbps: rows.map(({ values }) => Math.max(0, values.capacityKbps)),
    fastestKbps: rows.map(({ values }) => Math.max(0, values.fastestKbps)),
    ...(limits.some(Boolean) && { interfaceLimitKbps: limits }),
  };
  return JSON.stringify({
    cdn,
    hash,
    caches: hash === knownHash ? null : caches,
    origins: [...origins.keys()].map(({ takenMs, ...poller }) => ({
      ...poller,
      ageMs: Math.max(0, Math.ceil(nowMs - takenMs)),
    })),
    columns,
  } satisfies CacheValuesDocument);
}

/**
 * @param sentMs the time of the request. Ages count from it, so a slow link never makes values look newer.
 * @param ownName returns this monitor's copy of a name, so that it holds no second one
 * @throws Unreadable
 */
export function readValues(
  body: unknown,
  cdn: string,
  known: Names | null,
  sentMs: number,
  ownName = (name: CacheName) => name,
): { readonly names: Names; readonly rows: readonly ValuesRow[] } {
  const document = readCopy(cacheValues, body);
  const { hash, columns } = document;
  if (document.cdn !== cdn) throw new Unreadable(`it monitors CDN "${document.cdn}", not "${cdn}"`);
  const caches =
    document.caches?.map((name) => ownName(cacheName(name))) ?? (hash === known?.hash ? known.caches : null);
  if (caches === null) throw new Unreadable('the response lacks the names of the caches');
  if (Object.values(columns).some((values) => values !== undefined && values.length !== caches.length))
    throw new Unreadable('a column does not have one value per cache');
  const origins = document.origins.map(({ ageMs, ...poller }) => ({ ...poller, takenMs: sentMs - ageMs }));
  const rows = caches.map((cache, at) => {
    const origin = origins[columns.origin[at] ?? 0];
    if (origin === undefined) throw new Unreadable('a cache has no origin');
    const interfaceLimitKbps = columns.interfaceLimitKbps?.[at];
    const values: CacheValues = {
      loadAverage: columns.loadAverage[at] ?? null,
      kbps: columns.kbps[at] ?? null,
      connections: columns.connections[at] ?? null,
      healthMs: columns.healthMs[at] ?? 0,
      capacityKbps: columns.capacityKbps[at] ?? 0,
      fastestKbps: columns.fastestKbps[at] ?? 0,
      ...(interfaceLimitKbps && { interfaceLimitKbps }),
    };
    return { cache, values, origin };
  });
  return { names: { hash, caches }, rows };
}
