/** The parts that all payload formats share: error handling, the Content-Type, JSON bodies and common fields. */
import {
  type FieldRules,
  Fields,
  isInteger,
  isJsonObject,
  type JsonObject,
} from '../../common/json/fields.ts';
import { PART_BYTES, parseLargeJson } from '../../common/json/large-json.ts';
import { JsonLimitError, Tokenizer } from '../../common/json/tokenizer.ts';
import { finish, type Work } from '../../common/work.ts';
import type { ShapeMemory } from './fast-json/shape-memory.ts';
import { int64FromText, uint64FromText } from './numbers.ts';
import type { PayloadStats, StatTable } from './payload-stats.ts';
import type { ParseOutcome, Payload, PayloadFormat, Sample } from './sample.ts';
import { quotable, reasonOf, TooLarge, typeName, Unreadable } from './unreadable.ts';

/** A payload with more JSON values or CSV lines is refused. Real ones have a few thousand. */
export const MAX_VALUES = 200_000;

/** Longer strings in a body are cut to this many bytes while it is parsed. */
export const MAX_STRING_BYTES = 262_144;

/** Real payloads have two or three levels. */
export const MAX_NESTING = 64;

/**
 * Creates a payload format from a reader that throws `Unreadable`. Every error becomes an error outcome, even a
 * bug in the reader: a response may make its cache unavailable, but must never stop the monitor.
 */
export function payloadFormat(
  name: string,
  read: (payload: Payload) => Sample | Work<Sample>,
): PayloadFormat {
  function* parseInSteps(payload: Payload): Work<ParseOutcome> {
    try {
      const reading = read(payload);
      return { kind: 'sample', sample: 'next' in reading ? yield* reading : reading };
    } catch (error) {
      return { kind: 'error', reason: reasonOf(error) };
    }
  }
  return { name, parse: (payload) => finish(parseInSteps(payload)), parseInSteps };
}

type BodyKind = 'json' | 'csv';

const BODY_KINDS: ReadonlyMap<string, BodyKind> = new Map<string, BodyKind>([
  ['', 'json'],
  ['text/json', 'json'],
  ['text/javascript', 'json'],
  ['application/json', 'json'],
  ['text/csv', 'csv'],
]);

/**
 * Chooses JSON or CSV by the media type; case and parameters such as `charset` are ignored.
 * @param parser the parser's name in the Go monitor's error text: `astats` or `statsOverHTTP`
 */
export function bodyKind(contentType: string, parser: string): BodyKind {
  const kind = BODY_KINDS.get(contentType) ?? BODY_KINDS.get(mediaType(contentType));
  if (kind !== undefined) return kind;
  throw new Unreadable(`stats Content-Type (${quotable(contentType)}) can not be parsed by ${parser}`);
}

function mediaType(contentType: string): string {
  const end = contentType.indexOf(';');
  return (end < 0 ? contentType : contentType.slice(0, end)).trim().toLowerCase();
}

/** Reads the JSON object that a cache sent, in steps if the body is large. */
export function* readCacheBody(body: Buffer): Work<JsonObject> {
  if (body.length <= PART_BYTES) return leniently(readJsonObject, body.toString());
  return yield* readLargeJsonObject(body, MAX_VALUES, (text) => leniently(JSON.parse, text));
}

/** Matches the end of a key, and a value that is not a string, array or object. */
const BARE_VALUE = /("\s*:)([^",:{}[\]]*)(?=[,}])/g;
const JSON_SCALAR = /^\s*(?:-?\d[\d.eE+-]*|true|false|null)\s*$/;

/**
 * Plugins print values unchecked, so a value may be a bare `nan`, `-inf`, `True`, or nothing. Such a value is read
 * as a string, so that the rest of the payload stays readable.
 */
