import type {
  CachegroupName,
  CacheName,
  CdnName,
  DeliveryServiceId,
  MonitorName,
  ProfileName,
} from '../ids.ts';
import type { GzippedDocument } from '../traffic-ops/gzipped-document.ts';
import type { MonitorParameters, ProtectionParameter } from './parameters.ts';

/**
 * The decoded monitoring config (`cdns/{cdn}/configs/monitoring`). Values are as Traffic Ops sent them; the
 * field comments give the defaults, which are the Go monitor's.
 */
export interface MonitoringConfig {
  readonly caches: ReadonlyMap<CacheName, CacheServer>;
  readonly monitors: ReadonlyMap<MonitorName, MonitorServer>;
  readonly cachegroups: ReadonlyMap<CachegroupName, Coordinates>;
  readonly profiles: ReadonlyMap<ProfileName, Profile>;
  readonly deliveryServices: ReadonlyMap<DeliveryServiceId, DeliveryService>;
  /** The cachegroups of each topology, keyed by topology name. */
  readonly topologies: ReadonlyMap<string, readonly CachegroupName[]>;
  /** The `config` object as received: numbers, strings and booleans. */
  readonly parameters: MonitorParameters;
  /** Set if it was made from a CDN file, also in a backup or a seed. */
  readonly isFromFile?: true;
}

/** A server's configured status. Any other value from Traffic Ops becomes `invalid`. */
export type ServerStatus = 'ONLINE' | 'OFFLINE' | 'REPORTED' | 'ADMIN_DOWN' | 'invalid';

export type CacheType = 'EDGE' | 'MID' | 'invalid';

export interface CacheServer {
  readonly name: CacheName;
  readonly fqdn: string;
  /** The raw value from Traffic Ops. `parseServerStatus` interprets it. */
  readonly status: string;
  readonly cachegroup: CachegroupName;
  readonly profile: ProfileName;
  /** Port 0 leaves the port out of the polling URL. */
  readonly port: number;
  readonly httpsPort: number;
  /** The raw value from Traffic Ops, such as `EDGE_01`. `parseCacheType` interprets it. */
  readonly type: string;
  readonly hashId: string;
  readonly deliveryServices: readonly DeliveryServiceId[];
  readonly interfaces: readonly NetworkInterface[];
  /** Set if a CDN file lists it by `fqdn` alone. Each monitor then adds the addresses that it looks up. */
  readonly followsDns?: true;
  /** From a CDN file: the address or host name that replaces `${hostname}` in the polling URL. */
  readonly managementAddress?: string;
}

export interface NetworkInterface {
  readonly name: string;
  readonly monitor: boolean;
  /** The limit in kbps, or null if unlimited. */
  readonly maxBandwidth: number | null;
  readonly mtu: number | null;
  readonly addresses: readonly InterfaceAddress[];
}

export interface InterfaceAddress {
  /** IP address, perhaps with a mask (`192.0.2.1/24`). */
  readonly address: string;
  readonly gateway: string | null;
  readonly serviceAddress: boolean;
}

export interface MonitorServer {
  readonly name: MonitorName;
  readonly fqdn: string;
  readonly port: number;
  readonly ip: string;
  readonly ip6: string;
  readonly profile: ProfileName;
  readonly cachegroup: CachegroupName;
  readonly status: string;
}

/** A position in degrees. */
export interface Coordinates {
  readonly latitude: number;
  readonly longitude: number;
}

export interface Profile {
  readonly name: ProfileName;
  readonly type: string;
  /** `health.polling.url` without credentials. If empty, caches with this profile cannot be polled. */
  readonly pollingUrl: string;
  /** The credentials of that URL as an `Authorization` header, if it has any. Never log or serve it. */
  readonly pollingAuthorization?: string;
  /** `health.polling.header.NAME`. Absent if there is none. */
  readonly pollingHeaders?: readonly PollHeader[];
  /** `health.service.url`, split in the same way. Absent if it is not set. */
  readonly service?: ServiceUrl;
  /** `health.polling.format` as given; empty means `astats`. */
  readonly pollingFormat: string;
  /** `health.polling.type` as given; empty means `http`. */
  readonly pollingType: string;
  /** `health.connection.timeout` in ms as given; 0 means 2000. */
  readonly connectionTimeoutMs: number;
  /** `history.count` as given, or its default in a CDN file; 0 means 1. */
  readonly historyCount: number;
  /** `health.threshold.<stat>` in the order of the document. */
  readonly thresholds: readonly Threshold[];
  /** The values as given, so that an invalid one does not refuse the config. Absent if none is set or has a default. */
  readonly protection?: Readonly<Partial<Record<ProtectionParameter, unknown>>>;
  /** The names of all parameters in the document, including unused ones. */
  readonly parameterNames?: readonly string[];
}

