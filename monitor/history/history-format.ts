/**
 * The format of the history file and of `/api/history`: one JSON object per line, so that neither side needs
 * the whole text at once. The first line is the head and the last is `{"end":true}`. Each other line has one
 * member. Readers ignore members, elements of rows and kinds of changes that they do not know.
 */

import { isJsonObject, tryParseJson } from '../../common/json/fields.ts';
import { fits, read, readCopy } from '../api/reader.ts';
import { anything, list } from '../api/shapes.ts';
import { cause, cdnPointFields, type Explanation } from '../api/shared-schemas.ts';
import {
  type ChangeRow,
  changeRow,
  type HistoryLine,
  historyLine,
  type StateRow,
  stateRow,
} from '../api/transfer-routes.ts';
import { type CdnPoint, CHANGE_KINDS, type Change, SUBJECTS } from '../api/web-ui-routes.ts';
import type { Hour } from './availability.ts';
import { type CacheColumns, sharedNames } from './cache-columns.ts';
import { type CachegroupPeriod, PERIOD_KINDS } from './cachegroup-periods.ts';
import type { HistoryData } from './cdn-history.ts';
import { MAX_DETAILS, MAX_REASON_LENGTH } from './change.ts';
import type { KnownState } from './inherited-states.ts';
import type { CacheSample } from './trends.ts';
import type { Period } from './watched-time.ts';

const VERSION = 1;
const ROWS_PER_LINE = 500;

const anyRow = list(anything());

export interface HistoryHead {
  readonly cdn: string;
  readonly monitor: string;
  /** False while the monitor still waits for the history of another one. */
  readonly isComplete: boolean;
}

/** The text is something else, such as the web page with which a Go monitor answers unknown routes. */
export class NoHistoryError extends Error {}

/** Writes a history. With `afterMs`, it leaves out what had ended by then. */
export function* historyLines(head: HistoryHead, data: HistoryData, afterMs = 0): Generator<string> {
  const line = (value: object): string => `${JSON.stringify(value)}\n`;
  const after = <Item extends { readonly timeMs: number }>(items: readonly Item[], lastingMs = 0) =>
    items.filter(({ timeMs }) => timeMs + lastingMs >= afterMs);
  function* rows<Item>(
    key: string,
    items: readonly Item[],
    rowOf: (item: Item) => unknown,
  ): Generator<string> {
    for (let at = 0; at < items.length; at += ROWS_PER_LINE)
      yield line({ [key]: items.slice(at, at + ROWS_PER_LINE).map(rowOf) });
  }
  let lastNames: readonly string[] | null = null;
  function* columns(key: string, all: readonly CacheColumns[]): Generator<string> {
    for (const { timeMs, names, ...arrays } of all) {
      if (names !== lastNames) yield line({ names });
      lastNames = names;
      const texts = Object.entries(arrays).map(([column, values]) => [column, base64Of(values)]);
      yield line({ [key]: { timeMs, ...Object.fromEntries(texts) } });
    }
  }
  const watched = data.watched.filter(([, toMs]) => toMs >= afterMs);
  yield line({ history: VERSION, ...head });
  yield* rows('watched', watched, ([fromMs, toMs]) => [Math.max(fromMs, afterMs), toMs]);
  yield* rows('states', data.states, rowOfState);
  yield* rows('changes', after(data.changes), rowOfChange);
  yield* rows('cacheChanges', after(data.cacheChanges), rowOfChange);
  yield* rows('omitted', [...data.omitted], (entry) => entry);
  for (const kind of PERIOD_KINDS) {
    const periods = data.periods[kind].filter(({ toMs }) => toMs >= afterMs);
    yield* rows(kind, periods, (one) => [one.cachegroup, one.fromMs, one.toMs, one.peak, one.peakMs]);
  }
  yield* rows('points', after(data.points), pointRow);
  yield* rows('weekPoints', after(data.weekPoints), pointRow);
  yield* columns('hour', after(data.hours, 3_600_000));
  yield* columns('sample', after(data.samples));
  yield line({ end: true });
}

/** Typed arrays are little-endian, as on every platform that the monitor supports. */
const base64Of = ({ buffer, byteOffset, byteLength }: ArrayBufferView): string =>
  Buffer.from(buffer, byteOffset, byteLength).toString('base64');

