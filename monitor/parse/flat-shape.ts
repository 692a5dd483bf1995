import { STEP_ITEMS, type Work } from '../../common/work.ts';
import { DIGITS, MOST_EXACT_DIGITS, NUMBER, type StatNames, StatTable } from './stat-table.ts';

/** The names of a payload's values, and the bytes between them. */
export interface ShapeParts {
  /** The bytes before each value, from the end of the previous one; then the bytes that end the object. */
  readonly gaps: Uint8Array;
  /** Where each of them ends in `gaps`. */
  readonly gapEnds: Uint32Array;
  readonly names: StatNames;
  /** Per value: the index of its name. */
  readonly columns: Uint32Array;
}

/** What a shape reads: the statistics, and where their object ends in the body. */
export interface FlatReading {
  readonly table: StatTable;
  readonly end: number;
}

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const ZERO = 0x30;
const FIRST_PRINTABLE = 0x20;

const LITERALS: readonly (readonly [bytes: Buffer, value: boolean | null])[] = [
  [Buffer.from('true'), true],
  [Buffer.from('false'), false],
  [Buffer.from('null'), null],
];

/** JSON's numbers. */
const NUMBER_TEXT = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
/** Real ones have about twenty characters. */
const LONGEST_NUMBER = 100;
/** Longer texts are left to the JSON parser, so that a step stays short. */
export const LONGEST_SHAPED_TEXT = 2048;

/**
 * The form of a cache's payloads: the same two thousand names in the same order, poll after poll. If all
 * bytes between the values match the shape, only the values have to be read: this needs no objects and no
 * names, and makes hardly any garbage. Anything unexpected is left to the JSON parser.
 */
export class FlatShape {
  readonly names: StatNames;
  readonly #gaps: DataView;
  readonly #gapEnds: Uint32Array;
  readonly #columns: Uint32Array;

  constructor({ gaps, gapEnds, names, columns }: ShapeParts) {
    this.names = names;
    this.#gaps = viewOf(gaps);
    this.#gapEnds = gapEnds;
    this.#columns = columns;
  }

  /** Approximate memory use, in bytes, without the names, which the history shares. */
  get size(): number {
    return this.#gaps.byteLength + this.#gapEnds.byteLength + this.#columns.byteLength;
  }

  /** null: the body does not have this shape, or has a value that needs the JSON parser. */
  *read(body: Buffer): Work<FlatReading | null> {
    const view = viewOf(body);
    if (body.length < this.#gaps.byteLength || this.#afterGap(0, view, 0) < 0) return null;
    const table = new StatTable(this.names);
    const reader = new ValueReader(body, table);
    const count = this.#columns.length;
    let at = 0;
    for (let first = 0; first < count; first += STEP_ITEMS) {
      if (first > 0) yield;
      at = this.#readValues(reader, view, at, first, Math.min(count, first + STEP_ITEMS));
      if (at < 0) return null;
    }
    const end = this.#afterGap(count, view, at);
    return end < 0 ? null : { table, end };
  }

  /** @returns where the last value ends; -1: the body differs */
  #readValues(reader: ValueReader, body: DataView, start: number, first: number, end: number): number {
    const columns = this.#columns;
    let at = start;
    for (let value = first; value < end && at >= 0; value++) {
      at = this.#afterGap(value, body, at);
      if (at >= 0) at = reader.read(at, columns[value] ?? 0);
    }
    return at;
  }

  /** End of the gap that must begin at `at`; -1: the bytes differ. */
  #afterGap(index: number, body: DataView, at: number): number {
    const gaps = this.#gaps;
    const start = index === 0 ? 0 : (this.#gapEnds[index - 1] ?? 0);
    const end = this.#gapEnds[index] ?? 0;
    if (at + end - start > body.byteLength) return -1;
    const shift = at - start;
    let byte = start;
    // Four bytes at a time: this loop is most of the cost of a stat poll.
    for (; byte + 4 <= end; byte += 4)
      if (gaps.getInt32(byte, true) !== body.getInt32(shift + byte, true)) return -1;
    for (; byte < end; byte++) if (gaps.getUint8(byte) !== body.getUint8(shift + byte)) return -1;
    return shift + end;
  }
}

const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView =>
  new DataView(buffer, byteOffset, length);

/** Reads single values into a table. All methods return where the value ends; -1: it needs the JSON parser. */
class ValueReader {
  readonly #body: Buffer;
  readonly #table: StatTable;

  constructor(body: Buffer, table: StatTable) {
    this.#body = body;
    this.#table = table;
  }

  read(start: number, index: number): number {
    const body = this.#body;
    const first = (body[start] ?? 0) - ZERO;
    if (first < 0 || first > 9) {
      return first + ZERO === QUOTE ? this.#readText(start + 1, index) : this.#readOther(start, index);
    }
    let number = first;
    let at = start + 1;
    let digit = (body[at] ?? 0) - ZERO;
    while (digit >= 0 && digit <= 9 && at - start <= MOST_EXACT_DIGITS) {
      number = number * 10 + digit;
      digit = (body[++at] ?? 0) - ZERO;
    }
    const isPlain = at - start <= MOST_EXACT_DIGITS && (first !== 0 || at === start + 1);
    if (!isPlain || isNumberPart(body[at])) return this.#readNumber(start, index);
    this.#table.kinds[index] = NUMBER;
    this.#table.numbers[index] = number;
    return at;
  }

  /** Reads a text without escapes. `start` is the position after its opening quote. */
  #readText(start: number, index: number): number {
    const body = this.#body;
    let number = 0;
    let isDigits = true;
    let at = start;
    for (let byte = body[at] ?? 0; byte !== QUOTE; byte = body[++at] ?? 0) {
      // After the end of the body, `byte` is 0, which a JSON text cannot contain either.
      if (byte < FIRST_PRINTABLE || byte === BACKSLASH || at - start > LONGEST_SHAPED_TEXT) return -1;
      const digit = byte - ZERO;
      if (digit < 0 || digit > 9) isDigits = false;
      number = number * 10 + digit;
    }
    const length = at - start;
    const isCanonical = isDigits && length > 0 && length <= MOST_EXACT_DIGITS;
    if (isCanonical && (body[start] !== ZERO || length === 1)) {
      this.#table.kinds[index] = DIGITS;
      this.#table.numbers[index] = number;
    } else this.#table.setOther(index, body.toString('utf8', start, at));
    return at + 1;
  }

  #readOther(start: number, index: number): number {
    for (const [bytes, value] of LITERALS) {
      const end = start + bytes.length;
      if (end <= this.#body.length && bytes.equals(this.#body.subarray(start, end))) {
        this.#table.setOther(index, value);
        return end;
      }
    }
    return this.#readNumber(start, index);
  }

  /** Numbers with signs, fractions, exponents or many digits. */
  #readNumber(start: number, index: number): number {
    let end = start;
    while (end - start <= LONGEST_NUMBER && isNumberPart(this.#body[end])) end++;
    const text = this.#body.toString('latin1', start, end);
    if (!NUMBER_TEXT.test(text) || text.length > LONGEST_NUMBER) return -1;
    this.#table.kinds[index] = NUMBER;
    this.#table.numbers[index] = Number(text);
    return end;
  }
}

/** Digits, `+ - .` and the `e` of an exponent. */
function isNumberPart(byte = 0): boolean {
  return (
    (byte >= ZERO && byte <= 0x39) ||
    byte === 0x2e ||
    byte === 0x2d ||
    byte === 0x2b ||
    (byte | 0x20) === 0x65
  );
}
