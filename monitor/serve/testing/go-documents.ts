import {
  any,
  bool,
  boolText,
  digits,
  float64,
  floatText,
  type GoType,
  int64,
  int64Text,
  list,
  map,
  nullable,
  string,
  struct,
  time,
  uint64,
  uint64Text,
} from './go-types.ts';

const common = { pp: string, date: string };

/** The values of a statistic are always strings, but Traffic Ops parses some of them as integers. */
const values = (value: GoType): GoType => list(struct({ value, time: int64, span: uint64 }));
const interfaceStats = {
  inBytes: values(uint64Text),
  outBytes: values(uint64Text),
  speed: values(int64Text),
};
const computedStats = {
  kbps: values(int64Text),
  bandwidth: values(int64Text),
  maxKbps: values(int64Text),
  availableBandwidthInKbps: values(int64Text),
  availableBandwidthInMbps: values(int64Text),
  queryTime: values(int64Text),
  gbps: values(floatText),
  isAvailable: values(boolText),
  isHealthy: values(boolText),
};

const summary = struct({
  average: float64,
  dpCount: int64,
  end: float64,
  endTime: int64,
  high: float64,
  low: float64,
  start: float64,
  startTime: int64,
});

const serviceValue = (value: GoType): GoType => list(struct({ time: int64, value }));
const peerStates = struct({
  ...common,
  peers: map(map(list(struct({ value: bool, ipv4Available: bool, ipv6Available: bool })))),
});

