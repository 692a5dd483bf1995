import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { crc32, gunzip } from 'node:zlib';
import { Slicer } from '../slicer.ts';
import { concatenated } from '../work.ts';

/** Default limit of one answer: twice the CDN snapshot of 10,000 caches with 200 delivery services each. */
export const MAX_ANSWER_BYTES = 128 * 2 ** 20;

/** Copies, compares and decodes the documents of Traffic Ops. */
export const documentSlicer = new Slicer();

/** An answer is larger than the limit, compressed or uncompressed. */
export class AnswerTooLarge extends Error {
  override readonly name = 'AnswerTooLarge';
}

/** A body as it was sent, perhaps compressed. */
export interface SentBody {
  readonly chunks: readonly Buffer[];
  /** Size and CRC: enough to notice a change, at a tenth of the cost of a hash. */
  readonly checksum: string;
}

/** @throws AnswerTooLarge as soon as the limit is exceeded */
export async function receive(stream: Readable, maxBytes: number): Promise<SentBody> {
  const chunks: Buffer[] = [];
  let size = 0;
  let crc = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > maxBytes) throw new AnswerTooLarge();
    chunks.push(chunk);
    crc = crc32(chunk, crc);
  }
  return { chunks, checksum: `${size} ${crc}` };
}

/** The bytes of a body, without blocking the event loop. @throws AnswerTooLarge, or Error for invalid gzip */
export async function bytesOf({ chunks }: SentBody, isPacked: boolean, maxBytes: number): Promise<Buffer> {
  const bytes = await documentSlicer.run(concatenated(chunks));
  return isPacked && bytes.length > 0 ? unpacked(bytes, maxBytes) : bytes;
}

const gunzipAside = promisify(gunzip);

/** Uncompresses in another thread. @throws AnswerTooLarge */
export async function unpacked(packed: Buffer, maxBytes: number): Promise<Buffer> {
  // A gzip stream ends with its size. With one chunk of that size, nothing has to be copied in this thread.
  const claimed = packed.length < 4 ? 0 : packed.readUInt32LE(packed.length - 4);
  const chunkSize = Math.max(Math.min(claimed, maxBytes) + 1, 16_384);
  try {
    return await gunzipAside(packed, { chunkSize, maxOutputLength: Math.max(1, maxBytes) });
  } catch (error) {
    const isTooLarge =
      error instanceof RangeError && 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE';
    throw isTooLarge ? new AnswerTooLarge(`it has more than ${maxBytes} bytes`) : error;
  }
}
