import { finish, STEP_ITEMS, type Work } from '../../common/work.ts';
import type { Sample } from '../parse/sample.ts';
import { DIGITS, OTHER, type StatNames, StatTable, tabulatedInSteps } from '../parse/stat-table.ts';
import type { HistoryValue } from './history-value.ts';
import { InterfaceHistory } from './interface-history.ts';
import { isNarrow, NO_RING, OlderEntries } from './older-entries.ts';
import { LONGEST_TEXT, OtherEntries, type OtherEntry } from './other-entries.ts';
import { SampleTimes } from './sample-times.ts';
import { EMPTY_LAYOUT, nameBytes, type StatLayout, type StatLayouts, sameNames } from './stat-layout.ts';

/** Most statistics to keep for a cache. Real ones send a few thousand. */
export const MOST_STATS = 100_000;

/** For the names of one cache's statistics, and for its texts. */
const MOST_NAME_BYTES = 16 * 2 ** 20;
const MOST_TEXT_BYTES = 4 * 2 ** 20;
/** Texts may take this much even if the names have used all the room. */
const LEAST_TEXT_BYTES = 131_072;

/**
 * The kind of a statistic that has no values yet. The others are NUMBER, DIGITS and OTHER, as in a table. If
 * the kind of a value changes, the statistic is OTHER: its values are objects in `#others`.
 */
const NEW = 0;

/** Gets one value after the other, the newest first, until it returns false. */
export type EntryVisitor = (value: HistoryValue, timeMs: number, span: number) => boolean;

/**
 * The history of one cache's statistics: reference 6.3. A statistic is identified by its position in the last
 * sample ("slot"). Payloads keep their order, so a new sample is added without looking up any name. A
 * statistic that is missing in the newest sample is forgotten. So the memory is limited by the size of one
 * payload, even if a cache invents new names.
 *
 * Therefore every statistic has been in every sample since it first came, and each sample adds one to exactly
 * one of its spans. The spans of the newer values say in which sample a value was last seen, so no time is
 * kept with it.
 */
export class CacheHistory {
  readonly interfaces: InterfaceHistory;
  readonly #layouts: StatLayouts;
  #limit: number;
  /** The lowest limit since the last sample. The rings get their new size with the next one. */
  #shownLimit: number;
  #layout = EMPTY_LAYOUT;
  /** Names of the newest sample. Weak, because they may be far more than the layout has. */
  #names: WeakRef<StatNames> | null = null;
  #lacksNames = false;
  #values = new Float64Array(0);
  #spans = new Uint32Array(0);
  #kinds = new Uint8Array(0);
  /** For each slot, the ring with its past values. */
  #rings = new Int32Array(0);
  #older: OlderEntries;
  #others = new OtherEntries();
  #samples = 0;
  /** While a sample is added, the slots from here on still end with the one before. */
  #updatedSlots = Number.POSITIVE_INFINITY;
  readonly #times = new SampleTimes();
  readonly #found = new Map<string, number>();

  /** @param limit values to keep of each statistic, at least 1 */
  constructor(limit: number, layouts: StatLayouts) {
    this.#limit = limit;
    this.#shownLimit = limit;
    this.#layouts = layouts;
    this.#older = new OlderEntries(limit - 1);
    this.interfaces = new InterfaceHistory(limit);
  }

  take(sample: Sample, timeMs: number): void {
    finish(this.takeInSteps(sample, timeMs));
  }

