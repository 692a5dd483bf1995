/**
 * The wire format of `/api/observations`. Ages are in whole ms before the moment of the report, so clocks need
 * not agree. Readers ignore additional members, and additional elements of a row.
 */

import { isJsonObject } from '../../../common/json/fields.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { Findings } from '../../health/cause.ts';
import { Unreadable } from '../../parse/unreadable.ts';
import { OBSERVATIONS_ROUTE } from '../links/missing-routes.ts';
import {
  age,
  checked,
  flag,
  integer,
  listOf,
  object,
  optional,
  orNull,
  row,
  type Test,
  text,
} from '../links/shapes.ts';
import type { Observation } from '../verdicts/observation.ts';
import type { OpinionRequest } from '../verdicts/opinion-requests.ts';
import { MAX_OPINION_REQUESTS } from '../verdicts/opinion-requests.ts';

export interface ReportRequest {
  /** The monitor that asks. It is not sent its own observations. */
  readonly group: string;
  readonly monitor: string;
  /** False for an early poll, which needs only the changes. */
  readonly isWhole: boolean;
  /** The report includes the changes since then. It is the previous report's `cursor`, or 0. */
  readonly cursor: number;
  /** The groups that the asking monitor cannot poll. A whole report includes their observations. */
  readonly relay: readonly string[];
  /** The date of its snapshot. The report includes the statuses of a newer one. */
  readonly snapshotDate: number;
  /** The same for a snapshot that is held back. Without it, the report has none. */
  readonly heldBackDate?: number;
  readonly checks: readonly OpinionRequest[];
  /** The hash of its `Layout`. Version 0.2.0 sends none, and gets the changes of all groups instead of `relay`. */
  readonly layout?: string;
  /** If false, a whole report has only the paths that are in question. */
  readonly wantsPaths?: boolean;
  /** If true, the report has the paths on which the sender has had an answer since `cursor`. */
  readonly wantsAnswers?: boolean;
  /** Set by another site: the hash of its split, and the `monitor` of the report that `cursor` is from. */
  readonly site?: { readonly split: string; readonly cursorOf: string };
}

export interface Report {
  readonly version: 1;
  readonly cdn: string;
  /** The sender's wall clock. The times in rows are relative to it, which makes them short. */
  readonly timeMs: number;
  /** The sender's monotonic clock, for the next request. */
  readonly cursor: number;
  /** The `snapshotId` whose addresses and ports the rows are about. Absent up to version 0.3.0. */
  readonly snapshotId?: string | undefined;
  /** The sender is the first. */
  readonly monitors: readonly MonitorRow[];
  readonly verdicts: readonly VerdictRow[];
  readonly caches: readonly CacheRow[];
  /** The healthy caches that have no row. Only for another group whose request has the sender's `layout`. */
  readonly summaries?: readonly SummaryRow[];
  readonly layout?: string;
  /** The groups of `relay` that respond to the sender itself. Not for another site. */
  readonly reached?: readonly string[];
  readonly snapshot?: SnapshotStatuses;
  /** The statuses of a still newer snapshot that is held back. It says nothing of the caches that it lacks. */
  readonly heldBack?: SnapshotStatuses;
  /** For `readStays`. Absent if there are none. */
  readonly stays?: unknown;
  /** For `MonitorStarts`: when the sender and other monitors started. Only in whole reports. */
  readonly starts?: unknown;
  /** For `SnapshotCauses`: what `snapshot` has changed, if the sender knows. */
  readonly snapshotEntry?: unknown;
  /** Only for another site. */
  readonly site?: AnsweringSite;
  /** Only within a site: the last request of each other site to any of its monitors. */
  readonly askedBy?: readonly (readonly [site: string, ageMs: number])[];
}

/** Writes and reads the members of a report that only the timeline needs. They have no effect on verdicts. */
export interface ReportCauses {
  addToReport(report: Report, request: ReportRequest, wallMs: number): Report;
  /** Called before the report changes any cache. It arrived at `wallMs`, `tookMs` after the request. */
  readReport(report: Report, group: string, wallMs: number, tookMs: number): void;
}

export interface AnsweringSite {
  readonly name: string;
  /** The hash of its split. */
  readonly split: string;
  /** The monitor that answers. */
  readonly monitor: string;
  /** The cachegroups that it takes for its own. Absent if the request has the same hash. */
  readonly share?: readonly string[];
}

export interface SnapshotStatuses {
  /** Seconds since 1970. */
  readonly date: number;
  readonly statuses: readonly (readonly [status: string, caches: readonly string[]])[];
}

export type MonitorRow = readonly [
  group: string,
  name: string,
  isOlder: boolean,
  isStarting: boolean,
  heardAgeMs: number,
  respondedAgeMs: number | null,
  paths: readonly PathRow[],
  takesOver?: boolean,
  busyAgeMs?: number | null,
];

export type PathRow = readonly [
  key: string,
  answeredAgeMs: number | null,
  failingAgeMs: number | null,
  probeMs: number,
];

