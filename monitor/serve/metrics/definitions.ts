/**
 * Limits the series of `tm_delivery_service_down`. TrafficMonitorDeliveryServicesDown uses the same number.
 */
export const MOST_NAMED_SERVICES = 50;
/** Limits the series of `tm_flapping_cache_changes`. */
export const MAX_NAMED_CACHES = 20;
/** A cache flaps if its availability has changed this often in 15 minutes. One or two reboots stay below. */
export const FLAPPING_CHANGES = 6;

/** One metric, as shown in `/metrics`, statsd and docs/metrics.md. */
export interface DeclaredMetric {
  readonly type: 'gauge' | 'counter' | 'histogram';
  readonly labels: readonly string[];
  readonly help: string;
}

const gauge = (help: string, ...labels: string[]): DeclaredMetric => ({ type: 'gauge', labels, help });
const counter = (help: string, ...labels: string[]): DeclaredMetric => ({ type: 'counter', labels, help });
const histogram = (help: string, ...labels: string[]): DeclaredMetric => ({
  type: 'histogram',
  labels,
  help,
});

/** All metrics except the per-cache ones. Units are seconds, bytes, and kbps as in Traffic Control. */
export const METRICS = {
  tm_build_info: gauge('Always 1. The labels name the running version.', 'version', 'revision', 'node'),
  tm_monitor_info: gauge(
    'Always 1. The labels name the monitored CDN, the own group, and the mode: legacy or distributed. Empty: not known.',
    'cdn',
    'group',
    'mode',
  ),
  tm_gate_open: gauge('1: every cache has a verdict, and data is served. 0: data routes answer 503.'),
  tm_ready: gauge('1: /readyz succeeds, so routers may use this monitor.'),
  tm_errors_total: counter('Lines of the error log.'),
  tm_events_total: counter('Changes of availability, as in the event log.'),

  tm_cachegroup_caches: gauge(
    'Caches with the status ONLINE, REPORTED or ADMIN_DOWN, by cachegroup.',
    'cachegroup',
  ),
  tm_cachegroup_caches_available: gauge('Caches that are available in CrStates.', 'cachegroup'),
  tm_cachegroup_caches_down: gauge('Caches that are REPORTED and not available.', 'cachegroup'),
  tm_cachegroup_caches_path_lost: gauge(
    'Caches that this monitor cannot reach, while the group `up_from` reaches them and sees them healthy. They stay available. Absent if there are none.',
    'cachegroup',
    'up_from',
  ),
  tm_cachegroup_bandwidth_kbps: gauge(
    'Outgoing traffic of the caches that answered their last health poll.',
    'cachegroup',
  ),
  tm_cachegroup_bandwidth_capacity_kbps: gauge(
    'Outgoing capacity of the caches, from their last successful health polls.',
    'cachegroup',
  ),
  tm_cachegroup_measured_ratio: gauge(
    'Share of the polled caches whose bandwidth this monitor has measured itself. The sum over all monitors says how often the bandwidth is counted.',
    'cachegroup',
  ),
  tm_cachegroup_demand_kbps: gauge(
    'Outgoing traffic of the REPORTED caches that answer this monitor, available or not, on interfaces with a known speed. Absent if there are none.',
    'cachegroup',
  ),
  tm_cachegroup_usable_capacity_kbps: gauge(
    'Speed of the interfaces in `tm_cachegroup_demand_kbps`, of available caches only.',
    'cachegroup',
  ),
  tm_caches_flapping: gauge(
    `REPORTED caches whose availability in CrStates has changed ${FLAPPING_CHANGES} times or more in the last 15 minutes.`,
  ),
  tm_flapping_cache_changes: gauge(
    `Changes of a flapping cache in the last 15 minutes, up to 16. Only for the first ${MAX_NAMED_CACHES} such caches by name.`,
    'cache',
    'cachegroup',
  ),
  tm_caches_unpolled: gauge('Caches without a verdict yet, neither from own polls nor from other monitors.'),
  tm_caches_polled_here: gauge('Caches that this monitor polls itself. In legacy mode: all.'),

  tm_caches_overridden: gauge(
    'Caches whose verdict in CrStates differs from that of this monitor, because its peers disagree.',
  ),

  tm_peers: gauge(
    'Other monitors whose verdicts are requested. In distributed mode: those of the own group.',
  ),
  tm_peers_available: gauge('Peers whose verdicts count: the last answer was good and is not too old.'),
  tm_peer_up: gauge('1: the verdicts of this peer count.', 'peer'),
  tm_peer_age_seconds: gauge(
    'Time since the last poll of this peer ended, successful or not. Absent before the first one.',
    'peer',
  ),
  tm_quorum: gauge(
    '1: enough peers answer, or no quorum is required. 0: too few peers answer, so CrStates answers 503.',
  ),
  tm_quorum_minimum: gauge('Fewest peers that must answer. 0: no quorum is required.'),

  tm_assignment_revision: gauge(
    'Revision of the assignment document in force; 0: computed from the snapshot. Absent in legacy mode.',
  ),
  tm_assignment_refusals_total: counter('Assignment documents that were refused. Absent in legacy mode.'),
  tm_assignment_refused: gauge(
    '1: the latest document was refused, and an older one stays in force. Absent in legacy mode.',
  ),
  tm_caches_leaving: gauge(
    'Caches that have a new owner, but are polled here until it reports them. Absent in legacy mode.',
  ),
  tm_handovers: gauge(
    'Cachegroups that the assignment in force hands over from one group to another. Absent in legacy mode.',
  ),
  tm_cachegroups_unassigned: gauge(
    'Cachegroups with caches that the assignment in force gives to no group. The monitors choose a group that polls them. Absent in legacy mode.',
  ),
  tm_cut_off: gauge(
    '1: this monitor publishes nothing, because no cache of the CDN answers it, or because it still has to ask all of them again after that. Absent in legacy mode.',
  ),
  tm_group_cachegroups: gauge('Cachegroups that this group polls by the assignment in force.', 'group'),
  tm_group_members: gauge('Members of this group by the assignment in force.', 'group'),
  tm_group_reachable: gauge('1: a monitor of this group answered when it was asked last.', 'group'),
  tm_group_age_seconds: gauge(
    'Time since this group last reported its caches. Their verdicts may be this old. Absent before the first answer.',
    'group',
  ),
  tm_group_members_live: gauge('Members of this group that are alive, as this monitor sees them.', 'group'),
  tm_group_stood_in: gauge(
    '1: the group has not answered for so long that its caches are polled here.',
    'group',
  ),

  tm_delivery_services: gauge('Delivery services of the CDN.'),
  tm_delivery_services_available: gauge('Delivery services that are available in CrStates.'),
  tm_delivery_services_down: gauge(
    'Delivery services that are not available in CrStates although caches are assigned to them.',
  ),
  tm_delivery_service_down: gauge(
    `Always 1. Names the delivery services in \`tm_delivery_services_down\`: the first ${MOST_NAMED_SERVICES} by name.`,
    'delivery_service',
  ),
  tm_bandwidth_kbps: gauge('Outgoing traffic of all caches, as in /api/bandwidth-kbps.'),
  tm_bandwidth_capacity_kbps: gauge('Outgoing capacity of all caches, as in /api/bandwidth-capacity-kbps.'),

  tm_requests_total: counter(
    'Answers of each data route, by HTTP status. A route with ? at the end counts requests that do not come from routers: those with a query, as other monitors send them, and those of programs in Go, such as the health clients of caches.',
    'route',
    'code',
  ),

  tm_poll_duration_seconds: histogram('Duration of polls, including failed ones.', 'cachegroup', 'poller'),
  tm_poll_failures_total: counter('Polls that failed.', 'cachegroup', 'poller', 'reason'),
  tm_polls_due_total: counter('Polls that were due.', 'poller'),
  tm_polls_missed_total: counter(
    'Polls that were due but not made: the last poll of the cache was still running, or the monitor was stalled.',
    'poller',
    'reason',
  ),
  tm_poll_lateness_seconds: histogram('How long after its due time a poll began.', 'poller'),
  tm_polls_for_other_groups_total: counter(
    'Polls of caches that other groups could not reach, made when they asked for a second opinion.',
  ),
  tm_caches_throttled: gauge(
    'Caches that are polled less often, because their answers take too much CPU time. The warning log names them.',
    'poller',
  ),
  tm_poll_interval_seconds: gauge('Interval between two health polls of a cache.'),

  tm_snapshot_age_seconds: gauge(
    'Time since Traffic Ops last sent or confirmed the snapshot in force, or since it was read from the backup files. Absent without a snapshot.',
  ),
  tm_snapshot_created_timestamp_seconds: gauge(
    'When the snapshot in force was made, by its own date. Absent if it has none.',
  ),
  tm_snapshot_held_back_caches: gauge(
    'Caches that the newest snapshot lacks, or that could not be polled with it, if it is held back for this reason. 0: none is held back.',
  ),
  tm_snapshot_from_backup: gauge('1: the snapshot in force comes from the backup files.'),
  tm_traffic_ops_reachable: gauge('1: Traffic Ops answered the last requests.'),
} as const satisfies Readonly<Record<string, DeclaredMetric>>;

