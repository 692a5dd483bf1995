import type { MonitorAddress } from './monitor-address.ts';
import type { PollingProtocol } from './polling-protocol.ts';

/** How the verdicts of this monitor and its peers are combined: up if any sees it up, or only if all do. */
export type HealthProtocol = 'optimistic' | 'pessimistic';

/** Where a log goes; `null` is off. */
export type LogLocation =
  { readonly to: 'stdout' | 'stderr' | 'null' } | { readonly to: 'file'; readonly path: string };

export type LogName = 'access' | 'debug' | 'error' | 'event' | 'info' | 'warning';

/** Where metrics are sent by UDP. */
export interface StatsdAddress {
  /** A name or an IP address, without brackets. */
  readonly host: string;
  readonly port: number;
}

/** `traffic_monitor.cfg` with defaults applied: reference 1.2, and our own keys, docs/configuration.md. */
export interface MonitorSettings {
  /** Ours: the assignment document; null: there is none, see `distributedPolling`. */
  readonly assignmentFile: string | null;
  /** Ours: the ConfigMap with the assignment document; null: none is followed. */
  readonly assignmentConfigMap: string | null;
  /** Ours: over how many polls bandwidth is averaged; 0: `history.count` of the profile. */
  readonly bandwidthHistoryPolls: number;
  /** Ours: authorities that may sign the certificates of caches; null: only those that the process trusts. */
  readonly cachePollingCaFile: string | null;
  readonly cachePollingProtocol: PollingProtocol;
  readonly crConfigBackupFile: string;
  readonly tmConfigBackupFile: string;
  readonly crConfigHistoryCount: number;
  /** Ours: names of the only caches, or cachegroups, that a developer's monitor polls; empty: it is none. */
  readonly developerCaches: readonly string[];
  /** Ours: whom a developer's monitor asks about all other caches; null: the monitors in Traffic Ops. */
  readonly developerMonitor: MonitorAddress | null;
  /** Poll only the cachegroups of the own group. */
  readonly distributedPolling: boolean;
  /** Ours: after this long without an answer, another group's caches are polled here, in ms; 0: never. */
  readonly groupFailoverMs: number;
  /** Ours: how long the new group of a cache may answer without reporting it before a warning, in ms. */
  readonly handoverTimeoutMs: number;
  readonly statPolling: boolean;
  readonly healthFlushIntervalMs: number;
  readonly statFlushIntervalMs: number;
  readonly statBufferIntervalMs: number;
  /** `Accept` header of polls. */
  readonly httpPollingFormat: string;
  /** For polls of peers only; a cache has the timeout of its profile. */
  readonly httpTimeoutMs: number;
  readonly logs: Readonly<Record<LogName, LogLocation>>;
  readonly maxEvents: number;
  readonly monitorConfigPollingIntervalMs: number;
  /** Ours. */
  readonly healthProtocol: HealthProtocol;
  /** 0 or negative: no quorum rule. */
  readonly peerOptimisticQuorumMin: number;
  /** Ours: how long other groups may take to say whether they reach a cache, in ms; 0: they are not asked. */
  readonly secondOpinionMs: number;
  readonly serveReadTimeoutMs: number;
  readonly serveWriteTimeoutMs: number;
  /** Ours: where the files for the Kubernetes API are. */
  readonly serviceAccountDir: string;
  /** Empty: the operating system's short host name. */
  readonly shortHostnameOverride: string;
  /** Ours: directory with a compressed snapshot, for a start without Traffic Ops or backup files; or null. */
  readonly snapshotSeedDir: string | null;
  readonly snapshotShrinkHoldMs: number;
  /** null: the built-in page. */
  readonly staticFileDir: string | null;
  readonly trafficOpsDiskRetryMax: number;
  /** Ours: a larger answer of Traffic Ops is refused. */
  readonly trafficOpsMaxBytes: number;
  readonly trafficOpsMinRetryIntervalMs: number;
  readonly trafficOpsMaxRetryIntervalMs: number;
  /** Ours: the poll fails if the answer of a cache is larger than this, compressed or uncompressed. */
  readonly maxBodyBytes: number;
  /** Ours: how long to answer requests after SIGTERM. */
  readonly drainMs: number;
  /** Ours: the operator treats this monitor as dead after this long without a renewal of its Lease. */
  readonly leaseDurationMs: number;
  /** Ours: for links in the web UI, without a slash at its end; null: there are no links. */
  readonly alertmanagerUrl: string | null;
  /** Ours: report single caches in metrics. */
  readonly metricsPerCache: boolean;
  /** Ours; null: nothing is sent. */
  readonly statsdAddress: StatsdAddress | null;
  readonly statsdIntervalMs: number;
  /** Ours. */
  readonly statsdMdmAccount: string;
  readonly statsdMdmNamespace: string;
  /** Ours: the Unix socket of Azure's metrics agent; null: nothing is sent there. */
  readonly statsdMdmSocket: string | null;
}

/** `traffic_ops.cfg` with defaults applied: reference 1.3. */
export interface OpsSettings {
  readonly username: string;
  readonly password: string;
  /** Ours: directory with files for both, and `ca`; empty: none. */
  readonly credentialsDir: string;
  /** PEM of the only authorities that Traffic Ops is trusted by; undefined: those that the process trusts. */
  readonly ca?: string;
  /** Base URL without a trailing slash. */
  readonly url: string;
  readonly insecure: boolean;
  /** Empty: only Traffic Ops knows the CDN. */
  readonly cdnName: string;
  /** As in the file, e.g. `:80` or `127.0.0.1:8080`. */
  readonly httpListener: string;
  /** Empty: no HTTPS. */
  readonly httpsListener: string;
  readonly certFile: string;
  readonly keyFile: string;
}

/** Everything that a start or a SIGHUP reads. It is never changed, only replaced. */
export interface Settings {
  readonly monitor: MonitorSettings;
  readonly ops: OpsSettings;
}
