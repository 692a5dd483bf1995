import type { CachegroupName, CacheName, DeliveryServiceId } from '../../common/ids.ts';
import type { CrConfigServices } from '../../common/snapshot/cr-config-services.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { StringInterner } from '../../common/strings.ts';

/**
 * Returns the delivery services of each cache: those assigned to it, and those whose topology includes its
 * cachegroup. Only delivery services in the monitoring config count (D45). One that has no type comes from a
 * Traffic Ops that keeps topologies only in the CDN snapshot, so its assignments there are added (D43).
 */
export function deliveryServicesByCache(
  config: MonitoringConfig,
  crConfig: CrConfigServices | null,
): ReadonlyMap<CacheName, readonly DeliveryServiceId[]> {
  const byCachegroup = new Map<CachegroupName, DeliveryServiceId[]>();
  const untyped = new Set<DeliveryServiceId>();
  for (const { xmlId, topology, type } of config.deliveryServices.values()) {
    let nodes = topology === '' ? undefined : config.topologies.get(topology);
    if (type === '') {
      untyped.add(xmlId);
      nodes ??= crConfig?.topologies.get(crConfig.services.get(xmlId)?.topology ?? '');
    }
    for (const cachegroup of nodes ?? []) byCachegroup.getOrInsertComputed(cachegroup, () => []).push(xmlId);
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
    const fromCrConfig = (crConfig?.assigned.get(name) ?? []).filter((xmlId) => untyped.has(xmlId));
    const known = last.get(cachegroup);
    if (known?.own === own && fromCrConfig.length === 0) assigned.set(name, known.all);
    else {
      const configured = own.filter((xmlId) => config.deliveryServices.has(xmlId));
      const all = shared.list([
        ...new Set([...configured, ...fromCrConfig, ...(byCachegroup.get(cachegroup) ?? [])]),
      ]);
      assigned.set(name, all);
      if (fromCrConfig.length === 0) last.set(cachegroup, { own, all });
    }
  }
  return assigned;
}
