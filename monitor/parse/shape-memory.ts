/** The entry point of the fast path, which reads large JSON payloads without the JSON parser. */
import type { CacheName } from '../../common/ids.ts';
import { type JsonObject, keysOf } from '../../common/json/fields.ts';
import { JsonDocumentError, Tokenizer } from '../../common/json/tokenizer.ts';
import { keepOnly } from '../../common/maps.ts';
import { STEP_ITEMS, type Work } from '../../common/work.ts';
import { type FlatReading, FlatShape, MAX_SHAPED_STRING, type ShapeParts } from './flat-shape.ts';
import { StatNames } from './payload-stats.ts';

/** The memory limit for all shapes together, enough for a thousand different ones. */
const MAX_BYTES = 96 * 2 ** 20;
/** Many caches send similar payloads, so this many recently learned shapes are tried for each. */
const MAX_RECENT_SHAPES = 8;

interface CacheEntry {
  shape: FlatShape | null;
  /** The number of consecutive bodies that had to be parsed. */
  misses: number;
}

/**
 * Remembers the shape of each cache's payloads. After a change, it tries to learn the new shape after 1, 2, 4, 8
 * … bodies, so a payload that changes all the time costs little extra.
 */
export class ShapeMemory {
  readonly #maxBytes: number;
  readonly #entries = new Map<CacheName, CacheEntry>();
  readonly #users = new Map<FlatShape, number>();
  #recent: readonly FlatShape[] = [];
  #bytes = 0;

  constructor(maxBytes: number = MAX_BYTES) {
    this.#maxBytes = maxBytes;
  }

  /** Returns null if the body has to be parsed. */
  *read(cache: CacheName, body: Buffer): Work<FlatReading | null> {
    const own = this.#entries.get(cache)?.shape ?? null;
    for (const shape of [own, ...this.#recent.filter((recent) => recent !== own)]) {
      const reading = shape === null ? null : yield* shape.read(body);
      if (reading === null) continue;
      const entry = this.#entryOf(cache);
      entry.misses = 0;
      if (shape !== entry.shape) this.#setShape(entry, shape);
      return reading;
    }
    return null;
  }

  /** Learns from a body that was parsed without error: the next one may have the same shape. */
  *learn(cache: CacheName, body: Buffer, member: FlatMember, object: JsonObject): Work {
    if (!isLarge(object)) return;
    const entry = this.#entryOf(cache);
    entry.misses++;
    if ((entry.misses & (entry.misses - 1)) !== 0) return;
    this.#setShape(entry, null);
    if (this.#bytes >= this.#maxBytes) return;
    const shape = yield* learnShape(body, member, object);
    // A shape that cannot read its own body is useless.
    if (shape === null || (yield* shape.read(body)) === null) return;
    this.#setShape(this.#entryOf(cache), shape);
    this.#recent = [shape, ...this.#recent].slice(0, MAX_RECENT_SHAPES);
  }

  /** Forgets all other caches. */
  keepOnly(caches: ReadonlySet<CacheName>): void {
    keepOnly(this.#entries, caches, (entry) => this.#setShape(entry, null));
  }

  /** The memory used by all shapes, in bytes. */
  get size(): number {
    return this.#bytes;
  }

  #entryOf(cache: CacheName): CacheEntry {
    const entry = this.#entries.get(cache) ?? { shape: null, misses: 0 };
    this.#entries.set(cache, entry);
    return entry;
  }

  #setShape(entry: CacheEntry, shape: FlatShape | null): void {
    if (shape !== null) this.#countUser(shape, 1);
    if (entry.shape !== null) this.#countUser(entry.shape, -1);
    entry.shape = shape;
  }

  #countUser(shape: FlatShape, by: 1 | -1): void {
    const before = this.#users.get(shape) ?? 0;
    if (before === 0) this.#bytes += shape.size;
    if (before + by > 0) {
      this.#users.set(shape, before + by);
      return;
    }
    this.#users.delete(shape);
    this.#bytes -= shape.size;
    this.#recent = this.#recent.filter((recent) => recent !== shape);
  }
}

/** Describes the member of a payload that holds its statistics. */
export interface FlatMember {
  readonly name: string;
  /** Names in it that describe the system and are not statistics. */
  readonly hidden: ReadonlySet<string>;
  /** Statistics that the format appends to those of the member. */
  readonly added: readonly string[];
}

/** The JSON parser is fast enough for fewer statistics, so a shape is not worth its memory. */
const MIN_MEMBERS = 100;

const isLarge = (object: JsonObject): boolean => keysOf(object).length >= MIN_MEMBERS;

/**
 * Learns the shape of a parsed body. Returns null if it has nested values, long strings,
 * duplicate names, names that JavaScript reorders, or anything before the member.
 *
 * @param object the member's parsed value
 */
function* learnShape(body: Buffer, member: FlatMember, object: JsonObject): Work<FlatShape | null> {
  const found = keysOf(object);
  const hidden = [...member.hidden].filter((name) => Object.hasOwn(object, name));
  if (member.added.some((name) => Object.hasOwn(object, name))) return null;
  const shownCount = found.length - hidden.length + member.added.length;
  const shown: string[] = [];
  const columns = new Uint32Array(found.length);
  for (const [index, name] of found.entries()) {
    if (!isFlat(object[name])) return null;
    columns[index] = member.hidden.has(name) ? shownCount + hidden.indexOf(name) : shown.push(name) - 1;
    if (index % STEP_ITEMS === 0) yield;
  }
  const gaps = yield* gapsOf(body, member.name, found);
  if (gaps === null) return null;
  return new FlatShape({
    ...gaps,
    columns,
    names: new StatNames(shown.concat(member.added, hidden), shownCount),
  });
}

const isFlat = (value: unknown): boolean =>
  typeof value === 'string' ? value.length <= MAX_SHAPED_STRING : typeof value !== 'object' || value === null;

/** Collects the bytes before each value and after the last. Returns null unless the body has these names in order. */
function* gapsOf(
  body: Buffer,
  memberName: string,
  names: readonly string[],
): Work<Pick<ShapeParts, 'gaps' | 'gapEnds'> | null> {
  const tokens = new Tokenizer(body);
  const gaps = Buffer.allocUnsafeSlow(body.length);
  const gapEnds = new Uint32Array(names.length + 1);
  let size = 0;
  let gapStart = 0;
  try {
    if (tokens.firstKey() !== memberName) return null;
    for (const [index, name] of names.entries()) {
      if ((index === 0 ? tokens.firstKey() : tokens.nextKey()) !== name) return null;
      size += body.copy(gaps, size, gapStart, tokens.at);
      gapEnds[index] = size;
      tokens.skipScalar();
      gapStart = tokens.at;
      if (index % STEP_ITEMS === 0) yield;
    }
    if (tokens.nextKey() !== null) return null;
  } catch (error) {
    // The lenient parser accepts bodies that are not JSON. They get no shape.
    if (error instanceof JsonDocumentError) return null;
    throw error;
  }
  size += body.copy(gaps, size, gapStart, tokens.at);
  gapEnds[names.length] = size;
  return { gaps: new Uint8Array(gaps.subarray(0, size)), gapEnds };
}
