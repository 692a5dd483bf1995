import { finish, type Work } from '../work.ts';

const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const COLON = 0x3a;

/** Exported as a group, because V8 does not inline constants that are exported one by one. */
export const BYTES = { QUOTE, COMMA, BACKSLASH, OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT } as const;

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

/** The limit that was exceeded is `maxDepth`. */
export class JsonDepthError extends JsonLimitError {}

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
  /** Offset of the opening quote if `skipNested` has paused inside a string, otherwise -1. */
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

  skipValue(): void {
    const first = this.peek();
    if (first === OPEN_OBJECT || first === OPEN_ARRAY) finish(this.skipValueInSteps());
    else this.skipScalar();
  }

  *skipValueInSteps(): Work {
    const first = this.peek();
    if (first !== OPEN_OBJECT && first !== OPEN_ARRAY) {
      this.skipScalar();
      return;
    }
    if (yield* this.skipNested()) return;
    throw this.error(this.#stringStart < 0 ? 'the end of an object or array' : 'the end of a string');
  }

  /** Skips a string, a number or a bare word. */
  skipScalar(): void {
    const isString = this.peek() === QUOTE;
    const { bytes, at: start } = this;
    if (isString) {
      this.at = Math.min(bytes.length, closingQuote(bytes, start + 1, bytes.length));
      this.expect(QUOTE, 'the end of a string');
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
    let at = this.#stringStart < 0 ? this.at : this.#resumeString(until, listener);
    let isClosed = false;
    while (at < until) {
      const byte = bytes[at++];
      if (byte === QUOTE) {
        const start = at - 1;
        at = closingQuote(bytes, at, until);
        if (at >= until) {
          this.#stringStart = start;
          break;
        }
        at++;
        listener?.string(this.#depth - 1, start, at);
      } else if (byte === COMMA) {
        this.#values++;
        listener?.comma(this.#depth - 1, at - 1);
      } else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) {
        this.#values++;
        if (this.#depth === maxDepth) throw new JsonDepthError(`nested deeper than ${maxDepth} levels`);
        listener?.open(this.#depth, at - 1);
        this.#depth++;
      } else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) {
        isClosed = --this.#depth <= 0;
        listener?.close(this.#depth, at - 1);
        if (isClosed) break;
      }
    }
    this.at = at;
    return isClosed;
  }

  #resumeString(until: number, listener: TokenListener | null): number {
    const at = closingQuote(this.bytes, this.at, until);
    if (at >= until) return at;
    listener?.string(this.#depth - 1, this.#stringStart, at + 1);
    this.#stringStart = -1;
    return at + 1;
  }
}

/** Returns the offset of the next unescaped quote. If there is none before `until`, returns where to continue. */
function closingQuote(bytes: Buffer, from: number, until: number): number {
  for (let at = from; ; at++) {
    if (at >= until) return at;
    const byte = bytes[at];
    if (byte === BACKSLASH) at++;
    else if (byte === QUOTE) return at;
  }
}

const endsWord = (byte = 0): boolean =>
  byte <= 0x20 ||
  byte === COMMA ||
  byte === CLOSE_OBJECT ||
  byte === CLOSE_ARRAY ||
  byte === COLON ||
  byte === QUOTE;
