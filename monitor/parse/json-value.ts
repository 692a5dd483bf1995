/** Reads the JSON object at the start of a response, within the limits. */
import { isJsonObject, type JsonObject } from '../../common/json/fields.ts';
import { parseLargeJson } from '../../common/json/large-json.ts';
import { JsonDepthError, JsonLimitError, Tokenizer } from '../../common/json/tokenizer.ts';
import { finish, type Work } from '../../common/work.ts';
import { MAX_NESTING, MAX_STRING_BYTES } from './limits.ts';
import { reasonOf, TooLarge, typeName, Unreadable } from './unreadable.ts';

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
    const isTooLarge = error instanceof JsonLimitError && !(error instanceof JsonDepthError);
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
