import os from 'node:os';
import type { PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import type { ClientCertificate } from '../../common/traffic-ops/client-certificate.ts';

/** With `optimistic`, a cache is up if any monitor sees it up; with `pessimistic`, only if all do. */
export type HealthProtocol = 'optimistic' | 'pessimistic';

/** The destination of a log; `'null'` turns it off. */
export type LogLocation =
  { readonly to: 'stdout' | 'stderr' | 'null' } | { readonly to: 'file'; readonly path: string };

export type LogFormat = 'text' | 'json';

export type LogName = 'access' | 'debug' | 'error' | 'event' | 'info' | 'warning';

/** The HTTP address of another monitor. */
export interface MonitorAddress {
  /** A name or an IP address, without brackets. */
  readonly host: string;
  readonly port: number;
}

/** The UDP address of statsd. */
export interface StatsdAddress {
  /** A name or an IP address, without brackets. */
  readonly host: string;
  readonly port: number;
}

/** The site that this monitor belongs to. See docs/sites.md. */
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

/** `traffic_monitor.cfg` with defaults applied. monitor-keys.ts describes each key. */
export interface MonitorSettings {
  readonly assignmentFile: string | null;
  readonly assignmentConfigMap: string | null;
  /** The number of polls over which bandwidth is averaged; 0 means the profile's `history.count`. */
  readonly bandwidthHistoryPolls: number;
  /** Extra certificate authorities for caches, or null. */
  readonly cachePollingCaFile: string | null;
  readonly cachePollingProtocol: PollingProtocol;
  readonly crConfigBackupFile: string;
  readonly tmConfigBackupFile: string;
  readonly crConfigHistoryCount: number;
  /** The only caches or cachegroups that a developer's monitor polls. Empty for a normal monitor. */
  readonly developerCaches: readonly string[];
  /** The monitor that a developer's monitor queries, or null for those in Traffic Ops. */
  readonly developerMonitor: MonitorAddress | null;
  /** Also true if an assignment document, `site` or `developerCaches` is configured. */
  readonly distributedPolling: boolean;
  /** The time after which this monitor polls the caches of an unreachable group; 0 disables this. */
  readonly groupFailoverMs: number;
  /** A warning is logged if a cache's new group answers for this long without reporting the cache. */
  readonly handoverTimeoutMs: number;
  readonly statPolling: boolean;
  readonly healthFlushIntervalMs: number;
  readonly statFlushIntervalMs: number;
  readonly statBufferIntervalMs: number;
  /** The `Accept` header of polls. */
  readonly httpPollingFormat: string;
  /** Applies only to peers; a cache has the timeout of its profile. */
  readonly httpTimeoutMs: number;
  readonly logFormat: LogFormat;
  readonly logs: Readonly<Record<LogName, LogLocation>>;
  readonly maxEvents: number;
  readonly monitorConfigPollingIntervalMs: number;
  readonly healthProtocol: HealthProtocol;
  /** Zero or less disables the quorum check. */
  readonly peerOptimisticQuorumMin: number;
  /** The timeout for second opinions from other groups; 0 disables them. */
  readonly secondOpinionMs: number;
  readonly serveReadTimeoutMs: number;
  readonly serveWriteTimeoutMs: number;
  readonly serviceAccountDir: string;
  /** Empty means the operating system's short hostname. */
  readonly shortHostnameOverride: string;
  readonly site: SiteSettings | null;
  /** A directory with a compressed snapshot, used to start without Traffic Ops or backup files. */
  readonly snapshotSeedDir: string | null;
  readonly snapshotShrinkHoldMs: number;
  /** Null means the built-in web UI. */
  readonly staticFileDir: string | null;
  readonly trafficOpsDiskRetryMax: number;
  readonly trafficOpsMaxBytes: number;
  readonly trafficOpsMinRetryIntervalMs: number;
  readonly trafficOpsMaxRetryIntervalMs: number;
  /** Limits a cache's response, both compressed and uncompressed. */
  readonly maxBodyBytes: number;
  /** The time for which requests are still served after SIGTERM. */
  readonly drainMs: number;
  /** The operator considers this monitor dead if its Lease is not renewed for this long. */
  readonly leaseDurationMs: number;
  /** The base of links in the web UI, without a trailing slash, or null for no links. */
  readonly alertmanagerUrl: string | null;
  readonly metricsPerCache: boolean;
  readonly statsdAddress: StatsdAddress | null;
  readonly statsdIntervalMs: number;
  readonly statsdMdmAccount: string;
  readonly statsdMdmNamespace: string;
  /** The Unix socket of Azure's metrics agent, or null if it is not used. */
  readonly statsdMdmSocket: string | null;
}

/** `traffic_ops.cfg` with defaults applied. */
export interface OpsSettings {
  readonly username: string;
  readonly password: string;
  /** A directory whose files set `username`, `password` and `ca`, or empty. */
  readonly credentialsDir: string;
  /** The only authorities trusted for Traffic Ops (PEM). If absent, the process's default ones are used. */
  readonly ca?: string;
  /** Empty means no client certificate. */
  readonly clientCertFile: string;
  /** Empty means that the key is in `clientCertFile`. */
  readonly clientKeyFile: string;
  /** The last good content of these two files. */
  readonly clientCertificate?: ClientCertificate;
  /** The base URL, without a trailing slash. */
  readonly url: string;
  /** A CDN file that replaces Traffic Ops, or empty. */
  readonly cdnFile: string;
  /** A ConfigMap with such a file, or empty. */
  readonly cdnConfigMap: string;
  readonly insecure: boolean;
  /** May be empty, because Traffic Ops knows this monitor's CDN. */
  readonly cdnName: string;
  /** The address as written in the file, e.g. `:80` or `127.0.0.1:8080`. */
  readonly httpListener: string;
  /** Empty disables HTTPS. */
  readonly httpsListener: string;
  readonly httpsRedirect: boolean;
  readonly certFile: string;
  readonly keyFile: string;
}

/** Both files, as read at startup or on SIGHUP. The object is replaced, never changed. */
export interface Settings {
  readonly monitor: MonitorSettings;
  readonly ops: OpsSettings;
}

/** Returns the name of the CDN file or its ConfigMap, or null if snapshots come from Traffic Ops. */
export const cdnFileName = ({ cdnFile, cdnConfigMap }: OpsSettings): string | null =>
  cdnConfigMap === '' ? cdnFile || null : `ConfigMap ${cdnConfigMap}`;

/** Returns true if the settings name Traffic Ops or a CDN file. */
export const hasSource = (ops: OpsSettings): boolean => ops.url !== '' || cdnFileName(ops) !== null;

/** Read once: if the host is renamed later, Traffic Ops and the peers still use the old name. */
const hostnameAtStart = os.hostname();

/** Returns this monitor's name in Traffic Ops or in the assignment document. */
export function shortHostname({ monitor }: Settings): string {
  if (monitor.shortHostnameOverride !== '') return monitor.shortHostnameOverride;
  return hostnameAtStart.split('.', 1)[0] ?? '';
}

const isDeveloperMonitor = ({ monitor }: Settings): boolean => monitor.developerCaches.length > 0;

/** Returns a changed key of `traffic_monitor.cfg` that needs a restart, or null. */
export function keyNeedingRestart(inUse: Settings, wanted: Settings): string | null {
  const { statPolling, distributedPolling, leaseDurationMs, site } = inUse.monitor;
  if (wanted.monitor.statPolling !== statPolling) return 'stat_polling';
  if (isDeveloperMonitor(wanted) !== isDeveloperMonitor(inUse)) return 'developer_caches';
  if (wanted.monitor.site?.name !== site?.name) return 'site';
  if (wanted.monitor.site?.listener !== site?.listener) return 'site_listener';
  if (wanted.monitor.distributedPolling !== distributedPolling) return 'distributed_polling';
  if (distributedPolling && wanted.monitor.leaseDurationMs !== leaseDurationMs) return 'lease_duration_ms';
  // The name decides which caches this monitor polls, and whose statistics it collects.
  if (distributedPolling && shortHostname(wanted) !== shortHostname(inUse)) return 'short_hostname_override';
  return null;
}
