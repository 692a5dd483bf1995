import { isDeepStrictEqual } from 'node:util';
import type { ProfileName } from '../../common/ids.ts';
import type { Threshold } from '../../common/traffic-ops/monitoring.ts';
import type { Sample } from '../parse/sample.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { rawStat } from './thresholds.ts';

/** A cache that has just started may lack a statistic, so the warning waits for this many responses. */
const RESPONSES_BEFORE_WARNING = 30;

interface ProfileCheck {
  thresholds: readonly Threshold[];
  /** The thresholds whose statistic has not been in any response yet. */
  missing: readonly Threshold[];
  responses: number;
}

/**
 * Warns about thresholds on statistics that caches do not report, for example because of a typo. Such a
 * threshold always passes. Each is reported once, and again only after its profile's thresholds change.
 */
export class MissingStatistics {
  readonly #warn: (message: string) => void;
  readonly #profiles = new Map<ProfileName, ProfileCheck>();

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  /** Checks a successful stat poll. */
  check({ server, rawThresholds }: MonitoredCache, { stats }: Sample): void {
    if (rawThresholds.length === 0) return;
    const checked = this.#checked(server.profile, rawThresholds);
    if (checked.missing.length === 0) return;
    checked.missing = checked.missing.filter(({ stat }) => rawStat(stat, stats) === null);
    if (++checked.responses < RESPONSES_BEFORE_WARNING) return;
    for (const { stat } of checked.missing) {
      this.#warn(
        `profile "${server.profile}": health.threshold.${stat} is not checked: its caches do not report a number named "${stat}"; correct or remove the parameter in Traffic Ops`,
      );
    }
    checked.missing = [];
  }

  #checked(profile: ProfileName, thresholds: readonly Threshold[]): ProfileCheck {
    const known = this.#profiles.get(profile);
    if (known?.thresholds === thresholds) return known;
    if (known !== undefined && isDeepStrictEqual(known.thresholds, thresholds)) {
      // Each snapshot creates new lists.
      known.thresholds = thresholds;
      return known;
    }
    const checked = { thresholds, missing: thresholds, responses: 0 };
    this.#profiles.set(profile, checked);
    return checked;
  }
}