export type MetricName = keyof typeof METRICS;

const cacheGauge = (help: string): DeclaredMetric => gauge(help, 'cache', 'cachegroup', 'type');

/** Per-cache metrics, enabled by `metrics_per_cache`. */
export const CACHE_METRICS = {
  tm_cache_available: cacheGauge('1: the cache is available in CrStates.'),
  tm_cache_load_average: cacheGauge('One-minute load average; absent while the cache does not answer.'),
  tm_cache_bandwidth_kbps: cacheGauge('Outgoing traffic. Absent while the cache does not answer.'),
  tm_cache_poll_duration_seconds: cacheGauge('Duration of the last health poll, successful or not.'),
} as const satisfies Readonly<Record<string, DeclaredMetric>>;

export type CacheMetricName = keyof typeof CACHE_METRICS;

type Described = Pick<DeclaredMetric, 'help'> & {
  readonly type: string;
  readonly labels?: readonly string[];
};

/** Returns the Markdown table for docs/metrics.md. */
export const metricTable = (metrics: Readonly<Record<string, Described>>): string =>
  [
    '| Metric | Type | Labels | Meaning |',
    '|---|---|---|---|',
    ...Object.entries(metrics).map(
      ([name, { type, labels = [], help }]) =>
        `| \`${name}\` | ${type} | ${labels.map((label) => `\`${label}\``).join(', ')} | ${help} |`,
    ),
  ].join('\n');
