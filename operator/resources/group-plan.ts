import type { V1NetworkPolicyPeer } from '@kubernetes/client-node';
import type { CdnName, GroupName } from '../../common/ids.ts';
import type { TrafficMonitorGroupSpec } from '../api/v1alpha1/trafficmonitorgroup.ts';
import type { Wire } from '../api/wire.ts';

/** The desired state of one group: its resource, completed with defaults of the operator. */
export interface GroupPlan {
  readonly name: GroupName;
  readonly namespace: string;
  readonly uid: string;
  readonly cdn: CdnName;
  readonly replicas: number;
  readonly image: string;
  readonly imagePullPolicy: 'Always' | 'IfNotPresent' | 'Never';
  readonly imagePullSecrets: readonly string[];
  /** User and group ID in the pods, or null to leave them to Kubernetes or the image. */
  readonly runAsUser: number | null;
  readonly trafficOps: TrafficOpsAccess;
  readonly monitor: MonitorParameters;
  /** Null if the CDN is not shared with other sites. */
  readonly site: SiteParameters | null;
  /** Absent if routers use only HTTP. */
  readonly https?: HttpsParameters | undefined;
  /** A Secret in the same namespace with the keys `tls.crt` and `tls.key`. Absent if polls need no client certificate. */
  readonly pollingTlsSecret?: string | undefined;
  /** Absent if a monitor's history and backups end with its pod. */
  readonly volume?: VolumeParameters | undefined;
  readonly resources: Readonly<Record<string, unknown>> | null;
  /** Strategic-merge overrides, or null for none. */
  readonly podTemplate: PodTemplateOverrides | null;
  /** The group's own Service. Routers use the Service of the CDN. */
  readonly service: ServiceParameters;
  readonly podDisruptionBudget: boolean;
  readonly networkPolicy: boolean;
  /**
   * Other clients that may connect to the monitors. Monitors of the CDN and the operator always may. Empty or missing:
   * all clients may.
   */
  readonly networkPolicySources?: readonly Wire<V1NetworkPolicyPeer>[];
}

export interface HttpsParameters {
  /** A Secret in the same namespace with the keys `tls.crt` and `tls.key`. */
  readonly secretName: string;
  /** The node port in the routers' Service. */
  readonly nodePort?: number;
}

export interface VolumeParameters {
  readonly size: string;
  /** Absent for the cluster's default class, and empty for volumes without a class. */
  readonly storageClassName?: string;
}

export interface SiteParameters {
  readonly name: string;
  /** A Secret in the same namespace with the keys `tls.crt`, `tls.key` and `ca.crt`. */
  readonly tlsSecret: string;
  readonly failoverMs: number;
}

export interface TrafficOpsAccess {
  readonly url: string;
  /** Set if a CDN file in this ConfigMap replaces Traffic Ops. The URL is then empty, and the Secret is unused. */
  readonly cdnConfigMap?: string;
  /** A Secret in the same namespace with the keys `username` and `password`, or `tls.crt` and `tls.key`. */
  readonly secretName: string;
  /** Set if the Secret holds a client certificate. Absent otherwise, as in the annotations of earlier releases. */
  readonly usesCertificate?: true;
  readonly insecure: boolean;
  /** The ConfigMap with the CAs to trust for Traffic Ops, or null to use those of the image. */
  readonly ca: { readonly name: string; readonly key: string } | null;
}

/** Keys of `traffic_monitor.cfg` that the resource or the operator sets. Null means the monitor's default. */
export interface MonitorParameters {
  readonly pollingProtocol: TrafficMonitorGroupSpec['pollingProtocol'];
  readonly healthProtocol: 'optimistic' | 'pessimistic';
  readonly statPolling: boolean | 'onDemand';
  readonly metricsPerCache: boolean;
  readonly peerOptimisticQuorumMin: number;
  readonly bandwidthHistoryPolls: number | null;
  readonly healthFlushIntervalMs: number;
  readonly statFlushIntervalMs: number | null;
  readonly statBufferIntervalMs: number | null;
  readonly httpTimeoutMs: number | null;
  readonly groupFailoverMs: number | null;
  readonly secondOpinionMs: number | null;
  readonly uplink: string | null;
  /** `host:port`. */
  readonly statsdAddress: string | null;
  /** If undefined, the web UI has no links to silences. */
  readonly alertmanagerUrl?: string | undefined;
  readonly logFormat?: TrafficMonitorGroupSpec['logFormat'];
  readonly snapshotShrinkHoldMs: number;
  /** Undefined means the default. */
  readonly trafficOpsMaxBytes?: number | undefined;
  readonly leaseDurationMs: number | null;
  /** More keys, under their own names. */
  readonly config?: TrafficMonitorGroupSpec['monitorConfig'];
}

/** Changes that a resource makes to its pods: metadata, and a partial pod spec that is merged by name. */
export interface PodTemplateOverrides {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly spec: Readonly<Record<string, unknown>>;
}

/** The Service of a CDN has the same fields as the Service of a group. */
export type ServiceParameters = TrafficMonitorGroupSpec['service'];
