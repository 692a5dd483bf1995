import { keepOnly } from '../../../common/maps.ts';
import { STEP_ITEMS, type Work } from '../../../common/work.ts';
import { DIGITS, OTHER, type StatNames, StatTable, tabulate } from '../../parse/payload-stats.ts';
import type { Sample } from '../../parse/sample.ts';
import {
  type HistoryValue,
  InterfaceHistory,
  MAX_TEXT_LENGTH,
  ObjectEntries,
  type ObjectEntry,
} from './entries.ts';
import { isNarrow, NO_RING, NumberRings } from './number-rings.ts';
import { EMPTY_LAYOUT, nameBytes, type StatLayout, type StatLayouts, sameNames } from './stat-layout.ts';

/** The maximum number of statistics kept per cache. Real caches send a few thousand. */
export const MAX_STATS = 100_000;

/** Each cache's memory limits for the names of statistics and for string values. */
const MAX_NAME_BYTES = 16 * 2 ** 20;
const MAX_TEXT_BYTES = 4 * 2 ** 20;
/** String values may use this much even if the names have used up the budget. */
const MIN_TEXT_BYTES = 131_072;

/**
 * The kind of a statistic that has no values yet. The other kinds are those of `StatTable`: NUMBER, DIGITS
 * and OTHER. A statistic whose kind changes becomes OTHER, and its values move to `#objects`.
 */
const NEW = 0;

/** Receives values newest first, until it returns false. */
export type EntryVisitor = (value: HistoryValue, timeMs: number, span: number) => boolean;

/**
 * The history of one cache's statistics, stored in columns. A statistic is identified by its position in the
 * latest sample, its "slot". Payloads keep their order, so adding a sample needs no name lookups. A statistic
 * that is missing from the latest sample is dropped, which bounds memory even if a cache keeps inventing
 * names.
 *
 * Each value has a "span": the number of consecutive samples that had it. Every sample adds one to exactly
 * one span per statistic, so the spans identify the sample, and thus the time, at which a value was last
 * seen.
 */
export class CacheHistory {
  readonly interfaces: InterfaceHistory;
  readonly #layouts: StatLayouts;
  #limit: number;
  /** The lowest limit since the last sample. The rings are resized when the next sample arrives. */
  #visibleLimit: number;
  #layout = EMPTY_LAYOUT;
  /**
   * The names in the latest sample. The reference is weak, because there may be far more than the layout
   * keeps.
   */
  #names: WeakRef<StatNames> | null = null;
  #hasDroppedNames = false;
  #values = new Float64Array(0);
  #spans = new Uint32Array(0);
  #kinds = new Uint8Array(0);
  /** The ring that holds each slot's earlier values. */
  #rings = new Int32Array(0);
  #numberRings: NumberRings;
  #objects = new ObjectEntries();
  #samples = 0;
  /** While a sample is being added, the slots from this one on still end at the previous sample. */
  #updatedSlots = Number.POSITIVE_INFINITY;
  readonly #times = new SampleTimes();
  readonly #slotCache = new Map<string, number>();

  /** @param limit the number of values kept per statistic, at least 1 */
  constructor(limit: number, layouts: StatLayouts) {
    this.#limit = limit;
    this.#visibleLimit = limit;
    this.#layouts = layouts;
    this.#numberRings = new NumberRings(limit - 1);
    this.interfaces = new InterfaceHistory(limit);
  }

