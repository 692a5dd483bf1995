import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import {
  type CacheServer,
  type CacheType,
  cacheTypeOf,
  type MonitoringConfig,
  type NetworkInterface,
  type Profile,
  type ServerStatus,
  statusOf,
  type Threshold,
} from '../../common/traffic-ops/monitoring.ts';
import { serviceAddressesOf } from '../../common/traffic-ops/service-addresses.ts';
import { isBandwidthStat, isComputedStat, isTextualStat } from './computed-stats.ts';

/** All that a verdict on one cache needs from the monitoring config, looked up once per applied config. */
export interface MonitoredCache {
  readonly name: CacheName;
  readonly status: ServerStatus;
  readonly type: CacheType;
  readonly server: CacheServer;
  /** null: the profile is missing in the monitoring config. */
  readonly pollingUrl: string | null;
  /** Thresholds on figures that every poll has. */
  readonly computedThresholds: readonly Threshold[];
  /** Thresholds on statistics of the payload, which only stat polls bring. */
  readonly rawThresholds: readonly Threshold[];
  readonly monitoredInterfaces: readonly NetworkInterface[];
  /** Over how many polls the rates of the interfaces are means. */
  readonly historyPolls: number;
  readonly hasIpv4: boolean;
  readonly hasIpv6: boolean;
  readonly deliveryServices: readonly DeliveryServiceId[];
}

/**
 * What the health protocol has to know of `server` under `config`.
 *
 * @param historyPolls 0: `history.count` of the profile
 */
export function monitoredCacheOf(
  server: CacheServer,
  config: MonitoringConfig,
  deliveryServices: readonly DeliveryServiceId[],
  historyPolls = 0,
): MonitoredCache {
  const profile = config.profiles.get(server.profile);
  const addresses = serviceAddressesOf(server);
  const { computed, unmeasured, raw } = profile === undefined ? NO_THRESHOLDS : thresholdsOf(profile);
  const monitoredInterfaces = monitoredOf(server);
  return {
    name: server.name,
    status: statusOf(server.status),
    type: cacheTypeOf(server.type),
    server,
    pollingUrl: profile?.pollingUrl ?? null,
    computedThresholds: monitoredInterfaces.length === 0 ? unmeasured : computed,
    rawThresholds: raw,
    monitoredInterfaces,
    historyPolls: Math.max(1, historyPolls || Math.trunc(profile?.historyCount ?? 1)),
    hasIpv4: addresses.ipv4 !== null,
    hasIpv6: addresses.ipv6 !== null,
    deliveryServices,
  };
}

interface Thresholds {
  readonly computed: readonly Threshold[];
  /** Those of `computed` that apply to a cache without monitored interfaces. */
  readonly unmeasured: readonly Threshold[];
  readonly raw: readonly Threshold[];
}

const NO_THRESHOLDS: Thresholds = { computed: [], unmeasured: [], raw: [] };

/** Thousands of caches share a profile, so they share these lists, to save memory. */
const known = new WeakMap<Profile, Thresholds>();

function thresholdsOf(profile: Profile): Thresholds {
  let thresholds = known.get(profile);
  if (thresholds === undefined) {
    const computed = profile.thresholds.filter(({ stat }) => isComputedStat(stat));
    thresholds = {
      computed,
      unmeasured: computed.filter(({ stat }) => !isBandwidthStat(stat)),
      raw: profile.thresholds.filter(({ stat }) => !isComputedStat(stat) && !isTextualStat(stat)),
    };
    known.set(profile, thresholds);
  }
  return thresholds;
}

function monitoredOf({ interfaces }: CacheServer): readonly NetworkInterface[] {
  return interfaces.every(({ monitor }) => monitor)
    ? interfaces
    : interfaces.filter(({ monitor }) => monitor);
}

/**
 * Whether a cache is still the same machine, judged by its service addresses: another machine has other
 * counters. One address that stays is enough, because all caches get a new one when a CDN introduces IPv6.
 */
export function isSameMachine(before: MonitoredCache, now: MonitoredCache): boolean {
  if (before === now || hasSameFirstAddress(before, now)) return true;
  const known = bareAddresses(before);
  return known.length === 0 || bareAddresses(now).some((address) => known.includes(address));
}

/** The usual case, which needs no lists. */
function hasSameFirstAddress({ server: before }: MonitoredCache, { server: now }: MonitoredCache): boolean {
  const one = before.interfaces[0]?.addresses[0];
  const other = now.interfaces[0]?.addresses[0];
  return one?.serviceAddress === true && other?.serviceAddress === true && one.address === other.address;
}

/** Service addresses without their masks. */
const bareAddresses = ({ server }: MonitoredCache): readonly string[] =>
  server.interfaces
    .flatMap(({ addresses }) => addresses)
    .filter(({ serviceAddress }) => serviceAddress)
    .map(({ address }) => address.split('/', 1)[0] ?? '');
