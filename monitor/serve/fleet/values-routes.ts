import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { cacheName } from '../../../common/ids.ts';
import { DETAILS_ROUTE, VALUES_ROUTE } from '../../api/paths.ts';
import { writeDetails } from '../../fleet/values/details-format.ts';
import { MAX_HOPS } from '../../fleet/values/remote-details.ts';
import type { ValuesScope } from '../../fleet/values/value-sources.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import type { Route } from '../http/app.ts';
import { json, type Reply, textError } from '../http/reply.ts';
import type { Query } from '../http/url.ts';
import type { Served } from '../served.ts';
import { ownDetails } from '../web-ui/poller-details.ts';

const NOT_DISTRIBUTED = textError(404, 'this monitor is not in distributed mode');
const NO_PLAN = textError(503, 'this monitor has no snapshot or no assignment yet');

/** Returns the routes from which other monitors get the values and details of caches. */
export const valuesRoutes = (served: Served, port: 'main' | 'site'): readonly Route[] => [
  { path: VALUES_ROUTE, isUngated: true, answer: ({ query }) => valuesReply(served, query, port) },
  { path: DETAILS_ROUTE, isUngated: true, answer: ({ query }) => detailsReply(served, query) },
];

function valuesReply({ groups }: Served, query: Query, port: 'main' | 'site'): Reply {
  if (groups === null) return NOT_DISTRIBUTED;
  const scope = scopeOf(query);
  if (port === 'site' && scope.kind !== 'site')
    return textError(400, `name the site: ${VALUES_ROUTE}?site=NAME`);
  if (!query.has('idle')) groups.values.watchFor(scope);
  const body = groups.values.write(scope, query.get('known')?.[0] ?? '');
  if (body === null) return NO_PLAN;
  // zlib's default level saves a fifth over the one that other routes use.
  return json({
    size: body.length,
    etag: '',
    plain: () => Buffer.from(body),
    gzipped: () => promisify(gzip)(body),
  });
}

function scopeOf(query: Query): ValuesScope {
  for (const kind of ['site', 'group'] as const) {
    const name = query.get(kind)?.[0];
    if (name !== undefined) return { kind, name };
  }
  return { kind: query.has('own') ? 'own' : 'all' };
}

async function detailsReply(served: Served, query: Query): Promise<Reply> {
  const { groups, views } = served;
  if (groups === null) return NOT_DISTRIBUTED;
  const name = query.get('cache')?.[0];
  if (name === undefined) return textError(400, `name the cache: ${DETAILS_ROUTE}?cache=NAME`);
  const { self } = groups.values;
  if (self === null) return NO_PLAN;
  const state = views.get(cacheName(name));
  const hops = Math.min(MAX_HOPS - 1, Number.parseInt(query.get('hops')?.[0] ?? '', 10) || 0);
  const result =
    state === undefined
      ? { details: null, error: `the snapshot of ${self.monitor} lacks the cache` }
      : isPolledLocally(state)
        ? { details: ownDetails(served, state, self), error: null }
        : await groups.details.fetch(state.monitored.name, hops);
  return json(writeDetails(served.snapshot()?.cdn ?? '', name, result, Date.now()));
}
