import { messageOf } from './message-of.ts';
import type { Work } from './work.ts';

/** `JSON.parse` reads this much in about a millisecond. Smaller documents need no steps. */
export const PART_BYTES = 65_536;

/** Parsing this much allocates up to about 250 KB. */
const STEP_BYTES = 16_384;

export interface LargeJsonOptions {
  readonly mostDepth: number;
  /** Of the whole document, estimated by its commas and brackets. */
  readonly mostValues: number;
  /** Longer strings are cut to this many bytes; absent: none are. */
  readonly longestText?: number;
  /** Parses one part; it must throw for invalid JSON. */
  readonly parse: (text: string) => unknown;
  /**
   * Replaces each member of a large object or array as soon as it is parsed, so that the parts that nobody
   * needs do not pile up. `path` has the keys of that object or array, and '' for an index.
   */
  readonly condense?: (path: readonly string[], value: unknown) => unknown;
}

/** The document exceeds a limit. It may be valid JSON. */
export class JsonLimitError extends Error {
  override readonly name = 'JsonLimitError';
}

/** For one object or array. Growing a larger one would block the event loop. */
const MOST_MEMBERS = 500_000;

/** For what cannot be split and is no string, such as white space or digits. */
const LONGEST_PART = 4 * 2 ** 20;

const largeKeys = new WeakMap<object, string[]>();

/** Like `Object.keys`, which takes tens of ms for the largest objects of `parseLargeJson`. */
export const keysOf = (object: object): readonly string[] => largeKeys.get(object) ?? Object.keys(object);

/**
 * Parses the JSON value at the start of the bytes in steps. It finds the commas between members, and gives
 * about `partBytes` of whole members at a time to the JSON parser. Large objects have no prototype.
 *
 * @returns the value, and the offset at which it ends
 * @throws JsonLimitError, or Error if it is not JSON
 */
