import { MONITOR_KEYS } from './monitor-keys.ts';
import { type Parsed, readKeys, SettingsError, type ValuesOf } from './read-keys.ts';

/** The site that this monitor belongs to. See docs/concepts/sites.md. */
export interface SiteSettings {
  readonly name: string;
  /** The address as written in the file, e.g. `:8443`. */
  readonly listener: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile: string;
  /** The time without news after which another site's caches are taken over; 0 disables this. */
  readonly failoverMs: number;
}

/** With `--cdn`, backup files are off by default, and the info log is on so that it shows each edit. */
export const KEYS_WITH_CDN_FLAG: typeof MONITOR_KEYS = {
  ...MONITOR_KEYS,
  crconfig_backup_file: { ...MONITOR_KEYS.crconfig_backup_file, initial: '' },
  tmconfig_backup_file: { ...MONITOR_KEYS.tmconfig_backup_file, initial: '' },
  log_location_info: { ...MONITOR_KEYS.log_location_info, initial: { to: 'stdout' } },
};

/**
 * Parses `traffic_monitor.cfg`. `file` is only used in messages.
 *
 * @throws {SettingsError} naming every invalid key.
 */
export function parseMonitorSettings(
  text: string,
  file: string,
  keys = MONITOR_KEYS,
): Parsed<MonitorSettings> {
  const { values, warnings, problems } = readKeys(keys, text, file);
  if (values.developer_caches.length > 0 && hasAssignmentDocument(values))
    problems.push(
      '"developer_caches" cannot be used with "assignment_file" or "assignment_config_map": remove one of them',
    );
  // Otherwise a developer who forgets the caches polls the whole CDN.
  if (values.developer_monitor !== null && values.developer_caches.length === 0)
    problems.push('"developer_monitor" needs "developer_caches": set both or neither');
  if (values.cache_polling_key_file !== null && values.cache_polling_cert_file === null)
    problems.push('"cache_polling_key_file" needs "cache_polling_cert_file": set both or neither');
  problems.push(...siteProblems(values));
  if (problems.length > 0) throw new SettingsError(file, problems);
  return Object.freeze({ ...settingsOf(values), ...warnings });
}

type MonitorValues = ValuesOf<typeof MONITOR_KEYS>;

const hasAssignmentDocument = ({ assignment_file, assignment_config_map }: MonitorValues): boolean =>
  assignment_file !== null || assignment_config_map !== null;

const SITE_FILES = ['site_cert_file', 'site_key_file', 'site_ca_file'] as const;

function siteProblems(values: MonitorValues): readonly string[] {
  if (values.site === null) return [];
  if (values.developer_caches.length > 0)
    return ['"developer_caches" cannot be used with "site": remove one of them'];
  const absent = SITE_FILES.filter((key) => values[key] === null).map((key) => `"${key}"`);
  return absent.length === 0
    ? []
    : [`"site" needs ${absent.join(' and ')}: sites talk to each other only over mutual TLS`];
}

const siteOf = (values: MonitorValues): SiteSettings | null =>
  values.site === null
    ? null
    : {
        name: values.site.trim(),
        listener: values.site_listener,
        certFile: values.site_cert_file ?? '',
        keyFile: values.site_key_file ?? '',
        caFile: values.site_ca_file ?? '',
        failoverMs: values.site_failover_ms,
      };

/** `traffic_monitor.cfg` with defaults applied. monitor-keys.ts describes each key. */
export type MonitorSettings = Readonly<ReturnType<typeof settingsOf>>;

