import { isDeepStrictEqual } from 'node:util';
import type { CacheName } from '../../common/ids.ts';
import { type Probe, planProbes } from '../../common/snapshot/cache-probes.ts';
import {
  type CacheServer,
  type MonitoringConfig,
  type PollHeader,
  type Profile,
  parseServerStatus,
  type ServerStatus,
} from '../../common/snapshot/monitoring.ts';
import { headersKey } from '../../common/snapshot/poll-headers.ts';
import type { PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import type { Warning } from '../../common/snapshot/warning.ts';
import { POLLING_FORMATS } from '../../common/traffic-ops/cache-probes.ts';

export type { Probe } from '../../common/snapshot/cache-probes.ts';

/** One cache, and how to poll it. */
export interface PollTarget {
  readonly cache: CacheName;
  /** The `Host` header. If empty, the URL's host is used. */
  readonly fqdn: string;
  /** The `Authorization` header, if the polling URL has credentials. Never log it. */
  readonly authorization?: string | undefined;
  /** The profile's headers for the polling URL, if it has any. */
  readonly headers?: readonly PollHeader[] | undefined;
  /** Payload format, named as in the profile. */
  readonly format: string;
  /** Covers the whole poll, from connecting to the last byte. */
  readonly timeoutMs: number;
  /** As in `MonitoredCache`. */
  readonly isFar?: true;
  readonly probes: readonly Probe[];
}

export interface TargetPlan {
  readonly targets: readonly PollTarget[];
  /** Caches that should be polled but cannot be, each with the reason. */
  readonly unpollable: ReadonlyMap<CacheName, string>;
  /** Config problems that do not stop the polls. */
  readonly warnings: readonly Warning[];
}

const DEFAULT_TIMEOUT_MS = 2000;
const MAX_TIMEOUT_MS = 600_000;

/** The poll of a far cache ends after this many timeouts at the latest. */
export const MAX_FAR_TIMEOUTS = 5;

/**
 * Plans which caches to poll under `config`, and how.
 * @param statuses plans only caches with these statuses; defaults to the statuses that are polled
 */
export function planTargets(
  config: MonitoringConfig,
  protocol: PollingProtocol,
  statuses: readonly ServerStatus[] = ['REPORTED', 'ADMIN_DOWN'],
): TargetPlan {
  const targets: PollTarget[] = [];
  const unpollable = new Map<CacheName, string>();
  for (const server of config.caches.values()) {
    if (!statuses.includes(parseServerStatus(server.status))) continue;
    const target = planTarget(server, config, protocol);
    if (typeof target === 'string') unpollable.set(server.name, target);
    else targets.push(target);
  }
  return { targets, unpollable, warnings: [...config.profiles.values()].flatMap(profileWarnings) };
}

/** Returns the target for one cache, or the reason why it cannot be polled. */
export function planTarget(
  server: CacheServer,
  { profiles }: MonitoringConfig,
  protocol: PollingProtocol,
): PollTarget | string {
  const profile = profiles.get(server.profile);
  const probes = planProbes(server, profile, protocol);
  if (typeof probes === 'string' || profile === undefined) return `cannot be polled: ${probes}`;
  return targetOf(server, profile, probes);
}

/** Returns true if two targets are equal. The cache then keeps its connection and its slot. */
export const sameTarget = (a: PollTarget, b: PollTarget): boolean =>
  a === b ||
  (a.cache === b.cache &&
    a.fqdn === b.fqdn &&
    a.authorization === b.authorization &&
    headersKey(a.headers) === headersKey(b.headers) &&
    a.format === b.format &&
    a.timeoutMs === b.timeoutMs &&
    a.isFar === b.isFar &&
    a.probes.length === b.probes.length &&
    a.probes.every((probe, index) => sameProbe(probe, b.probes[index])));

const sameProbe = (a: Probe, b: Probe | undefined): boolean =>
  a.kind === b?.kind &&
  a.family === b.family &&
  a.service?.url === b.service?.url &&
  a.service?.host === b.service?.host &&
  a.service?.authorization === b.service?.authorization &&
  headersKey(a.service?.headers) === headersKey(b.service?.headers) &&
  a.service?.statuses?.join() === b.service?.statuses?.join() &&
  a.service?.body === b.service?.body &&
  (a.kind === 'noop' || (b.kind === 'http' && a.url === b.url && isDeepStrictEqual(a.own, b.own)));

const targetOf = (server: CacheServer, profile: Profile, probes: readonly Probe[]): PollTarget => ({
  cache: server.name,
  fqdn: server.fqdn,
  ...(profile.pollingAuthorization === undefined ? {} : { authorization: profile.pollingAuthorization }),
  ...(profile.pollingHeaders && { headers: profile.pollingHeaders }),
  format: profile.pollingFormat,
  timeoutMs: timeoutOf(profile),
  // A copy saves memory: V8 reserves room for more elements in an array that grew.
  probes: [...probes],
});

/** A negative or huge timeout would fail every poll immediately, so the default or the maximum is used. */
export function timeoutOf({ connectionTimeoutMs }: Profile): number {
  const whole = Math.trunc(connectionTimeoutMs);
  return whole > 0 ? Math.min(whole, MAX_TIMEOUT_MS) : DEFAULT_TIMEOUT_MS;
}

function profileWarnings(profile: Profile): Warning[] {
  const warnings: Warning[] = [];
  if (!['', 'http', 'noop'].includes(profile.pollingType.toLowerCase()))
    warnings.push(unknownTypeWarning(profile));
  if (!POLLING_FORMATS.has(profile.pollingFormat)) warnings.push(unknownFormatWarning(profile));
  const used = timeoutOf(profile);
  const given = profile.connectionTimeoutMs;
  if (given !== 0 && Math.trunc(given) !== used) {
    warnings.push({
      profile: profile.name,
      text: ` has a health.connection.timeout of ${given} ms: ${used} ms is used; correct the parameter in Traffic Ops`,
    });
  }
  return warnings;
}

const unknownFormatWarning = ({ name, pollingFormat }: Profile): Warning => ({
  profile: name,
  text: ` has the unknown health.polling.format "${pollingFormat}": its caches are unavailable; set it in Traffic Ops to one of ${[...POLLING_FORMATS].filter(Boolean).join(', ')}`,
});

const unknownTypeWarning = ({ name, pollingType }: Profile): Warning => ({
  profile: name,
  text: ` has the unknown health.polling.type "${pollingType}": its caches are polled by http; correct the parameter in Traffic Ops`,
});

/** Returns the same target with the URLs for stat polls. */
export const statTarget = (target: PollTarget): PollTarget => ({
  ...target,
  probes: target.probes.map((probe) =>
    probe.kind === 'http' ? { ...probe, url: statUrl(probe.url) } : probe,
  ),
});

/** Turns the URL for health polls into the URL for stat polls, which requests all statistics. */
export const statUrl = (url: string): string => url.replaceAll('application=system', 'application=');
