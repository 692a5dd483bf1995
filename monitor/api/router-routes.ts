/** The two routes that Traffic Router polls. */
import { endpoint, findings } from './observations-route.ts';
import { flag, json, NO_QUORUM, NOT_READY, query, type RouteDescription } from './operation.ts';
import { FINDINGS_HEADER } from './paths.ts';
import {
  about,
  anything,
  boolean,
  dateTime,
  list,
  map,
  named,
  object,
  string,
  type TypeOf,
  timeMs,
} from './shapes.ts';
import { stay } from './shared-schemas.ts';

const cacheState = named(
  'CacheState',
  object(
    {
      isAvailable: boolean(),
      ipv4Available: boolean(),
      ipv6Available: boolean(),
      status: string('The status in Traffic Ops and the reason, such as `REPORTED - available`.'),
      lastPoll: dateTime('`0001-01-01T00:00:00Z` if the cache has never been polled.'),
    },
    {
      findings: about(findings, 'Only with `TM-Findings`, and not for a healthy or unpolled cache.'),
      endpoint,
    },
  ),
);

const serviceState = named(
  'DeliveryServiceState',
  object({ disabledLocations: list(string(), 'Always empty.'), isAvailable: boolean() }),
);

export const peerUplink = object(
  { near: list(string(), 'The cachegroups that are near the sender.') },
  {
    name: string('Its key `uplink`.'),
    lacks: string(
      '`ipv4` or `ipv6` if its host cannot send in that family, whose flags then repeat the other.',
    ),
  },
);

export type PeerUplink = TypeOf<typeof peerUplink>;

const crStates = object(
  { caches: map(cacheState, 'By host name.'), deliveryServices: map(serviceState, 'By XML ID.') },
  {
    stays: list(stay, 'Only with `raw` in legacy mode, and only if there are any.'),
    timeMs: timeMs("Only with `stays`: the sender's time"),
    cdn: string("Only with `TM-Findings`: the sender's CDN."),
    uplink: about(peerUplink, 'Only with `raw` and `TM-Findings` in legacy mode.'),
    hasDefaults: boolean(
      'Only with `TM-Findings`. Peers apply the default protections only while all monitors send it.',
    ),
  },
);

export const routerRoutes: readonly RouteDescription[] = [
  {
    path: '/publish/CrStates',
    id: 'getCrStates',
    summary: 'Availability of caches and delivery services',
    description:
      'Combines the verdicts of this monitor, its peers and other groups. Requests never queue behind those for other routes.',
    parameters: [
      flag(
        'raw',
        "Only this monitor's own verdicts, without peers, minimums and last known states. It needs no quorum.",
      ),
      flag('local', "In distributed mode, only the caches that this monitor's group polls."),
      {
        ...query(FINDINGS_HEADER, 'Any value adds `findings`. Peers send their CDN and name.'),
        in: 'header',
      },
    ],
    body: json(named('CrStates', crStates)),
    hasEtag: true,
    unavailable: [NOT_READY, NO_QUORUM],
  },
  {
    path: '/publish/CrConfig',
    id: 'getCrConfig',
    summary: 'The snapshot of the CDN',
    description: 'Requests never queue behind those for other routes.',
    body: json(named('CrConfig', map(anything(), 'The CRConfig of Traffic Ops, byte for byte.'))),
    headers: {
      Age: { description: 'Seconds since the snapshot was last accepted, if known.', schema: string() },
    },
    hasEtag: true,
    unavailable: [NOT_READY],
  },
];
