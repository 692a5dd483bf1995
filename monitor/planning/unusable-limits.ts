/** Finds thresholds and limits that can never apply, given the type, format and timeout of their polls. */
import type { DeliveryServiceId } from '../../common/ids.ts';
import { counted } from '../../common/message-text.ts';
import type { MonitoringConfig, Profile, Threshold } from '../../common/snapshot/monitoring.ts';
import { isTimeStat } from '../../common/snapshot/parameters.ts';
import { inProfile, type Warning } from '../../common/snapshot/warning.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { hasFixedValues } from '../parse/formats.ts';
import { timeoutOf } from '../poll/poll-targets.ts';

/** Returns a warning for each finding. */
export function unusableLimitWarnings(
  config: MonitoringConfig,
  caches: readonly MonitoredCache[],
): readonly Warning[] {
  const byProfile = Map.groupBy(caches, ({ server }) => server.profile);
  const ofProfiles = [...config.profiles.values()].flatMap((profile) =>
    [
      typeProblem(profile),
      ...profile.thresholds.map((threshold) => thresholdProblem(threshold, profile)),
      interfaceProblem(profile, byProfile.get(profile.name) ?? []),
    ].flatMap((problem) => (problem === null ? [] : inProfile(profile.name, problem))),
  );
  return [...ofProfiles, ...deliveryServiceWarnings(config, caches)];
}

const isNoop = ({ pollingType }: Profile): boolean => pollingType.toLowerCase() === 'noop';

const typeProblem = (profile: Profile): string | null =>
  isNoop(profile) && !hasFixedValues(profile.pollingFormat)
    ? `health.polling.type noop requests no payload, but the format ${profile.pollingFormat || 'astats'} needs one, so every poll fails; remove the type, or use the format noop`
    : null;

const unmeasured = (limit: string, { pollingFormat }: Profile): string =>
  `${limit} cannot work: the format ${pollingFormat} measures nothing; remove the limit, or poll a payload in another format`;

function thresholdProblem({ stat, comparator, value }: Threshold, profile: Profile): string | null {
  const name = `health.threshold.${stat}`;
  if (!isTimeStat(stat)) return hasFixedValues(profile.pollingFormat) ? unmeasured(name, profile) : null;
  if (stat === 'serviceTime' && profile.service === undefined)
    return `${name} has no effect without health.service.url`;
  if (stat === 'queryTime' && isNoop(profile))
    return `${name} has no effect: it times only health.polling.url, which is not requested; use health.threshold.serviceTime to limit health.service.url`;
  const timeoutMs = timeoutOf(profile);
  return comparator.startsWith('<') && Number.isFinite(value) && value > timeoutMs
    ? `${name} of ${value} ms has no effect: a poll already fails after ${timeoutMs} ms; lower it, or raise health.connection.timeout`
    : null;
}

function interfaceProblem(profile: Profile, caches: readonly MonitoredCache[]): string | null {
  if (!hasFixedValues(profile.pollingFormat)) return null;
  const limited = caches
    .filter(({ monitoredInterfaces }) => monitoredInterfaces.some(({ maxBandwidth }) => maxBandwidth))
    .map(({ name }) => name);
  return limited.length === 0 ? null : unmeasured(`maxBandwidth of ${counted(limited)}`, profile);
}

const WITHOUT_DELIVERY_SERVICES: readonly string[] = ['vstats', 'prometheus', 'noop', 'none'];

function deliveryServiceWarnings(
  { profiles, deliveryServices }: MonitoringConfig,
  caches: readonly MonitoredCache[],
): readonly string[] {
  const { blind = [], counting = [] } = Object.groupBy(caches, ({ server }) =>
    WITHOUT_DELIVERY_SERVICES.includes(profiles.get(server.profile)?.pollingFormat ?? '')
      ? 'blind'
      : 'counting',
  );
  const limited = [...deliveryServices.values()]
    .filter(({ totalTpsThreshold, totalKbpsThreshold }) => totalTpsThreshold > 0 || totalKbpsThreshold > 0)
    .map(({ xmlId }) => xmlId);
  if (blind.length === 0 || limited.length === 0) return [];
  const [ofBlind, ofCounting] = [servicesOf(blind), servicesOf(counting)];
  const names = limited.filter((name) => ofBlind.has(name) && !ofCounting.has(name));
  if (names.length === 0) return [];
  return [
    `globalMaxTps and globalMaxMbps of ${counted(names, 'delivery service')} have no effect: the formats of their caches do not count traffic by delivery service; limit the caches instead`,
  ];
}

function servicesOf(caches: readonly MonitoredCache[]): ReadonlySet<DeliveryServiceId> {
  const services = new Set<DeliveryServiceId>();
  // Many caches share one list.
  for (const list of new Set(caches.map(({ deliveryServices }) => deliveryServices)))
    for (const name of list) services.add(name);
  return services;
}
