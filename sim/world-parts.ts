import {
  type CachegroupName,
  type CacheName,
  type DeliveryServiceId,
  deliveryServiceId,
  type MonitorName,
} from '../common/ids.ts';
import type { PayloadFormatName } from './payloads.ts';

export interface WorldCachegroup extends City {
  readonly cachegroup: CachegroupName;
  readonly tier: 'EDGE' | 'MID';
}

export interface WorldCache {
  readonly name: CacheName;
  readonly fqdn: string;
  readonly cachegroup: CachegroupName;
  readonly type: 'EDGE' | 'MID';
  readonly status: string;
  readonly profile: string;
  readonly format: PayloadFormatName;
  readonly address: string;
  /** Empty if the cache has no IPv6 address. */
  readonly address6: string;
  readonly port: number;
  readonly interfaceName: string;
  /** Delivery services that are assigned to this server, without those of its topologies. */
  readonly assigned: readonly DeliveryServiceId[];
  /** Host names for the counters of this cache, including those of topologies. */
  readonly remapHosts: readonly string[];
}

export interface WorldMonitor {
  readonly name: MonitorName;
  readonly fqdn: string;
  readonly ip: string;
  readonly port: number;
  readonly cachegroup: CachegroupName;
  readonly status: string;
}

export interface WorldDeliveryService {
  readonly xmlId: DeliveryServiceId;
  readonly type: 'HTTP' | 'DNS';
  readonly routingName: string;
  /** Empty if the service is assigned to individual servers. */
  readonly topology: string;
  /** Edge cachegroups of the topology; all of the CDN if there is no topology. */
  readonly cachegroups: readonly CachegroupName[];
  readonly domain: string;
  readonly hostRegex: string;
}

const names = ['live', 'movies', 'images', 'software', 'api', 'radio', 'maps', 'news'];

/**
 * Builds delivery services in a fixed pattern: every second one has a topology (one per region, then the
 * whole world), and every fourth uses DNS routing.
 */
export function buildDeliveryServices(
  count: number,
  groups: readonly WorldCachegroup[],
  cdnDomain: string,
): WorldDeliveryService[] {
  const regions = [...new Set(groups.map((group) => group.region)), 'world'];
  return Array.from({ length: count }, (_, index) => {
    const region = index % 2 === 1 ? (regions[Math.floor(index / 2) % regions.length] ?? 'world') : '';
    const members = groups.filter((group) => region === '' || region === 'world' || group.region === region);
    const xmlId = deliveryServiceId(names[index] ?? `service-${index + 1}`);
    const type = index % 4 === 2 ? 'DNS' : 'HTTP';
    return {
      xmlId,
      type,
      routingName: type === 'DNS' ? 'edge' : 'cdn',
      topology: region === '' ? '' : `topology-${region}`,
      cachegroups: members.map((group) => group.cachegroup),
      domain: `${xmlId}.${cdnDomain}`,
      hostRegex: `.*\\.${xmlId}\\..*`,
    };
  });
}

/** Returns the delivery services of a cachegroup's edges. */
export function deliveryServicesOf(
  services: readonly WorldDeliveryService[],
  cachegroup: CachegroupName,
): WorldDeliveryService[] {
  return services.filter((service) => service.cachegroups.includes(cachegroup));
}

/** Returns the `topologies` object of both Traffic Ops documents. */
export function topologiesOf(services: readonly WorldDeliveryService[]): Record<string, { nodes: string[] }> {
  return Object.fromEntries(
    services
      .filter((service) => service.topology !== '')
      .map((service) => [service.topology, { nodes: [...service.cachegroups] }]),
  );
}

/** A part of the world that shares a mid tier. */
export type Region = 'amer' | 'emea' | 'apac';

/** The location of a cachegroup. */
export interface City {
  /** Name of the cachegroup. */
  readonly name: string;
  readonly region: Region;
  /** Degrees. */
  readonly latitude: number;
  readonly longitude: number;
}

/** Ordered so that the first few are spread over the world. */
export const cities: readonly City[] = [
  { name: 'new-york', region: 'amer', latitude: 40.7128, longitude: -74.006 },
  { name: 'london', region: 'emea', latitude: 51.5074, longitude: -0.1278 },
  { name: 'tokyo', region: 'apac', latitude: 35.6762, longitude: 139.6503 },
  { name: 'sao-paulo', region: 'amer', latitude: -23.5505, longitude: -46.6333 },
  { name: 'frankfurt', region: 'emea', latitude: 50.1109, longitude: 8.6821 },
  { name: 'sydney', region: 'apac', latitude: -33.8688, longitude: 151.2093 },
  { name: 'denver', region: 'amer', latitude: 39.7392, longitude: -104.9903 },
  { name: 'johannesburg', region: 'emea', latitude: -26.2041, longitude: 28.0473 },
  { name: 'singapore', region: 'apac', latitude: 1.3521, longitude: 103.8198 },
  { name: 'mexico-city', region: 'amer', latitude: 19.4326, longitude: -99.1332 },
  { name: 'madrid', region: 'emea', latitude: 40.4168, longitude: -3.7038 },
  { name: 'mumbai', region: 'apac', latitude: 19.076, longitude: 72.8777 },
  { name: 'los-angeles', region: 'amer', latitude: 34.0522, longitude: -118.2437 },
  { name: 'stockholm', region: 'emea', latitude: 59.3293, longitude: 18.0686 },
  { name: 'seoul', region: 'apac', latitude: 37.5665, longitude: 126.978 },
  { name: 'toronto', region: 'amer', latitude: 43.6532, longitude: -79.3832 },
  { name: 'cairo', region: 'emea', latitude: 30.0444, longitude: 31.2357 },
  { name: 'hong-kong', region: 'apac', latitude: 22.3193, longitude: 114.1694 },
  { name: 'buenos-aires', region: 'amer', latitude: -34.6037, longitude: -58.3816 },
  { name: 'warsaw', region: 'emea', latitude: 52.2297, longitude: 21.0122 },
  { name: 'auckland', region: 'apac', latitude: -36.8509, longitude: 174.7645 },
  { name: 'miami', region: 'amer', latitude: 25.7617, longitude: -80.1918 },
  { name: 'nairobi', region: 'emea', latitude: -1.2921, longitude: 36.8219 },
  { name: 'jakarta', region: 'apac', latitude: -6.2088, longitude: 106.8456 },
];

/** The location of each region's mid tier. */
export const midCities: readonly City[] = [
  { name: 'mid-amer', region: 'amer', latitude: 41.8781, longitude: -87.6298 },
  { name: 'mid-emea', region: 'emea', latitude: 52.3676, longitude: 4.9041 },
  { name: 'mid-apac', region: 'apac', latitude: 25.033, longitude: 121.5654 },
];

/** Returns `count` locations. Once the list runs out, cities get further sites a few kilometres away. */
export function firstCities(count: number): City[] {
  return Array.from({ length: count }, (_, index) => {
    const round = Math.floor(index / cities.length);
    const city = cities[index % cities.length];
    if (city === undefined) throw new Error('the catalogue of cities is empty');
    if (round === 0) return city;
    return { ...city, name: `${city.name}-${round + 1}`, latitude: city.latitude + round * 0.05 };
  });
}
