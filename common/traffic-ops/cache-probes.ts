import type { CacheServer, Profile } from './monitoring.ts';

/** One way to poll a cache. If a cache has several probes, they alternate. */
export type Probe =
  | { readonly kind: 'http'; readonly family: Family; readonly url: string }
  /** Sends no request: `health.polling.type` noop. */
  | { readonly kind: 'noop'; readonly family: Family };

const FAMILIES: readonly Family[] = ['ipv4', 'ipv6'];

/** The supported values of `health.polling.format`. Empty means `astats`. */
export const POLLING_FORMATS: ReadonlySet<string> = new Set([
  '',
  'astats',
  'astats-dsnames',
  'stats_over_http',
  'vstats',
  'noop',
]);

/**
 * Returns the probes of a cache, or a human-readable reason why it cannot be polled.
 * @param profile undefined if the monitoring config has no such profile
 */
export function probesOf(
  server: CacheServer,
  profile: Profile | undefined,
  protocol: PollingProtocol,
): readonly Probe[] | string {
  if (profile === undefined)
    return `its profile "${server.profile}" is missing in the Traffic Ops monitoring config`;
  const addresses = serviceAddressesOf(server);
  const families = familiesToPoll(addresses, protocol);
  if (families.length === 0) return addresses.problem ?? noFamily(protocol);
  const noop = profile.pollingType.toLowerCase() === 'noop';
  if (!noop && profile.pollingUrl === '') return `its profile "${profile.name}" has no health.polling.url`;
  const probes: Probe[] = [];
  for (const family of families) {
    const url = healthUrl(profile.pollingUrl, server, addresses, family);
    if (noop || url === null) probes.push({ kind: 'noop', family });
    else if (isHttpUrl(url)) probes.push({ kind: 'http', family, url });
    else return `its health.polling.url becomes "${url}", which is not an HTTP URL`;
  }
  return probes;
}

/** Returns a human-readable reason why every poll of a cache would fail, or null if it can be polled. */
export function pollingProblem(
  server: CacheServer,
  profile: Profile | undefined,
  protocol: PollingProtocol,
): string | null {
  const probes = probesOf(server, profile, protocol);
  if (typeof probes === 'string') return probes;
  if (profile === undefined || POLLING_FORMATS.has(profile.pollingFormat)) return null;
  return `its profile "${profile.name}" has the unknown health.polling.format "${profile.pollingFormat}"`;
}

/** A family is polled only if it counts for availability (D20) and the cache has an address in it (D19). */
function familiesToPoll(addresses: ServiceAddresses, protocol: PollingProtocol): readonly Family[] {
  const { only } = POLLING_PROTOCOLS[protocol];
  return FAMILIES.filter((family) => addresses[family] !== null && (only ?? family) === family);
}

function noFamily(protocol: PollingProtocol): string {
  const { only } = POLLING_PROTOCOLS[protocol];
  if (only === null) return 'its service interface has no address';
  return `it has no ${only === 'ipv4' ? 'IPv4' : 'IPv6'} service address, and cache_polling_protocol is ${protocol}`;
}

function isHttpUrl(url: string): boolean {
  const parsed = URL.parse(url);
  return parsed !== null && (parsed.protocol === 'http:' || parsed.protocol === 'https:');
}

/**
 * The IP families used for polling. `both` alternates between the families that a cache has. `ipv4forboth`
 * polls over IPv4 only and applies the result to IPv6 too.
 */
export type PollingProtocol = 'both' | 'ipv4only' | 'ipv6only' | 'ipv4forboth' | 'ipv6forboth';

interface Rule {
  /** The only family that is polled, or null for all that a cache has. */
  readonly only: Family | null;
  /** True if the result for one family also applies to the other. */
  readonly appliesToBoth: boolean;
}

