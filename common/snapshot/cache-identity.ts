/** Tells which caches of two snapshots are the same, and which have another address or port. */
import { bareName } from '../final-dot.ts';
import type { CacheName } from '../ids.ts';
import type { CacheServer } from './monitoring.ts';
import type { Family } from './polling-protocols.ts';
import { findServiceAddresses } from './service-addresses.ts';

export type Servers = ReadonlyMap<CacheName, CacheServer>;

const FAMILIES: readonly Family[] = ['ipv4', 'ipv6'];
const NONE: readonly Family[] = [];

const portsOf = ({ port, httpsPort }: CacheServer): string => `${port || 80} ${httpsPort || 443}`;

function addressesOf(server: CacheServer): string {
  const { ipv4, ipv6 } = findServiceAddresses(server);
  return `${ipv4} ${ipv6}`;
}

const endpoints = new WeakMap<CacheServer, string>();

/** Returns the addresses and ports to which routers send a cache's clients: `IPV4 IPV6 PORT HTTPS_PORT`. */
export const endpointOf = (server: CacheServer): string =>
  endpoints.getOrInsertComputed(server, () => `${addressesOf(server)} ${portsOf(server)}`);

/**
 * Returns true if another monitor's `endpointOf` is this cache, over one IP family or over all that both have. A
 * name with several addresses is the same cache at each of them.
 */
export function isEndpointOf(server: CacheServer, endpoint: string, only?: Family): boolean {
  if (endpoint === endpointOf(server)) return true;
  const [theirs, own] = [endpoint, endpointOf(server)].map((one) => one.split(' ').map(bareName)) as [
    string[],
    string[],
  ];
  const further = server.followsDns ? (server.interfaces[0]?.addresses ?? []) : [];
  const fits = (family: Family, at: number): boolean =>
    family !== (only ?? family) ||
    [own[at], 'null'].includes(theirs[at]) ||
    own[at] === 'null' ||
    further.some(({ address }) => address === theirs[at]);
  return theirs.slice(2).join(' ') === portsOf(server) && FAMILIES.every(fits);
}

/** Returns the IP families in which a cache has a new address or port. */
export function movedFamilies(before: CacheServer, now: CacheServer): readonly Family[] {
  if (before === now) return NONE;
  const hasSamePorts = portsOf(before) === portsOf(now);
  if (hasSamePorts && hasSameAddressList(before, now)) return NONE;
  const [old, addresses] = [findServiceAddresses(before), findServiceAddresses(now)];
  return FAMILIES.filter((one) => addresses[one] !== null && (!hasSamePorts || addresses[one] !== old[one]));
}

export const hasMoved = (before: CacheServer, now: CacheServer): boolean =>
  movedFamilies(before, now).length > 0;

/** A fast path for the usual case, which parses no address. */
const hasSameAddressList = ({ interfaces: before }: CacheServer, { interfaces: now }: CacheServer): boolean =>
  now.every(({ addresses }, index) =>
    addresses.every(({ address, serviceAddress }, at) => {
      const old = before[index]?.addresses[at];
      return old?.address === address && old.serviceAddress === serviceAddress;
    }),
  );

/** Returns true if no cache was added, removed, renamed or moved. */
export const hasSameCaches = (before: Servers, now: Servers): boolean =>
  before.size === now.size &&
  [...now.values()].every((server) => {
    const old = before.get(server.name);
    return old !== undefined && !hasMoved(old, server);
  });

/**
 * Returns the new name of each renamed cache, keyed by its old one. A cache is renamed if a new name takes over its
 * addresses. Caches that share their addresses must keep their ports too.
 */
export function newNames(before: Servers, now: Servers): ReadonlyMap<CacheName, CacheName> {
  const names = new Map<CacheName, CacheName>();
  const gone = [...before.values()].filter(({ name }) => !now.has(name));
  if (gone.length === 0 || before.size - gone.length === now.size) return names;
  for (const keyOf of [addressesOf, endpointOf]) {
    const [old, current] = [Map.groupBy(before.values(), keyOf), Map.groupBy(now.values(), keyOf)];
    for (const server of gone) {
      const key = keyOf(server);
      const [heir, rival] = current.get(key) ?? [];
      if (heir !== undefined && rival === undefined && old.get(key)?.length === 1 && !before.has(heir.name))
        names.set(server.name, heir.name);
    }
  }
  return names;
}