function rowOfState({ subject, name, isAvailable, since }: KnownState): StateRow {
  return [subject, name, isAvailable, since.timeMs, since.isLonger];
}

function rowOfChange(change: Change): ChangeRow {
  const { timeMs, subject, name, cachegroup, kind, reason, incident, seenBy, details, cause } = change;
  const row = [timeMs, subject, name, cachegroup, kind, reason, incident, seenBy ?? null] as const;
  if (cause !== undefined) return [...row, details ?? [], cause];
  return details === undefined ? row : [...row, details];
}

const POINT_KEYS = Object.keys(cdnPointFields) as readonly (keyof CdnPoint)[];

const pointRow = (point: CdnPoint) => POINT_KEYS.map((key) => point[key]);

function pointOf(row: readonly unknown[]): CdnPoint {
  const point = Object.fromEntries(POINT_KEYS.map((key, at) => [key, row[at]])) as CdnPoint;
  // Version 0.2.0 records only the link speed.
  return { ...point, usableKbps: point.usableKbps ?? point.availableCapacityKbps };
}

export interface Reading {
  readonly cdn: string;
  /** The monitor that reads. */
  readonly self: string;
  /** Changes and states after this time are dropped, so that the writer's wrong clock does not spread. */
  readonly latestMs: number;
  readonly caches: number;
}

