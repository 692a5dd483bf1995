/** Checks the thresholds of a profile, and computes the statistics that they may refer to. */

import type { Comparator, Threshold } from '../../common/snapshot/monitoring.ts';
import type { MEASURED_STATS } from '../../common/snapshot/parameters.ts';
import { withSign } from '../parse/numbers.ts';
import type { PayloadStats } from '../parse/payload-stats.ts';
import { nameInVersion10 } from './renamed-stats.ts';
import { isSpeedUnknown, type Load, type Vitals } from './vitals.ts';

/** A threshold, with the value that does not pass it. */
export interface Violation extends Threshold {
  readonly actual: number;
}

/** Returns the first violated threshold on a computed stat, in config order (D37), or null if there is none. */
export function firstViolation(thresholds: readonly Threshold[], metrics: PollVitals): Violation | null {
  for (const threshold of thresholds) {
    const value = checkedStat(threshold.stat, metrics);
    const found = value === undefined ? null : violation(threshold, value);
    if (found !== null) return found;
  }
  return null;
}

type PollVitals = PollMetrics & { readonly vitals: Vitals };

/** Returns the value that a threshold on a computed stat checks, or undefined if the threshold is skipped. */
export const checkedStat = (stat: string, metrics: PollVitals): number | undefined =>
  SPEED_STATS.has(stat) && isSpeedUnknown(metrics.vitals) ? undefined : computedStat(stat, metrics);

/** Like `firstViolation`, for payload statistics. A missing or non-numeric statistic violates nothing. */
export function firstRawViolation(
  thresholds: readonly Threshold[],
  stats: Pick<PayloadStats, 'get'>,
): Violation | null {
  for (const threshold of thresholds) {
    const value = rawStat(threshold.stat, stats);
    const found = value === null ? null : violation(threshold, value);
    if (found !== null) return found;
  }
  return null;
}

/** Returns the number that a threshold on a payload statistic checks. It survives a cache's upgrade to version 10. */
export const rawStat = (stat: string, stats: Pick<PayloadStats, 'get'>): number | null =>
  parseStatNumber(stats.get(stat) ?? stats.get(nameInVersion10(stat)));

const PASSES: Readonly<Record<Comparator, (value: number, limit: number) => boolean>> = {
  '=': (value, limit) => value === limit,
  '>': (value, limit) => value > limit,
  '<': (value, limit) => value < limit,
  '>=': (value, limit) => value >= limit,
  '<=': (value, limit) => value <= limit,
};

/** Returns null if the value passes the threshold. */
export const violation = (threshold: Threshold, actual: number): Violation | null =>
  PASSES[threshold.comparator](actual, threshold.value) ? null : { ...threshold, actual };

const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;

/** Reads a number or numeric string as signed, so that a negative gauge does not count as too high (D148). */
export function parseStatNumber(value: unknown): number | null {
  if (typeof value === 'number') return withSign(value);
  return typeof value === 'string' && DECIMAL.test(value) ? withSign(Number(value)) : null;
}

/** The durations of a poll's requests, in whole ms, without the time of the path to a far cache. */
export interface PollTimes {
  readonly queryTimeMs: number;
  /** Undefined without a service URL. */
  readonly serviceTimeMs?: number | undefined;
}

export const timesOf = ({ queryTimeMs, serviceTimeMs }: PollTimes): PollTimes => ({
  queryTimeMs,
  serviceTimeMs,
});

/** The inputs of the computed stats. */
export interface PollMetrics extends PollTimes {
  readonly vitals: Load;
}

type Compute = (metrics: PollMetrics) => number | undefined;

const known = (value: number | undefined): number | undefined => (Number.isNaN(value) ? undefined : value);
const availableKbps = ({ vitals }: PollMetrics): number => vitals.maxKbps - vitals.kbpsOut;
const alwaysZero: Compute = () => 0;

const MEASURED: Readonly<Record<(typeof MEASURED_STATS)[number], Compute>> = {
  kbps: ({ vitals }) => vitals.kbpsOut,
  bandwidth: ({ vitals }) => vitals.kbpsOut,
  maxKbps: ({ vitals }) => vitals.maxKbps,
  availableBandwidthInKbps: availableKbps,
  // Truncated to whole Mbps, as in the Go monitor (D38).
  availableBandwidthInMbps: (metrics) => Math.trunc(availableKbps(metrics) / 1000),
  gbps: ({ vitals }) => vitals.kbpsOut / 1_000_000,
  loadavg: ({ vitals }) => vitals.loadAverage,
  loadavg5: ({ vitals }) => known(vitals.loadAverage5),
  loadavg15: ({ vitals }) => known(vitals.loadAverage15),
  queryTime: ({ queryTimeMs }) => queryTimeMs,
  serviceTime: ({ serviceTimeMs }) => serviceTimeMs,
};

const NUMERIC_STATS: ReadonlyMap<string, Compute> = new Map<string, Compute>([
  ...Object.entries(MEASURED),
  ['system.astatsLoad', alwaysZero],
  ['system.configReloadRequests', alwaysZero],
  ['system.configReloads', alwaysZero],
  ['system.inf.speed', alwaysZero],
  ['system.lastReload', alwaysZero],
  ['system.proc.loadavg', alwaysZero],
  ['system.proc.net.dev', alwaysZero],
]);

/** The computed stats that can have a threshold. See docs/reference/profile-parameters.md. */
export const COMPUTED_STATS: readonly string[] = [...NUMERIC_STATS.keys()];

const TEXTUAL_STATS: ReadonlySet<string> = new Set([
  'stateUrl',
  'status',
  'error-string',
  'isAvailable',
  'isHealthy',
  'system.inf.name',
  'system.lastReloadRequest',
  'system.notAvailable',
]);

/** The computed stats that depend on interface speed. */
const SPEED_STATS: ReadonlySet<string> = new Set([
  'maxKbps',
  'availableBandwidthInKbps',
  'availableBandwidthInMbps',
]);

const BANDWIDTH_STATS: ReadonlySet<string> = new Set([...SPEED_STATS, 'kbps', 'bandwidth', 'gbps']);

/** Returns the value of a numeric computed stat, or undefined if `stat` is not one or the payload lacks it. */
export const computedStat = (stat: string, metrics: PollMetrics): number | undefined =>
  NUMERIC_STATS.get(stat)?.(metrics);

/** Returns true if the monitor computes `stat` itself, rather than reading it from the payload. */
export const isComputedStat = (stat: string): boolean => NUMERIC_STATS.has(stat);

/** Returns true if `stat` is a computed string or boolean, so that a threshold on it cannot be checked. */
export const isTextualStat = (stat: string): boolean => TEXTUAL_STATS.has(stat);

/** Returns true if `stat` is measured on monitored interfaces. It is 0 for a cache that has none. */
export const isBandwidthStat = (stat: string): boolean => BANDWIDTH_STATS.has(stat);

/** Returns why `checkedStat` has no value for a computed stat, and what to do. */
export const whyUnchecked = (stat: string): string =>
  isBandwidthStat(stat)
    ? 'the speed of a monitored interface is unknown; use a threshold on kbps, or maxBandwidth'
    : 'the payload lacks this value; remove the parameter';
