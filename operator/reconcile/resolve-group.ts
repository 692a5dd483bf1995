import { type CachegroupName, groupName } from '../../common/ids.ts';
import type { Stored } from '../../common/kube/objects.ts';
import type {
  Stall,
  TrafficMonitorGroup,
  TrafficMonitorGroupSpec,
} from '../api/v1alpha1/trafficmonitorgroup.ts';
import type { OperatorSettings } from '../config/settings.ts';
import type { GroupFacts } from '../planning/group-facts.ts';
import type { GroupPlan, TrafficOpsAccess } from '../resources/group-plan.ts';
import { MONITOR_LEASE_MS } from '../resources/manifests.ts';
import { isRetired } from '../resources/names.ts';

/** A group's resource with the operator's defaults filled in. */
export interface ResolvedGroup {
  readonly plan: GroupPlan;
  readonly state: GroupFacts['state'];
  /** The time of its deletion in ms since the epoch, or null. A group that is leaving without it is retired. */
  readonly deletedMs: number | null;
  /** The value of `spec.forceRollout`. */
  readonly isForced: boolean;
  /** The reason of its condition `Stalled`, or null if that is not true. */
  readonly stalledReason: string | null;
  /** The value of `status.stall`. */
  readonly stall: Stall | null;
  /** Its status reports a handover. */
  readonly isHandingOver: boolean;
  /** Deleted in the foreground: Kubernetes first deletes all objects that belong to it, even new ones. */
  readonly isForegroundDeleted: boolean;
  /** RFC 3339. */
  readonly createdAt: string;
  /** The value of `status.onDuty`. */
  readonly wasOnDuty: boolean;
  /** The cachegroup where it is located, or null if the spec names none. */
  readonly location: CachegroupName | null;
  readonly generation: number;
  readonly progressDeadlineMs: number;
  readonly assignment: Pick<GroupFacts, 'strategy' | 'claims' | 'excludes' | 'redundancy' | 'times'>;
}

/** Returns true if the operator writes none of the objects of a group. */
export const isLeftAlone = (group: ResolvedGroup): boolean =>
  group.state === 'paused' || group.isForegroundDeleted;

const SECOND_MS = 1000;
/** The same default as that of a Deployment. */
const PROGRESS_DEADLINE_SECONDS = 600;

/** Maps each field of the spec to the `GroupPlan`, from which `operator/resources` builds the objects. */
export function resolveGroup(
  { metadata, spec, status }: Stored<TrafficMonitorGroup>,
  settings: OperatorSettings,
  isDropped = false,
): ResolvedGroup {
  const trafficOps = accessOf(spec, settings);
  const { deletionTimestamp } = metadata;
  const isLeaving = deletionTimestamp !== undefined || isRetired({ metadata }) || isDropped;
  const reasonOf = (type: string): string | null =>
    status?.conditions?.find((one) => one.type === type && one.status === 'True')?.reason ?? null;
  return {
    plan: {
      name: groupName(metadata.name),
      namespace: metadata.namespace ?? settings.namespace,
      uid: metadata.uid,
      cdn: spec.cdn,
      replicas: spec.replicas,
      image: spec.image ?? settings.image,
      imagePullPolicy: spec.imagePullPolicy ?? settings.imagePullPolicy,
      imagePullSecrets: settings.imagePullSecrets,
      runAsUser: settings.runAsUser,
      trafficOps,
      monitor: {
        pollingProtocol: spec.pollingProtocol,
        healthProtocol: spec.healthProtocol,
        statPolling: spec.statPolling ?? 'onDemand',
        metricsPerCache: spec.metricsPerCache,
        peerOptimisticQuorumMin: spec.peerOptimisticQuorumMin,
        bandwidthHistoryPolls: spec.bandwidthHistoryPolls ?? null,
        healthFlushIntervalMs: spec.healthFlushIntervalMs,
        statFlushIntervalMs: spec.statFlushIntervalMs ?? null,
        statBufferIntervalMs: spec.statBufferIntervalMs ?? null,
        httpTimeoutMs: spec.httpTimeoutMs ?? null,
        groupFailoverMs: spec.groupFailoverMs ?? null,
        secondOpinionMs: spec.secondOpinionMs ?? null,
        uplink: spec.uplink || null,
        statsdAddress: spec.statsdAddress ?? null,
        alertmanagerUrl: spec.alertmanagerUrl,
        logFormat: spec.logFormat,
        snapshotShrinkHoldMs: settings.snapshotShrinkHoldMs,
        trafficOpsMaxBytes: settings.trafficOpsMaxBytes,
        // The default is left out: a new key would replace all pods.
        leaseDurationMs: settings.monitorLeaseMs === MONITOR_LEASE_MS ? null : settings.monitorLeaseMs,
        ...(spec.monitorConfig && { config: spec.monitorConfig }),
      },
      site: settings.site,
      https: settings.https,
      pollingTlsSecret: spec.cachePollingCertificateSecretRef?.name,
      volume: settings.volume,
      resources: spec.resources ?? null,
      podTemplate:
        spec.podTemplate === undefined && Object.keys(settings.commonLabels).length === 0
          ? null
          : {
              labels: { ...settings.commonLabels, ...spec.podTemplate?.metadata?.labels },
              annotations: spec.podTemplate?.metadata?.annotations ?? {},
              spec: spec.podTemplate?.spec ?? {},
            },
      service: spec.service,
      podDisruptionBudget: spec.podDisruptionBudget,
      networkPolicy: spec.networkPolicy || settings.networkPolicy,
      networkPolicySources: settings.networkPolicySources,
    },
    state: isLeaving ? 'leaving' : spec.paused ? 'paused' : 'normal',
    deletedMs: deletionTimestamp === undefined ? null : Date.parse(deletionTimestamp),
    isForced: spec.forceRollout === true,
    stalledReason: reasonOf('Stalled'),
    stall: status?.stall ?? null,
    isHandingOver: reasonOf('Progressing') === 'HandingOver',
    isForegroundDeleted: metadata.finalizers?.includes('foregroundDeletion') === true,
    wasOnDuty: status?.onDuty ?? true,
    createdAt: metadata.creationTimestamp ?? '',
    location: spec.location ?? null,
    generation: metadata.generation ?? 0,
    progressDeadlineMs: (spec.progressDeadlineSeconds ?? PROGRESS_DEADLINE_SECONDS) * SECOND_MS,
    assignment: {
      strategy: spec.strategy,
      claims: spec.cacheGroups,
      excludes: spec.exclude,
      redundancy: spec.redundancy,
      times: {
        failoverAfterMs: spec.failoverAfterSeconds * SECOND_MS,
        failbackAfterMs: spec.failbackAfterSeconds * SECOND_MS,
        handoverTimeoutMs: spec.handoverTimeoutSeconds * SECOND_MS,
      },
    },
  };
}

