/**
 * Limits the series of `tm_delivery_service_down`. TrafficMonitorDeliveryServicesDown uses the same number.
 */
export const MAX_NAMED_SERVICES = 50;
/** Limits the series of `tm_flapping_cache_changes` and `tm_outlier_cache_error_ratio`. */
export const MAX_NAMED_CACHES = 20;
/** Limits the series of `tm_down_cache`. */
export const MAX_NAMED_DOWN = 50;
/** A cache flaps if its availability has changed this often in 15 minutes. One or two reboots stay below. */
export const FLAPPING_CHANGES = 6;

/** One metric, as shown in `/metrics`, statsd and docs/reference/metrics.md. */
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

/** The metrics that every monitor declares. Units are seconds, bytes, and kbps as in Traffic Control. */
export const METRICS = {
  tm_build_info: gauge('Always 1.', 'version', 'revision', 'node'),
  tm_monitor_info: gauge('Always 1. `mode` is legacy or distributed.', 'cdn', 'group', 'mode'),
  tm_answers_routers: gauge('1 if routers get CrStates, 0 if they get 503.'),
  tm_gate_open: gauge('1 if the readiness gate is open.'),
  tm_ready: gauge('1 if /readyz succeeds.'),
  tm_errors_total: counter('`Error Count` of /publish/Stats. It omits Traffic Ops errors.'),
  tm_events_total: counter('Availability changes in the event log.'),
  tm_disk_write_failing: gauge(
    '1 if the backup files, the history or a test write beside them cannot be written. 0 without backup files.',
  ),
  tm_certificate_expiry_timestamp_seconds: gauge(
    "First expiry in the monitor's own chain for https, cache_polling or traffic_ops. Last expiry in the CA file for cache_polling_ca or traffic_ops_ca.",
    'certificate',
  ),

  tm_cachegroup_caches: gauge('ONLINE, REPORTED and ADMIN_DOWN caches.', 'cachegroup'),
  tm_cachegroup_caches_available: gauge('Caches available in CrStates.', 'cachegroup'),
  tm_cachegroup_caches_unconfirmed: gauge(
    'Available caches with only a last known state. Absent if none.',
    'cachegroup',
  ),
  tm_cachegroup_caches_down: gauge('Unavailable REPORTED caches.', 'cachegroup'),
  tm_down_cache: gauge(
    `1 for each of the first ${MAX_NAMED_DOWN} unavailable REPORTED caches by name.`,
    'cache',
    'cachegroup',
  ),
  tm_cachegroup_caches_path_lost: gauge(
    'Caches unreachable from here, but healthy from group `up_from`. Absent if none.',
    'cachegroup',
    'up_from',
  ),
  tm_cachegroup_caches_family_down: gauge(
    'Available caches that are down over ipv4 or ipv6. Absent if none.',
    'cachegroup',
    'family',
  ),
  tm_ip_family_lost: gauge(
    '1 if all available caches that this monitor polls are down over the family.',
    'family',
  ),
  tm_cachegroup_bandwidth_kbps: gauge('Outgoing traffic of responding caches.', 'cachegroup'),
  tm_cachegroup_bandwidth_capacity_kbps: gauge('Last known link speed.', 'cachegroup'),
  tm_cachegroup_measured_ratio: gauge(
    'Share of polled caches that this monitor measures itself.',
    'cachegroup',
  ),
  tm_cachegroup_demand_kbps: gauge(
    'Outgoing traffic of responding REPORTED caches, available or not, with known link speed.',
    'cachegroup',
  ),
  tm_cachegroup_usable_capacity_kbps: gauge(
    'Link speed of the available caches in `tm_cachegroup_demand_kbps`.',
    'cachegroup',
  ),
  tm_cachegroup_traffic_kbps: gauge(
    'Outgoing traffic of responding REPORTED caches, available or not, with a known limit or link speed.',
    'cachegroup',
  ),
  tm_cachegroup_traffic_limit_kbps: gauge(
    'Capacity of the available caches in `tm_cachegroup_traffic_kbps`: the traffic at which they reach their limits.',
    'cachegroup',
  ),
  tm_cachegroup_service_duration_max_seconds: gauge(
    'Time of the slowest service URL among the responding caches polled here.',
    'cachegroup',
  ),
  tm_cachegroup_certificate_expiry_timestamp_seconds: gauge(
    'First expiry in the certificate chains of the caches polled here over HTTPS, with that cache.',
    'cache',
    'cachegroup',
  ),
  tm_caches_flapping: gauge(
    `REPORTED caches with ${FLAPPING_CHANGES} or more availability changes in 15 minutes.`,
  ),
  tm_flapping_cache_changes: gauge(
    `Changes in 15 minutes, up to 16, of the first ${MAX_NAMED_CACHES} flapping caches by name.`,
    'cache',
    'cachegroup',
  ),
  tm_cachegroup_caches_kept: gauge(
    'Overloaded caches that a minimum keeps available. `scope` is cachegroup or cdn. Absent if none.',
    'cachegroup',
    'scope',
  ),
  tm_cachegroup_caches_held: gauge(
    'Caches that a hold keeps unavailable. `reason` is overload or errors. Absent if none.',
    'cachegroup',
    'reason',
  ),
  tm_cachegroup_error_outliers: gauge(
    'Caches with far more 5xx than their cachegroup, ejected or not. Absent if none.',
    'cachegroup',
  ),
  tm_outlier_cache_error_ratio: gauge(
    `Share of 5xx of the first ${MAX_NAMED_CACHES} such caches by name. An ejected cache keeps its last share.`,
    'cache',
    'cachegroup',
  ),
  tm_caches_unpolled: gauge('Caches without a verdict from any monitor.'),
  tm_caches_polled_here: gauge('Caches that this monitor polls.'),

  tm_caches_overridden: gauge('Caches whose verdict peers override.'),

  tm_peers: gauge('Peers, available or not.'),
  tm_peers_available: gauge('Peers with a recent, good response.'),
  tm_peer_up: gauge('1 if this peer is available.', 'peer'),
  tm_peer_age_seconds: gauge('Time since the last peer poll, successful or not.', 'peer'),
  tm_quorum: gauge('0 if too few peers respond, so CrStates returns 503.'),
  tm_quorum_minimum: gauge('Peers required for a quorum; 0 if disabled.'),

  tm_assignment_revision: gauge('Revision of the current assignment; 0 if computed from the snapshot.'),
  tm_assignment_refusals_total: counter('Refused assignment documents.'),
  tm_assignment_refused: gauge('1 if the latest assignment document was refused.'),
  tm_caches_leaving: gauge('Caches still polled here until their new owner reports them.'),
  tm_handovers: gauge('Cachegroups being handed over.'),
  tm_cachegroups_unassigned: gauge('Cachegroups that the assignment omits.'),
  tm_cut_off: gauge('1 while too little of the CDN responds, so routers get 503 or last known states.'),
  tm_group_cachegroups: gauge('Cachegroups assigned to the group.', 'group'),
  tm_group_cachegroups_unreachable: gauge('Cachegroups that only other groups can reach.', 'group'),
  tm_cachegroup_without_backup: gauge(
    '1 if only its owner, `group`, can reach the cachegroup.',
    'cachegroup',
    'group',
  ),
  tm_group_members: gauge('Members of the group.', 'group'),
  tm_group_reachable: gauge('1 if the last request to the group succeeded.', 'group'),
  tm_group_age_seconds: gauge('Time since the group last reported its caches.', 'group'),
  tm_group_members_live: gauge('Live members, as seen from here.', 'group'),
  tm_group_stood_in: gauge("1 if this monitor has taken over any of the group's cachegroups.", 'group'),

  tm_delivery_services: gauge('Delivery services.'),
  tm_delivery_services_available: gauge('Delivery services available in CrStates.'),
  tm_delivery_services_down: gauge('Unavailable delivery services that have caches.'),
  tm_delivery_service_down: gauge(
    `1 for each of the first ${MAX_NAMED_SERVICES} down delivery services by name.`,
    'delivery_service',
  ),
  tm_bandwidth_kbps: gauge('Outgoing traffic of all caches.'),
  tm_bandwidth_capacity_kbps: gauge('Link speed of all caches.'),

  tm_requests_total: counter(
    'Responses of data routes. Requests with a query or from Go clients count as `ROUTE?`.',
    'route',
    'code',
  ),
  tm_peer_requests_total: counter('Requests from other monitors, of any group or site.', 'route'),
  tm_peer_bytes_total: counter(
    'Bytes `received` in requests from other monitors and `sent` in response, with headers and after compression.',
    'route',
    'direction',
  ),

  tm_poll_duration_seconds: histogram('Poll duration, including failed polls.', 'cachegroup', 'poller'),
  tm_poll_failures_total: counter('Failed polls.', 'cachegroup', 'poller', 'reason'),
  tm_polls_due_total: counter('Scheduled polls.', 'poller'),
  tm_polls_missed_total: counter('Skipped polls.', 'poller', 'reason'),
  tm_poll_lateness_seconds: histogram('Delay before a scheduled poll starts.', 'poller'),
  tm_polls_for_other_groups_total: counter('Checks and second opinions on caches that others poll.'),
  tm_poll_interval_seconds: gauge('Health poll interval.'),

  tm_snapshot_age_seconds: gauge('Time since the snapshot was last received, confirmed or read from backup.'),
  tm_snapshot_created_timestamp_seconds: gauge('Date of the current snapshot.'),
  tm_snapshot_held_back_caches: gauge('Caches that a held-back snapshot drops or makes unpollable.'),
  tm_snapshot_differing_files: gauge('Other copies of the CDN file that monitors keep using.'),
  tm_dns_failing_lookups: gauge('Names of caches, monitors and exporters whose last lookup has failed.'),
  tm_dns_differing_names: gauge('Names whose addresses in use differ from DNS or from another monitor.'),
  tm_snapshot_from_backup: gauge('1 if the snapshot comes from the backup files.'),
  tm_traffic_ops_reachable: gauge(
    '1 if Traffic Ops responded to the last requests, or a CDN file replaces it.',
  ),
} as const satisfies Readonly<Record<string, DeclaredMetric>>;

