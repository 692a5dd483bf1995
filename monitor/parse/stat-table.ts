import { finish, STEP_ITEMS, type Work } from '../../common/work.ts';
import type { PayloadStats, StatValue } from './payload-stats.ts';

/** Kind of a value in a table: a number. */
export const NUMBER = 1;
/** Kind: a text of digits, stored as the number that prints as this text. */
export const DIGITS = 2;
/** Kind: anything else, stored as it is. */
export const OTHER = 3;

/** Longer digit strings may not fit a double exactly. */
export const MOST_EXACT_DIGITS = 15;

/**
 * The number for a text of digits, if it prints as exactly this text; otherwise -1. `stats_over_http` writes
 * all statistics as such texts, and a number takes a tenth of the memory.
 */
export function canonicalInteger(text: string): number {
  const { length } = text;
  if (length === 0 || length > MOST_EXACT_DIGITS) return -1;
  let number = text.charCodeAt(0) - 48;
  if (number < 0 || number > 9 || (number === 0 && length > 1)) return -1;
  for (let at = 1; at < length; at++) {
    const digit = text.charCodeAt(at) - 48;
    if (digit < 0 || digit > 9) return -1;
    number = number * 10 + digit;
  }
  return number;
}

/** Only few names are ever looked up: those of thresholds, and those that the monitor itself needs. */
const MOST_REMEMBERED = 256;

/** Names of statistics, in the order of their payload. Payloads with the same names share one object. */
export class StatNames {
  readonly all: readonly string[];
  /** How many of `all` are statistics. The names after them describe the system, and are only for lookups. */
  readonly shown: number;
  readonly #found = new Map<string, number>();

  constructor(all: readonly string[], shown: number = all.length) {
    this.all = all;
    this.shown = shown;
  }

  /** -1: there is no such name. */
  indexOf(name: string): number {
    const known = this.#found.get(name);
    if (known !== undefined) return known;
    const index = this.all.indexOf(name);
    if (this.#found.size < MOST_REMEMBERED) this.#found.set(name, index);
    return index;
  }
}

/** Statistics of a payload in columns. Most are numbers, which need no objects this way. */
export class StatTable implements PayloadStats {
  readonly names: StatNames;
  /** By the index of the name: NUMBER, DIGITS or OTHER. */
  readonly kinds: Uint8Array;
  /** Values of the kinds NUMBER and DIGITS. */
  readonly numbers: Float64Array;
  readonly #others = new Map<number, StatValue>();

  constructor(names: StatNames) {
    this.names = names;
    this.kinds = new Uint8Array(names.all.length);
    this.numbers = new Float64Array(names.all.length);
  }

  /** Puts a value at the index of its name. */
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

  /** The same for a value that is neither a number nor a text of digits. */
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

/**
 * Makes a table from statistics that were read in another way.
 *
 * @param most longest table; further statistics are left out
 */
export function* tabulatedInSteps(stats: PayloadStats, most: number): Work<StatTable> {
  const names: string[] = [];
  const values: StatValue[] = [];
  let seen = 0;
  for (const name of stats.keys()) {
    if (names.length === most) break;
    if (++seen % STEP_ITEMS === 0) yield;
    const value = stats.get(name);
    // Arrays and objects are not statistics. The Go monitor shows their first value forever.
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

export const tabulated = (stats: PayloadStats, most: number): StatTable =>
  finish(tabulatedInSteps(stats, most));
