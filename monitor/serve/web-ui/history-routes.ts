import type { OutagesDocument, Trends } from '../../api/web-ui-routes.ts';
import { DAY_MS } from '../../history/availability.ts';
import { fullCachegroups, rankOutages, timesWithoutVerdicts, unknownCaches } from '../../history/outages.ts';
import { WEEK_MS } from '../../history/watched-time.ts';
import type { Route } from '../http/app.ts';
import type { BodySource, CachedResponse } from '../http/cached-response.ts';
import { json, textError } from '../http/reply.ts';
import type { Served } from '../served.ts';
import {
  availabilityReply,
  changesReply,
  coverageOf,
  incidentsReply,
  latestIncidents,
  momentReply,
} from './history.ts';

type Cached = (revision: () => number, build: BodySource['build']) => CachedResponse;

/** Returns the routes for the history of the whole CDN. `version` is that of the web UI's tables. */
export function historyRoutes(
  { cdnHistory, combined }: Served,
  cached: Cached,
  version: () => number,
): Route[] {
  const incidents = cached(version, () => latestIncidents(cdnHistory));
  const trends = (range: '6h' | '7d'): CachedResponse =>
    cached(
      () => cdnHistory.trends.revision,
      () => JSON.stringify(cdnHistory.trends.ofCdn(range, Date.now()) satisfies Trends),
    );
  const outages = (spanMs: number): CachedResponse =>
    cached(version, () =>
      JSON.stringify({
        ...rankOutages(cdnHistory, combined, spanMs, Date.now()),
        unknown: unknownCaches(cdnHistory, combined, spanMs, Date.now()),
        withoutVerdicts: timesWithoutVerdicts(cdnHistory, spanMs, Date.now()),
        full: fullCachegroups(cdnHistory, spanMs, Date.now()),
        ...coverageOf(cdnHistory),
      } satisfies OutagesDocument),
    );
  const open = (path: string, answer: Route['answer']): Route => ({ path, answer, isUngated: true });
  return [
    open('/api/incidents', ({ query }) =>
      query.size === 0 ? json(incidents.current()) : incidentsReply(query, cdnHistory),
    ),
    open('/api/changes', ({ query }) => changesReply(query, cdnHistory)),
    open('/api/availability', ({ query }) => availabilityReply(query, cdnHistory, Date.now())),
    open('/api/moment', ({ query }) => momentReply(query, cdnHistory, combined)),
    open('/api/trends', byRange({ '6h': trends('6h'), '7d': trends('7d') })),
    open('/api/outages', byRange({ '7d': outages(WEEK_MS), '24h': outages(DAY_MS) })),
  ];
}

/** Serves the body that the parameter `range` names, or the first. */
function byRange(bodies: Readonly<Record<string, CachedResponse>>): Route['answer'] {
  const ranges = new Map(Object.entries(bodies));
  const [first = '', second] = ranges.keys();
  return ({ query }) => {
    const body = ranges.get(query.get('range')?.[0] || first);
    return body === undefined
      ? textError(400, `"range" must be "${first}" or "${second}"`)
      : json(body.current());
  };
}
