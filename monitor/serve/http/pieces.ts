import type { ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { Slicer } from '../../../common/slicer.ts';
import { concatenated, oneStep, STEP_ITEMS, type Work } from '../../../common/work.ts';

/** About a millisecond of work, so that other requests do not wait longer. */
const PIECE_CHARACTERS = 1 << 16;

/**
 * Collects many short texts into one long text, which is taken piece by piece. A complete answer about a
 * large CDN is longer than a string may be, and takes seconds to make.
 */
export class TextPieces {
  #text = '';

  add(text: string): void {
    this.#text += text;
  }

  /** Whether there is enough text to take a piece. */
  get isFull(): boolean {
    return this.#text.length >= PIECE_CHARACTERS;
  }

  take(): string {
    const text = this.#text;
    this.#text = '';
    return text;
  }
}

/** The same text in larger pieces, which are worth sending. */
export function* gathered(parts: Iterable<string>): Generator<string> {
  const text = new TextPieces();
  for (const part of parts) {
    text.add(part);
    if (text.isFull) yield text.take();
  }
  yield text.take();
}

/** The bytes of a text that is made in parts, with a step for each. */
export function* bytesOf(parts: Iterable<string>): Work<Buffer> {
  const text = new TextPieces();
  const pieces: Buffer[] = [];
  for (const part of parts) {
    text.add(part);
    if (text.isFull) pieces.push(Buffer.from(text.take()));
    yield;
  }
  return yield* concatenated([...pieces, Buffer.from(text.take())]);
}

/** A JSON object, with a part for each member. */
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

/** A JSON array, with a part for each element. */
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

/** The same with a part for many elements, which is much quicker if they are small. */
export function* batchedArrayParts<Item>(
  items: readonly Item[],
  elementOf: (item: Item, index: number) => unknown,
): Generator<string> {
  yield '[';
  for (let start = 0; start < items.length; start += STEP_ITEMS) {
    const batch = items.slice(start, start + STEP_ITEMS).map((item, index) => elementOf(item, start + index));
    yield `${start === 0 ? '' : ','}${JSON.stringify(batch).slice(1, -1)}`;
  }
  yield ']';
}

/** Writes the members of a JSON object, separated by commas. */
export class Members {
  readonly #text: TextPieces;
  #separator = '';

  constructor(text: TextPieces) {
    this.#text = text;
  }

  /** @param value JSON */
  add(name: string, value: string): void {
    this.#text.add(`${this.#separator}${JSON.stringify(name)}:${value}`);
    this.#separator = ',';
  }
}

/** A text in pieces. Each piece is made when it is read. */
export type Pieces = Iterable<string> | AsyncIterable<string | Buffer>;

/** Makes all large answers except CrStates. */
export const answerSlicer = new Slicer();

/** How long a request may work on a body before the rest is left to `answerSlicer`. */
export const TURN_MS = 5;

/**
 * Sends a body while it is made, as fast as the client reads it. Rejects if the body could not be sent
 * completely: the client has disconnected, or a piece could not be made.
 *
 * @param onSent gets the size of each part that was sent, and 0 for each piece that was made
 */
export async function streamPieces(
  response: ServerResponse,
  pieces: Pieces,
  isPacked: boolean,
  onSent: (bytes: number) => void,
): Promise<void> {
  const source = Readable.from(
    buffersOf(inTurns(pieces), () => onSent(0)),
    { objectMode: false },
  );
  const counted = async function* (chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      onSent(chunk.length);
      yield chunk;
    }
  };
  if (isPacked) await pipeline(source, createGzip({ level: 1 }), counted, response);
  else await pipeline(source, counted, response);
}

/** The same pieces, with pauses in which the process does its other work. */
export async function* inTurns(pieces: Pieces): AsyncGenerator<string | Buffer, void> {
  const iterator = Symbol.iterator in pieces ? pieces[Symbol.iterator]() : pieces[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await answerSlicer.run(oneStep(() => iterator.next()));
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    await iterator.return?.();
  }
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
