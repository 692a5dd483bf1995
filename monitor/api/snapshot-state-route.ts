import { NO_PLAN } from './monitor-routes.ts';
import { json, query, type RouteDescription, textError } from './operation.ts';
import { anything, boolean, integer, list, named, nullable, number, object, row, string } from './shapes.ts';

const ageMs = integer('The age of the last news of that monitor.');

const trialResult = object({
  monitor: string(),
  ageMs,
  cachegroups: list(string(), 'The cachegroups that it has tried.'),
  changesCaches: boolean('True if it has tried new addresses, ports or names, and not only profiles.'),
  failure: nullable(
    object({ lost: integer('The caches that would go down.'), reason: string(), cache: string() }),
  ),
});

const snapshotState = object(
  {
    version: integer(),
    cdn: string(),
    monitor: string(),
    id: string(
      'The snapshot whose caches it follows: its date in seconds, or `file-` and a hash of the CDN file.',
    ),
    changedDate: integer('The date of the last snapshot that added, removed, renamed or moved a cache.'),
    isMoving: boolean('True while some verdicts are still those of an old address or port.'),
  },
  {
    trial: object({
      id: string(),
      isOpen: boolean('False once the monitor has accepted a snapshot.'),
      results: list(trialResult, 'Empty unless the request has the same `trial`.'),
    }),
    files: list(
      object({
        id: string(),
        monitor: string(),
        ageMs,
        drains: list(string(), 'The caches that an edit has drained.'),
      }),
      'The CDN files in use, other than `id` of the request.',
    ),
    caches: object({
      names: list(string(), 'All caches.'),
      servers: list(anything(), 'The new and the moved ones, as in `/api/monitor-config`.'),
      cachegroups: list(row({ name: string(), latitude: number(), longitude: number() })),
    }),
    endpoints: list(row({ cache: string(), endpoint: string('Its addresses and ports.') })),
  },
);

export const snapshotStateRoute: RouteDescription = {
  path: '/api/snapshot-state',
  id: 'getSnapshotState',
  summary: 'The snapshot that this monitor follows, and the one that it tries',
  parameters: [
    query('id', 'The snapshot of the monitor that asks.'),
    query('trial', 'The snapshot that it tries.'),
    query('news', 'A new value makes this monitor ask the others early.'),
    query('since', 'Adds `caches`, as they have changed since this date.'),
    query('copy', 'Adds the `endpoints` of this CDN file.'),
  ],
  body: json(named('SnapshotState', snapshotState)),
  errors: { 400: textError('A parameter has more than 100 characters.') },
  unavailable: [NO_PLAN],
  isOnSitePort: true,
};
