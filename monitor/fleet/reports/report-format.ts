/** Reads `/api/observations`, which `monitor/api/observations-route.ts` describes. */

import { isJsonObject } from '../../../common/json/fields.ts';
import { FLAGS, observations, reportRequest } from '../../api/observations-route.ts';
import { OBSERVATIONS_ROUTE } from '../../api/paths.ts';
import { read } from '../../api/reader.ts';
import type { TypeOf } from '../../api/shapes.ts';
import { Unreadable } from '../../parse/unreadable.ts';
import type { Observation } from '../verdicts/observation.ts';

type SentRequest = TypeOf<typeof reportRequest>;
export type ReportRequest = SentRequest & {
  readonly [Key in keyof typeof DEFAULT_REQUEST]: NonNullable<SentRequest[Key]>;
};

export type Report = TypeOf<typeof observations>;
export type SnapshotStatuses = NonNullable<Report['snapshot']>;
export type MonitorRow = Report['monitors'][number];
export type PathRow = MonitorRow[6][number];
export type VerdictRow = Report['verdicts'][number];
export type CacheRow = Report['caches'][number];
export type SummaryRow = NonNullable<Report['summaries']>[number];
export type ObservationRow = SummaryRow[1];

/** Writes and reads the members of a report that only the timeline needs. They have no effect on verdicts. */
export interface ReportCauses {
  addToReport(report: Report, request: ReportRequest, wallMs: number): Report;
  /** Called before the report changes any cache. It arrived at `wallMs`, `tookMs` after the request. */
  readReport(report: Report, group: string, wallMs: number, tookMs: number): void;
}

const LACKS = { rates: FLAGS.LACKS_RATES, statistics: FLAGS.LACKS_STATISTICS } as const;

export const flagsOf = ({ result, isScheduled, isConfirmed, pollsBoth, lacks = [] }: Observation): number =>
  (result === 'failed' ? FLAGS.FAILED : result === 'unhealthy' ? FLAGS.UNHEALTHY : 0) |
  (isScheduled ? lacks.reduce((flags, one) => flags | LACKS[one] | FLAGS.CHECK, 0) : FLAGS.CHECK) |
  (isConfirmed ? FLAGS.CONFIRMED : 0) |
  (pollsBoth ? FLAGS.POLLS_BOTH : 0);

export const lacksIn = (flags: number): Observation['lacks'] =>
  flags & (LACKS.rates | LACKS.statistics)
    ? (['rates', 'statistics'] as const).filter((one) => flags & LACKS[one])
    : undefined;

/** Returns true if a document claims to be a report. Go monitors answer unknown routes with a web page. */
export const isReport = (value: unknown): value is Readonly<Record<string, unknown>> =>
  isJsonObject(value) && value['version'] === 1 && 'monitors' in value;

/** @throws Unreadable */
export function readReport(value: Readonly<Record<string, unknown>>): Report {
  const report = read(observations, value);
  const { monitors, verdicts, caches, summaries = [] } = report;
  const hasValidIndexes = (row: ObservationRow) => row[0] < monitors.length && row[1] < verdicts.length;
  if (!caches.every(([, , rows]) => rows.every(hasValidIndexes))) throw new Unreadable('invalid caches');
  if (!summaries.every(([, row]) => hasValidIndexes(row))) throw new Unreadable('invalid summaries');
  return report;
}

/** A request without parameters gets the group's own observations. */
const DEFAULT_REQUEST = {
  group: '',
  monitor: '',
  isWhole: true,
  relay: [],
  cursor: Number.MAX_SAFE_INTEGER,
  snapshotDate: Number.MAX_SAFE_INTEGER,
};

export const reportPath = (request: Partial<ReportRequest>): string =>
  `${OBSERVATIONS_ROUTE}?request=${encodeURIComponent(JSON.stringify(request))}`;

/** @throws Unreadable or SyntaxError */
export const readReportRequest = (json = '{}') =>
  ({ ...DEFAULT_REQUEST, ...read(reportRequest, JSON.parse(json)) }) as ReportRequest;