  /**
   * Adds a sample, one at a time. The history can be read between the steps.
   *
   * @param roomBytes for names and texts
   */
  *takeInSteps(sample: Sample, timeMs: number, roomBytes = Number.POSITIVE_INFINITY): Work {
    const { stats } = sample;
    const table = stats instanceof StatTable ? stats : yield* tabulatedInSteps(stats, MOST_STATS + 1);
    if (table.names !== this.#names?.deref()) yield* this.#follow(table.names, roomBytes);
    if (this.#shownLimit !== this.#limit || this.#older.capacity !== this.#limit - 1) yield* this.#resize();
    const count = this.#layout.names.length;
    this.#others.roomBytes = Math.min(
      Math.max(roomBytes - this.#layout.bytes, LEAST_TEXT_BYTES),
      MOST_TEXT_BYTES,
    );
    this.#others.isFull = false;
    this.#others.hasCut = false;
    this.#older.isFull = false;
    this.#reserveRings(table);
    this.interfaces.take(sample.interfaces, timeMs);
    this.#times.set(++this.#samples, timeMs);
    for (let first = 0; first < count; first += STEP_ITEMS) {
      this.#updatedSlots = first;
      if (first > 0) yield;
      this.#update(table, first, Math.min(count, first + STEP_ITEMS), timeMs);
    }
    this.#updatedSlots = Number.POSITIVE_INFINITY;
    if (this.#times.isFull) this.#times.keepOnly(yield* this.#samplesInUse());
  }

  /** Drops the oldest values if there are too many. */
  setLimit(limit: number): void {
    if (limit === this.#limit) return;
    this.#limit = limit;
    this.#shownLimit = Math.min(this.#shownLimit, limit);
    this.interfaces.setLimit(limit);
  }

  /** The statistics of the newest sample. */
  get layout(): StatLayout {
    return this.#layout;
  }

  get textBytes(): number {
    return this.#others.bytes;
  }

  /** What of the newest sample was not kept, for a warning; null: all was. */
  get omission(): string | null {
    if (this.#lacksNames)
      return `it reports too many statistics; only the first ${this.#layout.names.length} are kept and summed`;
    if (this.#others.isFull) return 'it reports too many texts; some have no history or are not kept';
    if (this.#older.isFull) return 'it reports too many changing statistics; some have no history';
    return this.#others.hasCut
      ? `it reports texts of more than ${LONGEST_TEXT} characters; they are cut`
      : null;
  }

  /** Slot of a raw name; -1: the newest sample does not have it. */
  slotOf(name: string): number {
    const known = this.#found.get(name);
    if (known !== undefined) return known;
    const slot = this.#layout.names.indexOf(name);
    // The key is the layout's own string: the argument may be a slice of a long query.
    if (slot >= 0 && this.#found.size < MOST_FOUND) this.#found.set(this.#layout.names[slot] ?? name, slot);
    return slot;
  }

  newest(slot: number): HistoryValue {
    if (this.#kinds[slot] === OTHER) return this.#others.of(slot)[0]?.value ?? null;
    const value = this.#values[slot] ?? 0;
    return this.#kinds[slot] === DIGITS ? String(value) : value;
  }

  /** The newest value if it is a text of digits that a number holds exactly; otherwise -1. */
  newestDigits(slot: number): number {
    return this.#kinds[slot] === DIGITS ? (this.#values[slot] ?? -1) : -1;
  }

  /** Visits the values of a statistic, the newest first. */
  visit(slot: number, visitor: EntryVisitor): void {
    const kind = this.#kinds[slot];
    let left = this.#shownLimit;
    if (kind === NEW) return;
    if (kind === OTHER) {
      for (const { value, timeMs, span } of this.#others.of(slot))
        if (!visitor(value, timeMs, span) || --left === 0) return;
      return;
    }
    let sample = slot < this.#updatedSlots ? this.#samples : this.#samples - 1;
    const show = (value: number, span: number): boolean => {
      const timeMs = this.#times.get(sample);
      sample -= span;
      return visitor(kind === DIGITS ? String(value) : value, timeMs, span) && --left > 0;
    };
    const newest = this.#values[slot] ?? 0;
    if (show(newest, this.#spans[slot] ?? 0)) this.#older.visit(this.#rings[slot] ?? NO_RING, newest, show);
  }

  /** Makes room for all statistics that change for the first time. */
  #reserveRings({ kinds, numbers }: StatTable): void {
    if (this.#older.capacity === 0) return;
    const rings = this.#rings;
    let narrow = 0;
    let wide = 0;
    for (let slot = 0; slot < rings.length; slot++) {
      if (rings[slot] !== NO_RING || kinds[slot] === OTHER || kinds[slot] !== this.#kinds[slot]) continue;
      const before = this.#values[slot] ?? 0;
      const number = numbers[slot] ?? 0;
      if (isSame(before, number)) continue;
      if (isNarrow(before, this.#spans[slot] ?? 0, number)) narrow++;
      else wide++;
    }
    this.#older.reserve(narrow, wide);
  }

  #update(table: StatTable, first: number, end: number, timeMs: number): void {
    const { kinds, numbers } = table;
    const values = this.#values;
    const spans = this.#spans;
    const older = this.#older.capacity === 0 ? null : this.#older;
    for (let slot = first; slot < end; slot++) {
      const kind = kinds[slot] ?? OTHER;
      const known = this.#kinds[slot];
      if (kind === OTHER || (known !== kind && known !== NEW)) {
        this.#updateOther(slot, table.at(slot), timeMs);
        continue;
      }
      const number = numbers[slot] ?? 0;
      const before = values[slot] ?? 0;
      const span = spans[slot] ?? 0;
      if (known === NEW) this.#kinds[slot] = kind;
      else if (isSame(before, number)) {
        spans[slot] = span + 1;
        continue;
      } else if (older !== null)
        this.#rings[slot] = older.push(this.#rings[slot] ?? NO_RING, before, span, number);
      values[slot] = number;
      spans[slot] = 1;
    }
  }

  #updateOther(slot: number, value: unknown, timeMs: number): void {
    const isPlain = typeof value === 'boolean' || typeof value === 'number' || value === null;
    if (!isPlain && typeof value !== 'string') return;
    if (this.#kinds[slot] !== OTHER) this.#makeOther(slot);
    this.#others.add(slot, value, timeMs, this.#limit);
  }

  /** Moves the values of a slot from the columns to objects, because they are not all of the same kind. */
  #makeOther(slot: number): void {
    const entries: OtherEntry[] = [];
    if (this.#others.hasRoom)
      this.visit(slot, (value, timeMs, span) => entries.push({ value, timeMs, span }) > 0);
    this.#older.release(this.#rings[slot] ?? NO_RING);
    this.#rings[slot] = NO_RING;
    this.#kinds[slot] = OTHER;
    this.#others.adopt(slot, entries);
  }

  /** Makes these names the slots, as far as they fit. */
  *#follow(names: StatNames, roomBytes: number): Work {
    const most = Math.min(names.shown, MOST_STATS);
    let leftBytes = Math.min(Math.max(roomBytes, this.#layout.bytes), MOST_NAME_BYTES);
    let count = 0;
    for (; count < most; count++) {
      leftBytes -= nameBytes(names.all[count] ?? '');
      if (leftBytes < 0) break;
    }
    const kept = names.all.slice(0, count);
    if (!sameNames(kept, this.#layout.names)) yield* this.#lay(yield* this.#layouts.of(kept));
    this.#names = new WeakRef(names);
    this.#lacksNames = count < names.shown;
  }

  /** Gives every name a new slot, and moves its values there. */
  *#lay(layout: StatLayout): Work {
    const before = new Map<string, number>();
    for (const name of this.#layout.names) if (before.set(name, before.size).size % STEP_ITEMS === 0) yield;
    const { length } = layout.names;
    const values = new Float64Array(length);
    const spans = new Uint32Array(length);
    const kinds = new Uint8Array(length);
    const rings = new Int32Array(length).fill(NO_RING);
    const others = new OtherEntries();
    for (let slot = 0; slot < length && before.size > 0; slot++) {
      if (slot % STEP_ITEMS === 0) yield;
      const name = layout.names[slot] ?? '';
      const from = before.get(name);
      if (from === undefined) continue;
      before.delete(name);
      values[slot] = this.#values[from] ?? 0;
      spans[slot] = this.#spans[from] ?? 0;
      kinds[slot] = this.#kinds[from] ?? NEW;
      rings[slot] = this.#rings[from] ?? NO_RING;
      others.adopt(slot, this.#others.of(from));
    }
    for (const gone of before.values()) this.#older.release(this.#rings[gone] ?? NO_RING);
    this.#layout = layout;
    this.#values = values;
    this.#spans = spans;
    this.#kinds = kinds;
    this.#rings = rings;
    this.#others = others;
    this.#found.clear();
  }

  /** Copies the past values into rings of the size that the limit asks for. */
  *#resize(): Work {
    const limit = this.#limit;
    const kept = this.#shownLimit;
    const older = new OlderEntries(limit - 1);
    const others = new OtherEntries();
    const rings = new Int32Array(this.#rings.length).fill(NO_RING);
    for (let slot = 0; slot < rings.length; slot++) {
      others.adopt(slot, this.#others.of(slot).slice(0, kept));
      const entries: [value: number, span: number][] = [[this.#values[slot] ?? 0, 0]];
      if (kept > 1)
        this.#older.visit(
          this.#rings[slot] ?? NO_RING,
          this.#values[slot] ?? 0,
          (...entry) => entries.push(entry) < kept,
        );
      for (let age = entries.length - 1; age > 0; age--) {
        const [value = 0, span = 0] = entries[age] ?? [];
        rings[slot] = older.push(rings[slot] ?? NO_RING, value, span, entries[age - 1]?.[0] ?? 0);
      }
      yield;
    }
    this.#older = older;
    this.#others = others;
    this.#rings = rings;
    this.#shownLimit = Math.min(limit, this.#limit);
  }

  /** The recent samples, and the older ones in which a past value was last seen. */
  *#samplesInUse(): Work<Set<number>> {
    const firstRecent = this.#samples - this.#limit;
    const used = new Set(Array.from({ length: this.#limit + 1 }, (_, index) => firstRecent + index));
    let sample = 0;
    const note = (_value: number, span: number): boolean => {
      if (sample < firstRecent) used.add(sample);
      sample -= span;
      return true;
    };
    for (let slot = 0; slot < this.#rings.length; slot++) {
      sample = this.#samples - (this.#spans[slot] ?? 0);
      this.#older.visit(this.#rings[slot] ?? NO_RING, 0, note);
      if (slot % 64 === 63) yield;
    }
    return used;
  }
}

/** Only the few names that clients ask for again and again are worth remembering. */
const MOST_FOUND = 64;

const isSame = (a: number, b: number): boolean => a === b || (Number.isNaN(a) && Number.isNaN(b));
