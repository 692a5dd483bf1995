import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';
import { type Family, serviceAddressesOf } from '../../common/traffic-ops/service-addresses.ts';
import { POLLING_PROTOCOLS, type PollingProtocol } from '../config/polling-protocol.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';

type Interfaces = NodeJS.Dict<readonly Pick<NetworkInterfaceInfo, 'address' | 'family' | 'internal'>[]>;

/** Empty if the system refuses to list them: too many files are open, or this process may not ask. */
function interfacesOfHost(): Interfaces {
  try {
    return networkInterfaces();
  } catch {
    return {};
  }
}

/** The IP families in which this host can reach others, as far as its addresses tell. */
export function familiesOfHost(interfaces: Interfaces = interfacesOfHost()): ReadonlySet<Family> {
  const reaching = Object.values(interfaces)
    .flatMap((addresses) => addresses ?? [])
    .filter(({ address, internal }) => !internal && !/^fe[89ab]/i.test(address));
  return new Set(reaching.map(({ family }) => (family === 'IPv4' ? 'ipv4' : 'ipv6')));
}

/** The family that this host lacks; null: none, or nothing is known of its addresses. */
export function lackedFamily(host: ReadonlySet<Family>): Family | null {
  if (host.size !== 1) return null;
  return host.has('ipv4') ? 'ipv6' : 'ipv4';
}

/**
 * Warnings for people. If this host lacks a family, every cache fails over it, and routers give clients no
 * addresses of that family. Many Kubernetes clusters have IPv4 only, while clients of a CDN have both.
 */
export function lackedFamilies(
  subjects: readonly MonitoredCache[],
  protocol: PollingProtocol,
  host: ReadonlySet<Family>,
): readonly string[] {
  const lacks = lackedFamily(host);
  if (POLLING_PROTOCOLS[protocol].only !== null || lacks === null) return [];
  const has = lacks === 'ipv4' ? 'ipv6' : 'ipv4';
  const isConcerned = subjects.some(({ status, server, hasIpv4, hasIpv6 }) => {
    if (status !== 'REPORTED' || !(lacks === 'ipv4' ? hasIpv4 : hasIpv6)) return false;
    const address = serviceAddressesOf(server)[lacks];
    return address !== null && !LOOPBACK.has(address);
  });
  if (!isConcerned) return [];
  const name = lacks === 'ipv4' ? 'IPv4' : 'IPv6';
  return [
    `this host has no ${name} address, so no cache is available over ${name}, and routers give clients no ${name} addresses; set cache_polling_protocol (of a group: pollingProtocol) to ${has}forboth if caches serve both alike`,
  ];
}

/** Addresses of a simulated CDN. */
const LOOPBACK: ReadonlySet<string> = new Set(['::1', '127.0.0.1']);
