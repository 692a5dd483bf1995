/** The routes of the Go monitor that take no parameters. */
import { PROTECTION_PARAMETERS } from '../../common/snapshot/parameters.ts';
import { BUSY, type Content, json, NOT_READY, type RouteDescription, text } from './operation.ts';
import {
  anything,
  boolean,
  dateTime,
  integer,
  list,
  map,
  named,
  nullable,
  number,
  object,
  type Shape,
  string,
  type TypeOf,
} from './shapes.ts';
import { comparator, event, serverStatus } from './shared-schemas.ts';

const integerText = (description: string): Shape<string> => ({ ...string(description), pattern: '^-?\\d+$' });

const processStats = object({
  'Max Memory (MB)': integerText('Resident memory.'),
  'git-revision': string(),
  'Error Count': integerText('Errors since the start.'),
  uptime: integerText('In seconds.'),
  'Free Memory (MB)': integerText('Free memory of the host.'),
  'Total Memory (MB)': integerText('The used heap.'),
  version: string(),
  'deploy-dir': string(),
  'Fetch Count': integerText('Polls since the start.'),
  'Query Interval Delta': integerText('The actual interval minus the target, in ms.'),
  'Iteration Count': integerText('Always 0.'),
  name: string('The program.'),
  buildTimestamp: string(),
  'Query Interval Target': integerText('The configured interval of health polls, in ms.'),
  'Query Interval Actual': integerText('The interval of the slowest cache, in ms.'),
  'Slowest Cache': string('Empty until a cache has been polled twice.'),
  'Last Query Interval': integerText('The larger of the actual interval and the target, in ms.'),
  Goroutines: integer('Active resources of Node.js, such as sockets and timers.'),
  'Last Garbage Collection': string('Such as `2026-05-07 04:05:06.790 +0000 UTC`.'),
  'Memory Bytes Allocated': integer('The used heap.'),
  'Total Bytes Allocated': integer('The size of the heap.'),
  'System Bytes Allocated': integer('Resident memory.'),
  'Oldest Polled Peer': string('Empty if no peer has been polled.'),
  'Oldest Polled Peer Time (ms)': integer('The age of its last poll, or 9223372036854 without one.'),
  'Query Interval 95th Percentile (ms)': integer(),
  'gc-cpu-fraction': number('The share of time spent in garbage collection, from 0 to 1.'),
});

const masked = string('`*****`, or empty if it is not set.');
export const usingDummyTO = boolean('True while the monitor runs without a Traffic Ops login.');

const configDoc = object({
  cdnName: string(),
  certFile: string(),
  httpListener: string(),
  httpsListener: string(),
  insecure: boolean(),
  keyFile: string(),
  password: masked,
  url: string('Without credentials.'),
  username: masked,
  usingDummyTO,
});

const statusPoller = string('The poll that gave the verdict: `health`, `stat` or `unknown`.');

const cacheStatus = named(
  'CacheStatus',
  object({
    type: string('`EDGE`, `MID` or empty.'),
    load_average: number(),
    query_time_ms: integer('The same as `health_span_ms`.'),
    health_time_ms: integer('The duration of the last successful health poll.'),
    stat_time_ms: integer('The duration of the last successful statistics poll.'),
    stat_span_ms: integer('The time between the last two statistics polls.'),
    health_span_ms: integer('The time between the last two health polls.'),
    status: string(
      'The status in Traffic Ops and the reason. It says so if a minimum keeps the cache available.',
    ),
    status_poller: statusPoller,
    bandwidth_kbps: number(),
    bandwidth_capacity_kbps: number('The speed of the fastest interface.'),
    connection_count: integer(),
    ipv4_available: boolean(),
    ipv6_available: boolean(),
    combined_available: boolean(
      'Combines the two IP families, not the verdicts of peers. True for a cache that a minimum keeps available.',
    ),
    interfaces: map(
      object({
        status: string(),
        status_poller: statusPoller,
        bandwidth_kbps: number(),
        available: boolean(),
      }),
      'By name.',
    ),
  }),
  "The flags are this monitor's own verdict, without peers and minimums. An unknown value is 0.",
);

const server = named(
  'ConfiguredCache',
  object(
    {
      cachegroup: string(),
      fqdn: string(),
      hashId: string(),
      hostName: string(),
      interfaces: list(
        object({
          ipAddresses: list(
            object({ address: string(), gateway: nullable(string()), serviceAddress: boolean() }),
          ),
          maxBandwidth: nullable(integer('In kbps.')),
          monitor: boolean(),
          mtu: nullable(integer()),
          name: string(),
        }),
      ),
      port: integer(),
      profile: string(),
      status: serverStatus,
      type: string(),
    },
    { httpsPort: integer(), deliveryServices: list(object({ xmlId: string() })) },
  ),
);

const threshold = object({ Val: nullable(number('Null if it is infinite.')), Comparator: comparator });

