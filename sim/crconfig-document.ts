import type { MonitoringParts } from './monitoring-document.ts';
import { topologiesOf, type WorldCache } from './world-parts.ts';

/** `response` of `cdns/{cdn}/snapshot`: the CRConfig. It has everything that Traffic Router 8.1 requires. */
export interface CrConfigDocument {
  readonly config: Readonly<Record<string, unknown>>;
  readonly contentServers: Readonly<Record<string, unknown>>;
  readonly contentRouters: Readonly<Record<string, unknown>>;
  readonly deliveryServices: Readonly<Record<string, unknown>>;
  readonly edgeLocations: Readonly<Record<string, unknown>>;
  readonly trafficRouterLocations: Readonly<Record<string, unknown>>;
  /** Absent if there are none. */
  readonly monitors?: Readonly<Record<string, unknown>>;
  readonly stats: CrConfigStatsRecord;
  readonly topologies: Readonly<Record<string, unknown>>;
}

export interface CrConfigStatsRecord {
  readonly CDN_name: string;
  /** Unix seconds. */
  readonly date: number;
  readonly tm_host: string;
  readonly tm_user: string;
  readonly tm_version: string;
}

const trafficOpsHost = 'traffic-ops.example.net';

/** TTLs in seconds. Traffic Ops writes them as strings. */
const ttls = { A: '3600', AAAA: '3600', NS: '3600', SOA: '86400' };
const soa = { admin: 'traffic_ops', expire: '604800', minimum: '30', refresh: '28800', retry: '7200' };

/** Writes the CRConfig of a world. */
export function buildCrConfig(
  parts: MonitoringParts & { readonly cdn: string; readonly domain: string },
  date: number,
): CrConfigDocument {
  const { cdn, domain, cachegroups, caches, monitors, deliveryServices } = parts;
  const edgeGroups = cachegroups.filter((group) => group.tier === 'EDGE');
  const locations = Object.fromEntries(
    edgeGroups.map(({ cachegroup, latitude, longitude }) => [
      cachegroup,
      {
        latitude,
        longitude,
        backupLocations: { fallbackToClosest: 'true' },
        localizationMethods: ['CZ', 'DEEP_CZ', 'GEO'],
      },
    ]),
  );
  return {
    config: {
      domain_name: domain,
      'dnssec.enabled': 'false',
      'coveragezone.polling.interval': '86400000',
      'coveragezone.polling.url': `https://${trafficOpsHost}/coverage-zone.json`,
      'geolocation.polling.interval': '86400000',
      'geolocation.polling.url': `https://${trafficOpsHost}/GeoLite2-City.mmdb.gz`,
      soa,
      ttls,
    },
    contentServers: Object.fromEntries(caches.map((cache) => [cache.name, contentServer(cache)])),
    contentRouters: {
      'tr-01': {
        'api.port': '3333',
        fqdn: `tr-01.${domain}`,
        httpsPort: 443,
        ip: '127.0.0.1',
        ip6: '',
        location: edgeGroups[0]?.cachegroup ?? '',
        port: 80,
        profile: 'CCR_ROUTER',
        status: 'ONLINE',
      },
    },
    deliveryServices: Object.fromEntries(
      deliveryServices.map((service) => [
        service.xmlId,
        {
          ...(service.type === 'HTTP' && {
            anonymousBlockingEnabled: 'false',
            dispersion: { limit: 1, shuffled: 'true' },
            regionalGeoBlocking: 'false',
          }),
          coverageZoneOnly: 'false',
          deepCachingType: 'NEVER',
          ecsEnabled: 'false',
          ip6RoutingEnabled: 'false',
          domains: [service.domain],
          geolocationProvider: 'maxmindGeolocationService',
          matchsets: [
            {
              protocol: service.type,
              matchlist: [{ regex: service.hostRegex, 'match-type': 'HOST' }],
            },
          ],
          missLocation: { lat: 41.881944, long: -87.627778 },
          protocol: { acceptHttps: 'false', redirectToHttps: 'false' },
          routingName: service.routingName,
          sslEnabled: 'false',
          soa,
          ttls,
          ...(service.topology === '' ? {} : { topology: service.topology }),
        },
      ]),
    ),
    edgeLocations: locations,
    trafficRouterLocations: locations,
    ...(monitors.length > 0 && {
      monitors: Object.fromEntries(
        monitors.map((monitor) => [
          monitor.name,
          {
            fqdn: monitor.fqdn,
            httpsPort: 443,
            ip: monitor.ip,
            ip6: '',
            location: monitor.cachegroup,
            port: monitor.port,
            profile: 'RASCAL_MONITOR',
            status: monitor.status,
          },
        ]),
      ),
    }),
    stats: {
      CDN_name: cdn,
      date,
      tm_host: trafficOpsHost,
      tm_user: 'admin',
      tm_version: '8.1.0',
    },
    topologies: topologiesOf(deliveryServices),
  };
}

function contentServer(cache: WorldCache) {
  return {
    cacheGroup: cache.cachegroup,
    fqdn: cache.fqdn,
    hashCount: 999,
    hashId: cache.name,
    httpsPort: 443,
    interfaceName: cache.interfaceName,
    ip: cache.address,
    ip6: cache.address6,
    locationId: cache.cachegroup,
    port: cache.port,
    profile: cache.profile,
    status: cache.status,
    type: cache.type,
    routingDisabled: 0,
    ...(cache.remapHosts.length > 0 && {
      deliveryServices: Object.fromEntries(
        cache.remapHosts.map((host) => [host.split('.')[1] ?? '', [host]]),
      ),
    }),
  };
}
