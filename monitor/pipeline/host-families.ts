import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';
import type { Family } from '../../common/snapshot/polling-protocols.ts';

type Interfaces = NodeJS.Dict<readonly Pick<NetworkInterfaceInfo, 'address' | 'family' | 'internal'>[]>;

/** Returns no interfaces if the system refuses to list them, for example when too many files are open. */
function interfacesOfHost(): Interfaces {
  try {
    return networkInterfaces();
  } catch {
    return {};
  }
}

/** Returns the IP families in which this host has an address that is neither loopback nor link-local. */
export function familiesOfHost(interfaces: Interfaces = interfacesOfHost()): ReadonlySet<Family> {
  const reaching = Object.values(interfaces)
    .flatMap((addresses) => addresses ?? [])
    .filter(({ address, internal }) => !internal && !/^fe[89ab]/i.test(address));
  return new Set(reaching.map(({ family }) => (family === 'IPv4' ? 'ipv4' : 'ipv6')));
}
