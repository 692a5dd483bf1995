import { isDeepStrictEqual } from 'node:util';
import type { ProfileName } from '../../common/ids.ts';
import type { Threshold } from '../../common/traffic-ops/monitoring.ts';
import type { Sample } from '../parse/sample.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { numberOf } from './thresholds.ts';

/** Caches that have just started may lack a statistic. */
const ENOUGH_ANSWERS = 30;

interface Checked {
  thresholds: readonly Threshold[];
  /** Thresholds whose statistic no answer has had yet. */
  missing: readonly Threshold[];
  answers: number;
}

/**
 * Finds thresholds on statistics that caches do not report, for example because a name is misspelt: such a
 * threshold is never violated. Warns once for each, and again only after the thresholds of its profile have
 * changed.
 */
export class MissingStatistics {
  readonly #warn: (message: string) => void;
  readonly #profiles = new Map<ProfileName, Checked>();

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  /** Takes in a good stat poll. */
  take({ server, rawThresholds }: MonitoredCache, { stats }: Sample): void {
    if (rawThresholds.length === 0) return;
    const checked = this.#checked(server.profile, rawThresholds);
    if (checked.missing.length === 0) return;
    checked.missing = checked.missing.filter(({ stat }) => numberOf(stats.get(stat)) === null);
    if (++checked.answers < ENOUGH_ANSWERS) return;
    for (const { stat } of checked.missing) {
      this.#warn(
        `profile "${server.profile}": health.threshold.${stat} is not checked: its caches do not report a number named "${stat}"; correct or remove the parameter in Traffic Ops`,
      );
    }
    checked.missing = [];
  }

  #checked(profile: ProfileName, thresholds: readonly Threshold[]): Checked {
    const known = this.#profiles.get(profile);
    if (known?.thresholds === thresholds) return known;
    if (known !== undefined && isDeepStrictEqual(known.thresholds, thresholds)) {
      // Each snapshot has lists of its own.
      known.thresholds = thresholds;
      return known;
    }
    const checked = { thresholds, missing: thresholds, answers: 0 };
    this.#profiles.set(profile, checked);
    return checked;
  }
}
