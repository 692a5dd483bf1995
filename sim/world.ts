import {
  type CachegroupName,
  type CacheName,
  cachegroupName,
  cacheName,
  monitorName,
} from '../common/ids.ts';
import { buildCrConfig, type CrConfigDocument } from './crconfig-document.ts';
import {
  buildMonitoring,
  type MonitoringDocument,
  type OtherProfiles,
  type PollIntervals,
  type ProfileSettings,
} from './monitoring-document.ts';
import type { PayloadFormatName } from './payloads.ts';
import { buildServerList, type ServerRecord } from './server-list.ts';
import {
  buildDeliveryServices,
  type City,
  deliveryServicesOf,
  firstCities,
  midCities,
  type WorldCache,
  type WorldCachegroup,
  type WorldDeliveryService,
  type WorldMonitor,
} from './world-parts.ts';

/** The shape of a simulated CDN. Everything except `cachePort` has a default. */
export interface WorldOptions extends OtherProfiles {
  /** Port of every cache that `ports` does not name. */
  readonly cachePort: number;
  readonly ports?: ReadonlyMap<CacheName, number>;
  readonly cdn?: string;
  readonly domain?: string;
  /** Edge cachegroups; each is in a city. */
  readonly cachegroups?: number;
  /** The total number of edges, distributed round-robin over the cachegroups. */
  readonly edges?: number;
  /** The total number of mids, distributed round-robin over the three regions. */
  readonly mids?: number;
  /** Each entry adds one edge to this cachegroup. All other caches keep name and address. */
  readonly extraEdges?: readonly CachegroupName[];
  /** Configured status where it is not REPORTED. Traffic Ops leaves OFFLINE caches out of both documents. */
  readonly statuses?: ReadonlyMap<CacheName, string>;
  readonly monitors?: readonly WorldMonitor[];
  readonly deliveryServices?: number;
  /** Assigned to the caches round-robin. */
  readonly formats?: readonly PayloadFormatName[];
  readonly profile?: Partial<ProfileSettings>;
  readonly intervals?: Partial<PollIntervals>;
  /** Also gives each cache the address ::1; the farm must listen there too. */
  readonly ipv6?: boolean;
  /**
   * All caches have this address, and the Host header selects one: for systems without all of 127.0.0.0/8.
   */
  readonly oneAddress?: string;
  /** Date of the snapshot in Unix seconds. */
  readonly date?: number;
}

/** A simulated CDN as plain data: its parts, and the documents of Traffic Ops that describe them. */
export interface World {
  readonly cdn: string;
  readonly domain: string;
  readonly cachegroups: readonly WorldCachegroup[];
  readonly caches: readonly WorldCache[];
  readonly monitors: readonly WorldMonitor[];
  readonly deliveryServices: readonly WorldDeliveryService[];
  readonly monitoring: MonitoringDocument;
  readonly snapshot: CrConfigDocument;
  readonly servers: readonly ServerRecord[];
}

const interfaceName = 'bond0';

/** Builds a CDN and its documents in the format of Traffic Ops 8. The same options give the same world. */
export function buildWorld(options: WorldOptions): World {
  const cdn = options.cdn ?? 'demo-cdn';
  const domain = options.domain ?? `${cdn}.example.net`;
  const edgeGroups = firstCities(options.cachegroups ?? 12).map((city) => groupOf(city, 'EDGE'));
  const mids = options.mids ?? 0;
  const midGroups = midCities.slice(0, mids).map((city) => groupOf(city, 'MID'));
  const cachegroups = [...edgeGroups, ...midGroups];
  const deliveryServices = buildDeliveryServices(options.deliveryServices ?? 8, edgeGroups, domain);

  const places = [
    ...roundRobin(edgeGroups, options.edges ?? 48),
    ...roundRobin(midGroups, mids),
    ...(options.extraEdges ?? []).map((name) => findGroup(edgeGroups, name)),
  ];
  const counts = new Map<CachegroupName, number>();
  const caches = places.map((group, index): WorldCache => {
    const number = (counts.get(group.cachegroup) ?? 0) + 1;
    counts.set(group.cachegroup, number);
    return placeCache(options, { cdnDomain: domain, deliveryServices, group, number, index });
  });
  const listed = caches.filter((cache) => cache.status !== 'OFFLINE');
  const monitors = options.monitors ?? [defaultMonitor(edgeGroups, domain)];
  const parts = { cdn, domain, cachegroups, caches: listed, monitors, deliveryServices };
  return {
    ...parts,
    caches,
    monitoring: buildMonitoring(parts, options.profile ?? {}, options.intervals ?? {}, options),
    snapshot: buildCrConfig(parts, options.date ?? 1_700_000_000),
    servers: buildServerList({ ...parts, caches }),
  };
}

