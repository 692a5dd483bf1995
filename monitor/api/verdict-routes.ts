/** The routes that give verdicts to other programs than Traffic Router. */
import {
  BUSY,
  inPath,
  json,
  NO_QUORUM,
  NOT_READY,
  query,
  queryList,
  type RouteDescription,
  text,
  textError,
} from './operation.ts';
import { integer, list, named, object, oneOf, string } from './shapes.ts';
import { family } from './shared-schemas.ts';

const state = oneOf(['available', 'down', 'unknown']);

const targetGroup = object({
  targets: list(string('`address:port`, with the IPv4 address if the cache has one.')),
  labels: object({
    cdn: string(),
    cachegroup: string(),
    cache: string(),
    __meta_tm_state: state,
    __meta_tm_status: string('The configured status, such as `ADMIN_DOWN`.'),
    __meta_tm_profile: string(),
  }),
});

export const verdictRoutes: readonly RouteDescription[] = [
  {
    path: '/api/cache-health/{name}',
    id: 'getCacheHealth',
    summary: 'The cache is available',
    description:
      'The status code is the verdict that routers get. If caches share the address, one available cache is enough. Requests never queue behind those for other routes.',
    parameters: [
      inPath('name', "A cache's name in any letter case, or its service address."),
      query(
        'family',
        'Only the verdict for this IP family. Default: that of the address, or either for a name.',
        family,
      ),
      query(
        'expect',
        'With `down`, an unavailable or unknown cache gets 200, and an available one 503. A monitor that refuses routers still returns 503.',
        oneOf(['up', 'down']),
      ),
    ],
    body: text(),
    errors: {
      400: textError('A parameter is unknown or invalid.'),
      404: textError('No cache has this name or address.'),
    },
    unavailable: ['The cache is not as expected.', NOT_READY, NO_QUORUM],
  },
  {
    path: '/api/targets',
    id: 'getTargets',
    summary: "The caches, for Prometheus's HTTP service discovery",
    description: 'The filters are those of `/api/caches`.',
    parameters: [
      queryList('state', 'Only caches in these states.', state),
      queryList('cachegroup', 'Only caches in these cachegroups.'),
      queryList('name', 'Only these caches.'),
      query(
        'port',
        'The port of all targets. Default: that of the polling URL, or else of the service URL.',
        integer(),
      ),
    ],
    body: json(list(named('TargetGroup', targetGroup))),
    errors: { 400: textError('A parameter is unknown or invalid.') },
    unavailable: [NOT_READY, NO_QUORUM, BUSY],
  },
];
