/** Reads the JSON that a cache sent, and corrects the invalid values that plugins print. */
import type { JsonObject } from '../../common/json/fields.ts';
import { PART_BYTES } from '../../common/json/large-json.ts';
import type { Work } from '../../common/work.ts';
import { readJsonObject, readLargeJsonObject } from './json-value.ts';
import { MAX_VALUES } from './limits.ts';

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
