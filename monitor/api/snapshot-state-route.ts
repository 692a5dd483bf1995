import type { CachegroupName, CacheName } from '../../common/ids.ts';
import { json, NO_PLAN, query, type RouteDescription, textError } from './operation.ts';
import { SNAPSHOT_STATE_ROUTE } from './paths.ts';
import {
  anything,
  boolean,
  integer,
  list,
  named,
  natural,
  nullable,
  number,
  object,
  type Shape,
  string,
  type TypeOf,
  tuple,
  unchecked,
} from './shapes.ts';

const cache = string() as Shape<CacheName>;
const cachegroup = string() as Shape<CachegroupName>;
const ageMs = natural('The age of the last news of that monitor.');

const trialResult = object({
  monitor: string(),
  ageMs,
  cachegroups: list(cachegroup, 'The cachegroups that it has tried.'),
  changesCaches: boolean('True if it has tried new addresses, ports or names, and not only profiles.'),
  failure: nullable(object({ lost: natural('The caches that would go down.'), reason: string(), cache })),
});

const addresses = list(string(), 'The addresses in use, at most one of each IP family.');
const isAbsolute = boolean('True if the name has resolved as written, without a search domain.');

const addressState = object(
  {
    id: string('A hash of `table`.'),
    disputes: list(
      object({
        monitor: string(),
        ageMs,
        names: list(
          tuple([
            { name: string() },
            { addresses },
            { isAbsolute },
            { working: nullable(list(string(), 'Those that have passed a trial. Null if it tries none.')) },
          ]),
        ),
      }),
      'For each monitor, the names that another one has other addresses for.',
    ),
  },
  {
    table: list(
      tuple([{ name: string() }, { addresses }, { isAbsolute }]),
      'The host names of all caches that follow DNS.',
    ),
  },
);

export const snapshotState = object(
  {
    version: unchecked(integer()),
    cdn: string(),
    monitor: string("The sender's name, after that of its site."),
    id: string(
      'The snapshot whose caches it follows: its date in seconds, or `file-` and a hash of the CDN file.',
    ),
    changedDate: integer(
      'The date of the last snapshot that added, removed, renamed or moved a cache. 0 with a CDN file.',
    ),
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
        drains: list(cache, 'The caches that an edit has drained.'),
      }),
      'The CDN files in use, other than `id` of the request.',
    ),
    caches: object({
      names: list(cache, 'All caches.'),
      servers: list(anything(), 'The new and the moved ones, as in `/api/monitor-config`.') as Shape<
        Iterable<unknown>
      >,
      cachegroups: list(tuple([{ name: cachegroup }, { latitude: number() }, { longitude: number() }])),
    }),
    addresses: addressState,
  },
);

export const PARAMETERS = {
  id: 'The snapshot of the monitor that asks.',
  trial: 'The snapshot that it tries.',
  news: 'A new value makes this monitor ask the others early.',
  since: 'Adds `caches`, as they have changed since this date.',
  table: 'Adds the `table` of `addresses`.',
};

export const snapshotStateRoute: RouteDescription = {
  path: SNAPSHOT_STATE_ROUTE,
  id: 'getSnapshotState',
  summary: 'The snapshot that this monitor follows, and the one that it tries',
  parameters: Object.entries(PARAMETERS).map(([name, description]) => query(name, description)),
  body: json(named('SnapshotState', snapshotState)),
  errors: { 400: textError('A parameter has more than 100 characters.') },
  unavailable: [NO_PLAN],
  isOnSitePort: true,
};

export type StateRequest = { readonly [Key in keyof typeof PARAMETERS]?: string | undefined };

export type SnapshotState = TypeOf<typeof snapshotState>;
export type TrialState = NonNullable<SnapshotState['trial']>;
export type MonitorResult = Omit<TrialState['results'][number], 'ageMs'>;
export type AddressState = TypeOf<typeof addressState>;
export type FileInUse = NonNullable<SnapshotState['files']>[number];
export type ChangedCaches = NonNullable<SnapshotState['caches']>;
