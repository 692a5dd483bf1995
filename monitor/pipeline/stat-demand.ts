/** `stat_polling_on_demand`: stat polls run while the snapshot has a limit that only they can check. */

import type { Log } from '../../common/log.ts';
import type { MonitoringConfig, Profile } from '../../common/snapshot/monitoring.ts';
import type { MonitorSettings } from '../config/settings.ts';
import type { HealthConfig } from '../health/cache-states.ts';
import { whyErrorsAreUncounted } from '../health/error-window.ts';
import { isComputedStat, isTextualStat } from '../health/thresholds.ts';
import { hasFixedValues } from '../parse/formats.ts';
import type { CachePlan } from './cache-plan.ts';

/**
 * Names the first limit that needs stat polls, or returns null. It looks at the whole CDN and ignores statuses, so that
 * all monitors agree, and a drain changes nothing.
 */
export function limitNeedingStatPolls({
  caches,
  profiles,
  deliveryServices,
}: MonitoringConfig): string | null {
  const used = new Set(caches.values().map(({ profile }) => profile));
  for (const profile of profiles.values()) {
    const parameter = used.has(profile.name) ? parameterNeedingStatPolls(profile) : null;
    if (parameter !== null) return `${parameter} of profile "${profile.name}"`;
  }
  const limited = deliveryServices
    .values()
    .find(({ totalTpsThreshold, totalKbpsThreshold }) => totalTpsThreshold > 0 || totalKbpsThreshold > 0);
  return limited === undefined ? null : `the limit of delivery service ${limited.xmlId}`;
}

function parameterNeedingStatPolls({ thresholds, protection, pollingFormat }: Profile): string | null {
  if (hasFixedValues(pollingFormat)) return null;
  const threshold = thresholds.find(({ stat }) => !isComputedStat(stat) && !isTextualStat(stat));
  if (threshold !== undefined) return `health.threshold.${threshold.stat}`;
  // Only a value in the profile counts: a default must not cost every CDN the memory of statistics.
  const name = 'health.errors.max.percent';
  const isSet = Number.parseFloat(String(protection?.[name])) > 0;
  const isCounted = (statPolling: boolean) => whyErrorsAreUncounted(pollingFormat, statPolling) === null;
  return isSet && isCounted(true) && !isCounted(false) ? name : null;
}

const isOnDemand = (settings: MonitorSettings): boolean =>
  settings.statPollingOnDemand && !settings.statPolling;

/** Returns the settings for a snapshot, with `statPolling` true if it is on demand and the snapshot needs it. */
export const withStatDemand = (settings: MonitorSettings, config: MonitoringConfig): MonitorSettings =>
  isOnDemand(settings) && limitNeedingStatPolls(config) !== null
    ? { ...settings, statPolling: true }
    : settings;

/** Stat polls on demand stop at this share of the memory limit. The rest is for a snapshot and for garbage. */
const MAX_MEMORY_SHARE = 0.9;
const MEMORY_CHECK_MS = 500;

export interface StatDemandOptions {
  /** Returns the settings of the file. */
  readonly settings: () => MonitorSettings;
  readonly log: Log;
  /** Called when stat polls have to stop, which needs a new plan. */
  readonly onLackOfMemory: () => void;
}

/**
 * Follows the need for stat polls, and gives them up before they fill the container's memory. One snapshot starts them
 * on all monitors together, so all would be killed together, and again after each restart.
 */
export class StatDemand {
  readonly #options: StatDemandOptions;
  #memoryProblem: string | null = null;
  /** The limit for which stat polls run, or null if they do not run on demand. */
  #limit: string | null = null;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: StatDemandOptions) {
    this.#options = options;
  }

  /** Why stat polls have stopped although they are needed, or null. It lasts until a restart or the end of the need. */
  get memoryProblem(): string | null {
    return this.#memoryProblem;
  }

  /** Returns the settings with which to plan a snapshot. */
  settingsFor(config: MonitoringConfig): MonitorSettings {
    const settings = this.#options.settings();
    return this.#memoryProblem === null ? withStatDemand(settings, config) : settings;
  }

  /** Follows a plan that is being applied, and returns its config for the cache states. */
  applying({ health, monitoring, settings }: CachePlan): HealthConfig {
    const { log } = this.#options;
    const needed = isOnDemand(this.#options.settings()) ? limitNeedingStatPolls(monitoring) : null;
    if (needed === null) this.#memoryProblem = null;
    if (needed !== null && this.#limit === null && settings.statPolling)
      log.info(`stat polls start, because ${needed} needs them`);
    if (needed === null && this.#limit !== null) log.info('stat polls stop, because no limit needs them');
    this.stop();
    this.#limit = settings.statPolling ? needed : null;
    if (this.#limit !== null) this.#timer = setInterval(() => this.#checkMemory(), MEMORY_CHECK_MS).unref();
    if (this.#memoryProblem === null) return health;
    // Only a stat poll ends the violation of such a threshold, so the cache would stay down forever.
    const monitoredCaches = health.monitoredCaches.map((cache) => ({ ...cache, rawThresholds: [] }));
    return { ...health, monitoredCaches };
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #checkMemory(): void {
    const [usedBytes, limitBytes] = [process.memoryUsage.rss(), process.constrainedMemory()];
    if (limitBytes === 0 || usedBytes < MAX_MEMORY_SHARE * limitBytes) return;
    this.stop();
    const [used, limit] = [usedBytes, limitBytes].map((bytes) => Math.round(bytes / 2 ** 20));
    this.#memoryProblem = `stat polls stopped at ${used} of ${limit} MiB of memory, so ${this.#limit} is not checked, nor is any other limit on statistics`;
    this.#options.log.error(
      `${this.#memoryProblem}; health polls continue; restart the monitor with a higher memory limit`,
    );
    this.#options.onLackOfMemory();
  }
}