/** A healthy verdict has no findings, and version 0.2.0 sends none. */
export type VerdictRow = readonly [
  isAvailable: boolean,
  ipv4: boolean,
  ipv6: boolean,
  status: string,
  findings?: Findings,
];

export type CacheRow = readonly [cache: string, family: Family, observations: readonly ObservationRow[]];

/** Each of these caches has had such a poll, at this time or later. The runs are those of `toRuns`. */
export type SummaryRow = readonly [family: Family, observation: ObservationRow, runs: readonly number[]];

export type ObservationRow = readonly [
  monitor: number,
  verdict: number,
  flags: number,
  ageMs: number,
  sinceAgeMs: number | null,
  lastPoll: number | null,
  sequence: number,
  errorsPerMille?: number,
];

export const FLAGS = {
  FAILED: 1,
  UNHEALTHY: 2,
  CHECK: 4,
  CONFIRMED: 8,
  /** The observation behind a state that no monitor can confirm now. */
  LAST_STATE: 16,
  POLLS_BOTH: 32,
  /** These two mark scheduled polls. They come with `CHECK`, so that version 0.2.0 lets them lift no overload. */
  LACKS_RATES: 64,
  LACKS_STATISTICS: 128,
} as const;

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

const family: Test = (value) => value === 'ipv4' || value === 'ipv6';
const indexOf =
  (list: unknown): Test =>
  (value) =>
    age(value) && (value as number) < (list as unknown[]).length;

const monitorRow = row(
  text,
  text,
  flag,
  flag,
  age,
  orNull(age),
  listOf(row(text, orNull(age), orNull(age), age)),
  optional(flag),
  optional(orNull(age)),
);

const errorShares = object({
  share: Number.isFinite,
  typicalShare: Number.isFinite,
  limitPercent: Number.isFinite,
});
const time: Test = (value) => typeof value === 'number' && Math.abs(value) < 1e15;
const findings = object({
  overload: optional(text),
  overloadedOn: optional(listOf(family)),
  needs: optional(text),
  hold: optional(object({ errors: orNull(errorShares), count: age, firstMs: time, untilMs: time })),
  isTooSlow: optional(flag),
  isOnlySlow: optional(flag),
  isDenied: optional(flag),
  upFrom: optional(text),
  isLastState: optional(flag),
});
const statuses = object({ date: integer, statuses: listOf(row(text, listOf(text))) });

/** Returns true if a document claims to be a report. Go monitors answer unknown routes with a web page. */
export const isReport = (value: unknown): value is Readonly<Record<string, unknown>> =>
  isJsonObject(value) && value['version'] === 1 && 'monitors' in value;

/** @throws Unreadable */
export function readReport(value: Readonly<Record<string, unknown>>): Report {
  const observation = row(
    indexOf(value['monitors']),
    indexOf(value['verdicts']),
    age,
    age,
    orNull(age),
    orNull(integer),
    integer,
    optional(age),
  );
  return checked(value, {
    cdn: text,
    timeMs: integer,
    cursor: integer,
    monitors: (list) => listOf(monitorRow)(list) && indexOf(list)(0),
    verdicts: listOf(row(flag, flag, flag, text, optional(findings))),
    caches: listOf(row(text, family, listOf(observation))),
    summaries: optional(listOf(row(family, observation, listOf(age)))),
    layout: optional(text),
    snapshotId: optional(text),
    reached: optional(listOf(text)),
    snapshot: optional(statuses),
    heldBack: optional(statuses),
    site: optional(object({ name: text, split: text, monitor: text, share: optional(listOf(text)) })),
    askedBy: optional(listOf(row(text, age))),
  });
}

/** A request without parameters gets the group's own observations. */
const DEFAULT_REQUEST: ReportRequest = {
  ...{ group: '', monitor: '', isWhole: true, relay: [], checks: [] },
  cursor: Number.MAX_SAFE_INTEGER,
  snapshotDate: Number.MAX_SAFE_INTEGER,
};

export const reportPath = (request: Partial<ReportRequest>): string =>
  `${OBSERVATIONS_ROUTE}?request=${encodeURIComponent(JSON.stringify(request))}`;

/** @throws Unreadable or SyntaxError */
export function readReportRequest(json = '{}'): ReportRequest {
  const value: unknown = JSON.parse(json);
  if (!isJsonObject(value)) throw new Unreadable('expected an object');
  return checked(
    { ...DEFAULT_REQUEST, ...value },
    {
      ...{
        group: text,
        monitor: text,
        isWhole: flag,
        cursor: integer,
        relay: listOf(text),
        snapshotDate: integer,
        heldBackDate: optional(integer),
        layout: optional(text),
        wantsPaths: optional(flag),
        wantsAnswers: optional(flag),
        site: optional(object({ split: text, cursorOf: text })),
      },
      checks: (list) =>
        listOf(row(text, family, age, age))(list) && (list as unknown[]).length <= MAX_OPINION_REQUESTS,
    },
  );
}
