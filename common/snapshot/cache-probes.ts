import { POLLING_FORMATS } from '../traffic-ops/cache-probes.ts';
import { cacheUrl, healthTemplate } from './health-url.ts';
import type { CacheServer, Profile, ServiceUrl } from './monitoring.ts';
import { type Family, onlyFamily, POLLING_PROTOCOLS, type PollingProtocol } from './polling-protocols.ts';
import { findServiceAddresses, type ServiceAddresses } from './service-addresses.ts';

/** One way to poll a cache. If a cache has several probes, they alternate. */
export type Probe = { readonly family: Family; readonly service?: ServiceUrl } & (
  | { readonly kind: 'http'; readonly url: string; readonly own?: OwnPorts }
  /** Requests no payload: `health.polling.type` noop. */
  | { readonly kind: 'noop' }
);

/** Where a cache serves its clients. It is set if the payload comes from another port, and there is no service URL. */
export interface OwnPorts {
  readonly address: string;
  /** The ports for HTTP and HTTPS. */
  readonly ports: readonly number[];
  /** Those that the config names. The others are defaults, which the cache may not use. */
  readonly stated: readonly number[];
}

export const usesNetwork = ({ kind, service }: Probe): boolean => kind === 'http' || service !== undefined;

const FAMILIES: readonly Family[] = ['ipv4', 'ipv6'];

const HOST = /^\w[\w.-]{0,252}(?::\d{1,5})?$/;

/**
 * Returns the probes of a cache, or a human-readable reason why it cannot be polled.
 * @param profile undefined if the monitoring config has no such profile
 */
export function planProbes(
  server: CacheServer,
  profile: Profile | undefined,
  protocol: PollingProtocol,
): readonly Probe[] | string {
  if (profile === undefined)
    return `its profile "${server.profile}" is missing in the Traffic Ops monitoring config`;
  const addresses = findServiceAddresses(server);
  const families = familiesToPoll(addresses, protocol);
  if (families.length === 0) return addresses.problem ?? noFamily(protocol);
  const noop = profile.pollingType.toLowerCase() === 'noop';
  if (!noop && profile.pollingUrl === '') return `its profile "${profile.name}" has no health.polling.url`;
  const host = profile.service?.host?.replaceAll('${cache_name}', () => server.name);
  if (host !== undefined && !HOST.test(host))
    return `its health.service.host becomes ${JSON.stringify(host)}, which is not a host name`;
  const probes: Probe[] = [];
  for (const family of families) {
    const url = cacheUrl(
      healthTemplate(profile.pollingUrl),
      server,
      addresses,
      family,
      server.managementAddress,
    );
    if (!noop && !isHttpUrl(url)) return notHttp('health.polling.url', url);
    const own = noop || profile.service ? null : ownPorts(server, profile, `${addresses[family]}`, url);
    const probe: Probe = noop ? { kind: 'noop', family } : { kind: 'http', family, url, ...(own && { own }) };
    const service = profile.service && {
      ...profile.service,
      ...(host !== undefined && { host }),
      url: cacheUrl(profile.service.url, server, addresses, family),
    };
    if (service !== undefined && !isHttpUrl(service.url)) return notHttp('health.service.url', service.url);
    probes.push(service === undefined ? probe : { ...probe, service });
  }
  return probes;
}

/** Returns the ports that must be checked beside the payload at `url`, or null if the cache itself sends that. */
function ownPorts(server: CacheServer, profile: Profile, address: string, url: string): OwnPorts | null {
  const { protocol, port } = new URL(url);
  const ports = [...new Set([server.port || 80, server.httpsPort || 443])];
  if (ports.includes(Number(port || (protocol === 'https:' ? 443 : 80)))) return null;
  const stated = ports.filter((one) => one === server.port || one === server.httpsPort);
  // Without a port in the config, the URL of any other format names the cache's own.
  if (stated.length === 0 && profile.pollingFormat !== 'prometheus') return null;
  return ports.every((one) => one > 0 && one <= 65_535) ? { address, ports, stated } : null;
}

/** Returns a human-readable reason why every poll of a cache would fail, or null if it can be polled. */
export function pollingProblem(
  server: CacheServer,
  profile: Profile | undefined,
  protocol: PollingProtocol,
): string | null {
  // The families of a cache that follows DNS are unknown until it is looked up.
  const probes = planProbes(server, profile, server.followsDns ? 'both' : protocol);
  if (typeof probes === 'string') return probes;
  if (profile === undefined || POLLING_FORMATS.has(profile.pollingFormat)) return null;
  return `its profile "${profile.name}" has the unknown health.polling.format "${profile.pollingFormat}"`;
}

/** A family is polled only if it counts for availability (D20) and the cache has an address in it (D19). */
function familiesToPoll(addresses: ServiceAddresses, protocol: PollingProtocol): readonly Family[] {
  const only = onlyFamily(protocol, { hasIpv4: addresses.ipv4 !== null, hasIpv6: addresses.ipv6 !== null });
  return FAMILIES.filter((family) => addresses[family] !== null && (only ?? family) === family);
}

function noFamily(protocol: PollingProtocol): string {
  const { only } = POLLING_PROTOCOLS[protocol];
  if (only === null) return 'its service interface has no address';
  return `it has no ${only === 'ipv4' ? 'IPv4' : 'IPv6'} service address, and cache_polling_protocol is ${protocol}`;
}

const notHttp = (parameter: string, url: string): string =>
  `its ${parameter} becomes "${url}", which is not an HTTP URL`;

function isHttpUrl(url: string): boolean {
  const parsed = URL.parse(url);
  return parsed !== null && (parsed.protocol === 'http:' || parsed.protocol === 'https:');
}