/**
 * Returns the Traffic Ops that the operator follows for a CDN. It is that of the oldest group, so that a new
 * group cannot redirect the others.
 *
 * @param allowedOf returns the access that a group is allowed, or null
 */
export function chooseTrafficOps(
  groups: readonly [ResolvedGroup, ...ResolvedGroup[]],
  allowedOf: (plan: GroupPlan) => TrafficOpsAccess | null = ({ trafficOps }) => trafficOps,
): TrafficOpsAccess {
  const allowed = byAge(groups).map(({ plan }) => allowedOf(plan));
  return allowed.find((access) => access !== null) ?? groups[0].plan.trafficOps;
}

/** Identifies the spec of a group: it differs after a change or a retirement, and for a new group of the same name. */
export const specVersion = ({ plan, generation, state }: ResolvedGroup): string =>
  `${plan.uid} ${generation} ${state}`;

/** The oldest group first. */
export function byAge(groups: readonly ResolvedGroup[]): readonly ResolvedGroup[] {
  const ageOf = ({ createdAt, plan }: ResolvedGroup): string => `${createdAt} ${plan.name}`;
  return [...groups].sort((a, b) => (ageOf(a) < ageOf(b) ? -1 : 1));
}

function accessOf({ trafficOps }: TrafficMonitorGroupSpec, settings: OperatorSettings): TrafficOpsAccess {
  const { cdnConfigMap, ...defaults } = settings.trafficOps;
  const ca = trafficOps?.caConfigMapRef ?? null;
  const isInherited = trafficOps?.url === undefined && ca === null;
  const certificateRef = trafficOps?.clientCertificateSecretRef;
  const ownRef = certificateRef ?? trafficOps?.secretRef;
  const usesCertificate = ownRef === undefined ? defaults.usesCertificate : certificateRef !== undefined;
  return {
    url: (trafficOps?.url ?? defaults.url).replace(/\/$/, ''),
    ...(trafficOps?.url === undefined && cdnConfigMap !== undefined ? { cdnConfigMap } : {}),
    secretName: ownRef?.name ?? defaults.secretName,
    ...(usesCertificate ? { usesCertificate } : {}),
    // Settings for another URL must not weaken or replace the certificate check for this one.
    insecure: trafficOps?.insecure === true || (isInherited && defaults.insecure),
    ca:
      ca ??
      (trafficOps?.url === undefined && defaults.caConfigMap !== null
        ? { name: defaults.caConfigMap, key: 'ca.crt' }
        : null),
  };
}
