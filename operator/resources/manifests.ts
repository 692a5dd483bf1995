import type {
  V1ConfigMap,
  V1Lease,
  V1NetworkPolicy,
  V1PersistentVolumeClaim,
  V1PolicyRule,
  V1Role,
  V1RoleBinding,
  V1ServiceAccount,
  V1StatefulSet,
} from '@kubernetes/client-node';
import { type AssignmentDocument, encodeAssignment } from '../../common/assignment/document.ts';
import type { KubeObject } from '../../common/kube/objects.ts';
import type { Wire } from '../api/wire.ts';
import type { GroupPlan, VolumeParameters } from './group-plan.ts';
import {
  ASSIGNMENT_FILE,
  HTTP_PORT,
  HTTPS_PORT,
  MONITOR_CFG,
  monitorCfg,
  SITE_PORT,
  WEB_UI_PORT,
} from './monitor-files.ts';
import {
  cdnSelector,
  groupObjectName,
  groupSelector,
  headlessServiceName,
  memberName,
  ownedMetadata,
} from './names.ts';
import { type LeftOut, podDisruptionBudget } from './pod-disruption-budget.ts';
import { podTemplate, STATE_VOLUME } from './pod-template.ts';
import { groupService, headlessService } from './services.ts';

/** What the running pods of a group need in addition to its plan. */
export interface InUse {
  /** The current number of monitors, if that is more than the plan has. */
  readonly monitors?: number;
  readonly cdnConfigMaps?: readonly string[];
  readonly unproven?: readonly LeftOut[];
  /** Drains must spare even its only monitor. */
  readonly isIndispensable?: boolean;
}

/**
 * All objects of a group, in creation order: the pods' dependencies come first. Without an assignment there
 * are no pods, because a monitor would not know what to poll.
 */
export function groupManifests(
  plan: GroupPlan,
  assignment: AssignmentDocument | null,
  inUse: InUse = {},
): KubeObject[] {
  const { monitors = plan.replicas, cdnConfigMaps, unproven, isIndispensable } = inUse;
  const current = { ...plan, replicas: monitors };
  return [
    serviceAccount(plan),
    role(current, cdnConfigMaps),
    roleBinding(plan),
    ...Array.from({ length: monitors }, (_, ordinal) => memberLease(plan, ordinal)),
    groupConfigMap(plan, assignment),
    headlessService(plan),
    groupService(plan),
    // Groups with one monitor share a budget.
    ...(plan.podDisruptionBudget && (monitors > 1 || isIndispensable)
      ? [podDisruptionBudget(current, unproven)]
      : []),
    ...(plan.networkPolicy ? [networkPolicy(plan)] : []),
    ...(assignment === null ? [] : [statefulSet(plan)]),
  ];
}

/** The pods of a group. They start at the same time. The operator replaces them: `PodReplacement`. */
export function statefulSet(plan: GroupPlan): Wire<V1StatefulSet> {
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: ownedMetadata(plan, groupObjectName(plan.name)),
    spec: {
      replicas: plan.replicas,
      serviceName: headlessServiceName(plan.name),
      podManagementPolicy: 'Parallel',
      updateStrategy: { type: 'OnDelete' },
      // A new pod must be ready this long before the next one is replaced, so that its peers can poll it.
      minReadySeconds: 5,
      revisionHistoryLimit: 5,
      selector: { matchLabels: groupSelector(plan.cdn, plan.name) },
      template: podTemplate(plan),
      ...(plan.volume && { volumeClaimTemplates: [stateClaim(plan.volume)] }),
    },
  };
}

function stateClaim({ size, storageClassName }: VolumeParameters): Wire<V1PersistentVolumeClaim> {
  return {
    metadata: { name: STATE_VOLUME },
    spec: {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: size } },
      ...(storageClassName === undefined ? {} : { storageClassName }),
    },
  };
}

/**
 * The group's allowed Traffic Ops access, as JSON. The operator rereads it when the spec asks for another.
 */
export const ACCESS_ANNOTATION = 'trafficcontrol.cdn/traffic-ops';

