import { type JsonObject, keysOf } from '../../common/json/fields.ts';
import { STEP_ITEMS, type Work } from '../../common/work.ts';

/** Thresholds can use numbers, strings and booleans. Other values are passed on unchanged. */
export type StatValue = unknown;

/** A view of a payload's statistics. Nothing is copied until it is read. */
export interface PayloadStats {
  get(name: string): StatValue | undefined;
  /** Returns all names in payload order. Without it, they are collected with `forEach`, which cannot pause. */
  keys?(): Iterable<string>;
  /** Visits all statistics in payload order. */
  forEach(visitor: (value: StatValue, name: string) => void): void;
}

export const NO_STATS: PayloadStats = new Map<string, StatValue>();

/** A view of a JSON object's entries, without the hidden ones. Names like `constructor` or `__proto__` are safe. */
export class ObjectStats implements PayloadStats {
  readonly #values: JsonObject;
  readonly #hidden: ReadonlySet<string>;

  constructor(values: JsonObject, hidden: ReadonlySet<string>) {
    this.#values = values;
    this.#hidden = hidden;
  }

  get(name: string): StatValue | undefined {
    return Object.hasOwn(this.#values, name) && !this.#hidden.has(name) ? this.#values[name] : undefined;
  }

  *keys(): Generator<string> {
    for (const name of keysOf(this.#values)) if (!this.#hidden.has(name)) yield name;
  }

  forEach(visitor: (value: StatValue, name: string) => void): void {
    for (const name of this.keys()) visitor(this.#values[name], name);
  }
}

/** The value in a `StatTable` is a number. */
export const NUMBER = 1;
/** The value is a string of digits, stored as a number. */
export const DIGITS = 2;
/** The value is anything else, stored unchanged. */
export const OTHER = 3;

/** Longer digit strings may not fit a double exactly. */
export const MAX_EXACT_DIGITS = 15;

/**
 * Returns the number that prints as exactly this string of digits, or -1. `stats_over_http` writes all
 * statistics as such strings, and a number takes a tenth of the memory.
 */
export function canonicalInteger(text: string): number {
  const { length } = text;
  if (length === 0 || length > MAX_EXACT_DIGITS) return -1;
  let number = text.charCodeAt(0) - 48;
  if (number < 0 || number > 9 || (number === 0 && length > 1)) return -1;
  for (let at = 1; at < length; at++) {
    const digit = text.charCodeAt(at) - 48;
    if (digit < 0 || digit > 9) return -1;
    number = number * 10 + digit;
  }
  return number;
}

/** Few names are ever looked up: those with thresholds, and those that the monitor itself needs. */
const MAX_CACHED_LOOKUPS = 256;

/** The names of statistics in payload order. Payloads with the same names share one object. */
export class StatNames {
  readonly all: readonly string[];
  /** The number of statistics in `all`. The names after them describe the system and are only looked up. */
  readonly shown: number;
  readonly #found = new Map<string, number>();

  constructor(all: readonly string[], shown: number = all.length) {
    this.all = all;
    this.shown = shown;
  }

  /** Returns -1 for an unknown name. */
  indexOf(name: string): number {
    const known = this.#found.get(name);
    if (known !== undefined) return known;
    const index = this.all.indexOf(name);
    if (this.#found.size < MAX_CACHED_LOOKUPS) this.#found.set(name, index);
    return index;
  }
}

/** A payload's statistics in typed arrays, so that numbers need no objects. */
export class StatTable implements PayloadStats {
  readonly names: StatNames;
  /** NUMBER, DIGITS or OTHER, indexed like the names. */
  readonly kinds: Uint8Array;
  /** Values of the kinds NUMBER and DIGITS. */
  readonly numbers: Float64Array;
  readonly #others = new Map<number, StatValue>();

  constructor(names: StatNames) {
    this.names = names;
    this.kinds = new Uint8Array(names.all.length);
    this.numbers = new Float64Array(names.all.length);
  }

  set(index: number, value: StatValue): void {
    if (typeof value === 'number') {
      this.kinds[index] = NUMBER;
      this.numbers[index] = value;
      return;
    }
    const digits = typeof value === 'string' ? canonicalInteger(value) : -1;
    if (digits < 0) this.setOther(index, value);
    else {
      this.kinds[index] = DIGITS;
      this.numbers[index] = digits;
    }
  }

  /** Stores a value that is neither a number nor a string of digits. */
  setOther(index: number, value: StatValue): void {
    this.kinds[index] = OTHER;
    this.#others.set(index, value);
  }

  at(index: number): StatValue {
    const kind = this.kinds[index];
    if (kind === NUMBER) return this.numbers[index];
    return kind === DIGITS ? String(this.numbers[index]) : this.#others.get(index);
  }

  get(name: string): StatValue | undefined {
    const index = this.names.indexOf(name);
    return index < 0 ? undefined : this.at(index);
  }

  keys(): readonly string[] {
    return this.names.all.slice(0, this.names.shown);
  }

  forEach(visitor: (value: StatValue, name: string) => void): void {
    const { all, shown } = this.names;
    for (let index = 0; index < shown; index++) visitor(this.at(index), all[index] ?? '');
  }
}

/** Copies at most `max` statistics into a table. */
export function* tabulate(stats: PayloadStats, max: number): Work<StatTable> {
  const names: string[] = [];
  const values: StatValue[] = [];
  let seen = 0;
  for (const name of stats.keys?.() ?? visitedNames(stats)) {
    if (names.length === max) break;
    if (++seen % STEP_ITEMS === 0) yield;
    const value = stats.get(name);
    // Arrays and objects are not statistics. The Go monitor keeps showing the first value that it saw.
    if (value === undefined || (typeof value === 'object' && value !== null)) continue;
    names.push(name);
    values.push(value);
  }
  const table = new StatTable(new StatNames(names));
  for (let index = 0; index < values.length; index++) {
    table.set(index, values[index]);
    if (index % STEP_ITEMS === 0) yield;
  }
  return table;
}

function visitedNames(stats: PayloadStats): string[] {
  const names: string[] = [];
  stats.forEach((_, name) => {
    names.push(name);
  });
  return names;
}
