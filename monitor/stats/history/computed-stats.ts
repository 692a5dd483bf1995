import { floatText, int64 } from '../../health/go-numbers.ts';
import { computedStat } from '../../health/thresholds.ts';
import type { Load } from '../../health/vitals.ts';

/** The result of one stat poll, from which the computed statistics are derived. */
export interface StatInfo {
  /** The time of the result, in ms since the epoch. */
  readonly timeMs: number;
  /** The duration of the poll, in whole ms. */
  readonly queryTimeMs: number;
  /** The error, or null if the poll succeeded. */
  readonly error: string | null;
  /** All zeros if the cache does not respond. */
  readonly vitals: Load;
}

const NO_LOAD: Load = { loadAverage: 0, kbpsOut: 0, maxKbps: 0 };

/** Builds the result of a stat poll. `vitals` is null if the cache does not respond. */
export function buildStatInfo(
  timeMs: number,
  durationMs: number,
  vitals: Load | null,
  error: string | null,
): StatInfo {
  return {
    timeMs,
    queryTimeMs: Math.trunc(durationMs),
    error,
    vitals: vitals === null ? NO_LOAD : loadOf(vitals),
  };
}

/** Copies only these three values, because many results are stored per cache. */
const loadOf = ({ loadAverage, kbpsOut, maxKbps }: Load): Load => ({ loadAverage, kbpsOut, maxKbps });

/** Inputs of the computed statistics that do not come from a poll. */
export interface ComputedContext {
  /** The profile's URL template, or an empty string if there is none. */
  readonly stateUrl: string;
  /** The configured status, as Traffic Ops spells it. */
  readonly status: string;
  readonly isAvailable: boolean;
  readonly isHealthy: boolean;
}

/** All computed statistics, sorted by name. */
export const computedNames: readonly string[] = [
  'availableBandwidthInKbps',
  'availableBandwidthInMbps',
  'bandwidth',
  'error-string',
  'gbps',
  'isAvailable',
  'isHealthy',
  'kbps',
  'loadavg',
  'maxKbps',
  'queryTime',
  'stateUrl',
  'status',
  'system.astatsLoad',
  'system.configReloadRequests',
  'system.configReloads',
  'system.inf.name',
  'system.inf.speed',
  'system.lastReload',
  'system.lastReloadRequest',
  'system.notAvailable',
  'system.proc.loadavg',
  'system.proc.net.dev',
];

const floats: ReadonlySet<string> = new Set(['gbps', 'loadavg']);

/** Returns the published value of a computed statistic. Booleans are `true` and `false` (D57). */
export function computedText(name: string, info: StatInfo, context: ComputedContext): string {
  switch (name) {
    case 'error-string':
      return info.error ?? 'false';
    case 'isAvailable':
      return String(context.isAvailable);
    case 'isHealthy':
      return String(context.isHealthy);
    case 'stateUrl':
      return context.stateUrl;
    case 'status':
      return context.status;
    case 'system.inf.name':
    case 'system.lastReloadRequest':
    case 'system.notAvailable':
      return '';
    default: {
      const value = computedStat(name, info) ?? 0;
      return floats.has(name) ? floatText(value) : String(int64(value));
    }
  }
}