function leniently<Value>(parse: (text: string) => Value, text: string): Value {
  try {
    return parse(text);
  } catch (error) {
    const corrected = text.replace(BARE_VALUE, (all, name: string, value: string) =>
      JSON_SCALAR.test(value) ? all : `${name}${JSON.stringify(value.trim())}`,
    );
    if (corrected === text) throw error;
    try {
      return parse(corrected);
    } catch {
      // Report the error in the original text.
      throw error;
    }
  }
}

/**
 * Reads the JSON object at the start of a text and, like the Go monitor, ignores what follows it.
 *
 * @param bytes the same text in UTF-8; saves a copy if the caller has it
 * @throws Unreadable if the text is empty (`EOF`), invalid, not an object, or nested too deeply
 */
export function readJsonObject(text: string, bytes?: Buffer): JsonObject {
  try {
    // A text cannot nest deeper than its number of brackets, so normal payloads need no scan.
    if (countUpToLimit(text, '{') + countUpToLimit(text, '[') > MAX_NESTING)
      firstValueEnd(bytes ?? Buffer.from(text));
    return asObject(parseFirstValue(text));
  } catch (error) {
    throw text.trim() === '' ? new Unreadable('EOF') : invalidJson(error);
  }
}

/** Reads the JSON object of a body of more than `PART_BYTES`, in steps. */
export function* readLargeJsonObject(
  body: Buffer,
  maxValues: number,
  parse: (text: string) => unknown = JSON.parse,
): Work<JsonObject> {
  const options = { maxDepth: MAX_NESTING, maxValues, maxStringBytes: MAX_STRING_BYTES, parse };
  try {
    return asObject((yield* parseLargeJson(body, options)).value);
  } catch (error) {
    const isTooLarge = error instanceof JsonLimitError && !error.message.startsWith('nested');
    throw isTooLarge ? new TooLarge(error.message) : invalidJson(error);
  }
}

function parseFirstValue(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    const trimmed = text.trimStart();
    if (!trimmed.startsWith('{')) throw error;
    const bytes = Buffer.from(trimmed);
    const end = firstValueEnd(bytes);
    if (end === bytes.length) throw error;
    return JSON.parse(bytes.toString('utf8', 0, end));
  }
}

/** @throws JsonLimitError if the value is nested too deeply */
function firstValueEnd(bytes: Buffer): number {
  const tokens = new Tokenizer(bytes);
  finish(tokens.skipNested({ maxDepth: MAX_NESTING }));
  return tokens.at;
}

function countUpToLimit(text: string, bracket: string): number {
  let count = 0;
  for (let at = text.indexOf(bracket); at >= 0 && count <= MAX_NESTING; at = text.indexOf(bracket, at + 1))
    count++;
  return count;
}

function asObject(value: unknown): JsonObject {
  if (isJsonObject(value)) return value;
  throw new Error(`expected an object, got ${typeName(value)}`);
}

const invalidJson = (error: unknown): Unreadable => new Unreadable(`invalid JSON: ${reasonOf(error)}`);

/** A payload whose statistics were read without the JSON parser. */
interface ShapedPayload {
  readonly table: StatTable;
  /** The other members of the document. */
  readonly rest: JsonObject;
}

/** A smaller body, like that of most health polls, cannot hold the hundred statistics that a shape needs. */
const MIN_SHAPED_BYTES = 800;

/** Returns the known shapes, or null if they are of no use for this payload. */
export const shapesFor = ({ body, shapes }: Payload): ShapeMemory | null =>
  body.length < MIN_SHAPED_BYTES ? null : (shapes ?? null);