/** The first three are the Go monitor's; the last two are additions (D144). */
export const POLLING_PROTOCOLS: Readonly<Record<PollingProtocol, Rule>> = {
  both: { only: null, appliesToBoth: false },
  ipv4only: { only: 'ipv4', appliesToBoth: false },
  ipv6only: { only: 'ipv6', appliesToBoth: false },
  ipv4forboth: { only: 'ipv4', appliesToBoth: true },
  ipv6forboth: { only: 'ipv6', appliesToBoth: true },
};

const placeholders = /\$\{hostname\}|\$\{interface_name\}|application=(?:plugin\.remap|system)?/g;
const authority = /^(https?):\/\/(\[[^\]]*\]|[^/?#:]*)(:\d*)?([/?#].*)?$/i;

/**
 * Builds the health poll URL from the profile's `health.polling.url`, or returns null if the cache has no
 * address in that family. `${hostname}` becomes the service address. `application=` becomes
 * `application=system`, which selects the system statistics; it is not added twice (D22). The server's port
 * is added if the URL has none.
 */
export function healthUrl(
  template: string,
  server: CacheServer,
  addresses: ServiceAddresses,
  family: Family,
): string | null {
  const address = addresses[family];
  if (address === null) return null;
  const host = family === 'ipv4' ? address : `[${address}]`;
  const url = template.replace(placeholders, (placeholder) => {
    if (placeholder === '${hostname}') return host;
    if (placeholder === '${interface_name}') return addresses.interfaceName;
    return 'application=system';
  });
  return withPort(url, server);
}

function withPort(url: string, server: CacheServer): string {
  const parts = authority.exec(url);
  if (parts === null) return url;
  const [, scheme = '', host = '', port, rest = ''] = parts;
  const configured = scheme.toLowerCase() === 'https' ? server.httpsPort : server.port;
  if (port !== undefined || configured === 0) return url;
  return `${scheme}://${host}:${configured}${rest}`;
}

export type Family = 'ipv4' | 'ipv6';

/** The addresses at which a cache is polled: the service addresses of its service interface. */
export interface ServiceAddresses {
  /** Name of the first interface that has a service address; empty if none has. */
  readonly interfaceName: string;
  /** Canonical dotted form without mask. */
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
export function serviceAddressesOf(server: Pick<CacheServer, 'interfaces'>): ServiceAddresses {
  const service = server.interfaces.find((each) => each.addresses.some((address) => address.serviceAddress));
  if (service === undefined) {
    return { interfaceName: '', ipv4: null, ipv6: null, problem: 'no interface has a service address' };
  }
  let ipv4: string | null = null;
  let ipv6: string | null = null;
  for (const { address, serviceAddress } of service.addresses) {
    if (!serviceAddress) continue;
    const bare = address.split('/', 1)[0] ?? '';
    if (isIpv4(bare)) ipv4 = bare;
    else if (isIpv6(bare)) ipv6 = bare;
    else {
      const problem = `service address "${address}" of interface ${service.name} is not an IP address`;
      return { interfaceName: service.name, ipv4: null, ipv6: null, problem };
    }
    if (ipv4 !== null && ipv6 !== null) break;
  }
  return { interfaceName: service.name, ipv4, ipv6, problem: null };
}

const octet = /^(?:0|[1-9]\d{0,2})$/;

function isIpv4(text: string): boolean {
  const parts = text.split('.');
  return parts.length === 4 && parts.every((part) => octet.test(part) && Number(part) <= 255);
}

/** RFC 4291 text forms, without zones. */
function isIpv6(text: string): boolean {
  const halves = text.split('::');
  if (halves.length > 2 || !text.includes(':')) return false;
  const groups = halves.flatMap((half) => (half === '' ? [] : half.split(':')));
  const last = groups.at(-1);
  const embedded = last !== undefined && isIpv4(last) && text.endsWith(last);
  const plain = embedded ? groups.slice(0, -1) : groups;
  if (!plain.every((group) => /^[0-9a-f]{1,4}$/i.test(group))) return false;
  const count = plain.length + (embedded ? 2 : 0);
  return halves.length === 2 ? count <= 7 : count === 8;
}
