/** Schemas that several routes share. */
import type { Explanation } from '../health/explanation.ts';
import {
  about,
  atMost,
  boolean,
  either,
  integer,
  list,
  named,
  natural,
  nullable,
  number,
  object,
  oneOf,
  onlyOneOf,
  type Shape,
  string,
  type TypeOf,
  timeMs,
  tuple,
} from './shapes.ts';

/** Limits each list in the details of a cache. */
export const MAX_ITEMS = 1000;

/** The counters that caches report per delivery service, in storage order. */
export const counters = [
  'out_bytes',
  'status_2xx',
  'status_3xx',
  'status_4xx',
  'status_5xx',
  'in_bytes',
] as const;

export const family = onlyOneOf(['ipv4', 'ipv6']);
export const comparator = oneOf(
  ['=', '>', '<', '>=', '<='],
  'The healthy relation of the value to the limit.',
);
export const serverStatus = string(
  'The status in Traffic Ops, such as `REPORTED`, `ONLINE` or `ADMIN_DOWN`.',
);

/** The members of Go's documents that repeat the request. */
export const echo = {
  pp: string('The query of the request.'),
  date: string('The time of the response, such as `Thu May 07 04:05:06 UTC 2026`.'),
};

export const since = named(
  'Since',
  object({
    timeMs: timeMs('The start'),
    isLonger: boolean('True if the state is older than the history, so it began at or before `timeMs`.'),
  }),
  'The start of a state.',
);

/** A count, with only the first few items. */
export const firstOf = <T>(item: Shape<T>, description: string) =>
  about(object({ count: integer(), first: list(item, 'The first few.') }), description);

/** It has a time instead of an age, so passing it on never prolongs it. */
export const stay = named(
  'Stay',
  tuple([
    { cachegroup: string('Empty for the minimum of the whole CDN.') },
    { percent: number() },
    { untilMs: timeMs('The end') },
  ]),
  'A minimum of available caches that stays in force because it was missed repeatedly, or for a lack of room.',
);

export const loss = oneOf(
  ['silent', 'not-ready', 'unreadable', 'unusable'],
  'Why the verdicts of a monitor or group are missing. `silent`: no response. `not-ready`: status 503. `unusable`: another status, the wrong monitor, or one that has stopped polling.',
);

export const cause: Shape<Explanation> = named(
  'Cause',
  object(
    { summary: string('The finding first, and then who saw it. Its wording may change.') },
    {
      isProblem: boolean('True if a cache fails a check, even if it stays available.'),
      sightings: atMost(
        MAX_ITEMS,
        list(object({ by: string('A group or monitor.'), problem: nullable(string('Null if healthy.')) })),
      ),
      keptBecause: string('Why a minimum keeps the cache available.'),
      isLastState: boolean('True if `summary` ends in the last known state.'),
      loss,
      move: about(
        object({ from: string(), to: string() }, { why: string('Absent in a failback.') }),
        'The groups between which a failover or failback moves a cachegroup.',
      ),
    },
  ),
  'A status text as fields, so that clients need not parse it.',
);

export const shortError = string('`error` without the request that failed.');

export const event = named(
  'Event',
  object(
    {
      time: integer('Seconds since 1970.'),
      index: integer('Counts up from the start of the monitor.'),
      description: string(),
      name: string('The cache, delivery service or peer.'),
      hostname: string('The same as `name`.'),
      type: string(
        'The type of the cache, such as `EDGE`, or else `DELIVERYSERVICE`, `PEER` or `DISTRIBUTED_PEER`.',
      ),
      isAvailable: boolean(),
      ipv4Available: boolean(),
      ipv6Available: boolean(),
    },
    { reason: string('The status in `description`. Only in `/api/events`, like `cause`.'), cause },
  ),
  'A change of availability, also of one IP family.',
);

export const familyFailure = named(
  'FamilyFailure',
  object(
    {
      timeMs: timeMs('The first failed poll'),
      isLonger: boolean('True if the failures may have begun earlier.'),
      error: string(),
    },
    { shortError },
  ),
  'Failing polls over one IP family.',
);

/** The measured values of a cache. */
export const cacheValues = {
  loadAverage: nullable(number('Null if unknown.')),
  kbps: nullable(number('Outgoing traffic. Null if unknown.')),
  capacityKbps: number('The speed of the monitored interfaces, or 0 if unknown.'),
  connections: nullable(number('Client connections. Null if the payload lacks them.')),
};

