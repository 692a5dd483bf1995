import { messageOf } from '../log.ts';
import { finish, type Work } from '../work.ts';
import { type LargeJsonOptions, PART_BYTES, parseLargeJson } from './large-json.ts';
import { Tokenizer } from './tokenizer.ts';

export { JsonDocumentError } from './tokenizer.ts';

/** Real documents have at least 7 bytes per value. With far fewer, the objects would need 20 times their size. */
const MIN_VALUE_BYTES = 5;

/**
 * Parses a document of any size. A large one is parsed in parts, so that `condense` can drop what is not needed
 * (see `LargeJsonOptions`): that takes a fraction of the memory of `JSON.parse`, and less time.
 */
export function parseDocument(bytes: Buffer, condense?: LargeJsonOptions['condense']): unknown {
  if (bytes.length <= PART_BYTES) return parseJson(bytes.toString());
  const maxValues = Math.max(1_000_000, Math.ceil(bytes.length / MIN_VALUE_BYTES));
  const { value, end } = finish(
    parseLargeJson(bytes, { maxDepth: 256, maxValues, parse: parseJson, condense }),
  );
  if (new Tokenizer(bytes, end).peek() !== undefined)
    throw new Error(`Unexpected text after the JSON at byte ${end}`);
  return value;
}

/** Calls `JSON.parse`, but its error quotes at most one character: the text may contain secrets. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    const [reason] = /^(?:Unexpected token '.'|[^"]+)/su.exec(messageOf(error)) ?? ['no value'];
    throw new Error(reason);
  }
}

/**
 * Returns the unvalidated bytes of one top-level value as a view into `document`, or undefined if the key is
 * missing. The monitor needs this to serve the CDN snapshot byte for byte as Traffic Ops sent it. As in Go, keys
 * are case-insensitive and the last duplicate wins.
 *
 * @throws JsonDocumentError if the document is not an object, or is truncated
 */
export const topLevelValue = (document: Buffer, wanted: string): Buffer | undefined =>
  finish(findTopLevelValue(document, wanted));

/** Like `topLevelValue`, but in steps. */
export function* findTopLevelValue(document: Buffer, wanted: string): Work<Buffer | undefined> {
  const tokens = new Tokenizer(document);
  let found: Buffer | undefined;
  for (let key = tokens.firstKey(); key !== null; key = tokens.nextKey()) {
    const start = tokens.at;
    yield* tokens.skipValueInSteps();
    if (key.toLowerCase() === wanted.toLowerCase()) found = document.subarray(start, tokens.at);
  }
  if (tokens.peek() !== undefined) throw tokens.error('the end');
  return found;
}
