import { PART_BYTES } from '../../common/large-json.ts';
import type { Work } from '../../common/work.ts';
import { type JsonObject, readJsonObject, readLargeJsonObject } from './json-value.ts';

/** A payload with more values, or a CSV payload with more lines, is refused. Real ones have a few thousand. */
export const MOST_VALUES = 200_000;

/** A name, its colon, and a value up to the next comma or brace that is neither string, list nor object. */
const BARE_VALUE = /("\s*:)([^",:{}[\]]*)(?=[,}])/g;
const JSON_SCALAR = /^\s*(?:-?\d[\d.eE+-]*|true|false|null)\s*$/;

/**
 * Reads a cache's JSON object. Plugins print values without a check, so there may be a bare `nan`, `-inf`,
 * `True`, or nothing: this is read as a string, and does not make the other values unreadable.
 */
export const readCacheJson = (text: string): JsonObject => leniently(readJsonObject, text);

/** Like `readCacheJson`, in steps if the body is large. */
export function* readCacheBody(body: Buffer): Work<JsonObject> {
  if (body.length <= PART_BYTES) return readCacheJson(body.toString());
  return yield* readLargeJsonObject(body, MOST_VALUES, (text) => leniently(JSON.parse, text));
}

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
      // The first reason is about the text as it came.
      throw error;
    }
  }
}