const pollerState = named(
  'PollerState',
  object(
    {
      lastMs: nullable(timeMs('The end of the last poll')),
      error: nullable(string('Null unless the last poll failed.')),
      spanMs: number('The time between the last two polls.'),
      goodDurationMs: number('The duration of the last successful poll.'),
      goodPolls: natural('The number of successful polls.'),
    },
    { shortError, serviceMs: number('The time that the service URL took in that poll, if there is one.') },
  ),
  'The health polls or the statistics polls of one cache.',
);

const limit = named(
  'Limit',
  object({
    kind: oneOf(['threshold', 'maxBandwidth', 'errors']),
    name: string('By `kind`: the statistic, the interface, or `health.errors.max.percent`.'),
    comparator,
    limit: either(number(), onlyOneOf(['inf', '-inf'])),
    value: nullable(number('The last value, or null if there is none.')),
    margin: nullable(
      number('The distance to the limit, negative beyond it. Null without a value or a finite limit.'),
    ),
    result: oneOf(
      ['passes', 'violated', 'unknown', 'not-checked'],
      '`unknown` has no current value, and `not-checked` cannot take the cache down.',
    ),
    note: nullable(string('The reason for `unknown` and `not-checked`, or a remark.')),
  }),
  'A limit that can take a cache down.',
);

const networkInterface = named(
  'NetworkInterface',
  object({
    name: string(),
    isMonitored: boolean(),
    status: string(),
    isAvailable: boolean(),
    kbps: nullable(number('Outgoing traffic. Null if unknown.')),
    speedKbps: nullable(number('Null if unknown.')),
    maxBandwidthKbps: nullable(number('The limit in Traffic Ops, or null if there is none.')),
    addresses: atMost(
      MAX_ITEMS,
      list(object({ address: string(), isService: boolean('True for a service address.') })),
    ),
  }),
);

/** The part of a cache's details that comes from polls. */
export const measured = {
  ...cacheValues,
  health: pollerState,
  stat: pollerState,
  familyFailures: object({ ipv4: nullable(familyFailure), ipv6: nullable(familyFailure) }),
  limits: atMost(MAX_ITEMS, list(limit)),
  interfaces: atMost(MAX_ITEMS, list(networkInterface)),
};

export const monitorVerdict = named(
  'MonitorVerdict',
  object(
    {
      name: string('The monitor.'),
      isAvailable: nullable(boolean()),
      ipv4Available: nullable(boolean()),
      ipv6Available: nullable(boolean()),
      reason: string('The status of the cache, or the error if the monitor does not answer.'),
    },
    { cause },
  ),
  "One monitor's verdict on a cache. The flags are null if it has none.",
);

/** The number of polls kept per cache. */
export const RECENT_POLLS = 60;

export const recentPolls = list(
  named(
    'Poll',
    object({
      timeMs: timeMs('The end of the poll'),
      isAvailable: boolean('The verdict after the poll.'),
      isAnswered: boolean('If false, load and traffic are those of the last successful poll.'),
      loadAverage: nullable(number('Null for a cache without a payload. Its traffic is then unknown too.')),
      kbpsOut: number(),
      durationMs: number('At most 16,383.'),
    }),
  ),
  `The last ${RECENT_POLLS} health polls, oldest first.`,
);

/** Stored histories have them in this order: add new ones only at the end. */
export const cdnPointFields = {
  timeMs: timeMs('The time'),
  kbps: number('Outgoing traffic.'),
  capacityKbps: number('The link speed of all caches.'),
  availableCapacityKbps: number('The link speed of the caches that routers may use.'),
  unmeasured: integer('Available caches whose traffic or capacity is unknown. The sums lack them.'),
  available: integer(),
  down: integer('`REPORTED` caches that were down at any time since the previous point.'),
  usableKbps: number('The traffic that the caches that routers may use can send within their limits.'),
};

export const availabilityFields = {
  share: nullable(number('The share of `watchedMs` in which it was available, from 0 to 1.')),
  outages: integer(),
  downMs: number(),
  watchedMs: number(
    'Leaves out the time in which it was out of service, or no monitor could confirm its state.',
  ),
  unknownMs: number('The time in which no running monitor had a verdict. It may have been down.'),
};

export type { Explanation };
export type Since = TypeOf<typeof since>;
export type Stay = TypeOf<typeof stay>;
export type MonitorEvent = TypeOf<typeof event>;
export type PollerDetail = TypeOf<typeof pollerState>;
export type HistoryPoll = TypeOf<typeof recentPolls>[number];
export type Limit = TypeOf<typeof limit>;
export type MonitorVerdict = TypeOf<typeof monitorVerdict>;