  /**
   * Adds a sample. The history can be read between steps, but two samples cannot be added at the same time.
   *
   * @param budgetBytes the memory available for names and string values
   */
  *add(sample: Sample, timeMs: number, budgetBytes = Number.POSITIVE_INFINITY): Work {
    const { stats } = sample;
    const table = stats instanceof StatTable ? stats : yield* tabulate(stats, MAX_STATS + 1);
    if (table.names !== this.#names?.deref()) yield* this.#adoptNames(table.names, budgetBytes);
    if (this.#visibleLimit !== this.#limit || this.#numberRings.capacity !== this.#limit - 1)
      yield* this.#resize();
    const count = this.#layout.names.length;
    this.#objects.budgetBytes = Math.min(
      Math.max(budgetBytes - this.#layout.bytes, MIN_TEXT_BYTES),
      MAX_TEXT_BYTES,
    );
    this.#objects.isFull = false;
    this.#objects.hasTruncated = false;
    this.#numberRings.isFull = false;
    this.#reserveRings(table);
    this.interfaces.add(sample.interfaces, timeMs);
    this.#times.set(++this.#samples, timeMs);
    for (let first = 0; first < count; first += STEP_ITEMS) {
      this.#updatedSlots = first;
      if (first > 0) yield;
      this.#update(table, first, Math.min(count, first + STEP_ITEMS), timeMs);
    }
    this.#updatedSlots = Number.POSITIVE_INFINITY;
    if (this.#times.isFull) this.#times.keepOnly(yield* this.#samplesInUse());
  }

  /** Sets the number of values kept per statistic, dropping the oldest if necessary. */
  setLimit(limit: number): void {
    if (limit === this.#limit) return;
    this.#limit = limit;
    this.#visibleLimit = Math.min(this.#visibleLimit, limit);
    this.interfaces.setLimit(limit);
  }

  /** The statistics of the latest sample. */
  get layout(): StatLayout {
    return this.#layout;
  }

  get textBytes(): number {
    return this.#objects.bytes;
  }

  /** A warning about the parts of the latest sample that were dropped, or null if all of it was kept. */
  get truncationWarning(): string | null {
    if (this.#hasDroppedNames)
      return `it reports too many statistics; only the first ${this.#layout.names.length} are kept and summed`;
    if (this.#objects.isFull) return 'it reports too many strings; some have no history or are not kept';
    if (this.#numberRings.isFull) return 'it reports too many changing statistics; some have no history';
    return this.#objects.hasTruncated
      ? `it reports strings of more than ${MAX_TEXT_LENGTH} characters; they are truncated`
      : null;
  }

  /** Returns the slot of a statistic, or -1 if the latest sample lacks it. */
  slotOf(name: string): number {
    const known = this.#slotCache.get(name);
    if (known !== undefined) return known;
    const slot = this.#layout.names.indexOf(name);
    // The layout's own string is the key, because the argument may be a slice of a long query.
    if (slot >= 0 && this.#slotCache.size < MAX_CACHED_SLOTS)
      this.#slotCache.set(this.#layout.names[slot] ?? name, slot);
    return slot;
  }

  newest(slot: number): HistoryValue {
    if (this.#kinds[slot] === OTHER) return this.#objects.of(slot)[0]?.value ?? null;
    const value = this.#values[slot] ?? 0;
    return this.#kinds[slot] === DIGITS ? String(value) : value;
  }

  /** Returns the newest value if it is a string of digits that fits a number exactly, and -1 otherwise. */
  newestDigits(slot: number): number {
    return this.#kinds[slot] === DIGITS ? (this.#values[slot] ?? -1) : -1;
  }

  /** Visits the values of a statistic, newest first. */
  visit(slot: number, visitor: EntryVisitor): void {
    const kind = this.#kinds[slot];
    let left = this.#visibleLimit;
    if (kind === NEW) return;
    if (kind === OTHER) {
      for (const { value, timeMs, span } of this.#objects.of(slot))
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
    if (show(newest, this.#spans[slot] ?? 0))
      this.#numberRings.visit(this.#rings[slot] ?? NO_RING, newest, show);
  }

  /** Reserves rings for all statistics that change for the first time. */
  #reserveRings({ kinds, numbers }: StatTable): void {
    if (this.#numberRings.capacity === 0) return;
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
    this.#numberRings.reserve(narrow, wide);
  }

  #update(table: StatTable, first: number, end: number, timeMs: number): void {
    const { kinds, numbers } = table;
    const values = this.#values;
    const spans = this.#spans;
    const numberRings = this.#numberRings.capacity === 0 ? null : this.#numberRings;
    for (let slot = first; slot < end; slot++) {
      const kind = kinds[slot] ?? OTHER;
      const known = this.#kinds[slot];
      if (kind === OTHER || (known !== kind && known !== NEW)) {
        this.#updateObject(slot, table.at(slot), timeMs);
        continue;
      }
      const number = numbers[slot] ?? 0;
      const before = values[slot] ?? 0;
      const span = spans[slot] ?? 0;
      if (known === NEW) this.#kinds[slot] = kind;
      else if (isSame(before, number)) {
        spans[slot] = span + 1;
        continue;
      } else if (numberRings !== null)
        this.#rings[slot] = numberRings.push(this.#rings[slot] ?? NO_RING, before, span, number);
      values[slot] = number;
      spans[slot] = 1;
    }
  }

  #updateObject(slot: number, value: unknown, timeMs: number): void {
    const isPlain = typeof value === 'boolean' || typeof value === 'number' || value === null;
    if (!isPlain && typeof value !== 'string') return;
    if (this.#kinds[slot] !== OTHER) this.#moveToObjects(slot);
    this.#objects.add(slot, value, timeMs, this.#limit);
  }

  /** Moves the values of a slot from the columns to objects, because they are of mixed kinds. */
  #moveToObjects(slot: number): void {
    const entries: ObjectEntry[] = [];
    if (this.#objects.hasSpace)
      this.visit(slot, (value, timeMs, span) => entries.push({ value, timeMs, span }) > 0);
    this.#numberRings.release(this.#rings[slot] ?? NO_RING);
    this.#rings[slot] = NO_RING;
    this.#kinds[slot] = OTHER;
    this.#objects.adopt(slot, entries);
  }

  /** Adopts these names as the slots, as far as they fit the budget. */
  *#adoptNames(names: StatNames, budgetBytes: number): Work {
    const maxCount = Math.min(names.shown, MAX_STATS);
    let leftBytes = Math.min(Math.max(budgetBytes, this.#layout.bytes), MAX_NAME_BYTES);
    let count = 0;
    for (; count < maxCount; count++) {
      leftBytes -= nameBytes(names.all[count] ?? '');
      if (leftBytes < 0) break;
    }
    const kept = names.all.slice(0, count);
    if (!sameNames(kept, this.#layout.names)) yield* this.#switchLayout(yield* this.#layouts.of(kept));
    this.#names = new WeakRef(names);
    this.#hasDroppedNames = count < names.shown;
  }

  /** Switches to a new layout, moving the values of each name to its new slot. */
  *#switchLayout(layout: StatLayout): Work {
    const before = new Map<string, number>();
    for (const name of this.#layout.names) if (before.set(name, before.size).size % STEP_ITEMS === 0) yield;
    const { length } = layout.names;
    const values = new Float64Array(length);
    const spans = new Uint32Array(length);
    const kinds = new Uint8Array(length);
    const rings = new Int32Array(length).fill(NO_RING);
    const objects = new ObjectEntries();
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
      objects.adopt(slot, this.#objects.of(from));
    }
    for (const gone of before.values()) this.#numberRings.release(this.#rings[gone] ?? NO_RING);
    this.#layout = layout;
    this.#values = values;
    this.#spans = spans;
    this.#kinds = kinds;
    this.#rings = rings;
    this.#objects = objects;
    this.#slotCache.clear();
  }

  /** Copies the earlier values into rings of the size that the limit requires. */
  *#resize(): Work {
    const limit = this.#limit;
    const kept = this.#visibleLimit;
    const numberRings = new NumberRings(limit - 1);
    const objects = new ObjectEntries();
    const rings = new Int32Array(this.#rings.length).fill(NO_RING);
    for (let slot = 0; slot < rings.length; slot++) {
      objects.adopt(slot, this.#objects.of(slot).slice(0, kept));
      const entries: [value: number, span: number][] = [[this.#values[slot] ?? 0, 0]];
      if (kept > 1)
        this.#numberRings.visit(
          this.#rings[slot] ?? NO_RING,
          this.#values[slot] ?? 0,
          (...entry) => entries.push(entry) < kept,
        );
      for (let age = entries.length - 1; age > 0; age--) {
        const [value = 0, span = 0] = entries[age] ?? [];
        rings[slot] = numberRings.push(rings[slot] ?? NO_RING, value, span, entries[age - 1]?.[0] ?? 0);
      }
      yield;
    }
    this.#numberRings = numberRings;
    this.#objects = objects;
    this.#rings = rings;
    this.#visibleLimit = Math.min(limit, this.#limit);
  }

  /** Returns the recent samples, and any older ones in which a stored value was last seen. */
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
      this.#numberRings.visit(this.#rings[slot] ?? NO_RING, 0, note);
      if (slot % 64 === 63) yield;
    }
    return used;
  }
}

/** Only the few names that clients request repeatedly are worth caching. */
const MAX_CACHED_SLOTS = 64;

const isSame = (a: number, b: number): boolean => a === b || (Number.isNaN(a) && Number.isNaN(b));

/** A sweep is not worth the work with fewer entries than this. */
const MIN_SWEEP_SIZE = 160;

/** The times of samples, keyed by sample number. Unused entries are swept from time to time. */
class SampleTimes {
  #timesMs = new Map<number, number>();
  #sweepAt = MIN_SWEEP_SIZE;

  set(sample: number, timeMs: number): void {
    this.#timesMs.set(sample, timeMs);
  }

  get(sample: number): number {
    return this.#timesMs.get(sample) ?? 0;
  }

  /** True if enough entries have accumulated for a sweep with `keepOnly`. */
  get isFull(): boolean {
    return this.#timesMs.size >= this.#sweepAt;
  }

  keepOnly(samples: ReadonlySet<number>): void {
    keepOnly(this.#timesMs, samples);
    this.#sweepAt = Math.max(MIN_SWEEP_SIZE, 2 * this.#timesMs.size);
  }
}