/** The Go monitor's documents, with the Go types of their fields. */
export const goDocuments: Readonly<Record<string, GoType>> = {
  '/publish/CrStates': struct({
    caches: map(
      struct({ isAvailable: bool, ipv4Available: bool, ipv6Available: bool, status: string, lastPoll: time }),
    ),
    deliveryServices: map(struct({ disabledLocations: list(string), isAvailable: bool })),
  }),
  '/publish/CacheStatsNew': struct({
    ...common,
    caches: map(
      struct({ interfaces: map(struct(interfaceStats)), stats: map(values(string), computedStats) }),
    ),
  }),
  '/publish/CacheStats': struct({
    ...common,
    caches: map(map(values(string), { ...computedStats, ...interfaceStats })),
  }),
  '/publish/StatSummary': struct({
    ...common,
    caches: map(struct({ interfaceStats: map(map(summary)), stats: map(summary) })),
  }),
  '/publish/DsStats': struct({
    ...common,
    // Traffic Stats reads every value as a string, except for the one that it never requests.
    deliveryService: map(
      map(serviceValue(string), {
        disabledLocations: serviceValue(list(string)),
        'caches-available': serviceValue(uint64Text),
        'total.out_bytes': serviceValue(digits),
        'total.kbps': serviceValue(int64Text),
        'total.tps_total': serviceValue(floatText),
      }),
    ),
  }),
  '/publish/PeerStates': peerStates,
  '/publish/DistributedPeerStates': peerStates,
  '/publish/EventLog': struct({
    events: list(
      struct({
        time: int64,
        index: uint64,
        description: string,
        name: string,
        hostname: string,
        type: string,
        isAvailable: bool,
        ipv4Available: bool,
        ipv6Available: bool,
      }),
    ),
  }),
  '/publish/Stats': struct({
    stats: struct({
      'Max Memory (MB)': uint64Text,
      'git-revision': string,
      'Error Count': uint64Text,
      uptime: uint64Text,
      'Free Memory (MB)': uint64Text,
      'Total Memory (MB)': uint64Text,
      version: string,
      'deploy-dir': string,
      'Fetch Count': uint64Text,
      'Query Interval Delta': int64Text,
      'Iteration Count': uint64Text,
      name: string,
      buildTimestamp: string,
      'Query Interval Target': int64Text,
      'Query Interval Actual': int64Text,
      'Slowest Cache': string,
      'Last Query Interval': int64Text,
      Goroutines: int64,
      'Last Garbage Collection': string,
      'Memory Bytes Allocated': uint64,
      'Total Bytes Allocated': uint64,
      'System Bytes Allocated': uint64,
      'Oldest Polled Peer': string,
      'Oldest Polled Peer Time (ms)': int64,
      'Query Interval 95th Percentile (ms)': int64,
      'gc-cpu-fraction': float64,
    }),
  }),
  '/publish/ConfigDoc': struct({
    cdnName: string,
    certFile: string,
    httpListener: string,
    httpsListener: string,
    insecure: bool,
    keyFile: string,
    password: string,
    url: string,
    username: string,
    usingDummyTO: bool,
  }),
  '/api/cache-count': int64,
  '/api/cache-available-count': int64,
  '/api/cache-down-count': int64,
  '/api/bandwidth-kbps': float64,
  '/api/bandwidth-capacity-kbps': int64,
  '/api/cache-statuses': map(
    struct({
      type: string,
      load_average: float64,
      query_time_ms: int64,
      health_time_ms: int64,
      stat_time_ms: int64,
      stat_span_ms: int64,
      health_span_ms: int64,
      status: string,
      status_poller: string,
      bandwidth_kbps: float64,
      bandwidth_capacity_kbps: float64,
      connection_count: int64,
      ipv4_available: bool,
      ipv6_available: bool,
      combined_available: bool,
      interfaces: map(
        struct({ status: string, status_poller: string, bandwidth_kbps: float64, available: bool }),
      ),
    }),
  ),
  '/api/monitor-config': struct({
    TrafficServer: map(
      struct(
        {
          cachegroup: string,
          fqdn: string,
          hashId: string,
          hostName: string,
          interfaces: list(
            struct({
              ipAddresses: list(struct({ address: string, gateway: nullable(string), serviceAddress: bool })),
              maxBandwidth: nullable(uint64),
              monitor: bool,
              mtu: nullable(uint64),
              name: string,
            }),
          ),
          port: int64,
          profile: string,
          status: string,
          type: string,
        },
        { httpsPort: int64, deliveryServices: list(struct({ xmlId: string })) },
      ),
    ),
    CacheGroup: map(struct({ name: string, coordinates: struct({ latitude: float64, longitude: float64 }) })),
    Config: map(any),
    TrafficMonitor: map(
      struct({
        port: int64,
        ip6: string,
        ip: string,
        hostName: string,
        fqdn: string,
        profile: string,
        cachegroup: string,
        status: string,
      }),
    ),
    DeliveryService: map(
      struct(
        {
          xmlId: string,
          TotalTpsThreshold: int64,
          status: string,
          TotalKbpsThreshold: int64,
          topology: string,
          type: string,
        },
        { hostRegexes: list(string) },
      ),
    ),
    Profile: map(
      struct({
        parameters: struct(
          {
            'health.connection.timeout': int64,
            'health.polling.url': string,
            'health.polling.format': string,
            'health.polling.type': string,
            'history.count': int64,
            MinFreeKbps: int64,
          },
          { health_threshold: map(struct({ Val: float64, Comparator: string })) },
        ),
        name: string,
        type: string,
      }),
    ),
    Topology: nullable(map(struct({ nodes: list(string) }))),
  }),
  '/api/crconfig-history': list(
    struct({
      error: nullable(string),
      request_address: string,
      request_time: time,
      stats: struct(
        {},
        {
          CDN_name: string,
          date: int64,
          tm_host: string,
          tm_path: string,
          tm_user: string,
          tm_version: string,
        },
      ),
    }),
  ),
};

/** Routes that need no check, and why. */
export const otherRoutes: Readonly<Record<string, string>> = {
  '/publish/CrConfig': 'the bytes of Traffic Ops',
  '/api/version': 'text',
  '/api/traffic-ops-uri': 'text',
  '/api/monitor-groups': 'not in Go',
  '/api/group-statistics': 'not in Go',
  '/api/second-opinion': 'not in Go',
  '/api/observations': 'not in Go',
  '/api/snapshot-state': 'not in Go',
  '/api/cache-polls': 'not in Go',
  '/api/cache-health': 'not in Go',
  '/api/targets': 'not in Go',
  '/api/overview': 'not in Go',
  '/api/caches': 'not in Go',
  '/api/cache': 'not in Go',
  '/api/cache-history': 'not in Go',
  '/api/delivery-services': 'not in Go',
  '/api/cache-index': 'not in Go',
  '/api/incidents': 'not in Go',
  '/api/changes': 'not in Go',
  '/api/trends': 'not in Go',
  '/api/outages': 'not in Go',
  '/api/availability': 'not in Go',
  '/api/moment': 'not in Go',
  '/api/places': 'not in Go',
  '/api/reach': 'not in Go',
  '/api/openapi.json': 'not in Go',
};
