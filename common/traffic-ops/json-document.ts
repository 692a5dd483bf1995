/**
 * Finds one value of a JSON object in its bytes, without decoding the rest. The monitor serves the CDN
 * snapshot byte for byte as Traffic Ops sent it (reference D14), so it must cut the bytes of `response` out
 * unchanged.
 */

import { type LargeJsonOptions, PART_BYTES, parseLargeJson } from '../large-json.ts';
import { messageOf } from '../message-of.ts';
import { finish, type Work } from '../work.ts';

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const COLON = 0x3a;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;

/** The bytes are not one JSON object. Quotes one character of them at most: they may contain secrets. */
export class JsonDocumentError extends Error {
  override readonly name = 'JsonDocumentError';
}

/**
 * The bytes of the value of `wanted` at the top level of a JSON object; if the key occurs several times, the
 * last value, as in Go. Keys are case-insensitive (reference 2.1). Linear in time and without recursion. The
 * returned bytes are a view into `document`, and it is not checked that they are valid JSON.
 *
 * @returns undefined if there is no such key
 * @throws JsonDocumentError if the document is not an object, or ends early
 */
export const topLevelValue = (document: Buffer, wanted: string): Buffer | undefined =>
  finish(topLevelValueInSteps(document, wanted));

export function* topLevelValueInSteps(document: Buffer, wanted: string): Work<Buffer | undefined> {
  const key = wanted.toLowerCase();
  let found: Buffer | undefined;
  let at = skipSpace(document, 0);
  if (document[at] !== OPEN_OBJECT) throw unexpected(document, at, 'a JSON object');
  at = skipSpace(document, at + 1);
  if (document[at] === CLOSE_OBJECT) return endOf(document, at + 1, found);
  for (;;) {
    yield;
    if (document[at] !== QUOTE) throw unexpected(document, at, 'a key');
    const keyEnd = skipString(document, at);
    const name = keyText(document.subarray(at, keyEnd), at);
    at = skipSpace(document, keyEnd);
    if (document[at] !== COLON) throw unexpected(document, at, '":"');
    at = skipSpace(document, at + 1);
    const valueEnd = yield* skipValue(document, at);
    if (name === key) found = document.subarray(at, valueEnd);
    at = skipSpace(document, valueEnd);
    if (document[at] === CLOSE_OBJECT) return endOf(document, at + 1, found);
    if (document[at] !== COMMA) throw unexpected(document, at, '"," or "}"');
    at = skipSpace(document, at + 1);
  }
}

function endOf(document: Buffer, from: number, found: Buffer | undefined): Buffer | undefined {
  const at = skipSpace(document, from);
  if (at !== document.length) throw unexpected(document, at, 'the end');
  return found;
}

function keyText(quoted: Buffer, at: number): string {
  try {
    const key: unknown = JSON.parse(quoted.toString());
    return String(key).toLowerCase();
  } catch {
    throw new JsonDocumentError(`not a JSON object: the key at byte ${at} is not a JSON string`);
  }
}

function skipSpace(document: Buffer, from: number): number {
  let at = from;
  for (;;) {
    const byte = document[at];
    if (byte !== 0x20 && byte !== 0x0a && byte !== 0x0d && byte !== 0x09) return at;
    at++;
  }
}

/** From the opening quote to the position after the closing one. */
function skipString(document: Buffer, from: number): number {
  for (let at = from + 1; at < document.length; at++) {
    const byte = document[at];
    if (byte === BACKSLASH) at++;
    else if (byte === QUOTE) return at + 1;
  }
  throw unexpected(document, document.length, 'the end of a string');
}

function* skipValue(document: Buffer, from: number): Work<number> {
  const first = document[from];
  if (first === QUOTE) return skipString(document, from);
  if (first === OPEN_OBJECT || first === OPEN_ARRAY) return yield* skipNested(document, from);
  let at = from;
  while (at < document.length && !endsScalar(document[at])) at++;
  if (at === from) throw unexpected(document, at, 'a value');
  return at;
}

function* skipNested(document: Buffer, from: number): Work<number> {
  const place = { at: from, depth: 0 };
  while (place.at < document.length) {
    skipSome(document, place, Math.min(document.length, place.at + PART_BYTES));
    if (place.depth === 0) return place.at;
    yield;
  }
  throw unexpected(document, place.at, 'the end of an object or array');
}

/** Moves on to `until`, or to the end of the outermost object or array. */
function skipSome(document: Buffer, place: { at: number; depth: number }, until: number): void {
  let { at, depth } = place;
  do {
    const byte = document[at];
    at = byte === QUOTE ? skipString(document, at) : at + 1;
    if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) depth++;
    else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) depth--;
  } while (depth > 0 && at < until);
  place.at = at;
  place.depth = depth;
}

function endsScalar(byte: number | undefined): boolean {
  return (
    byte === undefined ||
    byte <= 0x20 ||
    byte === COMMA ||
    byte === CLOSE_OBJECT ||
    byte === CLOSE_ARRAY ||
    byte === COLON ||
    byte === QUOTE
  );
}

function unexpected(document: Buffer, at: number, wanted: string): JsonDocumentError {
  const [character = ''] = document.toString('utf8', at, at + 4);
  const here = character === '' ? 'the document ends' : `there is ${JSON.stringify(character)}`;
  return new JsonDocumentError(`not a JSON object: expected ${wanted} at byte ${at}, but ${here}`);
}

/** As `JSON.parse`, but the error quotes one character at most. @throws Error */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    const [reason] = /^(?:Unexpected token '.'|[^"]+)/su.exec(messageOf(error)) ?? ['no value'];
    throw new Error(reason);
  }
}

/** Real documents have at least 7 bytes a value. With far fewer, objects would take 20 times the document's size. */
const LEAST_VALUE_BYTES = 5;

/** As `parseJson`, in steps. @param condense see `LargeJsonOptions` */
export function* parseDocument(bytes: Buffer, condense?: LargeJsonOptions['condense']): Work<unknown> {
  if (bytes.length <= PART_BYTES) return parseJson(bytes.toString());
  const mostValues = Math.max(1_000_000, Math.ceil(bytes.length / LEAST_VALUE_BYTES));
  const options = {
    mostDepth: 256,
    mostValues,
    parse: parseJson,
    ...(condense === undefined ? {} : { condense }),
  };
  const { value, end } = yield* parseLargeJson(bytes, options);
  if (skipSpace(bytes, end) < bytes.length) throw new Error(`Unexpected text after the JSON at byte ${end}`);
  return value;
}
