/** The reports that monitors exchange in distributed mode. */

import type { Findings, Measurement } from '../health/cause.ts';
import type { SentFindings } from '../health/explain.ts';
import { goError, json, NO_PLAN, NOT_DISTRIBUTED, type RouteDescription } from './operation.ts';
import { OBSERVATIONS_ROUTE } from './paths.ts';
import {
  about,
  amount,
  atMost,
  boolean,
  integer,
  list,
  named,
  natural,
  nullable,
  number,
  object,
  oneOf,
  refined,
  type Shape,
  string,
  type TypeOf,
  timeMs,
  tuple,
  unchecked,
} from './shapes.ts';
import { cause, family, stay } from './shared-schemas.ts';

export const MAX_KNOWN_RUNS = 32;

export const FLAGS = {
  FAILED: 1,
  UNHEALTHY: 2,
  CHECK: 4,
  CONFIRMED: 8,
  /** The observation behind a state that no monitor can confirm now. */
  LAST_STATE: 16,
  POLLS_BOTH: 32,
  /** These two mark scheduled polls. They come with `CHECK`. */
  LACKS_RATES: 64,
  LACKS_STATISTICS: 128,
} as const;

export const endpoint = string(
  'The addresses and ports that were polled: `IPV4 IPV6 PORT HTTPS_PORT`. In CrStates only with `raw` and `TM-Findings`.',
);

export const reportRequest = named(
  'ObservationsRequest',
  object(
    {},
    {
      group: string('The group of the monitor that asks.'),
      monitor: string('The monitor that asks. It is not sent its own observations.'),
      key: string(
        'A random text whose hash is in its reports. It shows that the request is from that monitor.',
      ),
      isWhole: boolean('False to get only changes.'),
      cursor: integer('The `cursor` of the previous response, or 0. Changes since then are included.'),
      relay: list(
        string(),
        'The groups that the asking monitor cannot poll. Their observations are included.',
      ),
      snapshotDate: integer('The date of its snapshot. The statuses of a newer one are included.'),
      heldBackDate: integer('The same for a snapshot that is held back. Without it, the report has none.'),
      layout: string('The hash of its list of caches. Without it, the report has no summaries.'),
      endpoints: string(
        'The hash of their addresses and ports. If it differs, each row names its `endpoint`, and there are no summaries.',
      ),
      hasNews: boolean('If true, the asking monitor waits for second opinions, so its group is asked early.'),
      wantsAnswers: boolean('If true, the report has the paths that have answered since `cursor`.'),
      wantsPaths: boolean('If false, a whole report has only the paths that are in question.'),
      values: oneOf(
        ['idle', 'watched'],
        'Asks for `values`. With `watched`, a client reads them, so those that are passed on refresh more often.',
      ),
      knownRuns: atMost(
        MAX_KNOWN_RUNS,
        list(string(), 'The `runsHash` of the summaries whose runs the asking monitor has kept.'),
      ),
      site: about(
        object({
          split: string('The hash of its split.'),
          cursorOf: string('The monitor that `cursor` is from.'),
        }),
        'Set by another site.',
      ),
    },
  ),
);

const pathRow = tuple([
  { key: string('A cachegroup and an IP family.') },
  { answeredAgeMs: nullable(natural('The last usable answer of any of its caches.')) },
  { failingAgeMs: nullable(natural('The start of the failures since then.')) },
  { probeMs: natural('The duration of the last probe, including the time to connect.') },
]);

const monitorRow = tuple(
  [
    { group: string() },
    { name: string() },
    { isOlder: boolean('True for a monitor that sends only verdicts.') },
    { isStarting: boolean() },
    { heardAgeMs: natural('The last news of it.') },
    { respondedAgeMs: nullable(natural('The last response that it got from any cache.')) },
    { paths: list(pathRow) },
  ],
  [
    { takesOver: boolean('True if it takes over the cachegroups for which it is chosen.') },
    {
      busyAgeMs: nullable(
        natural('The last time at which it was short of CPU, or had second opinions that could not start.'),
      ),
    },
  ],
);

