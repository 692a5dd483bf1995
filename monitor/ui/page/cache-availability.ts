/** Shows a cache's availability and outages for a day and a week. */

import { element } from './dom.ts';
import { duration, plural, shareText } from './format.ts';
import type { Availability, CacheHistory } from './types.ts';

const DAY_MS = 86_400_000;

/** A period counts as covered despite gaps of this share, such as restarts. */
const GAP_SHARE = 0.01;

/**
 * Returns the share of the time, the outages, and a remark if only part of the period is known.
 * @param isDown true if the cache is down now, which the history may not have yet
 */
export function availabilityTexts(availability: Availability, periodMs: number, isDown: boolean) {
  const { share, downMs, watchedMs, unknownMs = 0 } = availability;
  const unknown = unknownMs < 1000 ? '' : `unknown for ${duration(unknownMs)}`;
  if (share === null) return { share: '–', outages: unknown || 'no history in service', coverage: '' };
  const outages = Math.max(availability.outages, isDown || downMs > 0 ? 1 : 0);
  const none = unknown === '' ? 'no outage' : 'no known outage';
  const known = outages === 0 ? none : `${plural(outages, 'outage')}, down for ${duration(downMs)}`;
  const coveredMs = watchedMs + unknownMs;
  return {
    share: shareText({ ...availability, outages }),
    outages: [known, unknown].filter(Boolean).join(', '),
    coverage: coveredMs < periodMs * (1 - GAP_SHARE) ? `covers only ${duration(coveredMs)}` : '',
  };
}

export function drawAvailability({ day, week }: CacheHistory['availability'], isDown: boolean) {
  const box = (title: string, availability: Availability, periodMs: number) => {
    const { share, outages, coverage } = availabilityTexts(availability, periodMs, isDown);
    return element(
      'div',
      {},
      element('dt', {}, title),
      element('dd', {}, element('b', {}, share)),
      element('dd', {}, outages),
      ...(coverage === '' ? [] : [element('dd', { class: 'quiet' }, coverage)]),
    );
  };
  return element(
    'dl',
    { class: 'availability' },
    box('Last 24 hours', day, DAY_MS),
    box('Last 7 days', week, 7 * DAY_MS),
  );
}
