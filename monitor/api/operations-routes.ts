/** The routes for probes, Prometheus and administrators. */
import { BUSY, flag, json, type RouteDescription, text } from './operation.ts';
import {
  about,
  anything,
  atMost,
  boolean,
  dateTime,
  either,
  integer,
  list,
  map,
  named,
  natural,
  nullable,
  number,
  object,
  oneOf,
  string,
  type TypeOf,
  timeMs,
  tuple,
} from './shapes.ts';
import { loss, shortError, since } from './shared-schemas.ts';

const source = oneOf(['snapshot', 'file', 'configmap'], 'The origin of the assignment.');

const contact = {
  since: nullable(since, 'The time since which it answers, or does not. Null until it has been polled.'),
  error: nullable(string('Why its last response was unusable.')),
};

const refusal = nullable(
  object({ code: oneOf(['not-ready', 'no-quorum', 'cut-off']), reason: string() }),
  'Why it returns 503 to routers. Null if it answers them.',
);

/** With the longest reasons, this many rows still fit into a line of news. */
export const MAX_FACTS_ROWS = 150;

const factsRow = tuple(
  [{ monitor: string() }],
  [{ ageMs: natural() }, { version: string() }, { snapshot: nullable(string()) }, { refusal }],
);

/** A line in `/api/verdict-news`. The sender is the first monitor. Only the site port sends `site`. */
export const factsNews = object({ monitors: atMost(MAX_FACTS_ROWS, list(factsRow)) }, { site: string() });

const facts = named(
  'MonitorFacts',
  object({
    version: string(),
    snapshot: nullable(
      object({
        id: string('Its date in seconds since 1970, or a hash of the CDN file.'),
        dateMs: nullable(timeMs('Its date'), 'In ms since 1970. Null for a CDN file.'),
        lag: nullable(
          oneOf(['behind', 'different']),
          '`behind`: another monitor has a newer one. `different`: it is not the most common CDN file, or its date is wrong.',
        ),
      }),
      'The snapshot that it serves. Null if it has none yet.',
    ),
    refusal,
    heardMs: timeMs('The time at which it reported this'),
    isCurrent: boolean('False if this is only its last known state.'),
  }),
  'What a monitor reports of itself. Go monitors report nothing.',
);

const member = named(
  'GroupMember',
  object(
    {
      name: string(),
      host: string(),
      port: integer(),
      self: boolean('True for this monitor.'),
      live: boolean(),
      lastSeenMs: nullable(timeMs('Its last answer')),
      ...contact,
    },
    {
      isStopped: boolean('Present if it announced a clean stop before it became silent.'),
      isUnreadable: boolean('Present if it responds, but its response cannot be read.'),
      shortError,
      loss,
      cachegroup: string('Its own location, if the snapshot lists the monitor.'),
      facts,
    },
  ),
);

const group = named(
  'Group',
  object(
    {
      name: string("Another site's name is followed by ` (site)` if a group here has the same one."),
      own: boolean("True for this monitor's group."),
      cachegroups: list(string()),
      members: list(member),
      reachable: boolean("True if it answered the last requests, and always for this monitor's group."),
      ageMs: nullable(number('The age of its last response. Null if it has never answered.')),
      unreachableCachegroups: list(
        string(),
        'The cachegroups that it fails to reach while another group does.',
      ),
      ...contact,
    },
    {
      site: boolean('Present and true if the group is another site. Its members are then its URLs.'),
      monitors: list(
        object({ name: string() }, { facts }),
        'The monitors of another site, as it last listed them.',
      ),
    },
  ),
);

const otherSite = named(
  'OtherSite',
  object(
    {
      name: string(),
      urls: list(string()),
      state: oneOf(
        ['reachable', 'unreachable', 'certificate', 'unknown'],
        "`certificate`: one side refuses the other's certificate. `unknown`: it has not been asked yet.",
      ),
      error: nullable(string('The reason for `unreachable` or `certificate`.')),
      split: nullable(string('The hash of its split. Null unless it is reachable.')),
      silent: boolean(
        'True if there is no news of it, even through a third site, so others poll its cachegroups.',
      ),
    },
    { shortError },
  ),
);

