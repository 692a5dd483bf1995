import { cacheName, type DeliveryServiceId, deliveryServiceId, monitorName } from '../../common/ids.ts';
import { messageOf } from '../../common/log.ts';
import { truncated } from '../../common/message-text.ts';
import { read } from '../api/reader.ts';
import { cacheReport, summedReports } from '../api/transfer-routes.ts';
import { quotable, Unreadable, withErrorPrefix } from '../parse/unreadable.ts';
import type { CacheReport } from './received-reports.ts';
import type { SummedReports } from './received-sums.ts';
import { COUNTERS, MAX_RATE, quantized, RATES } from './service-statistics.ts';
import { NO_VALUES, type SummedValues } from './summed-values.ts';
import { COUNTS_PER_SERVICE } from './traffic-counters.ts';

/** Rates are rounded to six decimals, which is the most that any route publishes. */
const RATE_STEPS = 1e6;

const LIMB = 2 ** 32;
const MAX_COUNT = 2n ** 64n - 1n;
/** A cache has a few thousand delivery services at most. */
const MAX_SERVICES = 100_000;

/** Caches the encoded lines, because a report stays the same until the next poll. */
const texts = new WeakMap<CacheReport, string>();

/**
 * Encodes a report as `[cache, from, polledMs, isReporting, outBytesPerSecond, capacityKbps, services]`,
 * followed by `monitoredKbps` if that differs from `capacityKbps`.
 * `polledMs` is on the sender's clock. Each delivery service has the values of `counters`, as strings if a
 * number would lose digits, followed by the rates of the first five.
 */
export function reportLine(report: CacheReport): string {
  const known = texts.get(report);
  if (known !== undefined) return known;
  const { cache, from, polledMs, isReporting, outBytesPerSecond, capacityKbps } = report;
  const monitored = report.monitoredKbps === capacityKbps ? '' : `,${report.monitoredKbps}`;
  const text = `[${JSON.stringify(cache)},${JSON.stringify(from)},${polledMs},${isReporting},${rounded(outBytesPerSecond)},${capacityKbps},${servicesText(report)}${monitored}]`;
  texts.set(report, text);
  return text;
}

/** Encodes a sum as `{caches, sum}`: the reports without delivery services, and those of all together. */
export const sumLine = ({ reports, sum }: SummedReports): string =>
  `{"caches":[${reports.map(reportLine).join(',')}],"sum":${servicesText(sum)}}`;

function servicesText({ deliveryServices, counts, rates }: SummedValues): string {
  const services = deliveryServices.map((id, service) => {
    const values: string[] = [];
    for (let counter = 0; counter < COUNTERS; counter++) {
      const at = service * COUNTS_PER_SERVICE + counter * 2;
      values.push(countText(counts[at] ?? 0, counts[at + 1] ?? 0));
    }
    for (let rate = 0; rate < RATES; rate++) values.push(String(rounded(rates[service * RATES + rate] ?? 0)));
    return `${JSON.stringify(id)}:[${values.join(',')}]`;
  });
  return `{${services.join(',')}}`;
}

/** Like `readReportLine`, for a line written by `sumLine`. */
export function readSumLine(line: string, sentMs: number, receivedMs: number): SummedReports {
  const prefix = (): string => `sum ${excerpt(line)}: `;
  const fields = parsed(line);
  const { caches, sum } = withErrorPrefix(prefix, () => read(summedReports, fields));
  const reports = caches.map((row) => readReport(row, sentMs, receivedMs));
  return {
    reports: reports.map((report) => ({ ...report, ...NO_VALUES, isSummed: true })),
    sum: withErrorPrefix(prefix, () => readServices(sum)),
  };
}

/**
 * Decodes a line written by `reportLine`.
 *
 * @param sentMs the time at which it was sent, on the sender's clock
 * @param receivedMs the time at which it was received, on this monitor's clock
 * @throws Unreadable if the line is malformed
 */
export function readReportLine(line: string, sentMs: number, receivedMs: number): CacheReport {
  return readReport(parsed(line), sentMs, receivedMs);
}

function readReport(row: unknown, sentMs: number, receivedMs: number): CacheReport {
  const prefix = (): string => (Array.isArray(row) ? `report of cache "${quotable(row[0])}": ` : 'report: ');
  const [cache, from, polledMs, isReporting, outBytesPerSecond, capacityKbps, services, monitoredKbps] =
    withErrorPrefix(prefix, () => read(cacheReport, row));
  return {
    cache: cacheName(cache),
    from: monitorName(from),
    // Older monitors use the wall clock, so a poll may appear to be later than its report.
    polledMs: receivedMs - Math.max(0, sentMs - polledMs),
    isReporting,
    outBytesPerSecond: Math.min(outBytesPerSecond, MAX_RATE),
    capacityKbps,
    monitoredKbps: monitoredKbps ?? capacityKbps,
    ...withErrorPrefix(prefix, () => readServices(services)),
  };
}

function readServices(services: unknown): SummedValues {
  if (typeof services !== 'object' || services === null)
    throw new Unreadable('its delivery services must be an object');
  const entries: readonly (readonly [id: string, values: unknown])[] = Object.entries(services);
  if (entries.length > MAX_SERVICES) throw new Unreadable(`more than ${MAX_SERVICES} delivery services`);
  const deliveryServices: DeliveryServiceId[] = [];
  const counts = new Uint32Array(entries.length * COUNTS_PER_SERVICE);
  const rates = new Float64Array(entries.length * RATES);
  for (const [service, [id, values]] of entries.entries()) {
    if (!Array.isArray(values) || values.length !== COUNTERS + RATES)
      throw new Unreadable(`delivery service "${id}" must have ${COUNTERS + RATES} values`);
    deliveryServices.push(deliveryServiceId(id));
    for (let counter = 0; counter < COUNTERS; counter++) {
      const halves = halvesOf(values[counter]);
      if (halves === null) throw new Unreadable(`delivery service "${id}" has an invalid counter`);
      counts.set(halves, service * COUNTS_PER_SERVICE + counter * 2);
    }
    for (let index = 0; index < RATES; index++) {
      const rate: unknown = values[COUNTERS + index];
      if (typeof rate !== 'number' || !Number.isFinite(rate) || rate < 0)
        throw new Unreadable(`delivery service "${id}" has an invalid rate`);
      rates[service * RATES + index] = quantized(Math.min(rate, MAX_RATE));
    }
  }
  return { deliveryServices, counts, rates };
}

const rounded = (rate: number): number => Math.round(rate * RATE_STEPS) / RATE_STEPS;

function countText(high: number, low: number): string {
  const number = high * LIMB + low;
  return Number.isSafeInteger(number) ? String(number) : `"${BigInt(high) * BigInt(LIMB) + BigInt(low)}"`;
}

/** Returns the high and low 32 bits of a counter, or null if the value is not a valid counter. */
function halvesOf(value: unknown): readonly [high: number, low: number] | null {
  if (typeof value === 'number') {
    const isCount = Number.isSafeInteger(value) && value >= 0;
    return isCount ? [Math.floor(value / LIMB), value % LIMB] : null;
  }
  if (typeof value !== 'string' || !/^\d{1,20}$/.test(value)) return null;
  const count = BigInt(value);
  return count <= MAX_COUNT ? [Number(count >> 32n), Number(count & 0xffffffffn)] : null;
}

/** @throws Unreadable if the line is not JSON */
export function parsed(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch (error) {
    throw new Unreadable(`${messageOf(error)}: ${excerpt(line)}`);
  }
}

const excerpt = (line: string): string => truncated(line, 80);