/** The ConfigMap of a group: a copy of `traffic_monitor.cfg` and, once there is one, the assignment document. */
export function groupConfigMap(plan: GroupPlan, assignment: AssignmentDocument | null): Wire<V1ConfigMap> {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: ownedMetadata(plan, groupObjectName(plan.name), {
      [ACCESS_ANNOTATION]: JSON.stringify(plan.trafficOps),
    }),
    data: {
      [MONITOR_CFG]: monitorCfg(plan),
      ...(assignment === null ? {} : { [ASSIGNMENT_FILE]: encodeAssignment(assignment) }),
    },
  };
}

/** The default of `lease_duration_ms` in monitors. */
export const MONITOR_LEASE_MS = 10_000;

/** The Lease that a member renews. The operator creates it without a spec, which belongs to the member. */
function memberLease(plan: GroupPlan, ordinal: number): Wire<V1Lease> {
  return {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: ownedMetadata(plan, memberName(plan.name, ordinal)),
  };
}

/** The identity of a group's monitors. */
export function serviceAccount(plan: GroupPlan): Wire<V1ServiceAccount> {
  return {
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    metadata: ownedMetadata(plan, groupObjectName(plan.name)),
    // The pod template asks for the token. Other pods under this account get none.
    automountServiceAccountToken: false,
  };
}

/**
 * All rights of a group's monitors: read the group's ConfigMap and the CDN file, and renew the group's Leases.
 * The operator creates the Leases, because RBAC cannot limit the right to create to certain names.
 */
function monitorRules(plan: GroupPlan, cdnConfigMaps: readonly string[]): Wire<V1PolicyRule>[] {
  const files = new Set(cdnConfigMaps.concat(plan.trafficOps.cdnConfigMap ?? []));
  return [
    {
      apiGroups: [''],
      resources: ['configmaps'],
      resourceNames: [groupObjectName(plan.name), ...[...files].sort()],
      verbs: ['get', 'list', 'watch'],
    },
    {
      apiGroups: ['coordination.k8s.io'],
      resources: ['leases'],
      // Never empty, because there is at least one replica. An empty list would allow all Leases.
      resourceNames: Array.from({ length: plan.replicas }, (_, ordinal) => memberName(plan.name, ordinal)),
      verbs: ['get', 'update', 'patch'],
    },
  ];
}

export function role(plan: GroupPlan, cdnConfigMaps: readonly string[] = []): Wire<V1Role> {
  return {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'Role',
    metadata: ownedMetadata(plan, groupObjectName(plan.name)),
    rules: monitorRules(plan, cdnConfigMaps),
  };
}

function roleBinding(plan: GroupPlan): Wire<V1RoleBinding> {
  const name = groupObjectName(plan.name);
  return {
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'RoleBinding',
    metadata: ownedMetadata(plan, name),
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name },
    subjects: [{ kind: 'ServiceAccount', name, namespace: plan.namespace }],
  };
}

/**
 * Operators probe silent monitors, and `helm test` requests CrStates. The chart gives their pods this label.
 */
const OPERATOR_SELECTOR = { 'app.kubernetes.io/name': 'traffic-monitor-operator' };

/**
 * Allows incoming connections to the monitor's ports only. Outgoing traffic is not limited, because
 * Traffic Ops may name caches at any address and port.
 */
export function networkPolicy(plan: GroupPlan): Wire<V1NetworkPolicy> {
  const { networkPolicySources: sources = [] } = plan;
  const ours = [cdnSelector(plan.cdn), OPERATOR_SELECTOR].map((matchLabels) => ({
    podSelector: { matchLabels },
  }));
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: ownedMetadata(plan, groupObjectName(plan.name)),
    spec: {
      podSelector: { matchLabels: groupSelector(plan.cdn, plan.name) },
      policyTypes: ['Ingress'],
      ingress: [
        {
          ports: [HTTP_PORT, WEB_UI_PORT, ...(plan.https ? [HTTPS_PORT] : [])].map((port) => ({
            protocol: 'TCP',
            port,
          })),
          ...(sources.length === 0 ? {} : { from: [...ours, ...sources] }),
        },
        // Load balancers hide the addresses of other sites, and this port asks for a certificate.
        ...(plan.site === null ? [] : [{ ports: [{ protocol: 'TCP', port: SITE_PORT }] }]),
      ],
    },
  };
}
