/** The body of `/api/cache-polls`: what only a monitor that polls a cache knows about it. */
import { RECENT_POLLS } from '../../stats/recent-polls.ts';
import { amount, flag, list, nullable, number, record, type Shape, text } from './shape.ts';

export const DETAILS_ROUTE = '/api/cache-polls';

const MAX_ITEMS = 1000;

/** Times are in ms since the epoch. `offsetMs` moves them from the sender's clock to the reader's. */
function detailsShape(offsetMs: number) {
  const time: Shape<number> = (value, path) => Math.round(number(value, path) + offsetMs);
  const poller = record({
    lastMs: nullable(time),
    error: nullable(text),
    spanMs: number,
    goodDurationMs: number,
    goodPolls: amount,
  });
  const failure = nullable(record({ timeMs: time, isLonger: flag, error: text }));
  const bound: Shape<number | 'inf' | '-inf'> = (value, path) =>
    value === 'inf' || value === '-inf' ? value : number(value, path);
  const limit = record({
    ...{ kind: text, name: text, comparator: text, limit: bound },
    ...{ value: nullable(number), margin: nullable(number), result: text, note: nullable(text) },
  });
  const networkInterface = record({
    ...{ name: text, isMonitored: flag, status: text, isAvailable: flag },
    ...{ kbps: nullable(number), speedKbps: nullable(number), maxBandwidthKbps: nullable(number) },
    addresses: list(record({ address: text, isService: flag }), MAX_ITEMS),
  });
  const verdict = record({
    ...{ name: text, isAvailable: nullable(flag), ipv4Available: nullable(flag) },
    ...{ ipv6Available: nullable(flag), reason: text },
  });
  const poll = record({
    ...{ timeMs: time, isAvailable: flag, isAnswered: flag },
    ...{ loadAverage: nullable(number), kbpsOut: number, durationMs: number },
  });
  return record({
    poller: record({ monitor: text, group: text, site: nullable(text) }),
    /** These members replace those of `/api/cache`. */
    measured: record({
      loadAverage: nullable(number),
      kbps: nullable(number),
      capacityKbps: number,
      connections: nullable(number),
      health: poller,
      stat: poller,
      familyFailures: record({ ipv4: failure, ipv6: failure }),
      limits: list(limit, MAX_ITEMS),
      interfaces: list(networkInterface, MAX_ITEMS),
    }),
    /** The poller's own verdict, and those of its peers. */
    verdicts: list(verdict, MAX_ITEMS),
    polls: list(poll, RECENT_POLLS),
  });
}

export type PollerDetails = ReturnType<ReturnType<typeof detailsShape>>;

/** The details of a cache, or the reason why they are missing. */
export type DetailsResult =
  | { readonly details: PollerDetails; readonly error: null }
  | { readonly details: null; readonly error: string };

export const writeDetails = (cdn: string, cache: string, result: DetailsResult, nowMs: number): string =>
  JSON.stringify({ cdn, cache, nowMs, ...result });

const headShape = record({ cdn: text, cache: text, nowMs: number, error: nullable(text) });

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
  const { cdn, cache, nowMs, error } = headShape(body, 'response');
  if (cdn !== request.cdn || cache !== request.cache)
    return { details: null, error: `the response is for cache "${cache}" of CDN "${cdn}"` };
  if (error !== null) return { details: null, error };
  const isInSync = nowMs >= request.sentMs - CLOCK_TOLERANCE_MS && nowMs <= request.arrivedMs;
  const { details } = record({ details: detailsShape(isInSync ? 0 : request.arrivedMs - nowMs) })(
    body,
    'response',
  );
  return { details, error: null };
}
