import { isIPv4, isIPv6 } from 'node:net';
import type { CacheServer } from './monitoring.ts';

/** The addresses at which a cache is polled: the service addresses of its service interface. */
export interface ServiceAddresses {
  /** Name of the first interface that has a service address; empty if none has. */
  readonly interfaceName: string;
  /** Canonical dotted form without mask, or the `fqdn` of a cache that follows DNS and has no address yet. */
  readonly ipv4: string | null;
  /** The address as written in Traffic Ops, without the mask. */
  readonly ipv6: string | null;
  /** A human-readable reason if there is no address. */
  readonly problem: string | null;
}

/**
 * Returns the service addresses of the first interface that has any. Addresses are read in order until both
 * an IPv4 and an IPv6 address are found; a later one of the same family replaces the earlier one. An invalid
 * address makes the whole interface unusable.
 */
export function findServiceAddresses(
  server: Pick<CacheServer, 'interfaces'> & Partial<CacheServer>,
): ServiceAddresses {
  const service = server.interfaces.find((each) => each.addresses.some((address) => address.serviceAddress));
  if (service === undefined) {
    // Polls by name fail like those over a broken path, so other monitors can overrule them.
    if (server.followsDns)
      return {
        interfaceName: server.interfaces[0]?.name ?? '',
        ipv4: server.fqdn ?? null,
        ipv6: null,
        problem: null,
      };
    return { interfaceName: '', ipv4: null, ipv6: null, problem: 'no interface has a service address' };
  }
  let ipv4: string | null = null;
  let ipv6: string | null = null;
  for (const { address, serviceAddress } of service.addresses) {
    if (!serviceAddress) continue;
    const bare = address.split('/', 1)[0] ?? '';
    if (isIPv4(bare)) ipv4 = bare;
    // A zone names an interface of the cache, which means nothing on the monitor.
    else if (isIPv6(bare) && !bare.includes('%')) ipv6 = bare;
    else {
      const problem = `service address "${address}" of interface ${service.name} is not an IP address`;
      return { interfaceName: service.name, ipv4: null, ipv6: null, problem };
    }
    if (ipv4 !== null && ipv6 !== null) break;
  }
  return { interfaceName: service.name, ipv4, ipv6, problem: null };
}