/** Address of the cache with this index: from 127.1.0.1 up. */
export function loopbackAddress(index: number): string {
  const host = index + 1;
  return `127.${1 + (host >> 16)}.${(host >> 8) & 255}.${host & 255}`;
}

interface CachePosition {
  readonly cdnDomain: string;
  readonly deliveryServices: readonly WorldDeliveryService[];
  readonly group: WorldCachegroup;
  /** The cache's number within its cachegroup, from 1. */
  readonly number: number;
  /** The cache's index within the CDN, from 0. */
  readonly index: number;
}

function placeCache(
  options: WorldOptions,
  { cdnDomain, deliveryServices, group, number, index }: CachePosition,
) {
  const prefix = group.tier === 'EDGE' ? 'edge-' : '';
  const name = cacheName(`${prefix}${group.cachegroup}-${String(number).padStart(2, '0')}`);
  const formats = options.formats ?? ['astats'];
  const format = formats[index % formats.length] ?? 'astats';
  const services = group.tier === 'EDGE' ? deliveryServicesOf(deliveryServices, group.cachegroup) : [];
  const ownProfile = options.cachegroupProfiles?.has(group.cachegroup) ? `_${group.cachegroup}` : '';
  return {
    name,
    fqdn: `${name}.${cdnDomain}`,
    cachegroup: group.cachegroup,
    type: group.tier,
    status: options.statuses?.get(name) ?? 'REPORTED',
    profile: `${group.tier}_${format}${ownProfile}`.toUpperCase(),
    format,
    address: options.oneAddress ?? loopbackAddress(index),
    address6: options.ipv6 === true ? '::1' : '',
    port: options.ports?.get(name) ?? options.cachePort,
    interfaceName,
    assigned: services.filter((service) => service.topology === '').map((service) => service.xmlId),
    remapHosts: services.map(
      (service) => `${service.type === 'DNS' ? service.routingName : name}.${service.xmlId}.${cdnDomain}`,
    ),
  } satisfies WorldCache;
}

function groupOf(city: City, tier: 'EDGE' | 'MID'): WorldCachegroup {
  return { ...city, cachegroup: cachegroupName(city.name), tier };
}

function findGroup(groups: readonly WorldCachegroup[], name: CachegroupName): WorldCachegroup {
  const group = groups.find((candidate) => candidate.cachegroup === name);
  if (group === undefined) throw new Error(`no edge cachegroup is called ${name}`);
  return group;
}

function roundRobin(groups: readonly WorldCachegroup[], count: number): WorldCachegroup[] {
  return Array.from({ length: count }, (_, index) => groups[index % groups.length]).filter(
    (group) => group !== undefined,
  );
}

function defaultMonitor(groups: readonly WorldCachegroup[], domain: string): WorldMonitor {
  return {
    name: monitorName('tm-01'),
    fqdn: `tm-01.${domain}`,
    ip: '127.0.0.1',
    port: 80,
    cachegroup: groups[0]?.cachegroup ?? cachegroupName('nowhere'),
    status: 'ONLINE',
  };
}
