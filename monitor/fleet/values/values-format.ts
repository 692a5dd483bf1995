/** The member `values` of a report. It has columns of rounded numbers, because these compress best. */

import { type CacheName, cacheName } from '../../../common/ids.ts';
import { type ReportedValues, reportedValues } from '../../api/observations-route.ts';
import { fits } from '../../api/reader.ts';
import { type Runs, toRuns } from '../verdicts/runs.ts';
import type { CacheValues } from './cache-values.ts';

/** A monitor that polls caches. `site` is null without sites. */
export interface Poller {
  readonly monitor: string;
  readonly group: string;
  readonly site: string | null;
}

/** `takenMs` is the time at which the poller reported the values, on this monitor's monotonic clock. */
export interface Origin extends Poller {
  readonly takenMs: number;
  /** True if the values come from second opinions. A report may then have a second row for the cache, from polls. */
  readonly isCheck: boolean;
}

export interface ValuesRow {
  readonly cache: CacheName;
  readonly values: CacheValues;
  readonly origin: Origin;
}

/** As `Layout`. */
export interface Numbering {
  readonly hash: string;
  cachesIn(runs: Runs): readonly { readonly name: CacheName }[];
}

/** Keeps three significant digits, and at most two decimals. */
const rounded = (value: number | null): number | null =>
  value !== null && Number.isFinite(value) && value >= 0
    ? Math.round(100 * Number(value.toPrecision(3))) / 100
    : null;

/** @param readerLayout the hash of the reader's layout. If it is not `layout`, the caches are named. */
export function writeValues(
  rows: readonly (ValuesRow & { readonly index: number })[],
  layout: string,
  readerLayout: string | undefined,
  nowMs: number,
): ReportedValues {
  const byOrigin = Map.groupBy(
    rows.toSorted((a, b) => a.index - b.index),
    ({ origin }) => origin,
  );
  const origins = Array.from(byOrigin, ([{ takenMs, ...poller }, some]) => ({
    ...poller,
    ageMs: Math.max(0, Math.ceil(nowMs - takenMs)),
    columns: columnsOf(some.map(({ values }) => values)),
    ...(layout === readerLayout
      ? { runs: toRuns(some.map(({ index }) => index)) }
      : { caches: some.map(({ cache }) => cache) }),
  }));
  return { layout, origins };
}

function columnsOf(all: readonly CacheValues[]): ReportedValues['origins'][number]['columns'] {
  const limits = all.map(({ interfaceLimitKbps = null }) => rounded(interfaceLimitKbps));
  return {
    loadAverage: all.map(({ loadAverage }) => rounded(loadAverage)),
    kbps: all.map(({ kbps }) => rounded(kbps)),
    connections: all.map(({ connections }) => rounded(connections)),
    healthMs: all.map(({ healthMs }) => rounded(healthMs) ?? 0),
    capacityKbps: all.map(({ capacityKbps }) => Math.max(0, capacityKbps)),
    fastestKbps: all.map(({ fastestKbps }) => Math.max(0, fastestKbps)),
    ...(limits.some(Boolean) && { interfaceLimitKbps: limits }),
  };
}

/**
 * Leaves out invalid values, because they must not cost the rest of their report.
 *
 * @param sentMs the time of the request. Ages count from it, so a slow link never makes values look newer.
 */
export function readValues(reported: unknown, layout: Numbering, sentMs: number): readonly ValuesRow[] {
  if (!fits(reportedValues, reported)) return [];
  return reported.origins.flatMap(({ monitor, group, site, isCheck, ageMs, columns, runs = [], caches }) => {
    const origin = { monitor, group, site, isCheck, takenMs: sentMs - ageMs };
    const names =
      caches?.map(cacheName) ??
      (reported.layout === layout.hash ? layout.cachesIn(runs).map(({ name }) => name) : []);
    if (Object.values(columns).some((column) => column?.length !== names.length)) return [];
    return names.map((cache, at) => {
      const interfaceLimitKbps = columns.interfaceLimitKbps?.[at];
      const values: CacheValues = {
        loadAverage: columns.loadAverage[at] ?? null,
        kbps: columns.kbps[at] ?? null,
        connections: columns.connections[at] ?? null,
        healthMs: columns.healthMs[at] ?? 0,
        capacityKbps: columns.capacityKbps[at] ?? 0,
        fastestKbps: columns.fastestKbps[at] ?? 0,
        ...(interfaceLimitKbps && { interfaceLimitKbps }),
      };
      return { cache, values, origin };
    });
  });
}
