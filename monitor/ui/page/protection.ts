/** The texts about kept, held and outlier caches; see docs/concepts/protections.md. */

import { count, duration, listOf, moment, percent, plural, roughly } from './format.ts';
import type { Cache, CacheDetail, Protection } from './types.ts';

/** Returns true if a cache serves far more 5xx than its cachegroup, or is ejected for that. */
export const isOutlier = ({ typicalErrorShare }: Cache) => typicalErrorShare !== null;

/** Like `percent`, but a share that would round to 0.0 is not shown as if it were none. */
export const errorPercent = (share: number | null) =>
  share !== null && share > 0 && share < 0.0005 ? '< 0.1 %' : percent(share);

/** Returns the finding on an available outlier, or an empty string. An ejected cache has it in its status. */
export const outlierText = ({ condition, errorShare, typicalErrorShare }: Cache) =>
  typicalErrorShare === null || (condition !== 'available' && condition !== 'unconfirmed')
    ? ''
    : `5xx far above its cachegroup (${errorPercent(errorShare)}, cachegroup ${errorPercent(typicalErrorShare)})`;

/** Returns the notice about kept caches, or an empty string if there are none. */
export function keptNotice(caches: readonly Cache[]) {
  const kept = caches.filter(({ keptBy }) => keptBy !== null);
  if (kept.length === 0) return '';
  const cachegroups = [...new Set(kept.map(({ cachegroup }) => cachegroup))].sort();
  const why = kept.some(({ keptBy }) => keptBy === 'cdn')
    ? 'Too few edge caches of the whole CDN pass their thresholds and have room: check for a peak, a mistyped threshold or broken exporters.'
    : 'Too few caches there pass their thresholds.';
  const are = kept.length === 1 ? 'is' : 'are';
  return `${plural(kept.length, 'cache')} ${are} kept available in ${listOf(cachegroups)}. ${why}`;
}

/** Returns the notice about outliers, or an empty string if there are none. */
export function outlierNotice(caches: readonly Cache[]) {
  const names = caches
    .filter(isOutlier)
    .map(
      ({ name, errorShare, heldFor }) =>
        `${name} (${errorPercent(errorShare)}${heldFor === null ? '' : ', ejected'})`,
    );
  return names.length === 0 ? '' : `Far more 5xx than the rest of the cachegroup: ${listOf(names)}.`;
}

/** Returns what happens next to a protected cache, one sentence or two per rule. */
export function protectionNotes(
  {
    keptBy,
    hold,
    typicalErrorShare,
    protection,
  }: Pick<CacheDetail, 'keptBy' | 'hold' | 'typicalErrorShare' | 'protection'>,
  nowMs: number,
) {
  if (hold !== null) {
    const left = hold.untilMs > nowMs ? `, in ${roughly(hold.untilMs - nowMs)}` : '';
    const end = `at ${moment(hold.untilMs, nowMs)} UTC${left}`;
    return [
      hold.reason === 'errors'
        ? `It gets another try ${end}.`
        : `It returns ${end}, if it passes its thresholds until then.`,
    ];
  }
  const limit = protection?.maxErrorPercent ?? 0;
  const ejection =
    limit === 0
      ? 'It stays in service, because ejection is off: see health.errors.max.percent.'
      : `It will be ejected above ${limit} % of 5xx, unless too many caches of its cachegroup already are.`;
  const pool = keptBy === 'cdn' ? 'edge caches of the CDN' : 'caches of its cachegroup';
  return [
    ...(keptBy === null
      ? []
      : [`It is overloaded or cannot be measured, but routers use it until enough ${pool} pass again.`]),
    ...(typicalErrorShare === null ? [] : [ejection]),
  ];
}

/** Lists the protections that are on. */
export function protectionList(protection: Protection | null) {
  if (protection === null) return [];
  const { minPercent, cdnMinPercent, fall, rise, maxHoldMs, maxErrorPercent } = protection;
  return [
    minPercent > 0 && `minimum of ${minPercent} % in the cachegroup`,
    cdnMinPercent > 0 && `minimum of ${cdnMinPercent} % in the CDN`,
    fall > 1 && `down after ${count(fall)} bad polls`,
    rise > 1 && `up after ${count(rise)} good polls`,
    maxHoldMs > 0 && `holds of up to ${duration(maxHoldMs).replace(/ 0 \w+$/, '')}`,
    maxErrorPercent > 0 && `ejection above ${maxErrorPercent} % of 5xx`,
  ].filter((text) => text !== false);
}
