import { JsonLimitError, parseLargeJson } from '../../common/large-json.ts';
import type { Work } from '../../common/work.ts';
import { firstValueExtent, hasMoreOpenings } from './json-extent.ts';
import { reasonOf, TooLarge, typeName, Unreadable } from './unreadable.ts';

/** A JSON object as `JSON.parse` makes it: every key is an own property, `__proto__` too. */
export type JsonObject = Readonly<Record<string, unknown>>;

/** Real payloads have two or three levels. Much deeper ones are an attack. */
export const MAX_NESTING = 64;

/**
 * Reads the JSON object at the start of a text, and ignores what follows it (reference 4.1). Throws
 * `Unreadable` for an empty text (`EOF`), invalid JSON, anything but an object, and nesting deeper than
 * `MAX_NESTING`.
 */
export function readJsonObject(text: string): JsonObject {
  // A text cannot nest deeper than its number of brackets, so normal payloads need no scan.
  if (hasMoreOpenings(text, MAX_NESTING) && firstValueExtent(text, MAX_NESTING).kind === 'too deep') {
    throw new Unreadable(`invalid JSON: nested deeper than ${MAX_NESTING} levels`);
  }
  return asObject(parseFirstValue(text));
}

/** Longer strings in a body are cut to this many bytes while it is parsed. */
export const LONGEST_TEXT_BYTES = 262_144;

/**
 * Like `readJsonObject`, in steps, for a body of more than `PART_BYTES`.
 *
 * @param parse like `JSON.parse`
 */
export function* readLargeJsonObject(
  body: Buffer,
  mostValues: number,
  parse: (text: string) => unknown = JSON.parse,
): Work<JsonObject> {
  const options = { mostDepth: MAX_NESTING, mostValues, longestText: LONGEST_TEXT_BYTES, parse };
  let value: unknown;
  try {
    ({ value } = yield* parseLargeJson(body, options));
  } catch (error) {
    const isTooMuch = error instanceof JsonLimitError && !error.message.startsWith('nested');
    throw isTooMuch ? new TooLarge(error.message) : new Unreadable(`invalid JSON: ${reasonOf(error)}`);
  }
  return asObject(value);
}

function asObject(value: unknown): JsonObject {
  if (!isJsonObject(value)) throw new Unreadable(`invalid JSON: expected an object, got ${typeName(value)}`);
  return value;
}

/** Whether a JSON value is an object: neither null nor an array. */
export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function parseFirstValue(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (text.trim() === '') throw new Unreadable('EOF');
    const first = withoutRest(text);
    if (first === undefined) throw new Unreadable(`invalid JSON: ${reasonOf(error)}`);
    return explainedParse(first);
  }
}

/** The object that a text begins with, if there is one and something follows it. */
function withoutRest(text: string): string | undefined {
  const value = text.trimStart();
  if (!value.startsWith('{')) return undefined;
  const extent = firstValueExtent(value, MAX_NESTING);
  return extent.kind === 'ends' && extent.at < value.length ? value.slice(0, extent.at) : undefined;
}

function explainedParse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Unreadable(`invalid JSON: ${reasonOf(error)}`);
  }
}
