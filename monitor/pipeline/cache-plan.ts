import type { CacheName } from '../../common/ids.ts';
import { counted } from '../../common/message-text.ts';
import type { CrConfigServices } from '../../common/snapshot/cr-config-services.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { inProfile, type Warning } from '../../common/snapshot/warning.ts';
import type { MonitorSettings } from '../config/settings.ts';
import { deliveryServicesByCache } from '../health/assigned-caches.ts';
import type { HealthConfig } from '../health/cache-states.ts';
import { whyErrorsAreUncounted } from '../health/error-window.ts';
import { type MonitoredCache, planMonitoredCache } from '../health/monitored-cache.ts';
import { protectionWarnings } from '../health/protection.ts';
import { isBandwidthStat, isComputedStat, isTextualStat, violation } from '../health/thresholds.ts';
import { hasFixedValues } from '../parse/formats.ts';
import { type PollTarget, planTargets } from '../poll/poll-targets.ts';
import type { PollingParameters } from '../poll/polling-parameters.ts';

type PollingSettings = Pick<MonitorSettings, 'cachePollingProtocol' | 'statPolling'> &
  Partial<Pick<MonitorSettings, 'bandwidthHistoryPolls'>>;

/** The part of a plan that is about caches. */
export interface CachePlan {
  readonly health: HealthConfig;
  readonly monitoring: Snapshot['monitoring'];
  /** Null unless `needsCrConfigServices` is true. */
  readonly crConfigServices: CrConfigServices | null;
  readonly parameters: PollingParameters;
  readonly settings: MonitorSettings;
}

/** The poll targets of a plan, divided between this monitor and others. In legacy mode all are its own. */
export interface PollShares {
  readonly own: readonly PollTarget[];
  readonly others: readonly PollTarget[];
}

export interface HealthPlan {
  readonly health: HealthConfig;
  readonly targets: readonly PollTarget[];
  /** Settings in Traffic Ops that cannot work as they are written. */
  readonly warnings: readonly Warning[];
}

/** Returns the caches of a snapshot, with their thresholds and polls. */
export function planHealth(
  { monitoring }: Snapshot,
  { cachePollingProtocol: protocol, statPolling, bandwidthHistoryPolls }: PollingSettings,
  crConfigServices: CrConfigServices | null = null,
): HealthPlan {
  const plan = planTargets(monitoring, protocol);
  const deliveryServices = deliveryServicesByCache(monitoring, crConfigServices);
  const monitoredCaches = Array.from(monitoring.caches.values(), (server) =>
    planMonitoredCache(server, monitoring, deliveryServices.get(server.name) ?? [], bandwidthHistoryPolls),
  );
  return {
    targets: plan.targets,
    health: {
      monitoredCaches,
      deliveryServices: [...monitoring.deliveryServices.keys()],
      protocol,
      gatedBy: statPolling ? 'stat' : 'health',
      unpollable: plan.unpollable,
      polledElsewhere: new Set(),
    },
    warnings: [
      ...unpollableWarnings(plan.unpollable),
      ...plan.warnings,
      ...uncheckedThresholds(monitoring, statPolling),
      ...limitWarnings(monitoring, statPolling),
      ...protectionWarnings(monitoring),
      ...uncountedErrors(monitoring, monitoredCaches, statPolling),
      ...unmeasuredWarnings(unmeasuredCaches(monitoring, monitoredCaches)),
    ],
  };
}

function uncheckedThresholds({ profiles }: Snapshot['monitoring'], statPolling: boolean): Warning[] {
  const warnings: Warning[] = [];
  for (const { name, thresholds } of profiles.values()) {
    for (const threshold of thresholds) {
      const { stat } = threshold;
      if (isComputedStat(stat) && stat.startsWith('system.')) {
        const effect = violation(threshold, 0) === null ? 'has no effect' : 'takes every cache down';
        warnings.push(
          inProfile(
            name,
            `health.threshold.${stat} ${effect}: this statistic is always 0; remove the parameter`,
          ),
        );
      }
      if (isComputedStat(stat) || (statPolling && !isTextualStat(stat))) continue;
      const why = isTextualStat(stat)
        ? 'this statistic is not a number'
        : 'it is a statistic of the payload, and stat_polling is false';
      warnings.push(inProfile(name, `health.threshold.${stat} is not checked: ${why}`));
    }
  }
  return warnings;
}

