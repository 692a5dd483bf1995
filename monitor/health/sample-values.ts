/** Reads the values of a sample that are not vitals. */
import { CONNECTIONS_STAT } from '../parse/health-stats.ts';
import { withSign } from '../parse/numbers.ts';
import type { Sample } from '../parse/sample.ts';
import { speedKbpsOf } from './vitals.ts';

/** The latest time that RFC 3339 can represent. */
const MAX_TIME_MS = Date.UTC(9999, 11, 31, 23, 59, 59, 999);

/**
 * Returns the sample's own timestamp, or `endMs` if it has none that can be published. Traffic Server reports
 * 0 until it has read its clock (D149).
 */
export function resultTimeMs(sample: Sample, endMs: number): number {
  const claimed = sample.timestampMs;
  return claimed !== null && claimed > 0 && claimed <= MAX_TIME_MS ? claimed : endMs;
}

/** Returns when the counters of the sample's statistics were read, for rates (D150). `monotonicMs` is the end of the poll. */
export const countersReadMs = (sample: Sample, monotonicMs: number): number =>
  sample.isLive === true || sample.hasLiveStats === true ? monotonicMs : resultTimeMs(sample, monotonicMs);

/**
 * Returns the current client connections, or null if the sample lacks them, as astats health polls do. A
 * string of digits counts as a number (D70); any other value counts as 0.
 */
export function clientConnections(sample: Sample): number | null {
  const stat = sample.stats.get(CONNECTIONS_STAT);
  if (stat === undefined) return null;
  const value = typeof stat === 'string' && /^\d+$/.test(stat) ? Number(stat) : stat;
  const count = typeof value === 'number' ? Math.trunc(withSign(value)) : 0;
  // Go clients reject the whole document if one number overflows an int64.
  return count > 0 && count < 2 ** 63 ? count : 0;
}

/**
 * Returns the capacity on Go's routes: the speed of the fastest interface, monitored or not. It is 0 if no speed
 * is known, and null if the cache has read none yet.
 */
export function fastestInterfaceKbps({ interfaces }: Sample): number | null {
  let fastest = 0;
  let isRead = interfaces.size === 0;
  for (const counters of interfaces.values()) {
    const speedKbps = speedKbpsOf(counters);
    fastest = Math.max(fastest, speedKbps ?? 0);
    isRead ||= speedKbps !== null;
  }
  return isRead ? fastest : null;
}