export const settingsOf = (values: MonitorValues) => ({
  /** The base of links in the web UI, without a trailing slash, or null for no links. */
  alertmanagerUrl: values.alertmanager_url,
  assignmentConfigMap: values.assignment_config_map,
  memberHostName: values.member_host_name,
  assignmentFile: values.assignment_file,
  /** The number of polls over which bandwidth is averaged; 0 means the profile's `history.count`. */
  bandwidthHistoryPolls: values.bandwidth_history_polls,
  /** Extra certificate authorities for caches, or null. */
  cachePollingCaFile: values.cache_polling_ca_file,
  cachePollingCertFile: values.cache_polling_cert_file,
  cachePollingKeyFile: values.cache_polling_key_file,
  cachePollingProtocol: values.cache_polling_protocol ?? 'both',
  /** False if the protocol may follow what the host can send. */
  statesPollingProtocol: values.cache_polling_protocol !== null,
  cachePollingSecretsDir: values.cache_polling_secrets_dir,
  crConfigBackupFile: values.crconfig_backup_file,
  tmConfigBackupFile: values.tmconfig_backup_file,
  crConfigHistoryCount: values.crconfig_history_count,
  /** The only caches or cachegroups that a developer's monitor polls. Empty for a normal monitor. */
  developerCaches: values.developer_caches,
  /** The monitor that a developer's monitor queries, or null for those in Traffic Ops. */
  developerMonitor: values.developer_monitor,
  /** Also true if an assignment document, `site` or `developerCaches` is configured. */
  distributedPolling:
    values.distributed_polling ||
    hasAssignmentDocument(values) ||
    values.site !== null ||
    values.developer_caches.length > 0,
  /** The time after which this monitor polls the caches of an unreachable group; 0 disables this. */
  groupFailoverMs: values.group_failover_ms,
  /** A warning is logged if a cache's new group answers for this long without reporting the cache. */
  handoverTimeoutMs: values.handover_timeout_ms,
  statPolling: values.stat_polling,
  statPollingOnDemand: values.stat_polling_on_demand,
  healthFlushIntervalMs: values.health_flush_interval_ms,
  statFlushIntervalMs: values.stat_flush_interval_ms,
  statBufferIntervalMs: values.stat_buffer_interval_ms,
  /** The `Accept` header of polls. */
  httpPollingFormat: values.http_polling_format,
  /** Applies only to peers; a cache has the timeout of its profile. */
  httpTimeoutMs: values.http_timeout_ms,
  logFormat: values.log_format,
  logs: Object.freeze({
    access: values.log_location_access,
    debug: values.log_location_debug,
    error: values.log_location_error,
    event: values.log_location_event,
    info: values.log_location_info,
    warning: values.log_location_warning,
  }),
  maxEvents: values.max_events,
  monitorConfigPollingIntervalMs: values.monitor_config_polling_interval_ms,
  healthProtocol: values.health_protocol,
  /** Zero or less disables the quorum check. */
  peerOptimisticQuorumMin: values.peer_optimistic_quorum_min,
  /** The timeout for second opinions from other groups; 0 disables them. */
  secondOpinionMs: values.second_opinion_ms,
  serveReadTimeoutMs: values.serve_read_timeout_ms,
  serveWriteTimeoutMs: values.serve_write_timeout_ms,
  serviceAccountDir: values.service_account_dir,
  /** Empty means the operating system's short hostname. */
  shortHostnameOverride: values.short_hostname_override,
  site: siteOf(values),
  /** A directory with a compressed snapshot, used to start without Traffic Ops or backup files. */
  snapshotSeedDir: values.snapshot_seed_dir,
  snapshotShrinkHoldMs: values.snapshot_shrink_hold_ms,
  /** Null means the built-in web UI. */
  staticFileDir: values.static_file_dir,
  trafficOpsDiskRetryMax: values.traffic_ops_disk_retry_max,
  trafficOpsMaxBytes: values.traffic_ops_max_bytes,
  trafficOpsMinRetryIntervalMs: values.traffic_ops_min_retry_interval_ms,
  trafficOpsMaxRetryIntervalMs: values.traffic_ops_max_retry_interval_ms,
  /** The name of this monitor's uplink, or null if round trips have to show who shares it. */
  uplink: values.uplink,
  /** Limits a cache's response, both compressed and uncompressed. */
  maxBodyBytes: values.max_body_bytes,
  /** The time for which requests are still served after SIGTERM. */
  drainMs: values.drain_ms,
  /** The operator considers this monitor dead if its Lease is not renewed for this long. */
  leaseDurationMs: values.lease_duration_ms,
  metricsPerCache: values.metrics_per_cache,
  statsdAddress: values.statsd_address,
  statsdIntervalMs: values.statsd_interval_ms,
  statsdMdmAccount: values.statsd_mdm_account,
  statsdMdmNamespace: values.statsd_mdm_namespace,
  /** The Unix socket of Azure's metrics agent, or null if it is not used. */
  statsdMdmSocket: values.statsd_mdm_socket,
});
