import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { crc32, gunzip } from 'node:zlib';
import { codeOf } from '../log.ts';
import { scratchSize } from './scratch-buffers.ts';

/**
 * The default response size limit: twice the CDN snapshot of 10,000 caches with 200 delivery services each.
 */
export const MAX_RESPONSE_BYTES = 128 * 2 ** 20;

/** A response exceeds the size limit, before or after decompression. */
export class ResponseTooLarge extends Error {
  override readonly name = 'ResponseTooLarge';
}

/** A body as received, possibly compressed. */
export interface RawBody {
  readonly chunks: readonly Buffer[];
  /** Size and CRC: enough to notice a change, at a tenth of the cost of a hash. */
  readonly checksum: string;
}

/** @throws ResponseTooLarge as soon as the limit is exceeded */
export async function receive(stream: Readable, maxBytes: number): Promise<RawBody> {
  const chunks: Buffer[] = [];
  let size = 0;
  let crc = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > maxBytes) throw new ResponseTooLarge();
    chunks.push(chunk);
    crc = crc32(chunk, crc);
  }
  return { chunks, checksum: `${size} ${crc}` };
}

/**
 * Joins and decompresses a body. The caller may `release` the result.
 * @throws ResponseTooLarge, or Error for invalid gzip
 */
export async function decodeBody({ chunks }: RawBody, isGzipped: boolean, maxBytes: number): Promise<Buffer> {
  const size = chunks.reduce((sum, { length }) => sum + length, 0);
  if (isGzipped && size > 0) return decompress(Buffer.concat(chunks), maxBytes, scratchSize);
  const bytes = Buffer.allocUnsafe(scratchSize(size));
  let end = 0;
  for (const chunk of chunks) end += chunk.copy(bytes, end);
  return bytes.subarray(0, end);
}

const gunzipAsync = promisify(gunzip);

/**
 * Decompresses in the thread pool.
 * @param allocated returns the size to allocate for this many bytes
 * @throws ResponseTooLarge
 */
export async function decompress(
  gzipped: Buffer,
  maxBytes: number,
  allocated = (bytes: number) => bytes,
): Promise<Buffer> {
  // A gzip stream ends with its original size. A single chunk of that size avoids a copy on the main thread.
  const claimed = gzipped.length < 4 ? 0 : gzipped.readUInt32LE(gzipped.length - 4);
  const chunkSize = Math.max(allocated(Math.min(claimed, maxBytes) + 1), 16_384);
  try {
    return await gunzipAsync(gzipped, { chunkSize, maxOutputLength: Math.max(1, maxBytes) });
  } catch (error) {
    const isTooLarge = codeOf(error) === 'ERR_BUFFER_TOO_LARGE';
    throw isTooLarge ? new ResponseTooLarge(`it has more than ${maxBytes} bytes`) : error;
  }
}
