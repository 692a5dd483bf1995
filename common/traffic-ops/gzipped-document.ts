import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { gunzipSync, gzip, gzipSync } from 'node:zlib';
import { finish, type Work } from '../work.ts';
import { documentSlicer, unpacked } from './answer-body.ts';

const gzipAside = promisify(gzip);

/**
 * A document of Traffic Ops, byte for byte as it came (reference D14), but compressed. The document of a
 * large CDN has tens of MB, compressed a twentieth of that, and its bytes are rarely needed.
 */
export class GzippedDocument {
  /** The gzip bytes; may be served as they are. */
  readonly packed: Buffer;
  /** Bytes, unpacked. */
  readonly size: number;
  readonly #digest: string;

  /** Blocks the process for tens of MB; `of` does not. @param packed the gzip of `bytes` */
  constructor(
    bytes: Buffer,
    packed: Buffer = gzipSync(bytes, { level: 1 }),
    digest = finish(digestOf(bytes)),
  ) {
    this.packed = packed;
    this.size = bytes.length;
    this.#digest = digest;
  }

  /** @param known is returned if it consists of these bytes */
  static async of(bytes: Buffer, known?: GzippedDocument): Promise<GzippedDocument> {
    const digest = await documentSlicer.run(digestOf(bytes));
    if (known !== undefined && known.#digest === digest) return known;
    return new GzippedDocument(
      bytes,
      await gzipAside(bytes, { level: 1, chunkSize: 262_144 }).then(compact),
      digest,
    );
  }

  /** Whether the document consists of these bytes. */
  isOf(bytes: Buffer): boolean {
    return this.size === bytes.length && this.#digest === finish(digestOf(bytes));
  }

  equals(other: GzippedDocument): boolean {
    return this.size === other.size && this.#digest === other.#digest;
  }

  /** Its bytes, decompressed with each call. */
  unpack(): Buffer {
    return gunzipSync(this.packed);
  }

  /** The same, but in another thread. */
  unpackAside(): Promise<Buffer> {
    return unpacked(this.packed, this.size);
  }
}

/** A small result of zlib is a view that keeps its whole chunk in memory. */
const compact = (bytes: Buffer): Buffer =>
  bytes.buffer.byteLength > bytes.length ? Buffer.from(bytes) : bytes;

const HASH_STEP_BYTES = 262_144;

function* digestOf(bytes: Buffer): Work<string> {
  const hash = createHash('sha256');
  for (let start = 0; start < bytes.length; start += HASH_STEP_BYTES) {
    hash.update(bytes.subarray(start, start + HASH_STEP_BYTES));
    yield;
  }
  return hash.digest('base64');
}
