import type { Route } from '../http/app.ts';
import type { BodySource, CachedResponse } from '../http/cached-response.ts';
import { json, textError } from '../http/reply.ts';
import type { Served } from '../served.ts';
import { changesReply, incidentsReply, latestIncidents, trendsText, weekTrendsText } from './history.ts';

type Cached = (revision: () => number, build: BodySource['build']) => CachedResponse;

/** Returns the routes for the history of the whole CDN. `version` is that of the web UI's tables. */
export function historyRoutes({ cdnHistory }: Served, cached: Cached, version: () => number): Route[] {
  const incidents = cached(version, () => latestIncidents(cdnHistory));
  const trendsBody = (text: typeof trendsText): CachedResponse =>
    cached(
      () => cdnHistory.trends.revision,
      () => text(cdnHistory.trends),
    );
  const ranges = new Map([
    ['6h', trendsBody(trendsText)],
    ['7d', trendsBody(weekTrendsText)],
  ]);
  const open = (path: string, answer: Route['answer']): Route => ({ path, answer, isUngated: true });
  return [
    open('/api/incidents', ({ query }) =>
      query.size === 0 ? json(incidents.current()) : incidentsReply(query, cdnHistory),
    ),
    open('/api/changes', ({ query }) => changesReply(query, cdnHistory)),
    open('/api/trends', ({ query }) => {
      const body = ranges.get(query.get('range')?.[0] || '6h');
      return body === undefined ? textError(400, '"range" must be "6h" or "7d"') : json(body.current());
    }),
  ];
}