function limitWarnings({ caches, deliveryServices }: Snapshot['monitoring'], statPolling: boolean): string[] {
  const unmonitored = [...caches.values()]
    .filter(({ interfaces }) => interfaces.some(({ monitor, maxBandwidth }) => !monitor && maxBandwidth))
    .map(({ name }) => name);
  const limited = [...deliveryServices.values()]
    .filter(({ totalTpsThreshold, totalKbpsThreshold }) => totalTpsThreshold > 0 || totalKbpsThreshold > 0)
    .map(({ xmlId }) => xmlId);
  const warnings: string[] = [];
  if (unmonitored.length > 0)
    warnings.push(
      `maxBandwidth has no effect on an unmonitored interface of ${counted(unmonitored)}; tick "Monitor this interface" in Traffic Portal`,
    );
  if (limited.length > 0 && !statPolling)
    warnings.push(
      `globalMaxTps and globalMaxMbps of ${counted(limited, 'delivery service')} have no effect: stat_polling is false`,
    );
  return warnings;
}

function uncountedErrors(
  { profiles }: Snapshot['monitoring'],
  monitoredCaches: readonly MonitoredCache[],
  statPolling: boolean,
): readonly Warning[] {
  const limited = monitoredCaches.filter(({ protection }) => (protection?.maxErrorPercent ?? 0) > 0);
  return [...new Set(limited.map(({ server }) => server.profile))].flatMap((name) => {
    const why = whyErrorsAreUncounted(profiles.get(name)?.pollingFormat ?? '', statPolling);
    return why === null ? [] : [inProfile(name, `health.errors.max.percent is not checked: ${why}`)];
  });
}

/** Returns the caches that have a bandwidth threshold but no monitored interface. */
function unmeasuredCaches(
  { profiles }: Snapshot['monitoring'],
  monitoredCaches: readonly MonitoredCache[],
): readonly CacheName[] {
  const limited = new Set(
    [...profiles.values()]
      .filter(({ pollingFormat }) => !hasFixedValues(pollingFormat))
      .filter(({ thresholds }) => thresholds.some(({ stat }) => isBandwidthStat(stat)))
      .map(({ name }) => name),
  );
  return monitoredCaches
    .filter(({ status, monitoredInterfaces }) => status === 'REPORTED' && monitoredInterfaces.length === 0)
    .filter(({ server }) => limited.has(server.profile))
    .map(({ name }) => name);
}

/** The maximum number of warnings about caches that cannot be polled. */
const MAX_REASONS = 20;

/** Returns one warning per reason, because a faulty profile may affect thousands of caches. */
function unpollableWarnings(unpollable: ReadonlyMap<CacheName, string>): readonly string[] {
  const byReason = new Map<string, CacheName[]>();
  for (const [cache, reason] of unpollable) {
    byReason.getOrInsertComputed(reason, () => []).push(cache);
  }
  const groups = [...byReason];
  const warnings = groups.slice(0, MAX_REASONS).map(([reason, [first, ...others]]) => {
    const same = others.length === 0 ? '' : `; the same applies to ${counted(others)}`;
    return `cache ${first} ${reason}; it is unavailable until that is corrected${same}`;
  });
  const rest = groups.slice(MAX_REASONS).flatMap(([, caches]) => caches);
  if (rest.length > 0)
    warnings.push(`${counted(rest)} cannot be polled either; the status of each gives the reason`);
  return warnings;
}

const unmeasuredWarnings = (names: readonly CacheName[]): readonly string[] =>
  names.length === 0
    ? []
    : [
        `thresholds on bandwidth are not checked for ${counted(names)} without a monitored interface; tick "Monitor this interface" in Traffic Portal`,
      ];

/** Returns the IP family in which this host cannot send, or null if it can in both. */
export function missingFamily(host: ReadonlySet<Family>): Family | null {
  if (host.size !== 1) return null;
  return host.has('ipv4') ? 'ipv6' : 'ipv4';
}

/** Warns if this host cannot send in an IP family of the caches. Many Kubernetes clusters have only IPv4. */
export function missingFamilyWarnings(
  {
    cachePollingProtocol,
    statesPollingProtocol,
  }: Pick<MonitorSettings, 'cachePollingProtocol' | 'statesPollingProtocol'>,
  host: ReadonlySet<Family>,
): readonly string[] {
  const lacks = missingFamily(host);
  if (lacks === null || (statesPollingProtocol && cachePollingProtocol !== 'both')) return [];
  const [name, other] = lacks === 'ipv4' ? ['IPv4', 'IPv6'] : ['IPv6', 'IPv4'];
  const effect = statesPollingProtocol
    ? `no cache is available over ${name}, and routers give clients no ${name} addresses; remove cache_polling_protocol, so that the ${other} result counts for both`
    : `its ${other} result counts for both families, and it cannot see a cache fail over ${name} alone; give the host ${name}, or set cache_polling_protocol to ${other.toLowerCase()}forboth to end this warning`;
  return [`this host has no ${name} address or route to the caches, so ${effect}`];
}
