import { BYTES } from '../../common/json/tokenizer.ts';
import { STEP_ITEMS, type Work } from '../../common/work.ts';
import { DIGITS, MAX_EXACT_DIGITS, NUMBER, type StatNames, StatTable } from './payload-stats.ts';

const { BACKSLASH, QUOTE } = BYTES;

/** The names of a payload's values, and the bytes between them. */
export interface ShapeParts {
  /** The bytes before each value, from the end of the previous one; then the bytes that end the object. */
  readonly gaps: Uint8Array;
  /** The end offset of each gap in `gaps`. */
  readonly gapEnds: Uint32Array;
  readonly names: StatNames;
  /** The index of each value's name. */
  readonly columns: Uint32Array;
}

/** The statistics that a shape has read, and the offset at which their object ends. */
export interface FlatReading {
  readonly table: StatTable;
  readonly end: number;
}

const ZERO = 0x30;
const FIRST_PRINTABLE = 0x20;

const LITERALS: readonly (readonly [bytes: Buffer, value: boolean | null])[] = [
  [Buffer.from('true'), true],
  [Buffer.from('false'), false],
  [Buffer.from('null'), null],
];

const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
/** Real numbers have about twenty characters. */
const MAX_NUMBER_LENGTH = 100;
/** Longer strings are left to the JSON parser, so that a step stays short. */
export const MAX_SHAPED_STRING = 2048;

/**
 * A cache sends the same two thousand names in the same order, poll after poll. If all bytes between the values
 * match the shape, only the values have to be read, which makes hardly any garbage. Anything unexpected is left
 * to the JSON parser.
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

  /** Returns null if the body has another shape, or a value that needs the JSON parser. */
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

  /** Returns the end of the last value, or -1 if the body differs. */
  #readValues(reader: ValueReader, body: DataView, start: number, first: number, end: number): number {
    const columns = this.#columns;
    let at = start;
    for (let value = first; value < end && at >= 0; value++) {
      at = this.#afterGap(value, body, at);
      if (at >= 0) at = reader.read(at, columns[value] ?? 0);
    }
    return at;
  }

  /** Returns the end of the gap that must start at `at`, or -1 if the bytes differ. */
  #afterGap(index: number, body: DataView, at: number): number {
    const gaps = this.#gaps;
    const start = index === 0 ? 0 : (this.#gapEnds[index - 1] ?? 0);
    const end = this.#gapEnds[index] ?? 0;
    if (at + end - start > body.byteLength) return -1;
    const shift = at - start;
    let byte = start;
    // Compare four bytes at a time: this loop is most of the cost of a stat poll.
    for (; byte + 4 <= end; byte += 4)
      if (gaps.getInt32(byte, true) !== body.getInt32(shift + byte, true)) return -1;
    for (; byte < end; byte++) if (gaps.getUint8(byte) !== body.getUint8(shift + byte)) return -1;
    return shift + end;
  }
}

const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView =>
  new DataView(buffer, byteOffset, length);

/**
 * Reads single values into a table. Each method returns the end of the value, or -1 if it needs the JSON parser.
 */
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
      return first + ZERO === QUOTE ? this.#readString(start + 1, index) : this.#readOther(start, index);
    }
    let number = first;
    let at = start + 1;
    let digit = (body[at] ?? 0) - ZERO;
    while (digit >= 0 && digit <= 9 && at - start <= MAX_EXACT_DIGITS) {
      number = number * 10 + digit;
      digit = (body[++at] ?? 0) - ZERO;
    }
    const isPlain = at - start <= MAX_EXACT_DIGITS && (first !== 0 || at === start + 1);
    if (!isPlain || isNumberPart(body[at])) return this.#readNumber(start, index);
    this.#table.kinds[index] = NUMBER;
    this.#table.numbers[index] = number;
    return at;
  }

  /** Reads a string without escapes. `start` is the offset after its opening quote. */
  #readString(start: number, index: number): number {
    const body = this.#body;
    let number = 0;
    let isDigits = true;
    let at = start;
    for (let byte = body[at] ?? 0; byte !== QUOTE; byte = body[++at] ?? 0) {
      // `byte` is 0 past the end of the body, which is invalid in a JSON string too.
      if (byte < FIRST_PRINTABLE || byte === BACKSLASH || at - start > MAX_SHAPED_STRING) return -1;
      const digit = byte - ZERO;
      if (digit < 0 || digit > 9) isDigits = false;
      number = number * 10 + digit;
    }
    const length = at - start;
    const isCanonical = isDigits && length > 0 && length <= MAX_EXACT_DIGITS;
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

  /** Reads a number with a sign, a fraction, an exponent or many digits. */
  #readNumber(start: number, index: number): number {
    let end = start;
    while (end - start <= MAX_NUMBER_LENGTH && isNumberPart(this.#body[end])) end++;
    const text = this.#body.toString('latin1', start, end);
    if (!JSON_NUMBER.test(text) || text.length > MAX_NUMBER_LENGTH) return -1;
    this.#table.kinds[index] = NUMBER;
    this.#table.numbers[index] = Number(text);
    return end;
  }
}

/** Returns true for digits, `+ - .` and the `e` of an exponent. */
function isNumberPart(byte = 0): boolean {
  return (
    (byte >= ZERO && byte <= 0x39) ||
    byte === 0x2e ||
    byte === 0x2d ||
    byte === 0x2b ||
    (byte | 0x20) === 0x65
  );
}
