import {
  type CacheName,
  cachegroupName,
  cacheName,
  type DeliveryServiceId,
  deliveryServiceId,
} from '../../../common/ids.ts';
import type { CacheServer } from '../../../common/snapshot/monitoring.ts';
import { counters } from '../../api/shared-schemas.ts';
import { NO_OTHERS } from '../../health/cache-inputs.ts';
import { NO_CAUSE } from '../../health/cause.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import { TrackedCache } from '../../health/tracked-cache.ts';
import type { InterfaceCounters, Sample } from '../../parse/sample.ts';
import { CacheView } from '../../peers/cache-view.ts';
import type { ServiceConfig } from '../service-statistics.ts';
import { COUNTS_PER_SERVICE, type TrafficCounters } from '../traffic-counters.ts';

/** A sample with these statistics. */
export function sampleOf(
  stats: Readonly<Record<string, unknown>>,
  interfaces: Readonly<Record<string, InterfaceCounters>> = {},
): Sample {
  return {
    loadAverages: [0.5, 0.4, 0.3],
    interfaces: new Map(Object.entries(interfaces)),
    notAvailable: false,
    timestampMs: null,
    refreshMs: 0,
    stats: new Map(Object.entries(stats)),
  };
}

type Counts = Partial<Record<(typeof counters)[number], bigint>>;

/** Samples with the same delivery services share one list of names, as in the real reader. */
const idLists = new Map<string, DeliveryServiceId[]>();

/** Builds the counters of a good stat poll, keyed by delivery service. */
export function countersOf(services: Readonly<Record<string, Counts>>): TrafficCounters {
  const key = Object.keys(services).join(' ');
  const ids = idLists.get(key) ?? Object.keys(services).map(deliveryServiceId);
  idLists.set(key, ids);
  const counts = new Uint32Array(ids.length * COUNTS_PER_SERVICE);
  Object.values(services).forEach((values, service) => {
    counters.forEach((counter, index) => {
      const value = values[counter] ?? 0n;
      counts[service * COUNTS_PER_SERVICE + index * 2] = Number(value >> 32n);
      counts[service * COUNTS_PER_SERVICE + index * 2 + 1] = Number(value & 0xffffffffn);
    });
  });
  return { capacityKbps: 0, deliveryServices: ids, counts };
}

export interface CacheParts {
  readonly name: string;
  readonly group?: string;
  readonly type?: 'EDGE' | 'MID';
  readonly status?: MonitoredCache['status'];
  readonly services?: readonly string[];
}

export function monitoredWith({
  name,
  group = 'cg',
  type = 'EDGE',
  status = 'REPORTED',
  services = [],
}: CacheParts) {
  const server = { name, cachegroup: cachegroupName(group), type, status, interfaces: [] };
  const monitored: MonitoredCache = {
    name: cacheName(name),
    status,
    type,
    server: server as unknown as CacheServer,
    pollingUrl: 'http://${hostname}/',
    computedThresholds: [],
    rawThresholds: [],
    monitoredInterfaces: [],
    historyPolls: 1,
    hasIpv4: true,
    hasIpv6: false,
    deliveryServices: services.map(deliveryServiceId),
  };
  return monitored;
}

export function stateWith(monitored: MonitoredCache, isAvailable: boolean): CacheView {
  const verdict = { isAvailable, ipv4Available: isAvailable, ipv6Available: false, cause: NO_CAUSE };
  const rules = { protocol: 'both', gatedBy: 'stat', others: NO_OTHERS } as const;
  return new CacheView(Object.assign(new TrackedCache(monitored, rules), { own: verdict }));
}

export function serviceWith(xmlId: string, parts: Partial<ServiceConfig> = {}): ServiceConfig {
  return {
    xmlId: deliveryServiceId(xmlId),
    type: 'HTTP',
    totalTpsThreshold: 0,
    totalKbpsThreshold: 0,
    ...parts,
  };
}

export const ids = (...names: string[]): DeliveryServiceId[] => names.map(deliveryServiceId);

/** Returns the names of the caches that a monitor would poll. */
export const polledOf = (monitoredCaches: readonly MonitoredCache[]): ReadonlySet<CacheName> =>
  new Set(
    monitoredCaches
      .filter(({ status }) => status === 'REPORTED' || status === 'ADMIN_DOWN')
      .map(({ name }) => name),
  );
