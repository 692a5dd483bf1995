/** The body of `/api/cache-polls`: what only a monitor that polls a cache knows about it. */

import { type CachePolls, cachePolls } from '../../api/monitor-routes.ts';
import { readCopy } from '../../api/reader.ts';
import { Unreadable } from '../../parse/unreadable.ts';

export type PollerDetails = NonNullable<CachePolls['details']>;

/** The details of a cache, or the reason why they are missing. */
export type DetailsResult =
  | { readonly details: PollerDetails; readonly error: null }
  | { readonly details: null; readonly error: string };

export const writeDetails = (cdn: string, cache: string, result: DetailsResult, nowMs: number): string =>
  JSON.stringify({ cdn, cache, nowMs, ...result } satisfies CachePolls);

/** A clock that is at most this far behind counts as right, or times would jitter with the delay of each request. */
const CLOCK_TOLERANCE_MS = 250;

/**
 * @param request its times are on this monitor's wall clock
 * @throws Unreadable
 */
export function readDetails(
  body: unknown,
  request: {
    readonly cdn: string;
    readonly cache: string;
    readonly sentMs: number;
    readonly arrivedMs: number;
  },
): DetailsResult {
  const { cdn, cache, nowMs, error } = readCopy(cachePolls, body);
  if (cdn !== request.cdn || cache !== request.cache)
    return { details: null, error: `the response is for cache "${cache}" of CDN "${cdn}"` };
  if (error !== null) return { details: null, error };
  const isInSync = nowMs >= request.sentMs - CLOCK_TOLERANCE_MS && nowMs <= request.arrivedMs;
  const { details } = readCopy(cachePolls, body, isInSync ? 0 : request.arrivedMs - nowMs);
  if (details === null) throw new Unreadable('response.details is not an object');
  return { details, error: null };
}
