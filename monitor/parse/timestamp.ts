import { isInteger } from '../../common/json/fields.ts';
import { uint64FromText } from './numbers.ts';
import type { PayloadStats } from './payload-stats.ts';

export const TIMESTAMP_STAT = 'plugin.system_stats.timestamp_ms';

/** The time at which `stats_over_http` wrote the response. It does not date the interface counters. */
export const RESPONSE_TIME_STAT = 'current_time_epoch_ms';

/** The last millisecond that a `Date` can hold. */
const MAX_DATE_MS = 8.64e15;

/** Returns the time at which the cache collected its statistics in ms since the epoch, or null if missing or odd. */
export function timestampOf(stats: PayloadStats, name: string = TIMESTAMP_STAT): number | null {
  const value = stats.get(name);
  const ms = typeof value === 'string' ? Number(uint64FromText(value) ?? Number.NaN) : value;
  return isInteger(ms, 0, MAX_DATE_MS) ? ms : null;
}