export const findings: Shape<SentFindings> = object(
  {},
  {
    overload: string('`limit`, `held` or `unmeasured` if a minimum may keep the cache.') as Shape<
      Findings['overload']
    >,
    overloadedOn: list(family, 'The IP families that are down only because of that.'),
    needs: string('`rates` or `statistics` if a single poll cannot lift the finding.') as Shape<Measurement>,
    hold: object({
      errors: nullable(object({ share: number(), typicalShare: number(), limitPercent: number() })),
      count: natural(),
      firstMs: timeMs('The start of the first hold in the series'),
      untilMs: timeMs('The end of this hold'),
    }),
    isOnlySlow: boolean(
      'True if the cache passes all checks except the thresholds on `queryTime` and `serviceTime`.',
    ),
    isDenied: boolean('True if the cache responded with a 4xx status.'),
    isTooSlow: boolean('True if the response began, but did not end within the timeout.'),
    upFrom: string('The group that reaches the cache while its poller does not.'),
    isLastState: boolean(),
    cause,
  },
);

const statuses = object({
  date: integer('Seconds since 1970.'),
  statuses: list(tuple([{ status: string() }, { caches: list(string()) }])),
});

const flagNames = Object.entries(FLAGS).map(
  ([name, bit]) => `${bit} ${name.toLowerCase().replace('_', ' ')}`,
);

const observationRow = tuple(
  [
    { monitor: natural('An index into `monitors`.') },
    { verdict: natural('An index into `verdicts`.') },
    { flags: natural(`A sum of: ${flagNames.join(', ')}.`) },
    { ageMs: natural() },
    { sinceAgeMs: nullable(natural('The start of failures, bad health or an overdue poll.')) },
    { lastPoll: nullable(integer('Relative to `timeMs`.')) },
    { sequence: integer('Orders the observations of one monitor.') },
  ],
  [{ errorsPerMille: natural('The share of 5xx responses.') }],
);

export const snapshotEntry = object({
  changes: list(string()),
  user: string('The user of Traffic Ops who took it, or empty.'),
});

export type SnapshotEntry = TypeOf<typeof snapshotEntry>;

const MAX_NAME_LENGTH = 253;
const shortName = refined(string(), 'a short name', ({ length }) => length <= MAX_NAME_LENGTH);
const wholeTimeMs = (what: string) => refined(timeMs(what), 'an integer', Number.isSafeInteger);

export const startRow = tuple([
  { monitor: refined(shortName, 'a name', (name) => name !== '') },
  { startedMs: wholeTimeMs('The start on its own clock') },
  { ageMs: natural() },
  { version: shortName },
  { site: nullable(shortName) },
]);

export type StartRow = TypeOf<typeof startRow>;

const verdictRow = tuple(
  [{ isAvailable: boolean() }, { ipv4: boolean() }, { ipv6: boolean() }, { status: string() }],
  // A healthy verdict has no findings.
  [{ findings }],
);

const runs = list(natural(), 'Pairs: how many caches of the layout to skip, and how many to take.');

export const poller = { monitor: string(), group: string(), site: nullable(string()) };

const sparseColumn = list(nullable(amount), 'To three significant digits. Null if unknown.');

const measuredValues = object(
  {
    ...poller,
    isCheck: boolean('True if the values come from second opinions.'),
    ageMs: natural(),
    columns: about(
      object(
        {
          loadAverage: sparseColumn,
          kbps: sparseColumn,
          connections: sparseColumn,
          healthMs: list(amount, 'The duration of the last successful health poll.'),
          capacityKbps: list(amount, 'The speed of the monitored interfaces.'),
          fastestKbps: list(amount, 'The speed of the fastest interface.'),
        },
        {
          interfaceLimitKbps: list(
            nullable(amount),
            'The total traffic at which the first of several interfaces reaches its `maxBandwidth`.',
          ),
        },
      ),
      'Each column has one value per cache.',
    ),
  },
  { runs, caches: list(string(), 'In place of `runs` if the request has another `layout`.') },
);

export const reportedValues = object({
  layout: string('The layout of the runs.'),
  origins: list(measuredValues, 'One element per monitor that has measured values.'),
});

export type ReportedValues = TypeOf<typeof reportedValues>;

