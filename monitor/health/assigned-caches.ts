import {
  type CachegroupName,
  type CacheName,
  cachegroupName,
  cacheName,
  type DeliveryServiceId,
  deliveryServiceId,
} from '../../common/ids.ts';
import { StringInterner } from '../../common/string-interner.ts';
import type { MonitoringConfig } from '../../common/traffic-ops/monitoring.ts';
import { finish, type Work } from '../../common/work.ts';

/** Who serves what by the CDN snapshot: an older source, used only if the monitoring config has none. */
export interface SnapshotAssignments {
  readonly topologyOf: ReadonlyMap<DeliveryServiceId, string>;
  readonly topologies: ReadonlyMap<string, readonly CachegroupName[]>;
  readonly explicit: ReadonlyMap<CacheName, readonly DeliveryServiceId[]>;
}

/**
 * The delivery services of each cache: those assigned to it, and those on a topology with its cachegroup
 * among the nodes. A delivery service without a type comes from a Traffic Ops that keeps topologies in the
 * snapshot alone, so there the assignments of the snapshot are added. Reference 2.7, per delivery service
 * (D43); only delivery services of the monitoring config count (D45).
 */
export function deliveryServicesByCache(
  config: MonitoringConfig,
  snapshot: SnapshotAssignments,
): ReadonlyMap<CacheName, readonly DeliveryServiceId[]> {
  return finish(deliveryServicesInSteps(config, snapshot));
}

export function* deliveryServicesInSteps(
  config: MonitoringConfig,
  snapshot: SnapshotAssignments,
): Work<ReadonlyMap<CacheName, readonly DeliveryServiceId[]>> {
  const ofCachegroup = new Map<CachegroupName, DeliveryServiceId[]>();
  const untyped = new Set<DeliveryServiceId>();
  for (const { xmlId, topology, type } of config.deliveryServices.values()) {
    let nodes = topology === '' ? undefined : config.topologies.get(topology);
    if (type === '') {
      untyped.add(xmlId);
      nodes ??= snapshot.topologies.get(snapshot.topologyOf.get(xmlId) ?? '');
    }
    for (const cachegroup of nodes ?? []) append(ofCachegroup, cachegroup, xmlId);
    yield;
  }
  const assigned = new Map<CacheName, readonly DeliveryServiceId[]>();
  // Most caches have the same list as others: they share one object, to save memory.
  const shared = new StringInterner();
  // Caches of one cachegroup mostly share their own list, too. Then the result is worked out once.
  const last = new Map<
    CachegroupName,
    { readonly own: readonly string[]; readonly all: readonly DeliveryServiceId[] }
  >();
  for (const { name, cachegroup, deliveryServices: own } of config.caches.values()) {
    const older = (snapshot.explicit.get(name) ?? []).filter((xmlId) => untyped.has(xmlId));
    const known = last.get(cachegroup);
    if (known?.own === own && older.length === 0) assigned.set(name, known.all);
    else {
      const configured = own.filter((xmlId) => config.deliveryServices.has(xmlId));
      const all = shared.list([
        ...new Set([...configured, ...older, ...(ofCachegroup.get(cachegroup) ?? [])]),
      ]);
      assigned.set(name, all);
      if (older.length === 0) last.set(cachegroup, { own, all });
    }
    yield;
  }
  return assigned;
}

/** Whether the snapshot has to be read: it is large, and Traffic Ops 8 never needs it. */
export const needsSnapshot = (config: MonitoringConfig): boolean =>
  [...config.deliveryServices.values()].some((deliveryService) => deliveryService.type === '');

/** Reads a parsed snapshot, and ignores what does not have the expected shape. */
export const snapshotAssignments = (document: unknown): SnapshotAssignments =>
  finish(snapshotAssignmentsInSteps(document));

export function* snapshotAssignmentsInSteps(document: unknown): Work<SnapshotAssignments> {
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
    yield;
  }
  return { topologyOf, topologies, explicit };
}

const isString = (value: unknown): value is string => typeof value === 'string';

const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const members = (value: unknown): [string, unknown][] => (isObject(value) ? Object.entries(value) : []);

const field = (value: unknown, name: string): unknown => (isObject(value) ? value[name] : undefined);

function append<K, V>(lists: Map<K, V[]>, key: K, value: V): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [value]);
  else list.push(value);
}
