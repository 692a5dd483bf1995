/** Shows how close a cache is to each limit that can take it down. */

import { element, meter } from './dom.ts';
import { bitRate, count } from './format.ts';
import type { Limit } from './types.ts';

export interface LimitLine {
  readonly name: string;
  /** The value and the limit, such as `40 · limit 25`. */
  readonly values: string;
  /** The way from idle (0) to the limit (1), or null if that has no meaning. */
  readonly closeness: number | null;
  readonly level: 'violated' | 'close' | 'passes' | 'unknown' | 'not-checked';
  readonly note: string;
}

const CLOSE = 0.8;
const LEVELS = ['violated', 'close', 'passes', 'unknown', 'not-checked'];
const BOUNDS = { '<': 'limit', '<=': 'limit', '>': 'lower limit', '>=': 'lower limit', '=': 'must be' };

/** The statistics that are bit rates, with their unit in kbps. */
const RATES: ReadonlyMap<string, number> = new Map([
  ...['kbps', 'bandwidth', 'maxKbps', 'availableBandwidthInKbps'].map((name) => [name, 1] as const),
  ['availableBandwidthInMbps', 1000],
  ['gbps', 1_000_000],
]);

/**
 * Returns a line for each limit: violated ones first, then the closest.
 * @param kbps the cache's traffic
 */
export function limitLines(limits: readonly Limit[], kbps: number | null): LimitLine[] {
  return limits
    .map((limit) => lineOf(limit, kbps))
    .sort(
      (a, b) => LEVELS.indexOf(a.level) - LEVELS.indexOf(b.level) || (b.closeness ?? 0) - (a.closeness ?? 0),
    );
}

function lineOf(limit: Limit, kbps: number | null): LimitLine {
  const { kind, name, comparator, value, result, note } = limit;
  const closeness = result === 'violated' ? 1 : result === 'passes' ? closenessOf(limit, kbps) : null;
  const bound = typeof limit.limit === 'number' ? withUnit(limit, limit.limit) : limit.limit;
  const why = { violated: '', passes: '', unknown: 'Unknown', 'not-checked': 'Not checked' }[result];
  return {
    name: { threshold: name, maxBandwidth: `traffic of ${name}`, errors: 'share of 5xx' }[kind],
    values: `${value === null ? '' : `${withUnit(limit, value)} · `}${BOUNDS[comparator]} ${bound}`,
    closeness,
    level: result === 'passes' && (closeness ?? 0) >= CLOSE ? 'close' : result,
    note: [why, note].filter(Boolean).join(': '),
  };
}

function closenessOf({ kind, name, comparator, limit, value }: Limit, kbps: number | null) {
  if (value === null || typeof limit !== 'number' || comparator === '=') return null;
  if (comparator.startsWith('<')) return limit > 0 ? Math.max(0, value / limit) : null;
  // Spare bandwidth runs out as traffic grows, so the measure is the traffic at which it would.
  if (kind === 'threshold' && name.startsWith('availableBandwidthIn') && kbps !== null)
    return kbps / Math.max(1, kbps + (value - limit) * (RATES.get(name) ?? 1));
  return limit > 0 ? limit / value : null;
}

function withUnit({ kind, name }: Limit, value: number) {
  const kbps = kind === 'maxBandwidth' ? 1 : RATES.get(name);
  if (kbps !== undefined) return `${value < 0 ? '-' : ''}${bitRate(Math.abs(value) * kbps)}`;
  const unit = kind === 'errors' ? ' %' : /^(query|service)Time$/.test(name) ? ' ms' : '';
  return `${Math.abs(value) < 0.01 ? Number(value.toPrecision(2)) : count(Number(value.toFixed(2)))}${unit}`;
}

const SIGNS: Partial<Record<LimitLine['level'], string>> = { violated: '✕ violated: ', close: '! close: ' };

export function drawLimits(limits: readonly Limit[], kbps: number | null) {
  if (limits.length === 0) return element('p', { class: 'quiet' }, 'Its profile has no thresholds.');
  const items = limitLines(limits, kbps).map(({ name, values, closeness, level, note }) =>
    element(
      'li',
      { 'data-level': level },
      element('span', { class: 'limit-name' }, name),
      element('span', { class: 'limit-values' }, `${SIGNS[level] ?? ''}${values}`),
      ...(closeness === null ? [] : [meter(Math.min(1, closeness), 'use')]),
      ...(note === '' ? [] : [element('span', { class: 'quiet limit-note' }, note)]),
    ),
  );
  return element('ul', { class: 'limits', 'aria-label': 'Thresholds, the closest first' }, ...items);
}
