/** Shows a cache's availability and outages for a day and a week. */
import type { Availability, CacheHistory } from '../types.ts';
import { element } from './dom.ts';
import { duration, plural } from './format.ts';

const DAY_MS = 86_400_000;

/** A period counts as covered despite gaps of this share, such as restarts. */
const GAP_SHARE = 0.01;

/**
 * Returns the share of the time, the outages, and a remark if only part of the period is known.
 * @param isDown true if the cache is down now, which the history may not have yet
 */
export function availabilityTexts(availability: Availability, periodMs: number, isDown: boolean) {
  const { share, downMs, watchedMs } = availability;
  if (share === null) return { share: '–', outages: 'no history in service', coverage: '' };
  const outages = Math.max(availability.outages, isDown || downMs > 0 ? 1 : 0);
  // Rounding down keeps a cache with an outage below 100 %.
  const hundredths = Math.min(outages > 0 ? 9999 : 10_000, Math.floor(share * 10_000 + 1e-6));
  return {
    share: `${hundredths === 10_000 ? 100 : (hundredths / 100).toFixed(2)} %`,
    outages: outages === 0 ? 'no outage' : `${plural(outages, 'outage')}, down for ${duration(downMs)}`,
    coverage: watchedMs < periodMs * (1 - GAP_SHARE) ? `covers only ${duration(watchedMs)}` : '',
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
