import { isUtf8 } from 'node:buffer';

/** A line breaks the format's rules. It is not an `Error`, because a stack trace for each such line costs too much. */
export class Malformed {
  readonly cause: string;

  constructor(cause: string) {
    this.cause = cause;
  }
}

/** Classes of characters, as bits. */
const [BLANK, NOT_BLANK, LABEL_NAME, METRIC_NAME, DIGIT] = [1, 2, 4, 8, 16];

const CLASSES = Uint8Array.from({ length: 256 }, (_, code) => {
  const character = String.fromCharCode(code);
  return (
    (/[ \t]/.test(character) ? BLANK : NOT_BLANK) |
    (/\w/.test(character) ? LABEL_NAME : 0) |
    (/[\w:]/.test(character) ? METRIC_NAME : 0) |
    (/\d/.test(character) ? DIGIT : 0)
  );
});

const [QUOTE, BACKSLASH] = [0x22, 0x5c];

/**
 * Reads the tokens of one line at a time. It returns them decoded as Latin-1, in which each character is one
 * byte: scanning bytes and slicing one string is much cheaper than decoding each token.
 */
export class LineCursor {
  readonly text: string;
  readonly #bytes: Buffer;
  #at = 0;
  #end: number;

  /** At first, all bytes count as one line. */
  constructor(bytes: Buffer) {
    this.text = bytes.toString('latin1');
    this.#bytes = bytes;
    this.#end = bytes.length;
  }

  /** Moves to the line from `start` to `end`, which excludes the line break. */
  moveTo(start: number, end: number): void {
    this.#at = start;
    this.#end = end;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#end;
  }

  /** Skips spaces and tabs. Returns true if there were any. */
  skipBlanks(): boolean {
    const start = this.#at;
    while (this.#isAt(BLANK)) this.#at++;
    return this.#at > start;
  }

  /** Skips the next character if it is this one, and returns true if so. */
  skip(character: string): boolean {
    if (this.isAtEnd || this.#bytes[this.#at] !== character.charCodeAt(0)) return false;
    this.#at++;
    return true;
  }

  /** Reads up to the next space or tab. */
  word(): string {
    return this.#readAll(NOT_BLANK);
  }

  /** Returns an empty string if no name starts here. */
  metricName(): string {
    return this.#isAt(DIGIT) ? '' : this.#readAll(METRIC_NAME);
  }

  /** Returns an empty string if no name starts here. */
  labelName(): string {
    return this.#isAt(DIGIT) ? '' : this.#readAll(LABEL_NAME);
  }

  /** Reads a label value in quotes. Returns it decoded as UTF-8, with its escapes unchanged. @throws Malformed */
  labelValue(): string {
    if (!this.skip('"')) throw new Malformed('a label value must be in double quotes');
    const bytes = this.#bytes;
    const start = this.#at;
    const end = this.#end;
    let allBits = 0;
    let at = start;
    for (; at < end && bytes[at] !== QUOTE; at++) {
      allBits |= bytes[at] ?? 0;
      if (bytes[at] === BACKSLASH) allBits |= bytes[++at] ?? 0;
    }
    if (at >= end) throw new Malformed('a label value has no closing quote');
    this.#at = at + 1;
    if (allBits < 0x80) return this.text.slice(start, at);
    if (!isUtf8(bytes.subarray(start, at))) throw new Malformed('a label value is not valid UTF-8');
    return bytes.toString('utf8', start, at);
  }

  #isAt(wanted: number): boolean {
    return !this.isAtEnd && ((CLASSES[this.#bytes[this.#at] ?? 0] ?? 0) & wanted) !== 0;
  }

  #readAll(wanted: number): string {
    const bytes = this.#bytes;
    const start = this.#at;
    const end = this.#end;
    let at = start;
    while (at < end && ((CLASSES[bytes[at] ?? 0] ?? 0) & wanted) !== 0) at++;
    this.#at = at;
    return this.text.slice(start, at);
  }
}
