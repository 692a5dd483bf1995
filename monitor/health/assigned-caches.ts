import {
  type CachegroupName,
  type CacheName,
  cachegroupName,
  cacheName,
  type DeliveryServiceId,
  deliveryServiceId,
} from '../../common/ids.ts';
import { isJsonObject } from '../../common/json/fields.ts';
import { StringInterner } from '../../common/strings.ts';
import type { MonitoringConfig } from '../../common/traffic-ops/monitoring.ts';

/** The assignments in the CDN snapshot. They are a fallback for an older Traffic Ops. */
export interface SnapshotAssignments {
  readonly topologyOf: ReadonlyMap<DeliveryServiceId, string>;
  readonly topologies: ReadonlyMap<string, readonly CachegroupName[]>;
  readonly explicit: ReadonlyMap<CacheName, readonly DeliveryServiceId[]>;
}

/**
 * Returns the delivery services of each cache: those assigned to it, and those whose topology includes its
 * cachegroup. Only delivery services in the monitoring config count (D45). One that has no type comes from a
 * Traffic Ops that keeps topologies only in the snapshot, so its assignments there are added (D43).
 */
export function deliveryServicesByCache(
  config: MonitoringConfig,
  snapshot: SnapshotAssignments,
): ReadonlyMap<CacheName, readonly DeliveryServiceId[]> {
  const byCachegroup = new Map<CachegroupName, DeliveryServiceId[]>();
  const untyped = new Set<DeliveryServiceId>();
  for (const { xmlId, topology, type } of config.deliveryServices.values()) {
    let nodes = topology === '' ? undefined : config.topologies.get(topology);
    if (type === '') {
      untyped.add(xmlId);
      nodes ??= snapshot.topologies.get(snapshot.topologyOf.get(xmlId) ?? '');
    }
    for (const cachegroup of nodes ?? []) append(byCachegroup, cachegroup, xmlId);
  }
  const assigned = new Map<CacheName, readonly DeliveryServiceId[]>();
  // Most caches have identical lists, which share one array to save memory.
  const shared = new StringInterner();
  // Caches in one cachegroup usually share their own list too, so the last result can be reused.
  const last = new Map<
    CachegroupName,
    { readonly own: readonly string[]; readonly all: readonly DeliveryServiceId[] }
  >();
  for (const { name, cachegroup, deliveryServices: own } of config.caches.values()) {
    const fromSnapshot = (snapshot.explicit.get(name) ?? []).filter((xmlId) => untyped.has(xmlId));
    const known = last.get(cachegroup);
    if (known?.own === own && fromSnapshot.length === 0) assigned.set(name, known.all);
    else {
      const configured = own.filter((xmlId) => config.deliveryServices.has(xmlId));
      const all = shared.list([
        ...new Set([...configured, ...fromSnapshot, ...(byCachegroup.get(cachegroup) ?? [])]),
      ]);
      assigned.set(name, all);
      if (fromSnapshot.length === 0) last.set(cachegroup, { own, all });
    }
  }
  return assigned;
}

/** Returns true if the CDN snapshot must be parsed. It is large, and never needed with Traffic Ops 8. */
export const needsSnapshot = (config: MonitoringConfig): boolean =>
  [...config.deliveryServices.values()].some((deliveryService) => deliveryService.type === '');

/** Reads the assignments from a parsed snapshot, ignoring parts with an unexpected shape. */
export function snapshotAssignments(document: unknown): SnapshotAssignments {
  const topologyOf = new Map<DeliveryServiceId, string>();
  for (const [xmlId, deliveryService] of members(field(document, 'deliveryServices'))) {
    const topology = field(deliveryService, 'topology');
    if (typeof topology === 'string') topologyOf.set(deliveryServiceId(xmlId), topology);
  }
  const topologies = new Map<string, readonly CachegroupName[]>();
  for (const [name, topology] of members(field(document, 'topologies'))) {
    const nodes = field(topology, 'nodes');
    if (Array.isArray(nodes)) topologies.set(name, nodes.filter(isString).map(cachegroupName));
  }
  const explicit = new Map<CacheName, readonly DeliveryServiceId[]>();
  for (const [name, server] of members(field(document, 'contentServers'))) {
    const xmlIds = members(field(server, 'deliveryServices')).map(([xmlId]) => deliveryServiceId(xmlId));
    if (xmlIds.length > 0) explicit.set(cacheName(name), xmlIds);
  }
  return { topologyOf, topologies, explicit };
}

const isString = (value: unknown): value is string => typeof value === 'string';

const members = (value: unknown): [string, unknown][] => (isJsonObject(value) ? Object.entries(value) : []);

const field = (value: unknown, name: string): unknown => (isJsonObject(value) ? value[name] : undefined);

function append<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}
