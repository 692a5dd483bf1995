import { groupName } from '../../common/ids.ts';
import type { GroupPlan, SiteParameters } from './group-plan.ts';
import { groupObjectName, memberDnsName } from './names.ts';

/** The directories in a monitor's pod. Only `STATE_DIR` is writable. */
export const CONFIG_DIR = '/etc/traffic-monitor';
export const SNAPSHOT_DIR = '/etc/traffic-monitor-snapshot';
export const STATE_DIR = '/var/lib/traffic-monitor';
export const CREDENTIALS_DIR = '/etc/traffic-ops';
export const SITE_TLS_DIR = '/etc/traffic-monitor-site';
export const HTTPS_TLS_DIR = '/etc/traffic-monitor-https';
export const POLLING_TLS_DIR = '/etc/traffic-monitor-polling';
export const HTTP_PORT = 8080;
/** The port for other sites, with mutual TLS. */
export const SITE_PORT = 8443;
/** The port for routers that use HTTPS. */
export const HTTPS_PORT = 8444;
/** The port that serves only the web UI. Its number is unusual, so that no sidecar has it. */
export const WEB_UI_PORT = 8480;

/** A monitor keeps serving this long after SIGTERM. kube-proxy and routers move away sooner. */
export const DRAIN_MS = 8000;

export const MONITOR_CFG = 'traffic_monitor.cfg';
export const OPS_CFG = 'traffic_ops.cfg';
export const ASSIGNMENT_FILE = 'assignment.json';
/** The keys of a Secret of type `kubernetes.io/tls`. */
export const TLS_FILES = { cert: 'tls.crt', key: 'tls.key' } as const;
/** The keys of the site's Secret, as cert-manager writes them. */
export const SITE_FILES = { ...TLS_FILES, ca: 'ca.crt' } as const;

/** `traffic_monitor.cfg` of a group's pods. */
export function monitorCfg(plan: GroupPlan): string {
  const { monitor } = plan;
  return stableJson({
    // First, so that they can never replace a key of the operator.
    ...monitor.config,
    // Every group has this default, which must not keep pods without IPv6 from applying their IPv4 result to both.
    cache_polling_protocol: monitor.pollingProtocol === 'both' ? null : monitor.pollingProtocol,
    health_protocol: monitor.healthProtocol,
    stat_polling: monitor.statPolling === true,
    stat_polling_on_demand: monitor.statPolling === 'onDemand' || null,
    metrics_per_cache: monitor.metricsPerCache,
    peer_optimistic_quorum_min: monitor.peerOptimisticQuorumMin,
    bandwidth_history_polls: monitor.bandwidthHistoryPolls,
    health_flush_interval_ms: monitor.healthFlushIntervalMs,
    stat_flush_interval_ms: monitor.statFlushIntervalMs,
    stat_buffer_interval_ms: monitor.statBufferIntervalMs,
    http_timeout_ms: monitor.httpTimeoutMs,
    group_failover_ms: monitor.groupFailoverMs,
    second_opinion_ms: monitor.secondOpinionMs,
    uplink: monitor.uplink,
    statsd_address: monitor.statsdAddress,
    alertmanager_url: monitor.alertmanagerUrl ?? null,
    snapshot_shrink_hold_ms: monitor.snapshotShrinkHoldMs,
    traffic_ops_max_bytes: monitor.trafficOpsMaxBytes ?? null,
    lease_duration_ms: monitor.leaseDurationMs,
    assignment_file: `${CONFIG_DIR}/${ASSIGNMENT_FILE}`,
    assignment_config_map: groupObjectName(plan.name),
    member_host_name: memberDnsName('{member}', groupName('{group}'), plan.namespace),
    snapshot_seed_dir: SNAPSHOT_DIR,
    crconfig_backup_file: `${STATE_DIR}/crconfig.backup`,
    tmconfig_backup_file: `${STATE_DIR}/tmconfig.backup`,
    drain_ms: DRAIN_MS,
    log_format: monitor.logFormat ?? null,
    log_location_info: 'stdout',
    log_location_error: 'stderr',
    log_location_event: 'stdout',
    log_location_warning: 'stdout',
    ...(plan.site === null ? {} : siteKeys(plan.site)),
    ...(plan.pollingTlsSecret !== undefined && POLLING_TLS_KEYS),
  });
}

const siteKeys = ({ name, failoverMs }: SiteParameters) => ({
  site: name,
  site_failover_ms: failoverMs,
  site_listener: `:${SITE_PORT}`,
  site_cert_file: `${SITE_TLS_DIR}/${SITE_FILES.cert}`,
  site_key_file: `${SITE_TLS_DIR}/${SITE_FILES.key}`,
  site_ca_file: `${SITE_TLS_DIR}/${SITE_FILES.ca}`,
});

const POLLING_TLS_KEYS = {
  cache_polling_cert_file: `${POLLING_TLS_DIR}/${TLS_FILES.cert}`,
  cache_polling_key_file: `${POLLING_TLS_DIR}/${TLS_FILES.key}`,
};

const CLIENT_CERTIFICATE_KEYS = {
  clientCertFile: `${CREDENTIALS_DIR}/${TLS_FILES.cert}`,
  clientKeyFile: `${CREDENTIALS_DIR}/${TLS_FILES.key}`,
};

const HTTPS_KEYS = {
  httpsListener: `:${HTTPS_PORT}`,
  // Peers, probes and Prometheus use the pod's address, which the certificate does not name.
  httpsRedirect: false,
  certFile: `${HTTPS_TLS_DIR}/${TLS_FILES.cert}`,
  keyFile: `${HTTPS_TLS_DIR}/${TLS_FILES.key}`,
};

/** `traffic_ops.cfg`, without credentials: the Secret is mounted as separate files. */
export function opsCfg(plan: GroupPlan): string {
  const { url, insecure, usesCertificate, cdnConfigMap } = plan.trafficOps;
  return stableJson({
    ...(cdnConfigMap === undefined
      ? { url, insecure, credentialsDir: CREDENTIALS_DIR, ...(usesCertificate && CLIENT_CERTIFICATE_KEYS) }
      : { cdnConfigMap }),
    cdnName: plan.cdn,
    httpListener: `:${HTTP_PORT}`,
    webUiListener: `:${WEB_UI_PORT}`,
    ...(plan.https && HTTPS_KEYS),
  });
}

/** Leaves out null values: for these the monitor uses its defaults. */
function stableJson(keys: Readonly<Record<string, string | number | boolean | null>>): string {
  return `${JSON.stringify(Object.fromEntries(Object.entries(keys).filter(([, value]) => value !== null)), null, 2)}\n`;
}