const site = named(
  'Site',
  object({
    name: string(),
    listed: boolean('False if the snapshot has no parameter for this site.'),
    split: string(
      'A hash of how the cachegroups are split among the sites. Sites with different ones disagree.',
    ),
    certificate: object({
      expires: dateTime("The first expiry in this site's chain, including its CA."),
      problem: nullable(string('Why other sites will refuse it.')),
    }),
    takenOver: list(string(), 'The cachegroups of other sites that this site polls in their place.'),
    others: list(otherSite),
  }),
);

const verdictSource = named(
  'VerdictSource',
  object(
    {
      cachegroup: string(),
      group: nullable(string('The group that owns the cache.')),
      from: nullable(string('The source of its verdict. Null if no poll has given one.')),
      direct: boolean('True if this monitor polls it.'),
      ageMs: nullable(number('The age of the verdict.')),
    },
    { unknown: boolean('Present and true while no monitor can confirm its state.') },
  ),
);

const failover = object({ cachegroup: string(), home: string(), standIn: string() });

const monitorGroups = object(
  {
    cdn: nullable(string()),
    mode: oneOf(['legacy', 'distributed'], 'In legacy mode, this monitor and its peers are one group.'),
    group: nullable(string("This monitor's group. Null if it has none yet.")),
    revision: integer('The revision of the assignment, or 0 if it is computed from the snapshot.'),
    source,
    redundancy: about(either(oneOf(['All']), integer()), 'How many members of a group poll each cache.'),
    groups: list(group),
    handovers: list(
      object({ cachegroup: string(), from: string(), to: string() }),
      '`from` keeps polling the cachegroup until `to` does.',
    ),
    failovers: list(
      failover,
      '`standIn` polls the cachegroup while `home` is down. Includes takeovers between sites.',
    ),
    cachegroupsWithoutBackup: list(string(), 'The cachegroups that no other group could take over.'),
    refused: nullable(
      object({ source, reason: string(), time: dateTime() }),
      'The last refused assignment, until the same source delivers a good one.',
    ),
    caches: map(verdictSource, 'By host name.'),
  },
  {
    site: about(site, 'Only with the key `site`.'),
    takeovers: list(
      failover,
      'The stand-ins that the monitors have chosen themselves, because `home` is silent or has lost its path. Both are names in `groups`. Only in distributed mode.',
    ),
  },
);

export const operationsRoutes: readonly RouteDescription[] = [
  { path: '/healthz', id: 'getLiveness', summary: 'Liveness', body: text('text/plain', '`ok`') },
  {
    path: '/readyz',
    id: 'getReadiness',
    summary: 'Readiness',
    body: text('text/plain', '`ready`'),
    unavailable: ['Routers should not use this monitor. The body is `not ready:` and the reason.'],
  },
  {
    path: '/metrics',
    id: 'getMetrics',
    summary: 'Metrics for Prometheus',
    body: text('text/plain', "Prometheus's text format."),
    unavailable: [BUSY],
  },
  {
    path: '/api/monitor-groups',
    id: 'getMonitorGroups',
    summary: 'The groups, what they poll, and the source of each verdict',
    parameters: [flag('brief', 'Leaves `caches` empty.')],
    body: json(named('MonitorGroups', monitorGroups)),
    hasEtag: true,
    unavailable: [BUSY],
  },
  {
    path: '/api/openapi.json',
    id: 'getOpenApi',
    summary: 'This description',
    body: json(map(anything(), 'An OpenAPI 3.1 document.')),
    hasEtag: true,
    unavailable: [BUSY],
  },
];

export type FactsRow = TypeOf<typeof factsRow>;
export type MemberFacts = TypeOf<typeof facts>;
export type GroupMember = TypeOf<typeof member>;
export type MonitorGroup = TypeOf<typeof group>;
export type OtherSite = TypeOf<typeof otherSite>;
export type Site = TypeOf<typeof site>;
export type MonitorGroups = TypeOf<typeof monitorGroups>;
