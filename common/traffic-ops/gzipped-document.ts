import { hash } from 'node:crypto';
import { promisify } from 'node:util';
import { gunzipSync, gzip, gzipSync } from 'node:zlib';
import { decompress } from './response-body.ts';
import { release, scratchSize } from './scratch-buffers.ts';

const gzipAsync = promisify(gzip);

/**
 * A Traffic Ops document, kept byte for byte (D14) but gzipped. A large CDN's document has tens of MB,
 * shrinks to a twentieth, and is rarely read.
 */
export class GzippedDocument {
  /** The gzipped bytes, ready to be served. */
  readonly gzipped: Buffer;
  /** The uncompressed size in bytes. */
  readonly size: number;
  readonly #digest: string;

  /**
   * Blocks the event loop for large documents; `of` does not.
   * @param gzipped the gzip of `bytes`
   */
  constructor(bytes: Buffer, gzipped: Buffer = gzipSync(bytes, { level: 1 }), digest = digestOf(bytes)) {
    this.gzipped = gzipped;
    this.size = bytes.length;
    this.#digest = digest;
  }

  /** Compresses in the thread pool. Returns `known` if that has the same bytes. */
  static async of(bytes: Buffer, known?: GzippedDocument): Promise<GzippedDocument> {
    const digest = digestOf(bytes);
    if (known !== undefined && known.#digest === digest) return known;
    return new GzippedDocument(
      bytes,
      await gzipAsync(bytes, { level: 1, chunkSize: 262_144 }).then(compact),
      digest,
    );
  }

  /** Keeps gzipped bytes as they are. @throws ResponseTooLarge, or Error for invalid gzip */
  static async fromGzip(gzipped: Buffer, maxBytes: number): Promise<GzippedDocument> {
    const bytes = await decompress(gzipped, maxBytes, scratchSize);
    const document = new GzippedDocument(bytes, gzipped);
    release(bytes);
    return document;
  }

  equals(other: GzippedDocument): boolean {
    return this.size === other.size && this.#digest === other.#digest;
  }

  /** Returns the original bytes. Every call decompresses again. */
  decompress(): Buffer {
    return gunzipSync(this.gzipped);
  }

  /** Returns the original bytes, decompressed in the thread pool. */
  decompressAsync(): Promise<Buffer> {
    return decompress(this.gzipped, this.size);
  }

  /** Calls `use` with the original bytes, and frees them afterwards. It must not keep them. */
  async withBytes<Result>(use: (bytes: Buffer) => Promise<Result>): Promise<Result> {
    const bytes = await decompress(this.gzipped, this.size, scratchSize);
    return use(bytes).finally(() => release(bytes));
  }
}

/** Copies a small zlib result, which is a view that would keep its whole chunk in memory. */
const compact = (bytes: Buffer): Buffer =>
  bytes.buffer.byteLength > bytes.length ? Buffer.from(bytes) : bytes;

const digestOf = (bytes: Buffer): string => hash('sha256', bytes, 'base64');
