import type { Route } from '../http/app.ts';
import type { BodySource, CachedResponse } from '../http/cached-response.ts';
import { json } from '../http/reply.ts';
import type { Served } from '../served.ts';
import { changesReply, incidentsReply, latestIncidents, trendsText } from './history.ts';

type Cached = (revision: () => number, build: BodySource['build']) => CachedResponse;

/** Returns the routes for the history of the whole CDN. `version` is that of the web UI's tables. */
export function historyRoutes({ cdnHistory }: Served, cached: Cached, version: () => number): Route[] {
  const incidents = cached(version, () => latestIncidents(cdnHistory.log));
  const trends = cached(
    () => cdnHistory.trends.points.at(-1)?.timeMs ?? 0,
    () => trendsText(cdnHistory.trends),
  );
  const open = (path: string, answer: Route['answer']): Route => ({ path, answer, isUngated: true });
  return [
    open('/api/incidents', ({ query }) =>
      query.size === 0 ? json(incidents.current()) : incidentsReply(query, cdnHistory.log),
    ),
    open('/api/changes', ({ query }) => changesReply(query, cdnHistory.log)),
    open('/api/trends', () => json(trends.current())),
  ];
}

/** Returns the routes of the history that other sites may use. */
export const siteHistoryRoutes = (_served: Served): Route[] => [];
