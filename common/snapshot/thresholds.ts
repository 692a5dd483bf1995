import { Fields, wrongType } from '../json/fields.ts';
import type { Comparator, Threshold } from './monitoring.ts';
import { THRESHOLD_PREFIX } from './parameters.ts';

/** Longer comparators come first, in the order in which the Go monitor tries them. */
const COMPARATORS: readonly Comparator[] = ['>=', '<=', '>', '<', '='];
const FLOAT = /^[+-]?(?:(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?|inf(?:inity)?)$/i;

/**
 * Parses a threshold such as `>=42` or the number 25, or returns undefined if it is invalid. The default
 * comparator is `<`.
 */
export function parseThreshold(stat: string, value: unknown): Threshold | undefined {
  if (typeof value === 'number') return Number.isFinite(value) ? { stat, comparator: '<', value } : undefined;
  if (typeof value !== 'string') return undefined;
  const comparator = COMPARATORS.find((candidate) => value.startsWith(candidate));
  const number = parseFloatAsGo(value.slice(comparator?.length ?? 0));
  return number === undefined ? undefined : { stat, comparator: comparator ?? '<', value: number };
}

/**
 * Parses decimal floats and infinities as Go does. Rejects hexadecimal floats, and NaN, with which no value
 * would be healthy.
 */
function parseFloatAsGo(text: string): number | undefined {
  if (!FLOAT.test(text)) return undefined;
  if (/inf/i.test(text)) return text.startsWith('-') ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  const number = Number(text);
  // As in Go, 1e999 is out of range; infinity has to be spelled out.
  return Number.isFinite(number) ? number : undefined;
}

/**
 * Returns a profile's thresholds in document order. Traffic Ops sends `health.threshold.<stat>`; backup files
 * of the Go monitor have `health_threshold` (D11). If both have the same stat, the first form wins.
 * @param placeOf names a parameter in errors
 * @throws FieldError naming the parameter
 */
export function decodeThresholds(
  parameters: ReadonlyMap<string, unknown>,
  placeOf: (key: string) => string,
): Threshold[] {
  const byStat = new Map<string, Threshold>();
  const written = parameters.get('health_threshold') ?? {};
  if (typeof written !== 'object' || Array.isArray(written)) {
    throw wrongType(placeOf('health_threshold'), written, 'an object');
  }
  for (const [stat, value] of Object.entries(written)) {
    byStat.set(
      stat,
      decodeWritten(stat, new Fields(value, `${placeOf('health_threshold')}[${JSON.stringify(stat)}]`)),
    );
  }
  for (const [key, value] of parameters) {
    if (!key.startsWith(THRESHOLD_PREFIX)) continue;
    const threshold = parseThreshold(key.slice(THRESHOLD_PREFIX.length), value);
    if (threshold === undefined) {
      throw wrongType(placeOf(key), value, 'a number, optionally after one of < <= > >= =, without spaces');
    }
    byStat.set(threshold.stat, threshold);
  }
  return [...byStat.values()];
}

/** Decodes the Go backup form, `{"Val":25,"Comparator":"<"}`. */
function decodeWritten(stat: string, written: Fields): Threshold {
  const given = written.string('Comparator') || '<';
  const comparator = COMPARATORS.find((candidate) => candidate === given);
  if (comparator === undefined) throw wrongType(written.place('Comparator'), given, 'one of < <= > >= =');
  return { stat, comparator, value: written.number('Val') };
}
