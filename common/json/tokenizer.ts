import type { Work } from '../work.ts';

export const QUOTE = 0x22;
export const COMMA = 0x2c;
export const BACKSLASH = 0x5c;
export const OPEN_ARRAY = 0x5b;
export const CLOSE_ARRAY = 0x5d;
export const OPEN_OBJECT = 0x7b;
export const CLOSE_OBJECT = 0x7d;
const COLON = 0x3a;

/** Bytes to scan between two yields. Parsing this many allocates up to about 250 KB. */
export const STEP_BYTES = 16_384;

/** The bytes are not one JSON object. Quotes at most one character, because they may contain secrets. */
export class JsonDocumentError extends Error {
  override readonly name = 'JsonDocumentError';
}

/** The document exceeds a limit. It may be valid JSON. */
export class JsonLimitError extends Error {
  override readonly name = 'JsonLimitError';
}

export interface JsonLimits {
  readonly maxDepth?: number;
  /** Applies to the whole document. Values are estimated by counting commas and brackets. */
  readonly maxValues?: number;
}

/** Receives the tokens that `skipNested` passes, with the depth of their object or array (0 is the outermost). */
export interface TokenListener {
  open(depth: number, at: number): void;
  comma(depth: number, at: number): void;
  string(depth: number, start: number, end: number): void;
  close(depth: number, at: number): void;
}

export const isSpace = (byte: number | undefined): boolean =>
  byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09;

/**
 * A cursor in JSON bytes that finds where keys, strings and values end, in linear time and without recursion.
 * It does not validate the values that it skips; `JSON.parse` does that.
 */
export class Tokenizer {
  readonly bytes: Buffer;
  /** Offset of the next byte. */
  at: number;
  #depth = 0;
  #values = 0;
  /** Offset of the opening quote while the cursor is inside a string, otherwise -1. */
  #stringStart = -1;

  constructor(bytes: Buffer, at = 0) {
    this.bytes = bytes;
    this.at = at;
  }

  /** Skips white space and returns the next byte, or undefined at the end. */
  peek(): number | undefined {
    while (isSpace(this.bytes[this.at])) this.at++;
    return this.bytes[this.at];
  }

  /** Consumes the next byte if it is this one. */
  accept(byte: number): boolean {
    if (this.peek() !== byte) return false;
    this.at++;
    return true;
  }

  expect(byte: number, expected: string): void {
    if (!this.accept(byte)) throw this.error(expected);
  }

  /** Enters an object and moves to its first value. Returns the key, or null if the object is empty. */
  firstKey(expected = 'a JSON object'): string | null {
    this.expect(OPEN_OBJECT, expected);
    return this.accept(CLOSE_OBJECT) ? null : this.#key();
  }

  /** Moves from the end of a value to the next one. Returns its key, or null after the closing brace. */
  nextKey(): string | null {
    if (this.accept(CLOSE_OBJECT)) return null;
    this.expect(COMMA, '"," or "}"');
    return this.#key();
  }

  *skipValue(): Work {
    const first = this.peek();
    if (first !== OPEN_OBJECT && first !== OPEN_ARRAY) return this.skipScalar();
    if (yield* this.skipNested()) return;
    throw this.error(this.#stringStart < 0 ? 'the end of an object or array' : 'the end of a string');
  }

  /** Skips a string, a number or a bare word. */
  skipScalar(): void {
    const isString = this.peek() === QUOTE;
    const { bytes, at: start } = this;
    if (isString) {
      this.#stringStart = start;
      this.at = Math.min(bytes.length, this.#skipString(start + 1, bytes.length, null));
      if (this.#stringStart >= 0) throw this.error('the end of a string');
    } else {
      while (!endsWord(bytes[this.at])) this.at++;
      if (this.at === start) throw this.error('a value');
    }
  }

  /**
   * Skips an object or array. Returns false if the bytes end before it does.
   * @throws JsonLimitError
   */
  *skipNested(limits: JsonLimits = {}, listener: TokenListener | null = null): Work<boolean> {
    const { maxDepth = -1, maxValues = Number.POSITIVE_INFINITY } = limits;
    const { length } = this.bytes;
    while (this.at < length) {
      const isClosed = this.#scan(Math.min(length, this.at + STEP_BYTES), maxDepth, listener);
      if (this.#values > maxValues) throw new JsonLimitError(`more than ${maxValues} values`);
      if (isClosed) return true;
      yield;
    }
    this.at = length;
    return false;
  }

  /** Creates the error for an unexpected byte at the cursor. */
  error(expected: string): Error {
    const [character = ''] = this.bytes.toString('utf8', this.at, this.at + 4);
    const found = character === '' ? 'the document ends' : `there is ${JSON.stringify(character)}`;
    return new JsonDocumentError(`not a JSON object: expected ${expected} at byte ${this.at}, but ${found}`);
  }

  #key(): string {
    if (this.peek() !== QUOTE) throw this.error('a key');
    const start = this.at;
    this.skipScalar();
    let key: string;
    try {
      key = JSON.parse(this.bytes.toString('utf8', start, this.at));
    } catch {
      throw new JsonDocumentError(`not a JSON object: the key at byte ${start} is not a JSON string`);
    }
    this.expect(COLON, '":"');
    this.peek();
    return key;
  }

  /** Advances to `until`. Stops early and returns true when the outermost bracket closes. */
  #scan(until: number, maxDepth: number, listener: TokenListener | null): boolean {
    const { bytes } = this;
    let at = this.#stringStart < 0 ? this.at : this.#skipString(this.at, until, listener);
    let isClosed = false;
    while (at < until) {
      const byte = bytes[at++];
      if (byte === QUOTE) {
        this.#stringStart = at - 1;
        at = this.#skipString(at, until, listener);
      } else if (byte === COMMA) {
        this.#values++;
        listener?.comma(this.#depth - 1, at - 1);
      } else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) {
        this.#values++;
        if (this.#depth === maxDepth) throw new JsonLimitError(`nested deeper than ${maxDepth} levels`);
        listener?.open(this.#depth, at - 1);
        this.#depth++;
      } else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) {
        this.#depth--;
        listener?.close(this.#depth, at - 1);
        isClosed = this.#depth <= 0;
        if (isClosed) break;
      }
    }
    this.at = at;
    return isClosed;
  }

  /** Returns the offset after the closing quote, or where to continue if the string goes beyond `until`. */
  #skipString(from: number, until: number, listener: TokenListener | null): number {
    const { bytes } = this;
    let at = from;
    while (at < until) {
      const byte = bytes[at++];
      if (byte === BACKSLASH) at++;
      else if (byte === QUOTE) {
        listener?.string(this.#depth - 1, this.#stringStart, at);
        this.#stringStart = -1;
        break;
      }
    }
    return at;
  }
}

const endsWord = (byte = 0): boolean =>
  byte <= 0x20 ||
  byte === COMMA ||
  byte === CLOSE_OBJECT ||
  byte === CLOSE_ARRAY ||
  byte === COLON ||
  byte === QUOTE;
