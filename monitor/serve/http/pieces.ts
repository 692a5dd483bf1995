import type { ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { responseSlicer, withPauses } from '../../../common/slicer.ts';
import type { Work } from '../../../common/work.ts';

/** A piece is about a millisecond of work, so other requests never wait longer. */
const PIECE_CHARACTERS = 1 << 16;

/**
 * Buffers short texts and hands them out in pieces. A whole response about a large CDN would exceed the
 * maximum string length, and takes seconds to build.
 */
export class TextPieces {
  #text = '';

  add(text: string): void {
    this.#text += text;
  }

  /** True if there is enough text for a piece. */
  get isFull(): boolean {
    return this.#text.length >= PIECE_CHARACTERS;
  }

  flush(): string {
    const text = this.#text;
    this.#text = '';
    return text;
  }
}

/** Joins small parts into pieces that are worth sending. */
export function* coalesced(parts: Iterable<string>): Generator<string> {
  const text = new TextPieces();
  for (const part of parts) {
    text.add(part);
    if (text.isFull) yield text.flush();
  }
  yield text.flush();
}

/** Builds a large body in slices, for a response that is cached. */
export const encodeInSlices = (parts: Iterable<string>): Promise<Buffer> => responseSlicer.run(encode(parts));

function* encode(parts: Iterable<string>): Work<Buffer> {
  const text = new TextPieces();
  const pieces: Buffer[] = [];
  for (const part of parts) {
    text.add(part);
    if (text.isFull) pieces.push(Buffer.from(text.flush()));
    yield;
  }
  return Buffer.concat([...pieces, Buffer.from(text.flush())]);
}

/** Writes a JSON object, one part per member. */
export function* objectParts<Item>(
  items: Iterable<Item>,
  memberOf: (item: Item) => readonly [name: string, value: unknown],
): Generator<string> {
  let before = '{';
  for (const item of items) {
    const [name, value] = memberOf(item);
    yield `${before}${JSON.stringify(name)}:${JSON.stringify(value)}`;
    before = ',';
  }
  yield before === '{' ? '{}' : '}';
}

/** Writes a JSON array, one part per element. */
export function* arrayParts<Item>(
  items: Iterable<Item>,
  elementOf: (item: Item) => unknown,
): Generator<string> {
  let before = '[';
  for (const item of items) {
    yield before + JSON.stringify(elementOf(item));
    before = ',';
  }
  yield before === '[' ? '[]' : ']';
}

/** Writes the members of a JSON object, separated by commas. */
export class Members {
  readonly #text: TextPieces;
  #separator = '';

  constructor(text: TextPieces) {
    this.#text = text;
  }

  /** Adds a member. `value` is JSON text. */
  add(name: string, value: string): void {
    this.#text.add(`${this.#separator}${JSON.stringify(name)}:${value}`);
    this.#separator = ',';
  }
}

/** A text that is built lazily, piece by piece. */
export type Pieces = Iterable<string> | AsyncIterable<string | Buffer>;

/** The time that a request may spend on a body before `responseSlicer` takes over. */
export const MAX_INLINE_MS = 5;

/**
 * Streams a body while building it, no faster than the client reads. Rejects if the client disconnects or a
 * piece cannot be built.
 *
 * @param onSent gets the size of each chunk sent, and 0 for each piece built
 */
export async function streamPieces(
  response: ServerResponse,
  pieces: Pieces,
  isGzipped: boolean,
  onSent: (bytes: number) => void,
): Promise<void> {
  const source = Readable.from(
    buffersOf(withPauses(pieces), () => onSent(0)),
    { objectMode: false },
  );
  const counted = async function* (chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      onSent(chunk.length);
      yield chunk;
    }
  };
  if (isGzipped) await pipeline(source, createGzip({ level: 1 }), counted, response);
  else await pipeline(source, counted, response);
}

async function* buffersOf(
  pieces: AsyncIterable<string | Buffer>,
  onPiece: () => void,
): AsyncGenerator<Buffer> {
  for await (const piece of pieces) {
    onPiece();
    if (piece.length > 0) yield typeof piece === 'string' ? Buffer.from(piece) : piece;
  }
}
