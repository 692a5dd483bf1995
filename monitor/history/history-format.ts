/**
 * The format of the history file and of `/api/history`: one JSON object per line, so that neither side needs
 * the whole text at once. The first line is the head and the last is `{"end":true}`. Each other line has one
 * member. Readers ignore members, elements of rows and kinds of changes that they do not know.
 */

import { isJsonObject } from '../../common/json/fields.ts';
import { getOrCreate } from '../../common/maps.ts';
import { fits, readCopy } from '../api/reader.ts';
import { cause, cdnPointFields, type Explanation } from '../api/shared-schemas.ts';
import { type CdnPoint, CHANGE_KINDS, type Change, SUBJECTS } from '../api/web-ui-routes.ts';
import type { Hour } from './availability.ts';
import { type CacheColumns, sharedNames } from './cache-columns.ts';
import type { HistoryData } from './cdn-history.ts';
import { MAX_DETAILS, MAX_REASON_LENGTH } from './change.ts';
import type { KnownState } from './inherited-states.ts';
import type { CacheSample } from './trends.ts';
import type { Period } from './watched-time.ts';

const VERSION = 1;
const ROWS_PER_LINE = 500;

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
  yield* rows('states', data.states, (one) => [
    ...[one.subject, one.name, one.isAvailable],
    ...[one.since.timeMs, one.since.isLonger],
  ]);
  yield* rows('changes', after(data.changes), changeRow);
  yield* rows('cacheChanges', after(data.cacheChanges), changeRow);
  yield* rows('omitted', [...data.omitted], (entry) => entry);
  yield* rows('points', after(data.points), pointRow);
  yield* rows('weekPoints', after(data.weekPoints), pointRow);
  yield* columns('hour', after(data.hours, 3_600_000));
  yield* columns('sample', after(data.samples));
  yield line({ end: true });
}

/** Typed arrays are little-endian, as on every platform that the monitor supports. */
const base64Of = ({ buffer, byteOffset, byteLength }: ArrayBufferView): string =>
  Buffer.from(buffer, byteOffset, byteLength).toString('base64');

function changeRow(change: Change): readonly unknown[] {
  const { timeMs, subject, name, cachegroup, kind, reason, incident, seenBy, details, cause } = change;
  const row = [timeMs, subject, name, cachegroup, kind, reason, incident, seenBy ?? null];
  if (cause !== undefined) return [...row, details ?? [], cause];
  return details === undefined ? row : [...row, details];
}

