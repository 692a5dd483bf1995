import type { CacheName } from '../../common/ids.ts';
import type { Snapshot } from '../../common/traffic-ops/monitoring.ts';
import { finish, mapped, type Work } from '../../common/work.ts';
import type { MonitorSettings } from '../config/settings.ts';
import {
  deliveryServicesInSteps,
  needsSnapshot,
  snapshotAssignmentsInSteps,
} from '../health/assigned-caches.ts';
import type { HealthConfig } from '../health/cache-states.ts';
import { isBandwidthStat, isComputedStat, isTextualStat } from '../health/computed-stats.ts';
import { type MonitoredCache, monitoredCacheOf } from '../health/monitored-cache.ts';
import { planTargetsInSteps } from '../poll/poll-targets.ts';
import { unmeasuredWarnings, unpollableWarnings } from './cache-warnings.ts';

type PollingSettings = Pick<MonitorSettings, 'cachePollingProtocol' | 'statPolling'> &
  Partial<Pick<MonitorSettings, 'bandwidthHistoryPolls'>>;

export interface AppliedConfig {
  readonly health: HealthConfig;
  /** The parsed CDN snapshot, where a delivery service has to be looked up in it; null: there is none. */
  readonly document: unknown;
  /** For people: what in the snapshot cannot work as it is written. */
  readonly warnings: readonly string[];
}

/** Everything that health derives from one snapshot. Pure: the same snapshot gives the same plan. */
export function healthConfigOf({ monitoring, crConfig }: Snapshot, settings: PollingSettings): AppliedConfig {
  const document: unknown = needsSnapshot(monitoring)
    ? JSON.parse(crConfig.document.unpack().toString())
    : null;
  return finish(healthConfigInSteps(monitoring, document, settings));
}

/** @param document the parsed CDN snapshot, if `needsSnapshot`; otherwise null */
export function* healthConfigInSteps(
  monitoring: Snapshot['monitoring'],
  document: unknown,
  { cachePollingProtocol: protocol, statPolling, bandwidthHistoryPolls }: PollingSettings,
): Work<AppliedConfig> {
  const plan = yield* planTargetsInSteps(monitoring, protocol);
  const deliveryServices = yield* deliveryServicesInSteps(
    monitoring,
    yield* snapshotAssignmentsInSteps(document),
  );
  const subjects = yield* mapped(monitoring.caches.values(), (server) =>
    monitoredCacheOf(server, monitoring, deliveryServices.get(server.name) ?? [], bandwidthHistoryPolls),
  );
  return {
    document,
    health: {
      subjects,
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
      ...unmeasuredWarnings(unmeasuredCaches(monitoring, subjects)),
    ],
  };
}

function uncheckedThresholds({ profiles }: Snapshot['monitoring'], statPolling: boolean): string[] {
  const warnings: string[] = [];
  for (const { name, thresholds } of profiles.values()) {
    for (const { stat } of thresholds) {
      if (isComputedStat(stat) || (statPolling && !isTextualStat(stat))) continue;
      const why = isTextualStat(stat)
        ? 'this statistic is not a number'
        : 'it is a statistic of the payload, and stat_polling is false';
      warnings.push(`profile "${name}": health.threshold.${stat} is not checked: ${why}`);
    }
  }
  return warnings;
}

/** Caches with a threshold on their bandwidth, but without a monitored interface. */
function unmeasuredCaches(
  { profiles }: Snapshot['monitoring'],
  subjects: readonly MonitoredCache[],
): readonly CacheName[] {
  const limited = new Set(
    [...profiles.values()]
      .filter(({ thresholds }) => thresholds.some(({ stat }) => isBandwidthStat(stat)))
      .map(({ name }) => name),
  );
  return subjects
    .filter(({ status, monitoredInterfaces }) => status === 'REPORTED' && monitoredInterfaces.length === 0)
    .filter(({ server }) => limited.has(server.profile))
    .map(({ name }) => name);
}
