import { bareName } from '../../../common/final-dot.ts';
import type { CacheName } from '../../../common/ids.ts';
import { endpointOf } from '../../../common/snapshot/cache-identity.ts';
import {
  type CacheServer,
  type MonitoringConfig,
  parseServerStatus,
} from '../../../common/snapshot/monitoring.ts';
import { findServiceAddresses } from '../../../common/snapshot/service-addresses.ts';
import { firstOfEachFamily } from './addresses.ts';

/** The caches of one config, as the checks of new addresses need them. */
export class NamedCaches {
  readonly config: MonitoringConfig;
  /** Those that follow DNS, keyed by bare name. */
  readonly byName: ReadonlyMap<string, readonly CacheServer[]>;
  /** All but the `OFFLINE` ones, which may have left their addresses, and get no requests. */
  readonly active: readonly CacheServer[];

  constructor(config: MonitoringConfig) {
    const servers = [...config.caches.values()];
    this.config = config;
    this.byName = Map.groupBy(
      servers.filter(({ followsDns }) => followsDns),
      ({ fqdn }) => bareName(fqdn),
    );
    this.active = servers.filter(isActive);
  }

  activeWith(name: string): readonly CacheServer[] {
    return (this.byName.get(bareName(name)) ?? []).filter(isActive);
  }

  /** Returns the service URL's template, or null if it has none, or if `health.service.body` identifies the cache. */
  comparedUrlOf({ profile }: CacheServer): string | null {
    const service = this.config.profiles.get(profile)?.service;
    return service === undefined || service.body !== undefined ? null : service.url;
  }

  /** Caches with the same result cannot be told apart at one address. */
  portsOf(server: CacheServer): string {
    const profile = this.config.profiles.get(server.profile);
    const inUrl = /^\w+:\/\/[^/]*:(\d+)/.exec(profile?.service?.url ?? profile?.pollingUrl ?? '')?.[1];
    return `${endpointOf(withAddresses(server, ['0.0.0.0']))} ${inUrl}`;
  }

  /** Returns a config with only this cache, at this address. */
  at(server: CacheServer, address: string): readonly [CacheName, MonitoringConfig] {
    const caches = new Map([[server.name, withAddresses(server, [address])]]);
    return [server.name, { ...this.config, caches }];
  }
}

const isActive = ({ status }: CacheServer): boolean => parseServerStatus(status) !== 'OFFLINE';

export function listedAddresses(server: CacheServer): readonly string[] {
  const { ipv4, ipv6 } = findServiceAddresses(server);
  return [ipv4, ipv6].filter((one) => one !== null);
}

/** The first address of each IP family is the service address. */
export function withAddresses(server: CacheServer, all: readonly string[]): CacheServer {
  const polled = firstOfEachFamily(all);
  const addresses = all.map((address) => ({
    address,
    gateway: null,
    serviceAddress: polled.includes(address),
  }));
  return { ...server, interfaces: server.interfaces.map((one) => ({ ...one, addresses })) };
}