const pointRow = (point: CdnPoint) => Object.keys(cdnPointFields).map((key) => point[key as keyof CdnPoint]);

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
    if (this.#head === null) this.#head = this.#readHead(parsed(line));
    else {
      const members = parsed(line);
      if (members === null) throw new Error('a line is not a JSON object');
      for (const [key, value] of Object.entries(members)) this.#readMember(key, value);
    }
  }

  end(): { readonly head: HistoryHead; readonly data: HistoryData } {
    if (this.#head === null) throw new NoHistoryError('it is empty');
    if (!this.#hasEnded) throw new Error('its end is missing');
    return { head: this.#head, data: this.#data };
  }

  #readHead(head: Readonly<Record<string, unknown>> | null): HistoryHead {
    if (head?.['history'] === undefined) throw new NoHistoryError('it is not the history of a monitor');
    const { history, cdn, monitor, isComplete } = head;
    if (history !== VERSION)
      throw new Error(`it has version ${JSON.stringify(history)}, and this monitor reads version ${VERSION}`);
    if (cdn !== this.#reading.cdn)
      throw new Error(`it is of CDN "${this.#text(cdn)}", not "${this.#reading.cdn}"`);
    return { cdn: this.#reading.cdn, monitor: this.#text(monitor), isComplete: isComplete === true };
  }

  #readMember(key: string, value: unknown): void {
    const data = this.#data;
    const rows = (): readonly (readonly unknown[])[] => list(value).map(list);
    if (key === 'watched') for (const [from, to] of rows()) data.watched.push([number(from), number(to)]);
    else if (key === 'states') for (const row of rows()) data.states.push(...this.#state(row));
    else if (key === 'changes' || key === 'cacheChanges')
      for (const row of rows()) data[key].push(...this.#change(row));
    else if (key === 'omitted')
      for (const [id, count] of rows()) data.omitted.set(this.#text(id), number(count));
    else if (key === 'points' || key === 'weekPoints') for (const row of rows()) data[key].push(pointOf(row));
    else if (key === 'names')
      this.#names = sharedNames(
        list(value).map((name) => this.#text(name)),
        this.#names,
      );
    else if (key === 'hour') data.hours.push(this.#hour(Object(value)));
    else if (key === 'sample') data.samples.push(this.#sample(Object(value)));
    else if (key === 'end') this.#hasEnded = true;
  }

  #state([type, name, isAvailable, timeMs, isLonger]: readonly unknown[]): KnownState[] {
    const since = { timeMs: number(timeMs), isLonger: isLonger === true };
    if ((type !== 'cache' && type !== 'service') || since.timeMs > this.#reading.latestMs) return [];
    return [{ subject: type, name: this.#text(name), isAvailable: isAvailable === true, since }];
  }

  #change(row: readonly unknown[]): Change[] {
    const [subject, kind] = [
      SUBJECTS.find((one) => one === row[1]),
      CHANGE_KINDS.find((one) => one === row[4]),
    ];
    const timeMs = number(row[0]);
    if (subject === undefined || kind === undefined || timeMs > this.#reading.latestMs) return [];
    const [name, incident] = [this.#text(row[2]), this.#text(row[6])];
    const cachegroup = row[3] === null ? null : this.#text(row[3]);
    const monitor = this.#text(row[7] ?? this.#head?.monitor);
    const seenBy = monitor === this.#reading.self ? undefined : monitor;
    const told = this.#text(row[5]);
    const reason = seenBy === undefined ? told : this.#text(told.replaceAll('this monitor', () => seenBy));
    const change = { timeMs, subject, name, cachegroup, kind, reason, incident, seenBy };
    // Only verdicts have a cause, and they have no details.
    if (fits(cause, row[9])) return [{ ...change, cause: this.#cause(row[9]) }];
    if (row[8] === undefined) return [change];
    const details = list(row[8]).slice(0, MAX_DETAILS);
    return [{ ...change, details: details.map((line) => this.#text(line)) }];
  }

  #cause(value: Explanation): Explanation {
    return getOrCreate(this.#causes, JSON.stringify(value), () => readCopy(cause, value));
  }

  #hour(fields: Readonly<Record<string, unknown>>): Hour {
    return {
      ...this.#columns(fields),
      upSeconds: this.#column(fields['upSeconds']),
      downSeconds: this.#column(fields['downSeconds']),
      outages: this.#column(fields['outages']),
      ...(fields['unknownSeconds'] !== undefined && {
        unknownSeconds: this.#column(fields['unknownSeconds']),
      }),
    };
  }

  #sample(fields: Readonly<Record<string, unknown>>): CacheSample {
    return { ...this.#columns(fields), states: new Uint8Array(this.#bytes(fields['states'], 1)) };
  }

  #columns({ timeMs, kbps, loads }: Readonly<Record<string, unknown>>): CacheColumns {
    return {
      timeMs: number(timeMs),
      names: this.#names,
      kbps: this.#column(kbps),
      loads: this.#column(loads),
    };
  }

  #column(value: unknown): Uint16Array {
    return new Uint16Array(this.#bytes(value, 2));
  }

  #bytes(value: unknown, perCache: number): ArrayBuffer {
    const bytes = Buffer.from(text(value), 'base64');
    if (bytes.length !== perCache * this.#names.length) throw new Error('a column does not match its names');
    return new Uint8Array(bytes).buffer;
  }

  #text(value: unknown): string {
    const short = text(value).slice(0, 2 * MAX_REASON_LENGTH);
    return getOrCreate(this.#texts, short, () => short);
  }
}

function parsed(line: string): Readonly<Record<string, unknown>> | null {
  try {
    const value: unknown = JSON.parse(line);
    return isJsonObject(value) ? value : null;
  } catch {
    return null;
  }
}

const pointOf = (row: readonly unknown[]): CdnPoint => ({
  timeMs: number(row[0]),
  kbps: number(row[1]),
  capacityKbps: number(row[2]),
  availableCapacityKbps: number(row[3]),
  unmeasured: number(row[4]),
  available: number(row[5]),
  down: number(row[6]),
  // Version 0.2.0 records only the link speed.
  usableKbps: number(row[7] ?? row[3]),
});

function number(value: unknown): number {
  // A `Date` cannot hold a larger number.
  if (typeof value !== 'number' || Math.abs(value) > 8e15) throw new Error('a number is missing or invalid');
  return value;
}

function text(value: unknown): string {
  if (typeof value !== 'string') throw new Error('a text is missing');
  return value;
}

function list(value: unknown): readonly unknown[] {
  if (!Array.isArray(value)) throw new Error('a list is missing');
  return value;
}