export function* parseLargeJson(
  bytes: Buffer,
  options: LargeJsonOptions,
  partBytes: number = STEP_BYTES,
): Work<{ readonly value: unknown; readonly end: number }> {
  // Counting is ten times cheaper than parsing, so a document with too many values is refused first.
  if (bytes.length > 10 * options.mostValues) yield* new Scanner(bytes, options, null).run();
  const builder = new Builder(bytes, options, partBytes);
  const end = yield* new Scanner(bytes, options, builder).run();
  return { value: builder.result(end), end };
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;

const isSpace = (byte: number | undefined): boolean =>
  byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09;

/** Finds brackets, commas and strings, and checks the limits. */
class Scanner {
  readonly #bytes: Buffer;
  readonly #mostDepth: number;
  readonly #mostValues: number;
  readonly #builder: Builder | null;
  #at = 0;
  #depth = 0;
  #values = 0;
  /** Where the string began that has not ended yet; -1: there is none. */
  #textStart = -1;

  constructor(bytes: Buffer, limits: LargeJsonOptions, builder: Builder | null) {
    this.#bytes = bytes;
    this.#mostDepth = limits.mostDepth;
    this.#mostValues = limits.mostValues;
    this.#builder = builder;
  }

  /** @returns the end of the first object or array; otherwise that of the bytes */
  *run(): Work<number> {
    const bytes = this.#bytes;
    while (isSpace(bytes[this.#at])) if (++this.#at % PART_BYTES === 0) yield;
    this.#builder?.begin(this.#at);
    if (bytes[this.#at] !== OPEN_OBJECT && bytes[this.#at] !== OPEN_ARRAY) return bytes.length;
    while (this.#at < bytes.length) {
      if (this.#scan(Math.min(bytes.length, this.#at + STEP_BYTES))) return this.#at;
      yield;
    }
    return bytes.length;
  }

  /** @returns whether the first value has ended */
  #scan(until: number): boolean {
    const bytes = this.#bytes;
    const builder = this.#builder;
    let at = this.#textStart < 0 ? this.#at : this.#skipText(this.#at, until);
    while (at < until) {
      const byte = bytes[at++];
      if (byte === QUOTE) {
        this.#textStart = at - 1;
        at = this.#skipText(at, until);
      } else if (byte === COMMA) {
        this.#values++;
        builder?.comma(this.#depth - 1, at - 1);
      } else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) {
        this.#values++;
        if (this.#depth === this.#mostDepth)
          throw new JsonLimitError(`nested deeper than ${this.#mostDepth} levels`);
        builder?.open(this.#depth, at - 1);
        this.#depth++;
      } else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) {
        this.#depth--;
        builder?.close(this.#depth, at - 1);
        if (this.#depth === 0) break;
      }
    }
    if (this.#values > this.#mostValues) throw new JsonLimitError(`more than ${this.#mostValues} values`);
    this.#at = at;
    return this.#depth === 0;
  }

  #skipText(from: number, until: number): number {
    const bytes = this.#bytes;
    let at = from;
    while (at < until) {
      const byte = bytes[at++];
      if (byte === BACKSLASH) at++;
      else if (byte === QUOTE) {
        this.#builder?.text(this.#depth - 1, this.#textStart, at);
        this.#textStart = -1;
        break;
      }
    }
    return at;
  }
}

/** An object or array that has not ended yet. */
interface Level {
  /** Of its opening bracket. */
  start: number;
  /** Its members before this offset are in `built`. */
  from: number;
  lastComma: number;
  /** null: it is still small enough to be parsed as part of its parent. */
  built: Built | null;
}

interface Built {
  readonly value: Record<string, unknown> | unknown[];
  readonly keys: string[];
  readonly path: readonly string[];
}

/** Parses the parts, and puts them together. */
class Builder {
  readonly #bytes: Buffer;
  readonly #options: LargeJsonOptions;
  readonly #partBytes: number;
  readonly #longestText: number;
  readonly #levels: Level[] = [];
  /** By depth: the key of the member whose value is still being read. */
  readonly #openKeys: string[] = [];
  /** The key of the member that was added last, at any depth. */
  #lastKey = '';
  #start = 0;
  #isComplete = false;

  constructor(bytes: Buffer, options: LargeJsonOptions, partBytes: number) {
    this.#bytes = bytes;
    this.#options = options;
    this.#partBytes = partBytes;
    this.#longestText = options.longestText ?? Number.POSITIVE_INFINITY;
  }

  begin(start: number): void {
    this.#start = start;
  }

  open(depth: number, at: number): void {
    const level = this.#level(depth);
    level.start = at;
    level.from = at + 1;
    level.lastComma = -1;
    level.built = null;
  }

  comma(depth: number, at: number): void {
    const level = this.#level(depth);
    if (at - level.from >= this.#partBytes) this.#addMembers(depth, at, true);
    level.lastComma = at;
  }

  text(depth: number, start: number, end: number): void {
    if (end - start - 2 <= this.#longestText) return;
    let cut = start + 1 + this.#longestText;
    // An escape must not be cut in two.
    for (let at = cut - 1; at > start && at >= cut - 6; at--) if (this.#bytes[at] === BACKSLASH) cut = at;
    this.#addPlaceholder(depth, start);
    this.#setLast(depth, this.#parse('', start, cut, '"'), end);
  }

  close(depth: number, at: number): void {
    const level = this.#level(depth);
    if (depth === 0) this.#isComplete = true;
    if (level.built === null) return;
    if (this.#bytes[at] !== (Array.isArray(level.built.value) ? CLOSE_ARRAY : CLOSE_OBJECT))
      throw new Error(`Unexpected bracket at byte ${at}`);
    this.#addMembers(depth, at, false);
    if (depth > 0) this.#setLast(depth - 1, level.built.value, at + 1);
  }

  result(end: number): unknown {
    const [top] = this.#levels;
    if (top === undefined) return this.#parse('', this.#start, Math.min(end, this.#start + PART_BYTES), '');
    if (!this.#isComplete) throw new Error('Unexpected end of JSON input');
    return top.built?.value ?? this.#parse('', this.#start, end, '');
  }

  #level(depth: number): Level {
    this.#levels[depth] ??= { start: 0, from: 0, lastComma: -1, built: null };
    return this.#levels[depth];
  }

  #built(depth: number): Built {
    const level = this.#level(depth);
    if (level.built !== null) return level.built;
    let path: readonly string[] = [];
    if (depth > 0) {
      this.#addPlaceholder(depth - 1, level.start);
      path = [...this.#built(depth - 1).path, this.#lastKey];
    }
    const value = this.#bytes[level.start] === OPEN_ARRAY ? [] : Object.create(null);
    level.built = { value, keys: [], path };
    if (!Array.isArray(value)) largeKeys.set(value, level.built.keys);
    return level.built;
  }

  /** Adds the members before `valueStart`, and the member whose value begins there with an empty value. */
  #addPlaceholder(depth: number, valueStart: number): void {
    const { lastComma, from } = this.#level(depth);
    if (lastComma >= from) this.#addMembers(depth, lastComma, true);
    this.#addMembers(depth, valueStart, true, '""');
    this.#openKeys[depth] = this.#lastKey;
  }

  #setLast(depth: number, value: unknown, end: number): void {
    const { value: container, path } = this.#built(depth);
    const kept = this.#options.condense === undefined ? value : this.#options.condense(path, value);
    if (Array.isArray(container)) container[container.length - 1] = kept;
    else container[this.#openKeys[depth] ?? ''] = kept;
    this.#level(depth).from = end;
  }

  /** Adds the members up to `end`. @param isNeeded whether there must be one, as before a comma */
  #addMembers(depth: number, end: number, isNeeded: boolean, lastValue = ''): void {
    const { value: container, keys, path } = this.#built(depth);
    const level = this.#level(depth);
    let start = level.from;
    const followsMember = start > level.start + 1;
    level.from = end;
    if (followsMember) {
      while (start < end && isSpace(this.#bytes[start])) start++;
      if (start === end && lastValue === '') return;
      if (this.#bytes[start++] !== COMMA) throw new Error(`Expected ',' at byte ${start - 1}`);
    }
    const { condense = (_path, value) => value } = this.#options;
    let added = 0;
    if (Array.isArray(container)) {
      for (const value of this.#parse('[', start, end, `${lastValue}]`) as unknown[]) {
        container.push(lastValue === '' ? condense(path, value) : value);
        added++;
      }
      this.#lastKey = '';
    } else {
      const members = this.#parse('{', start, end, `${lastValue}}`) as Record<string, unknown>;
      for (const key of Object.keys(members)) {
        if (container[key] === undefined) keys.push(key);
        container[key] = lastValue === '' ? condense(path, members[key]) : '';
        this.#lastKey = key;
        added++;
      }
    }
    if (added === 0 && (isNeeded || followsMember)) throw new Error(`Expected a value at byte ${start}`);
    if ((Array.isArray(container) ? container : keys).length > MOST_MEMBERS)
      throw new JsonLimitError(`more than ${MOST_MEMBERS} members in one object or array`);
  }

  #parse(before: string, start: number, end: number, after: string): unknown {
    if (end - start > LONGEST_PART && Number.isFinite(this.#longestText))
      throw new JsonLimitError(`a value is longer than ${LONGEST_PART} bytes`);
    try {
      return this.#options.parse(before + this.#bytes.toString('utf8', start, end) + after);
    } catch (error) {
      // The position in the message is one within the part.
      const reason = messageOf(error).replace(/ at position \d+(?: \(line \d+ column \d+\))?$/, '');
      throw new Error(`${reason} (between bytes ${start} and ${end})`);
    }
  }
}