export type MetricName = keyof typeof METRICS;

const otherSiteGauge = (help: string): DeclaredMetric => gauge(help, 'site', 'other_site');

/** The metrics of a monitor with the key `site`. The label `site` is always its own site. */
export const SITE_METRICS = {
  tm_site_listed: gauge('1 if the snapshot lists this site.', 'site'),
  tm_site_cachegroups_taken_over: gauge('Cachegroups taken over from other sites.', 'site'),
  tm_site_certificate_valid: gauge("0 if this site's certificate is expired or unusable.", 'site'),
  tm_site_certificate_expiry_timestamp_seconds: gauge(
    "First expiry in this site's certificate chain, including its CA.",
    'site',
  ),
  tm_site_reachable: otherSiteGauge('1 if the other site responds. Absent until it has been asked.'),
  tm_site_certificate_rejected: otherSiteGauge("1 if either site rejects the other's certificate."),
  tm_site_silent: otherSiteGauge('1 if there is no news of the other site, even through a third one.'),
  tm_site_disagrees: otherSiteGauge('1 if the other site responds, and splits the CDN differently.'),
  tm_group_is_site: gauge('1 for each group that is another site.', 'group'),
} as const satisfies Readonly<Record<string, DeclaredMetric>>;

export type SiteMetricName = keyof typeof SITE_METRICS;

