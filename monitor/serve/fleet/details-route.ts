import { cacheName } from '../../../common/ids.ts';
import { DETAILS_ROUTE } from '../../api/paths.ts';
import { writeDetails } from '../../fleet/values/details-format.ts';
import { MAX_HOPS } from '../../fleet/values/remote-details.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import type { Route } from '../http/app.ts';
import { json, type Reply, textError } from '../http/reply.ts';
import type { Query } from '../http/url.ts';
import type { Served } from '../served.ts';
import { ownDetails } from '../web-ui/poller-details.ts';

const NOT_DISTRIBUTED = textError(404, 'this monitor is not in distributed mode');
const NO_PLAN = textError(503, 'this monitor has no snapshot or no assignment yet');

/** Returns the route from which other monitors get the details of a cache. */
export const detailsRoute = (served: Served): Route => ({
  path: DETAILS_ROUTE,
  isUngated: true,
  answer: ({ query }) => detailsReply(served, query),
});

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