const profileParameters = object(
  {
    'health.connection.timeout': integer('In ms.'),
    'health.polling.url': string(),
    'health.polling.format': string(),
    'health.polling.type': string(),
    'history.count': integer(),
    MinFreeKbps: integer('The threshold on `availableBandwidthInKbps`, or 0.'),
  },
  {
    health_threshold: map(threshold, 'By statistic.'),
    'health.service.url': string(),
    'health.service.host': string(),
    'health.service.status': string(),
    'health.service.body': string(),
    ...Object.fromEntries(PROTECTION_PARAMETERS.map((name) => [name, anything('As it is in Traffic Ops.')])),
  },
);

const monitorConfig = object({
  TrafficServer: map(server, 'By host name.'),
  CacheGroup: map(
    object({ name: string(), coordinates: object({ latitude: number(), longitude: number() }) }),
    'By name.',
  ),
  Config: map(anything(), "The parameters of the monitors' profiles."),
  TrafficMonitor: map(
    object({
      port: integer(),
      ip6: string(),
      ip: string(),
      hostName: string(),
      fqdn: string(),
      profile: string(),
      cachegroup: string(),
      status: serverStatus,
    }),
    'By host name.',
  ),
  DeliveryService: map(
    object(
      {
        xmlId: string(),
        TotalTpsThreshold: integer('0 means none.'),
        status: string(),
        TotalKbpsThreshold: integer('0 means none.'),
        topology: string('Empty if it has none.'),
        type: string(),
      },
      { hostRegexes: list(string()) },
    ),
    'By XML ID.',
  ),
  Profile: map(object({ parameters: profileParameters, name: string(), type: string() }), 'By name.'),
  Topology: nullable(map(object({ nodes: list(string()) }), 'By name. Null if there are none.')),
});

const snapshotFetch = named(
  'SnapshotFetch',
  object({
    error: nullable(string('Null if the snapshot was accepted.')),
    request_address: string(
      'The address of Traffic Ops, `127.0.0.1` for the backup file, or empty if unknown.',
    ),
    request_time: dateTime(),
    stats: object(
      {},
      {
        CDN_name: string(),
        date: integer('The time of the snapshot, in seconds since 1970.'),
        tm_host: string(),
        tm_path: string(),
        tm_user: string(),
        tm_version: string(),
      },
    ),
  }),
);

const route = (path: string, id: string, summary: string, body: Content): RouteDescription => ({
  path,
  id,
  summary,
  body,
  unavailable: [NOT_READY, BUSY],
});

const withEtag = (described: RouteDescription): RouteDescription => ({ ...described, hasEtag: true });

const OWN_VERDICTS = "By this monitor's own verdicts.";
const OWN_CACHES = "In distributed mode without `stat_polling`, it covers only this monitor's caches.";

export const goRoutes: readonly RouteDescription[] = [
  withEtag(
    route(
      '/publish/EventLog',
      'getEventLog',
      'Recent availability changes',
      json(named('EventLog', object({ events: list(event, 'Newest first, up to `max_events`.') }))),
    ),
  ),
  route(
    '/publish/Stats',
    'getStats',
    'Metrics of the process',
    json(named('Stats', object({ stats: processStats }))),
  ),
  route(
    '/publish/ConfigDoc',
    'getConfigDoc',
    'Settings for Traffic Ops',
    json(named('ConfigDoc', configDoc)),
  ),
  withEtag(
    route(
      '/api/cache-statuses',
      'getCacheStatuses',
      'Status, load, bandwidth and interfaces of every cache',
      json(map(cacheStatus, 'By host name, whichever group polls the cache.')),
    ),
  ),
  route('/api/cache-count', 'getCacheCount', 'The number of caches', json(integer())),
  route(
    '/api/cache-available-count',
    'getCacheAvailableCount',
    'The number of available caches',
    json(integer(OWN_VERDICTS)),
  ),
  route(
    '/api/cache-down-count',
    'getCacheDownCount',
    'The number of REPORTED caches that are down',
    json(integer(OWN_VERDICTS)),
  ),
  route('/api/bandwidth-kbps', 'getBandwidthKbps', 'Outgoing traffic of the CDN', json(number(OWN_CACHES))),
  route(
    '/api/bandwidth-capacity-kbps',
    'getBandwidthCapacityKbps',
    'Capacity of the CDN',
    json(integer(`As in the Go monitor, each cache counts with its fastest interface. ${OWN_CACHES}`)),
  ),
  withEtag(
    route(
      '/api/monitor-config',
      'getMonitorConfig',
      'The monitoring config in force',
      json(named('MonitorConfig', monitorConfig)),
    ),
  ),
  route(
    '/api/crconfig-history',
    'getCrConfigHistory',
    'Recent snapshots',
    json(list(snapshotFetch, 'Up to `crconfig_history_count`.')),
  ),
  route('/api/version', 'getVersion', "The monitor's version", text()),
  route('/api/traffic-ops-uri', 'getTrafficOpsUri', 'The URL of Traffic Ops', text('text/uri-list')),
];

export type CacheStatus = TypeOf<typeof cacheStatus>;
export type ProcessStats = TypeOf<typeof processStats>;
