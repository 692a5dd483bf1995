import { astats, astatsDsnames } from './astats.ts';
import { payloadFormat } from './payload-format.ts';
import { NO_STATS } from './payload-stats.ts';
import { prometheus } from './prometheus.ts';
import type { PayloadFormat, Sample } from './sample.ts';
import { statsOverHttp } from './stats-over-http.ts';
import { vstats } from './vstats.ts';

const IDLE_SAMPLE: Sample = Object.freeze({
  loadAverages: [0.1, 0.05, 0.05] as const,
  interfaces: new Map([['bond0', { speedMbps: 20_000, bytesIn: 10_000n, bytesOut: 100_000n }]]),
  notAvailable: false,
  timestampMs: null,
  stats: NO_STATS,
});

/** Reports an idle `bond0` whatever the body is. It is meant for caches that cannot be polled. */
export const noop = payloadFormat('noop', () => IDLE_SAMPLE);

const EMPTY_SAMPLE: Sample = Object.freeze({
  ...IDLE_SAMPLE,
  loadAverages: [0, Number.NaN, Number.NaN] as const,
  interfaces: new Map(),
});

/** Reports no load and no capacity, for caches that are only checked for life. */
const none = payloadFormat('none', () => EMPTY_SAMPLE);

/** Returns true if a format reports the same values whatever the cache does. */
export const hasFixedValues = (format: string): boolean => format === noop.name || format === none.name;

/** All formats. README.md in this folder explains how to add one. */
export const FORMATS: readonly PayloadFormat[] = [
  astats,
  astatsDsnames,
  statsOverHttp,
  vstats,
  prometheus,
  noop,
  none,
];

const BY_NAME: ReadonlyMap<string, PayloadFormat> = new Map([
  ['', astats],
  ...FORMATS.map((format) => [format.name, format] as const),
]);

/** Returns the format for a value of `health.polling.format`. Empty means `astats`. */
export function formatNamed(name: string): PayloadFormat | undefined {
  return BY_NAME.get(name);
}

/** Returns the status text of a cache whose format is unknown. */
export function unknownFormatReason(name: string): string {
  return `No decoder registered for format '${name}'`;
}