/** Matches the separator before the next member, or the position before the end of the document. */
const NEXT_MEMBER = /^[ \t\r\n]*(?:,[ \t\r\n]*(?=")|(?=\}))/;

/**
 * Reads a payload by a known shape, with the same result as the JSON parser. Returns null if it has to be parsed.
 * @param member the first member of the document, which holds the statistics
 */
export function* readShapedInSteps(
  { cache, body }: Payload,
  shapes: ShapeMemory,
  member: string,
): Work<ShapedPayload | null> {
  const reading = yield* shapes.readInSteps(cache, body);
  if (reading === null || body.length - reading.end > PART_BYTES) return null;
  const text = body.toString('utf8', reading.end);
  if (!NEXT_MEMBER.test(text)) return null;
  try {
    const rest = readJsonObject(text.replace(NEXT_MEMBER, '{'));
    // A later member with the same name would replace the statistics.
    return Object.hasOwn(rest, member) ? null : { table: reading.table, rest };
  } catch {
    // The JSON parser then reads the whole payload, and reports the reason.
    return null;
  }
}

export const readShaped = (payload: Payload, member: string): ShapedPayload | null =>
  payload.shapes === undefined ? null : finish(readShapedInSteps(payload, payload.shapes, member));

const PAYLOAD_RULES: FieldRules = {
  lookup: 'exact first',
  error: (name, value, wanted) =>
    new Unreadable(
      `field '${name}' must be ${wanted === 'true or false' ? 'a boolean' : wanted}, got ${typeName(value)}`,
    ),
};

const INT64_LIMIT = 2 ** 63;

/** The fields of one object in a response. The methods added here never throw: an odd value must not fail a poll. */
export class PayloadFields extends Fields {
  constructor(object: JsonObject) {
    super(object, '', PAYLOAD_RULES);
  }

  /** Returns a 64-bit integer, or 0 for anything else. */
  integerOrZero(key: string): number {
    const value = this.raw(key);
    return isInteger(value, -INT64_LIMIT, INT64_LIMIT) ? value : 0;
  }

  /** Returns an object of statistics, or an empty one for anything else. */
  stats(key: string): JsonObject {
    const value = this.raw(key);
    return isJsonObject(value) ? value : {};
  }

  /** Reads a flag with which a cache takes itself out of service. Anything except false, 0 and '' sets it. */
  flag(key: string): boolean {
    const value = this.raw(key) ?? false;
    if (typeof value === 'boolean') return value;
    return typeof value === 'object' || !/^(?:false|0|)$/i.test(String(value).trim());
  }
}

/** The speed of an interface if the cache reports none, or an invalid one. Linux uses -1 too. */
export const UNKNOWN_SPEED = -1;

/** Traffic Server prints -1 as an unsigned integer. Parsed as a number, it is rounded up. */
const UNSIGNED_MINUS_ONE: ReadonlySet<number | string> = new Set([2 ** 64, '18446744073709551615']);

/** Returns an interface's speed in whole Mbit/s, or `UNKNOWN_SPEED`. */
export const speedOf = (value: unknown): number =>
  (typeof value === 'number' || typeof value === 'string' ? wholeSpeed(value) : undefined) ?? UNKNOWN_SPEED;

/** Returns a speed without its fraction, or undefined if it exceeds 64 bits or is a string but not an integer. */
export function wholeSpeed(value: number | string): number | undefined {
  if (UNSIGNED_MINUS_ONE.has(value)) return UNKNOWN_SPEED;
  if (typeof value === 'number') return Math.abs(value) <= INT64_LIMIT ? Math.trunc(value) : undefined;
  const speed = int64FromText(value);
  return speed === undefined ? undefined : Number(speed);
}

export const TIMESTAMP_STAT = 'plugin.system_stats.timestamp_ms';

/** The last millisecond that a `Date` can hold. */
const MAX_DATE_MS = 8.64e15;

/** Returns the time at which the cache collected its statistics in ms since the epoch, or null if missing or odd. */
export function timestampOf(stats: PayloadStats): number | null {
  const value = stats.get(TIMESTAMP_STAT);
  const ms = typeof value === 'string' ? Number(uint64FromText(value) ?? Number.NaN) : value;
  return isInteger(ms, 0, MAX_DATE_MS) ? ms : null;
}