/** Reads a history line by line. Its methods throw an error that names the problem. */
export class HistoryReader {
  readonly #reading: Reading;
  readonly #data = {
    watched: [] as Period[],
    states: [] as KnownState[],
    omitted: new Map<string, number>(),
    changes: [] as Change[],
    cacheChanges: [] as Change[],
    points: [] as CdnPoint[],
    weekPoints: [] as CdnPoint[],
    hours: [] as Hour[],
    samples: [] as CacheSample[],
    periods: { full: [] as CachegroupPeriod[], unconfirmed: [] as CachegroupPeriod[] },
  };
  /** Equal texts share one string. */
  readonly #texts = new Map<string, string>();
  readonly #causes = new Map<string, Explanation>();
  #head: HistoryHead | null = null;
  #names: readonly string[] = [];
  #length = 0;
  #hasEnded = false;

  constructor(reading: Reading) {
    this.#reading = reading;
  }

  read(line: string): void {
    this.#length += line.length;
    // A full history has 30 MB, and 8 KB for each cache. The CDN may have had more caches than it has now.
    const maxMb = Math.round(128 + this.#reading.caches / 50);
    if (this.#length > maxMb * 2 ** 20) throw new Error(`it is larger than ${maxMb} MB`);
    const members = tryParseJson(line);
    if (this.#head === null) this.#head = this.#readHead(members);
    else if (isJsonObject(members)) this.#add(read(historyLine, members), this.#head.monitor);
    else throw new Error('a line is not a JSON object');
  }

  end(): { readonly head: HistoryHead; readonly data: HistoryData } {
    if (this.#head === null) throw new NoHistoryError('it is empty');
    if (!this.#hasEnded) throw new Error('its end is missing');
    return { head: this.#head, data: this.#data };
  }

  #readHead(head: unknown): HistoryHead {
    const history = isJsonObject(head) ? head['history'] : undefined;
    if (history === undefined) throw new NoHistoryError('it is not the history of a monitor');
    if (history !== VERSION)
      throw new Error(`it has version ${JSON.stringify(history)}, and this monitor reads version ${VERSION}`);
    const { cdn, monitor, isComplete } = read(historyLine, head);
    if (cdn === undefined || monitor === undefined)
      throw new Error('it does not name its CDN and its monitor');
    if (cdn !== this.#reading.cdn)
      throw new Error(`it is of CDN "${this.#text(cdn)}", not "${this.#reading.cdn}"`);
    return { cdn: this.#reading.cdn, monitor: this.#text(monitor), isComplete: isComplete === true };
  }

  #add(line: HistoryLine, writer: string): void {
    const data = this.#data;
    for (const [fromMs, toMs] of line.watched ?? []) data.watched.push([fromMs, toMs]);
    for (const row of line.states ?? []) data.states.push(...this.#state(row));
    for (const key of ['changes', 'cacheChanges'] as const)
      for (const row of line[key] ?? []) data[key].push(...this.#change(row, writer));
    for (const [incident, count] of line.omitted ?? []) data.omitted.set(this.#text(incident), count);
    for (const kind of PERIOD_KINDS)
      for (const [name, fromMs, endMs, peak, peakMs] of line[kind] ?? []) {
        const toMs = Math.min(endMs, this.#reading.latestMs);
        if (fromMs <= toMs)
          data.periods[kind].push({ cachegroup: this.#text(name), fromMs, toMs, peak, peakMs });
      }
    for (const key of ['points', 'weekPoints'] as const)
      for (const row of line[key] ?? []) data[key].push(pointOf(row));
    const names = line.names?.map((name) => this.#text(name));
    if (names) this.#names = sharedNames(names, this.#names);
    if (line.hour) data.hours.push(this.#hour(line.hour));
    if (line.sample) data.samples.push(this.#sample(line.sample));
    if (line.end) this.#hasEnded = true;
  }

  #state(value: unknown): KnownState[] {
    const [subject] = read(anyRow, value);
    if (subject !== 'cache' && subject !== 'service') return [];
    const [, name, isAvailable, timeMs, isLonger] = read(stateRow, value);
    if (timeMs > this.#reading.latestMs) return [];
    return [{ subject, name: this.#text(name), isAvailable, since: { timeMs, isLonger } }];
  }

  #change(value: unknown, writer: string): Change[] {
    const cells = read(anyRow, value);
    const subject = SUBJECTS.find((one) => one === cells[1]);
    const kind = CHANGE_KINDS.find((one) => one === cells[4]);
    if (subject === undefined || kind === undefined) return [];
    const row = read(changeRow, value);
    const [timeMs] = row;
    if (timeMs > this.#reading.latestMs) return [];
    const [name, incident] = [this.#text(row[2]), this.#text(row[6])];
    const cachegroup = row[3] === null ? null : this.#text(row[3]);
    const monitor = this.#text(row[7] ?? writer);
    const seenBy = monitor === this.#reading.self ? undefined : monitor;
    const text = this.#text(row[5]);
    const reason = seenBy === undefined ? text : this.#text(text.replaceAll('this monitor', () => seenBy));
    const change = { timeMs, subject, name, cachegroup, kind, reason, incident, seenBy };
    // Only verdicts have a cause, and they have no details.
    if (fits(cause, row[9])) return [{ ...change, cause: this.#cause(row[9]) }];
    if (row[8] === undefined) return [change];
    const details = row[8].slice(0, MAX_DETAILS);
    return [{ ...change, details: details.map((line) => this.#text(line)) }];
  }

  #cause(value: Explanation): Explanation {
    return this.#causes.getOrInsertComputed(JSON.stringify(value), () => readCopy(cause, value));
  }

  #hour(fields: NonNullable<HistoryLine['hour']>): Hour {
    return {
      ...this.#columns(fields),
      upSeconds: this.#column(fields.upSeconds),
      downSeconds: this.#column(fields.downSeconds),
      outages: this.#column(fields.outages),
      ...(fields.unknownSeconds !== undefined && {
        unknownSeconds: this.#column(fields.unknownSeconds),
      }),
      ...(fields.outSeconds !== undefined && { outSeconds: this.#column(fields.outSeconds) }),
    };
  }

  #sample(fields: NonNullable<HistoryLine['sample']>): CacheSample {
    return { ...this.#columns(fields), states: new Uint8Array(this.#bytes(fields.states, 1)) };
  }

  #columns({ timeMs, kbps, loads }: NonNullable<HistoryLine['hour' | 'sample']>): CacheColumns {
    return {
      timeMs,
      names: this.#names,
      kbps: this.#column(kbps),
      loads: this.#column(loads),
    };
  }

  #column(value: string): Uint16Array {
    return new Uint16Array(this.#bytes(value, 2));
  }

  #bytes(value: string, perCache: number): ArrayBuffer {
    const bytes = Buffer.from(value, 'base64');
    if (bytes.length !== perCache * this.#names.length) throw new Error('a column does not match its names');
    return new Uint8Array(bytes).buffer;
  }

  #text(value: string): string {
    const short = value.slice(0, 2 * MAX_REASON_LENGTH);
    return this.#texts.getOrInsertComputed(short, () => short);
  }
}