const cacheGauge = (help: string): DeclaredMetric => gauge(help, 'cache', 'cachegroup', 'type');

/** The per-cache metrics, enabled by `metrics_per_cache`. */
export const CACHE_METRICS = {
  tm_cache_available: cacheGauge('1 if available in CrStates.'),
  tm_cache_load_average: cacheGauge('One-minute load average. Absent while polls fail.'),
  tm_cache_bandwidth_kbps: cacheGauge('Outgoing traffic. Absent while polls fail.'),
  tm_cache_error_ratio: cacheGauge('Share of 5xx served to clients. Absent if unknown.'),
  tm_cache_poll_duration_seconds: cacheGauge('Duration of the last health poll.'),
  tm_cache_service_duration_seconds: cacheGauge('Time of the service URL. Absent while polls fail.'),
  tm_cache_certificate_expiry_timestamp_seconds: cacheGauge(
    'First expiry in the last valid certificate chain. Absent without HTTPS.',
  ),
} as const satisfies Readonly<Record<string, DeclaredMetric>>;

export type CacheMetricName = keyof typeof CACHE_METRICS;

type Described = Pick<DeclaredMetric, 'help'> & {
  readonly type: string;
  readonly labels?: readonly string[];
};

/** Returns the Markdown table for docs/guides/compare-two-monitors.md. */
export const metricTable = (metrics: Readonly<Record<string, Described>>): string =>
  [
    '| Metric | Type | Labels | Meaning |',
    '|---|---|---|---|',
    ...Object.entries(metrics).map(
      ([name, { type, labels = [], help }]) =>
        `| \`${name}\` | ${type} | ${labels.map((label) => `\`${label}\``).join(', ')} | ${help} |`,
    ),
  ].join('\n');
