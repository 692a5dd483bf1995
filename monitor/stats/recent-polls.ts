import type { CacheName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import { RECENT_POLLS } from '../api/shared-schemas.ts';

/** One health poll in a cache's recent history. */
export interface RecentPoll {
  /** The end of the poll, in ms since the epoch. */
  readonly timeMs: number;
  /** The verdict after the poll. */
  readonly isAvailable: boolean;
  /** False if the poll failed. Load and bandwidth are then those of the last successful poll. */
  readonly isAnswered: boolean;
  /** Null for a cache without a payload. Its traffic is then unknown too. */
  readonly loadAverage: number | null;
  readonly kbpsOut: number;
  /** Whole ms, 16,383 at most. */
  readonly durationMs: number;
}

/** Time, kbps and load average take four bytes each. The duration and both flags share two. */
const POINT_BYTES = 14;
const AVAILABLE = 0x8000;
const ANSWERED = 0x4000;
const MAX_DURATION_MS = 0x3fff;

/**
 * The initial capacity per cache. It doubles as needed, since long intervals would leave most of it empty.
 */
const INITIAL_CAPACITY = 4;

/** A row starts with the time of its newest point, its number of points, and the index of the next one. */
const COUNT_AT = 8;
const NEXT_AT = 9;
const HEAD_BYTES = 10;

/**
 * The latest health polls of every cache, for the web UI. A poll takes 14 bytes, and a cache less than 1 KiB.
 * All caches share one table, because a buffer per cache would cost more than its first ten polls.
 */
export class RecentPolls {
  readonly #rows = new Map<CacheName, number>();
  #table = new Table(0, INITIAL_CAPACITY);

  record(cache: CacheName, poll: RecentPoll): void {
    let row = this.#rows.get(cache);
    if (row === undefined) {
      row = this.#rows.size;
      this.#rows.set(cache, row);
      if (row >= this.#table.rows) this.#rebuild(Math.ceil((row + 1) * 1.5), this.#table.capacity);
    }
    if (this.#table.isFull(row))
      this.#rebuild(this.#table.rows, Math.min(RECENT_POLLS, this.#table.capacity * 2));
    this.#table.write(row, poll);
  }

  /** Returns the polls of a cache, oldest first. Empty if this monitor has not polled it. */
  of(cache: CacheName): readonly RecentPoll[] {
    const row = this.#rows.get(cache);
    return row === undefined ? [] : this.#table.read(row);
  }

  /** Drops all other caches and reserves rows for these. */
  keepOnly(caches: ReadonlySet<CacheName>): void {
    const { size } = this.#rows;
    keepOnly(this.#rows, caches);
    if (this.#rows.size === size && this.#table.rows === caches.size) return;
    this.#rebuild(caches.size, this.#table.capacity);
  }

  #rebuild(rows: number, capacity: number): void {
    const table = new Table(rows, capacity);
    let newRow = 0;
    this.#rows.forEach((row, cache) => {
      if (row < this.#table.rows) table.copyRow(newRow, this.#table, row);
      this.#rows.set(cache, newRow++);
    });
    this.#table = table;
  }
}

/** Each row is a ring buffer of `capacity` points. */
class Table {
  readonly rows: number;
  readonly capacity: number;
  readonly #bytes: Uint8Array;
  readonly #view: DataView;

  constructor(rows: number, capacity: number) {
    this.rows = rows;
    this.capacity = capacity;
    this.#bytes = new Uint8Array(rows * this.#rowBytes);
    this.#view = new DataView(this.#bytes.buffer);
  }

  /** Returns true if the row is full and the table can still grow. */
  isFull(row: number): boolean {
    return (
      this.capacity < RECENT_POLLS && this.#view.getUint8(row * this.#rowBytes + COUNT_AT) === this.capacity
    );
  }

  write(row: number, poll: RecentPoll): void {
    const view = this.#view;
    const start = row * this.#rowBytes;
    const count = view.getUint8(start + COUNT_AT);
    const next = view.getUint8(start + NEXT_AT);
    const timeMs = Math.trunc(poll.timeMs);
    // Only the low 32 bits of a time are stored, so times must not decrease when the clock is set back.
    const newestMs = count === 0 ? timeMs : Math.max(view.getFloat64(start), timeMs);
    const at = start + HEAD_BYTES + next * POINT_BYTES;
    const flags = (poll.isAvailable ? AVAILABLE : 0) | (poll.isAnswered ? ANSWERED : 0);
    view.setFloat64(start, newestMs);
    view.setUint8(start + COUNT_AT, Math.min(this.capacity, count + 1));
    view.setUint8(start + NEXT_AT, (next + 1) % this.capacity);
    view.setUint32(at, newestMs % 2 ** 32);
    view.setFloat32(at + 4, poll.kbpsOut);
    view.setFloat32(at + 8, poll.loadAverage ?? Number.NaN);
    view.setUint16(at + 12, flags | Math.min(MAX_DURATION_MS, Math.max(0, Math.round(poll.durationMs))));
  }

  /** Returns the points of a row, oldest first. */
  read(row: number): readonly RecentPoll[] {
    const start = row * this.#rowBytes;
    const count = this.#view.getUint8(start + COUNT_AT);
    const first = this.#view.getUint8(start + NEXT_AT) - count + this.capacity;
    return Array.from({ length: count }, (_, index) => this.#read(start, (first + index) % this.capacity));
  }

  /**
   * Copies a row from a table of the same or a smaller capacity. A smaller table has not wrapped around yet.
   */
  copyRow(row: number, from: Table, fromRow: number): void {
    const start = row * this.#rowBytes;
    const fromStart = fromRow * from.#rowBytes;
    this.#bytes.set(from.#bytes.subarray(fromStart, fromStart + from.#rowBytes), start);
    if (this.capacity > from.capacity)
      this.#view.setUint8(start + NEXT_AT, this.#view.getUint8(start + COUNT_AT));
  }

  get #rowBytes(): number {
    return HEAD_BYTES + this.capacity * POINT_BYTES;
  }

  #read(start: number, index: number): RecentPoll {
    const view = this.#view;
    const at = start + HEAD_BYTES + index * POINT_BYTES;
    const newestMs = view.getFloat64(start);
    const flags = view.getUint16(at + 12);
    const load = view.getFloat32(at + 8);
    // The age relative to the newest point, modulo 2^32 ms (49 days).
    const age = ((newestMs % 2 ** 32) - view.getUint32(at)) >>> 0;
    return {
      timeMs: newestMs - age,
      isAvailable: (flags & AVAILABLE) !== 0,
      isAnswered: (flags & ANSWERED) !== 0,
      loadAverage: Number.isNaN(load) ? null : Math.round(load * 100) / 100,
      kbpsOut: Math.round(view.getFloat32(at + 4)),
      durationMs: flags & MAX_DURATION_MS,
    };
  }
}
