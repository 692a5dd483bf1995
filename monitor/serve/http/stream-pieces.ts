import type { ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { Slicer } from '../../../common/slicer.ts';
import { oneStep } from '../../../common/work.ts';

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
