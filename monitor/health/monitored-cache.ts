import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import { movedFamilies } from '../../common/snapshot/cache-identity.ts';
import {
  type CacheServer,
  type CacheType,
  type MonitoringConfig,
  type NetworkInterface,
  type Profile,
  parseCacheType,
  parseServerStatus,
  type Threshold,
} from '../../common/snapshot/monitoring.ts';
import { type Family, onlyFamily, type PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import { findServiceAddresses } from '../../common/snapshot/service-addresses.ts';
import { type Protection, protectionOf } from './protection.ts';
import { isBandwidthStat, isComputedStat, isTextualStat } from './thresholds.ts';
import type { HealthRules } from './verdict.ts';

/** The settings of one cache, looked up in the monitoring config once per snapshot. */
export interface MonitoredCache extends HealthRules {
  readonly name: CacheName;
  readonly type: CacheType;
  readonly server: CacheServer;
  /** Thresholds on payload statistics, which only stat polls fetch. */
  readonly rawThresholds: readonly Threshold[];
  /** The number of polls that interface rates are averaged over. */
  readonly historyPolls: number;
  readonly deliveryServices: readonly DeliveryServiceId[];
  /** Set if the cache belongs to another group, so that polls may cross a long and lossy link. */
  readonly isFar?: true;
  /** Set for the format `none`. Its load and traffic of 0 are not measurements. */
  readonly hasNoPayload?: true;
  /** Absent if all protections are off. */
  readonly protection?: Protection;
}

/** Looks up the settings of `server`. A `historyPolls` of 0 means the profile's `history.count`. */
export function planMonitoredCache(
  server: CacheServer,
  config: MonitoringConfig,
  deliveryServices: readonly DeliveryServiceId[],
  historyPolls = 0,
): MonitoredCache {
  const profile = config.profiles.get(server.profile);
  const addresses = findServiceAddresses(server);
  const { computed, withoutBandwidth, raw } = profile === undefined ? NO_THRESHOLDS : thresholdsOf(profile);
  const monitoredInterfaces = monitoredInterfacesOf(server);
  const type = parseCacheType(server.type);
  const protection = profile && protectionOf(profile, config, type === 'EDGE');
  return {
    name: server.name,
    status: parseServerStatus(server.status),
    type,
    server,
    pollingUrl: profile?.pollingUrl ?? null,
    computedThresholds: monitoredInterfaces.length === 0 ? withoutBandwidth : computed,
    rawThresholds: raw,
    monitoredInterfaces,
    historyPolls: Math.max(1, historyPolls || Math.trunc(profile?.historyCount ?? 1)),
    hasIpv4: addresses.ipv4 !== null,
    hasIpv6: addresses.ipv6 !== null,
    deliveryServices,
    ...(profile?.service && { hasServiceUrl: true }),
    ...(profile?.pollingFormat === 'none' && { hasNoPayload: true }),
    ...(protection && { protection }),
  };
}

interface Thresholds {
  readonly computed: readonly Threshold[];
  /** The subset of `computed` that applies to a cache without monitored interfaces. */
  readonly withoutBandwidth: readonly Threshold[];
  readonly raw: readonly Threshold[];
}

const NO_THRESHOLDS: Thresholds = { computed: [], withoutBandwidth: [], raw: [] };

/** Thousands of caches share a profile, so they share these lists to save memory. */
const known = new WeakMap<Profile, Thresholds>();

function thresholdsOf(profile: Profile): Thresholds {
  let thresholds = known.get(profile);
  if (thresholds === undefined) {
    const computed = profile.thresholds.filter(({ stat }) => isComputedStat(stat));
    thresholds = {
      computed,
      withoutBandwidth: computed.filter(({ stat }) => !isBandwidthStat(stat)),
      raw: profile.thresholds.filter(({ stat }) => !isComputedStat(stat) && !isTextualStat(stat)),
    };
    known.set(profile, thresholds);
  }
  return thresholds;
}

function monitoredInterfacesOf({ interfaces }: CacheServer): readonly NetworkInterface[] {
  return interfaces.every(({ monitor }) => monitor)
    ? interfaces
    : interfaces.filter(({ monitor }) => monitor);
}

/**
 * Returns true if a cache is still the same machine, and thus has the same counters. One unchanged service
 * address is enough, because every cache gains an address when a CDN introduces IPv6.
 */
export function isSameMachine(before: MonitoredCache, now: MonitoredCache): boolean {
  if (before === now || hasSameFirstAddress(before, now)) return true;
  const known = bareAddresses(before);
  return known.length === 0 || bareAddresses(now).some((address) => known.includes(address));
}

/** A fast path for the usual case, which allocates nothing. */
function hasSameFirstAddress({ server: before }: MonitoredCache, { server: now }: MonitoredCache): boolean {
  const one = before.interfaces[0]?.addresses[0];
  const other = now.interfaces[0]?.addresses[0];
  return one?.serviceAddress === true && other?.serviceAddress === true && one.address === other.address;
}

/** Returns the service addresses without their masks. */
const bareAddresses = ({ server }: MonitoredCache): readonly string[] =>
  server.interfaces
    .flatMap(({ addresses }) => addresses)
    .filter(({ serviceAddress }) => serviceAddress)
    .map(({ address }) => address.split('/', 1)[0] ?? '');

export const isPolledOver = (cache: MonitoredCache, family: Family, protocol: PollingProtocol): boolean =>
  (family === 'ipv4' ? cache.hasIpv4 : cache.hasIpv6) && (onlyFamily(protocol, cache) ?? family) === family;

/** Returns the families that lack a result from a new address or port, once a cache has its next config. */
export function unprovenAfter(
  unproven: readonly Family[],
  before: MonitoredCache,
  now: MonitoredCache,
  protocol: PollingProtocol,
): readonly Family[] {
  const moved = movedFamilies(before.server, now.server);
  if (unproven.length + moved.length === 0) return unproven;
  const isAwaited = (family: Family): boolean =>
    now.status === 'REPORTED' && isPolledOver(now, family, protocol);
  return [...new Set([...unproven, ...moved])].filter(isAwaited);
}
