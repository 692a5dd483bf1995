import { messageOf } from '../log.ts';
import type { Work } from '../work.ts';
import { largeObjectKeys } from './fields.ts';
import {
  BYTES,
  isSpace,
  JsonLimitError,
  type JsonLimits,
  STEP_BYTES,
  Tokenizer,
  type TokenListener,
} from './tokenizer.ts';

const { BACKSLASH, CLOSE_ARRAY, CLOSE_OBJECT, COMMA, OPEN_ARRAY, OPEN_OBJECT } = BYTES;

/** `JSON.parse` reads this much in about a millisecond. Smaller documents need no steps. */
export const PART_BYTES = 65_536;

export interface LargeJsonOptions extends Required<JsonLimits> {
  /** Longer strings are cut to this many bytes. By default, none are cut. */
  readonly maxStringBytes?: number;
  /** Parses one part; it must throw for invalid JSON. */
  readonly parse: (text: string) => unknown;
  /**
   * Replaces each member of a large object or array as soon as it is parsed, so that unneeded data does not pile
   * up. `path` lists the keys that lead to that object or array, with '' for an array index.
   */
  readonly condense?: ((path: readonly string[], value: unknown) => unknown) | undefined;
}

/** Growing a larger object or array would block the event loop. */
const MAX_MEMBERS = 500_000;

/** Limits what can be neither split nor cut, such as white space or digits. */
const MAX_PART_BYTES = 4 * 2 ** 20;

/**
 * Parses the JSON value at the start of the bytes in steps. It finds the commas between members, and passes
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
  let start = 0;
  while (isSpace(bytes[start])) if (++start % PART_BYTES === 0) yield;
  const builder = new Builder(bytes, options, partBytes);
  if (bytes[start] !== OPEN_OBJECT && bytes[start] !== OPEN_ARRAY)
    return { value: builder.result(start, Math.min(bytes.length, start + PART_BYTES)), end: bytes.length };
  // Counting is ten times cheaper than parsing, so a document with too many values is refused first.
  if (bytes.length > 10 * options.maxValues) yield* new Tokenizer(bytes, start).skipNested(options);
  const tokens = new Tokenizer(bytes, start);
  if (!(yield* tokens.skipNested(options, builder))) throw new Error('Unexpected end of JSON input');
  return { value: builder.result(start, tokens.at), end: tokens.at };
}

/** An object or array that has not ended yet. */
interface Level {
  /** Offset of the opening bracket. */
  start: number;
  /** The members before this offset are already in `built`. */
  from: number;
  lastComma: number;
  /** Stays null while it is small enough to be parsed as part of its parent. */
  built: Built | null;
}

interface Built {
  readonly value: Record<string, unknown> | unknown[];
  readonly keys: string[];
  readonly path: readonly string[];
}

/** Parses the parts, and puts them together. */
class Builder implements TokenListener {
  readonly #bytes: Buffer;
  readonly #options: LargeJsonOptions;
  readonly #partBytes: number;
  readonly #maxStringBytes: number;
  readonly #levels: Level[] = [];
  /** The key of the member whose value is still being read, indexed by depth. */
  readonly #openKeys: string[] = [];
  /** The key of the member that was added last, at any depth. */
  #lastKey = '';

  constructor(bytes: Buffer, options: LargeJsonOptions, partBytes: number) {
    this.#bytes = bytes;
    this.#options = options;
    this.#partBytes = partBytes;
    this.#maxStringBytes = options.maxStringBytes ?? Number.POSITIVE_INFINITY;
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

  string(depth: number, start: number, end: number): void {
    if (end - start - 2 <= this.#maxStringBytes) return;
    let cut = start + 1 + this.#maxStringBytes;
    // An escape must not be cut in two.
    for (let at = cut - 1; at > start && at >= cut - 6; at--) if (this.#bytes[at] === BACKSLASH) cut = at;
    this.#addPlaceholder(depth, start);
    this.#setLast(depth, this.#parse('', start, cut, '"'), end);
  }

  close(depth: number, at: number): void {
    const level = this.#level(depth);
    if (level.built === null) return;
    if (this.#bytes[at] !== (Array.isArray(level.built.value) ? CLOSE_ARRAY : CLOSE_OBJECT))
      throw new Error(`Unexpected bracket at byte ${at}`);
    this.#addMembers(depth, at, false);
    if (depth > 0) this.#setLast(depth - 1, level.built.value, at + 1);
  }

  result(start: number, end: number): unknown {
    return this.#levels[0]?.built?.value ?? this.#parse('', start, end, '');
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
    if (!Array.isArray(value)) largeObjectKeys.set(value, level.built.keys);
    return level.built;
  }

  /** Adds the members before `valueStart`, then the member at `valueStart` with an empty value. */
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

  /** Adds the members up to `end`. With `isRequired`, as before a comma, there must be at least one. */
  #addMembers(depth: number, end: number, isRequired: boolean, lastValue = ''): void {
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
    if (added === 0 && (isRequired || followsMember)) throw new Error(`Expected a value at byte ${start}`);
    if ((Array.isArray(container) ? container : keys).length > MAX_MEMBERS)
      throw new JsonLimitError(`more than ${MAX_MEMBERS} members in one object or array`);
  }

  #parse(before: string, start: number, end: number, after: string): unknown {
    if (end - start > MAX_PART_BYTES && Number.isFinite(this.#maxStringBytes))
      throw new JsonLimitError(`a value is longer than ${MAX_PART_BYTES} bytes`);
    try {
      return this.#options.parse(before + this.#bytes.toString('utf8', start, end) + after);
    } catch (error) {
      // The parser's position is relative to the part, so replace it.
      const reason = messageOf(error).replace(/ at position \d+(?: \(line \d+ column \d+\))?$/, '');
      throw new Error(`${reason} (between bytes ${start} and ${end})`);
    }
  }
}