export const observations = object(
  {
    version: integer('Always 1.') as Shape<1>,
    cdn: string(),
    // The times in rows are relative to it, which makes them short.
    timeMs: wholeTimeMs("The sender's clock"),
    cursor: integer('For the next request.'),
    monitors: refined(list(monitorRow, 'The sender is the first.'), 'filled', ({ length }) => length > 0),
    verdicts: list(verdictRow),
    caches: list(
      tuple([{ cache: string() }, { family }, { observations: list(observationRow) }], [{ endpoint }]),
    ),
  },
  {
    summaries: list(
      tuple(
        [
          { family },
          {
            observation: about(
              observationRow,
              'Each of the caches has had such a poll, at this time or later.',
            ),
          },
          { runs },
        ],
        [{ runsHash: string('Only with `knownRuns`, for long runs. They are empty if it is one of those.') }],
      ),
      'The healthy caches. A row in `caches` may be newer. Only for a monitor with the same layout.',
    ),
    layout: string('The layout of the summaries.'),
    endpoints: string(
      'The hash of the addresses and ports of all caches. Rows without `endpoint` are about these.',
    ),
    snapshotId: string('As `id` in `/api/snapshot-state`. Monitors of 0.5.0 read it instead of `endpoints`.'),
    isCutOff: boolean('True while the sender is cut off from the caches. Only for a member of its group.'),
    lastPollMs: timeMs("For a member of the sender's group, the sender's latest poll of any cache"),
    values: unchecked(
      about(reportedValues, 'Load, traffic and capacity of the caches. Only if the request asks for them.'),
    ),
    beyondAgeMs: natural("The last answer from beyond the sender's uplink. Only for a group that shares it."),
    keyHash: string("The hash of the `key` in the sender's requests. Only in whole reports."),
    uplink: about(
      object(
        {},
        {
          name: string('Its key `uplink`.'),
          sharedWith: list(string(), 'The groups that share it.'),
          delayMs: natural('How late its host lets it respond.'),
        },
      ),
      "The sender's uplink. Only in whole reports.",
    ),
    reached: list(string(), 'The groups of `relay` that respond to the sender itself.'),
    unreached: list(
      nullable(list(string())),
      'For each of `monitors`, the groups or sites that do not respond to it, or null if that is unknown. Within a site, an empty name is the site itself. It has no effect on verdicts.',
    ),
    snapshot: about(statuses, 'The statuses in a snapshot that is newer than `snapshotDate`.'),
    heldBack: about(
      statuses,
      'Those in a still newer one that is held back. Caches that it lacks keep theirs.',
    ),
    snapshotEntry: unchecked(about(snapshotEntry, 'What that snapshot changed, if the sender knows.')),
    stays: unchecked(list(stay)),
    olderMembers: list(
      string(),
      "The members of the sender's group that answer without `hasDefaults`. Only in whole reports.",
    ),
    hasDefaults: boolean('As in CrStates. Only in whole reports.'),
    starts: unchecked(list(startRow, 'When the sender and other monitors started. Only in whole reports.')),
    site: about(
      object(
        {
          name: string(),
          split: string('The hash of its split.'),
          monitor: string('The monitor that answers.'),
        },
        { share: list(string(), 'The cachegroups that it owns. Absent if the request has the same hash.') },
      ),
      'Only for another site.',
    ),
    askedBy: list(
      tuple([{ site: string() }, { ageMs: natural() }]),
      'Within a site, the last request of each other site. Within a group, also of each group that does not respond.',
    ),
  },
);

export const observationsRoute: RouteDescription = {
  path: OBSERVATIONS_ROUTE,
  id: 'getObservations',
  summary: 'The poll results of this monitor and of those that it hears',
  description:
    'Ages are in ms before the moment of the response, so clocks need not agree. Requests never queue behind those for other routes.',
  parameters: [
    {
      name: 'request',
      in: 'query',
      description: "Without it, the response has the group's own observations.",
      content: json(reportRequest),
    },
  ],
  body: json(named('Observations', observations)),
  errors: { 400: goError('`request` is invalid.'), 404: NOT_DISTRIBUTED },
  unavailable: [NO_PLAN],
  isOnSitePort: true,
};
