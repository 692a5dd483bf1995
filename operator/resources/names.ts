import { createHash } from 'node:crypto';
import type { V1ObjectMeta, V1OwnerReference } from '@kubernetes/client-node';
import { type CdnName, type GroupName, groupName } from '../../common/ids.ts';
import { type KubeObject, labelValue, type ObjectMeta } from '../../common/kube/objects.ts';
import type { Wire } from '../api/wire.ts';
import type { GroupPlan } from './group-plan.ts';

/** Field manager of everything that the operator applies. */
export const FIELD_MANAGER = 'traffic-monitor-operator';

export const CDN_LABEL = 'trafficcontrol.cdn/cdn';
export const GROUP_LABEL = 'trafficcontrol.cdn/group';
export const RELEASE_LABEL = 'app.kubernetes.io/instance';

/** Marks the ConfigMap that lists the groups of a release. Its value is the CDN. */
export const GROUP_LIST_LABEL = 'trafficcontrol.cdn/groups-of';
/** The hash of the list with which the chart last applied a group. */
export const GROUP_LIST_ANNOTATION = 'trafficcontrol.cdn/group-list';

/** Kubernetes' hash of a pod's template. It is known only once the StatefulSet has that template. */
export const REVISION_LABEL = 'controller-revision-hash';
/** The operator's hash of a pod's template. */
export const TEMPLATE_LABEL = 'trafficcontrol.cdn/template-hash';

/** A pod or a pod template. */
export interface PodLike {
  readonly metadata?: Pick<ObjectMeta, 'labels' | 'annotations'>;
}

export const templateHashOf = ({ metadata }: PodLike): string => metadata?.labels?.[TEMPLATE_LABEL] ?? '';

export const shortHash = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);

/**
 * Marks a group that hands its cachegroups over, and that the operator deletes once its successors are ready. Unlike a
 * deletion, this can be undone.
 */
export const RETIRED_ANNOTATION = 'trafficcontrol.cdn/retired';

export const isRetired = ({ metadata }: Pick<KubeObject, 'metadata'>): boolean =>
  metadata?.annotations?.[RETIRED_ANNOTATION] === 'true';

/** Labels of every object that belongs to a CDN's monitors. */
export function cdnLabels(cdn: CdnName): Record<string, string> {
  return {
    'app.kubernetes.io/name': 'traffic-monitor',
    'app.kubernetes.io/component': 'monitor',
    'app.kubernetes.io/managed-by': FIELD_MANAGER,
    [CDN_LABEL]: labelValue(cdn),
  };
}

/** Labels of every object that belongs to one group. */
export function groupLabels(cdn: CdnName, group: GroupName): Record<string, string> {
  return { ...cdnLabels(cdn), [GROUP_LABEL]: labelValue(group) };
}

/** Selects the pods of a group. It must never change, because the selector of a StatefulSet is immutable. */
export function groupSelector(cdn: CdnName, group: GroupName): Record<string, string> {
  return {
    'app.kubernetes.io/name': 'traffic-monitor',
    [CDN_LABEL]: labelValue(cdn),
    [GROUP_LABEL]: labelValue(group),
  };
}

/** Selects the pods of all groups of a CDN. */
export function cdnSelector(cdn: CdnName): Record<string, string> {
  return { 'app.kubernetes.io/name': 'traffic-monitor', [CDN_LABEL]: labelValue(cdn) };
}

/** Name of a group's StatefulSet, ConfigMap, ServiceAccount, Role and budget, and prefix of its pods. */
export const groupObjectName = (group: GroupName): string => `tm-${group}`;

/** Name of the pod with this ordinal, of its Lease, and of the monitor in it. */
export const memberName = (group: GroupName, ordinal: number): string =>
  `${groupObjectName(group)}-${ordinal}`;

/** Group and ordinal of a member: the reverse of `memberName`. */
export function parseMemberName(name: string): { readonly group: GroupName; readonly ordinal: number } {
  const [, group = '', ordinal = ''] = /^tm-(.+)-(\d+)$/.exec(name) ?? [];
  return { group: groupName(group), ordinal: Number(ordinal) };
}

/** The headless Service that gives pods their DNS names. No group's own Service can have this name. */
export const headlessServiceName = (group: GroupName): string => `peers-${group}`;

/** The ConfigMap with a group's last good pod template. */
export const rolloutRecordName = (group: GroupName): string => `rollout-${groupObjectName(group)}`;

/** Objects of a CDN have another prefix than those of a group: a group may have the name of its CDN. */
const cdnObjectName = (cdn: CdnName, maxLength: number): string =>
  `traffic-monitor-${dnsLabel(cdn, maxLength)}`;

/** The Service that routers use: ready monitors of all groups of the CDN. */
export const routerServiceName = (cdn: CdnName): string => cdnObjectName(cdn, 47);

/** The Service that other sites use. With the prefix of the routers' Service, it could be that of another CDN. */
export const siteServiceName = (cdn: CdnName): string => `site-${dnsLabel(cdn, 47)}`;

/** The budget of all groups of the CDN that have one monitor. */
export const singleMonitorsBudgetName = (cdn: CdnName): string => `${cdnObjectName(cdn, 35)}-single-monitors`;

/** One piece of the compressed last snapshot of a CDN. */
export const snapshotConfigMapName = (cdn: CdnName, piece: number): string =>
  `${cdnObjectName(cdn, 35)}-snapshot-${piece}`;

/** DNS name of a member within the cluster. */
export const memberDnsName = (member: string, group: GroupName, namespace: string): string =>
  `${member}.${headlessServiceName(group)}.${namespace}.svc`;

/** Turns `text` into part of an object name: at most `maxLength` lower-case letters, digits and hyphens. */
export function dnsLabel(text: string, maxLength: number): string {
  if (text.length <= maxLength && /^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/.test(text)) return text;
  // The hash distinguishes names that differ only in the removed characters.
  const mark = createHash('sha256').update(text).digest('hex').slice(0, 8);
  const head = text
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-+/, '')
    .slice(0, maxLength - mark.length - 1)
    .replace(/-+$/, '');
  return head === '' ? mark : `${head}-${mark}`;
}

/** The owner of an object that belongs to one group. It is deleted with the group. */
export function ownerReference({ name, uid }: Pick<GroupPlan, 'name' | 'uid'>): Wire<V1OwnerReference> {
  return { ...sharedOwnerReference({ name, uid }), controller: true, blockOwnerDeletion: true };
}

/** One owner of an object that all groups of a CDN share. It is deleted with the last group. */
export function sharedOwnerReference({ name, uid }: Pick<GroupPlan, 'name' | 'uid'>): Wire<V1OwnerReference> {
  return { apiVersion: 'trafficcontrol.cdn/v1alpha1', kind: 'TrafficMonitorGroup', name, uid };
}

/** Metadata of an object that belongs to one group. */
export function ownedMetadata(
  plan: GroupPlan,
  name: string,
  annotations: Record<string, string> = {},
): Wire<V1ObjectMeta> {
  const metadata: Wire<V1ObjectMeta> = {
    name,
    namespace: plan.namespace,
    labels: groupLabels(plan.cdn, plan.name),
    ownerReferences: [ownerReference(plan)],
  };
  return Object.keys(annotations).length === 0 ? metadata : { ...metadata, annotations };
}
