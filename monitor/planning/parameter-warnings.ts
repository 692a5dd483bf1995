/** Finds the parameters in Traffic Ops that have no effect, as far as that needs no poll. */

import type { MonitoringConfig, Threshold } from '../../common/snapshot/monitoring.ts';
import {
  CACHE_PARAMETERS,
  CACHEGROUPS_PREFIX,
  HEADER_PREFIXES,
  MONITOR_PARAMETERS,
  SITE_PREFIX,
  THRESHOLD_PREFIX,
} from '../../common/snapshot/parameters.ts';
import { HEADER_ADVICE, isMeantAsHeader } from '../../common/snapshot/poll-headers.ts';
import { inProfile, type Warning } from '../../common/snapshot/warning.ts';
import { closestName } from '../../common/spelling.ts';
import { withoutCredentialsInText } from '../../common/url-credentials.ts';
import { COMPUTED_STATS, isComputedStat, isTextualStat } from '../health/thresholds.ts';

interface ProfileKind {
  /** Completes "it belongs in …". */
  readonly place: string;
  readonly names: readonly string[];
  readonly prefixes: readonly string[];
}

const CACHES: ProfileKind = {
  place: "the caches' profiles, config file rascal.properties",
  names: CACHE_PARAMETERS,
  prefixes: [THRESHOLD_PREFIX, ...Object.values(HEADER_PREFIXES)],
};

const MONITORS: ProfileKind = {
  place: "the monitors' profile, config file rascal-config.txt",
  names: MONITOR_PARAMETERS,
  prefixes: [CACHEGROUPS_PREFIX, SITE_PREFIX],
};

/** Many CDNs still have these parameters of older monitors. `health_threshold` is from Go's backup files. */
const HARMLESS: ReadonlySet<string> = new Set([
  'health.event-count',
  'health.threadPool',
  'health.timepad',
  'health_threshold',
]);

/** Returns a warning for each finding. It hides passwords, because a name may have been pasted with its value. */
export function parameterWarnings(monitoring: MonitoringConfig): readonly Warning[] {
  const ofMonitors = Array.from(monitoring.parameters, ([name, value]) => {
    const isSwitch = name.endsWith('.keepalive') && MONITORS.names.includes(name);
    return isSwitch && typeof value !== 'string' && !value
      ? `${name} is ${value}, which has no effect; write the word false`
      : nameProblem(name, MONITORS, CACHES);
  });
  const ofCaches = [...monitoring.profiles.values()].flatMap(({ name, parameterNames = [], thresholds }) =>
    [
      ...parameterNames.map((one) => nameProblem(one, CACHES, MONITORS)),
      ...thresholds.map(thresholdProblem),
      ...parameterNames
        .filter((one) => one.startsWith('health.service.') && isKnown(one, CACHES))
        .map((one) =>
          parameterNames.includes('health.service.url')
            ? null
            : `${one} has no effect without health.service.url`,
        ),
    ]
      .filter((problem) => problem !== null)
      .map((problem) => inProfile(name, withoutCredentialsInText(problem))),
  );
  return [
    ...ofMonitors
      .filter((problem) => problem !== null)
      .map((problem) => `the monitors' profile: ${withoutCredentialsInText(problem)}`),
    ...ofCaches,
  ];
}

/** Only the parameters of distributed mode are case-insensitive. */
const isKnown = (name: string, { names, prefixes }: ProfileKind): boolean =>
  names.includes(name) ||
  prefixes.some((prefix) =>
    (MONITORS.prefixes.includes(prefix) ? name.toLowerCase() : name).startsWith(prefix),
  );

/** Returns a warning for a misplaced or misspelled parameter. It ignores the parameters of other programs. */
function nameProblem(name: string, own: ProfileKind, other: ProfileKind): string | null {
  if (isKnown(name, own) || HARMLESS.has(name)) return null;
  if (isKnown(name, other)) return `${name} has no effect here: it belongs in ${other.place}`;
  const unknown = `${name} is unknown and has no effect`;
  if (isMeantAsHeader(name)) return `${unknown}: in ${CACHES.place}, ${HEADER_ADVICE}`;
  const meant = meantName(name, own);
  if (meant !== null) return `${unknown}: did you mean ${meant}?`;
  const meantThere = meantName(name, other);
  if (meantThere !== null) return `${unknown}: did you mean ${meantThere}, in ${other.place}?`;
  return /^\s*(health|distributed_polling)\./i.test(name) ? `${unknown}; correct or remove it` : null;
}

function meantName(name: string, { names, prefixes }: ProfileKind): string | null {
  const [, start = '', rest = ''] = /^([^.]*\.[^.]*\.)(.+)$/s.exec(name) ?? [];
  const prefix = closestName(start, prefixes);
  return closestName(name, names) ?? (prefix === null ? null : prefix + rest);
}

/** Returns the statistic that a threshold is probably meant for, if its name alone shows a mistake. */
export function meantStatistic(stat: string): string | null {
  if (isComputedStat(stat) || isTextualStat(stat)) return null;
  return stat.startsWith('ats.') ? stat.slice('ats.'.length) : closestName(stat, COMPUTED_STATS);
}

function thresholdProblem(threshold: Threshold): string | null {
  const { stat, comparator, value } = threshold;
  const name = THRESHOLD_PREFIX + stat;
  const meant = meantStatistic(stat);
  if (meant !== null) return `${name} is probably misspelled: did you mean ${THRESHOLD_PREFIX}${meant}?`;
  if (stat.trim() !== stat || stat === '')
    return `"${name}" has no effect: its name is incomplete or has spaces`;
  if (!isComputedStat(stat)) return null;
  return stat.startsWith('availableBandwidth') && comparator.startsWith('<') && Number.isFinite(value)
    ? `${name} means "healthy while ${comparator} ${value}", so idle caches are down and full ones up: did you mean >${value}?`
    : null;
}