/** A second URL of a cache, which is requested as a client would. */
export interface ServiceUrl {
  readonly url: string;
  /** The credentials of the URL as an `Authorization` header, if it has any. Never log or serve it. */
  readonly authorization?: string;
  /** `health.service.header.NAME`. Absent if there is none. */
  readonly headers?: readonly PollHeader[];
  /** `health.service.host`, which replaces the cache's FQDN as `Host` header and TLS name. */
  readonly host?: string;
  /** `health.service.status`, as `parseStatuses` returns it. */
  readonly statuses?: readonly string[];
  /** `health.service.body`. */
  readonly body?: string;
}

/** A request header that a profile adds to polls. */
export interface PollHeader {
  readonly name: string;
  /** Never log or serve it. */
  readonly value: string;
}

export type Comparator = '=' | '>' | '<' | '>=' | '<=';

/** The comparator states the healthy relation: `loadavg < 25` is healthy while the load is below 25. */
export interface Threshold {
  readonly stat: string;
  readonly comparator: Comparator;
  readonly value: number;
}

export interface DeliveryService {
  readonly xmlId: DeliveryServiceId;
  readonly type: string;
  /** Empty if the delivery service has no topology. */
  readonly topology: string;
  readonly hostRegexes: readonly string[];
  readonly totalTpsThreshold: number;
  readonly totalKbpsThreshold: number;
  readonly status: string;
}

/** The CDN snapshot (CRConfig) as Traffic Ops sent it, with the few fields that a monitor needs. */
export interface CrConfig {
  /** The value of `response`, byte for byte. */
  readonly document: GzippedDocument;
  readonly stats: CrConfigStats;
  /** The status of each cache that routers may use, or an empty string if it has none. */
  readonly caches: ReadonlyMap<CacheName, string>;
  /** The HTTPS ports of caches, other than 443. Absent if there are none. */
  readonly httpsPorts?: ReadonlyMap<CacheName, number>;
}

export interface CrConfigStats {
  readonly CDN_name?: string;
  /** Unix seconds. */
  readonly date?: number;
  readonly tm_host?: string;
  readonly tm_path?: string;
  readonly tm_user?: string;
  readonly tm_version?: string;
}

/** Both documents that a monitor needs, accepted together. */
export interface Snapshot {
  readonly cdn: CdnName;
  readonly monitoring: MonitoringConfig;
  readonly crConfig: CrConfig;
  readonly source: 'traffic-ops' | 'file' | 'backup';
  /** Set while a newer snapshot is held back: its date, and the caches that have their status from it. */
  readonly heldBack?: { readonly date: number; readonly caches: readonly CacheName[] };
}

/** Normalizes a status as the Go monitor does: case-insensitive, and `admindown` means ADMIN_DOWN. */
export function parseServerStatus(status: string): ServerStatus {
  const upper = status.toUpperCase();
  switch (upper) {
    case 'ONLINE':
    case 'OFFLINE':
    case 'REPORTED':
    case 'ADMIN_DOWN':
      return upper;
    case 'ADMINDOWN':
      return 'ADMIN_DOWN';
    default:
      return 'invalid';
  }
}

/** Classifies a server type by its case-insensitive prefix, `edge` or `mid`. */
export function parseCacheType(type: string): CacheType {
  const upper = type.toUpperCase();
  if (upper.startsWith('EDGE')) return 'EDGE';
  return upper.startsWith('MID') ? 'MID' : 'invalid';
}
