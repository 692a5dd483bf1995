import { detached, type HistoryValue } from './history-value.ts';

/** Longer texts are cut. The longest real one, a line of /proc/net/dev, has 200 characters. */
export const LONGEST_TEXT = 1024;

/** Approximate memory of an entry without its text, and of the list of a statistic. */
const ENTRY_BYTES = 80;
const LIST_BYTES = 160;

export interface OtherEntry {
  readonly value: HistoryValue;
  timeMs: number;
  span: number;
}

/**
 * The histories of one cache's texts, booleans and nulls, by slot. Past values may fill half of the room, so
 * that the other half is left for the newest values.
 */
export class OtherEntries {
  /** Approximate. */
  bytes = 0;
  roomBytes = Number.POSITIVE_INFINITY;
  /** Whether a value was dropped for lack of room. */
  isFull = false;
  /** Whether a text was cut. */
  hasCut = false;
  readonly #lists = new Map<number, OtherEntry[]>();

  /** Newest first. */
  of(slot: number): readonly OtherEntry[] {
    return this.#lists.get(slot) ?? NONE;
  }

  /** Whether past values may be added. */
  get hasRoom(): boolean {
    return this.bytes <= this.roomBytes / 2;
  }

  /** Gives a slot that has no entries these, newest first. */
  adopt(slot: number, entries: readonly OtherEntry[]): void {
    if (entries.length === 0) return;
    this.#lists.set(slot, entries.slice());
    this.bytes += entries.reduce((sum, { value }) => sum + bytesOf(value), LIST_BYTES);
  }

  /** @param limit values to keep of the statistic */
  add(slot: number, received: string | number | boolean | null, timeMs: number, limit: number): void {
    const isLong = typeof received === 'string' && received.length > LONGEST_TEXT;
    const value = isLong ? `${received.slice(0, LONGEST_TEXT).toWellFormed()}…` : received;
    if (isLong) this.hasCut = true;
    const entries = this.#lists.get(slot);
    const newest = entries?.[0];
    if (newest !== undefined && Object.is(newest.value, value)) {
      newest.timeMs = timeMs;
      newest.span++;
      return;
    }
    if (entries !== undefined) {
      const kept = this.hasRoom ? limit - 1 : 0;
      if (kept < limit - 1) this.isFull = true;
      while (entries.length > kept) this.bytes -= bytesOf(entries.pop()?.value ?? null);
    }
    if (this.bytes + LIST_BYTES + bytesOf(value) > this.roomBytes) {
      this.isFull = true;
      return;
    }
    const entry = { value: typeof value === 'string' ? detached(value) : value, timeMs, span: 1 };
    if (entries === undefined) this.adopt(slot, [entry]);
    else {
      entries.unshift(entry);
      this.bytes += bytesOf(value);
    }
  }
}

const NONE: readonly OtherEntry[] = [];

const bytesOf = (value: HistoryValue): number => ENTRY_BYTES + (typeof value === 'string' ? value.length : 0);
