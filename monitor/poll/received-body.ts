import { constants, createGunzip, type Gunzip, gunzipSync } from 'node:zlib';
import type { BodyBudget, BodyHolder } from './body-budget.ts';
import { BodyLimitError, ResponseError } from './fetch-failure.ts';

/** Bodies up to this size decompress faster on the main thread than in the thread pool. */
const SYNC_GUNZIP_BYTES = 262_144;

const NO_BYTES = Buffer.alloc(0);

/** Collects one response body in one buffer, within `max_body_bytes` and the shared budget. */
export class ReceivedBody {
  readonly #limitBytes: number;
  readonly #budget: BodyBudget;
  readonly #holder: BodyHolder;
  #buffer: Buffer = NO_BYTES;
  #size = 0;
  /** Size of the compressed body, which stays in memory during decompression. */
  #gzippedBytes = 0;
  #gunzip: Gunzip | null = null;

  constructor(limitBytes: number, budget: BodyBudget, holder: BodyHolder) {
    this.#limitBytes = limitBytes;
    this.#budget = budget;
    this.#holder = holder;
  }

  get bytes(): Buffer {
    return this.#size === this.#buffer.length ? this.#buffer : this.#buffer.subarray(0, this.#size);
  }

  /** Makes room for a body of this size. @throws Error if it exceeds a limit */
  reserve(size: number): void {
    if (size <= this.#buffer.length) return;
    if (size > this.#limitBytes) throw this.#tooLarge();
    const capacity = Math.min(Math.max(size, 2 * this.#buffer.length), this.#limitBytes);
    if (!this.#budget.reserve(this.#holder, capacity + this.#gzippedBytes))
      throw new ResponseError('evicted');
    const buffer = Buffer.allocUnsafe(capacity);
    if (this.#size > 0) this.#buffer.copy(buffer, 0, 0, this.#size);
    this.#buffer = buffer;
  }

  /** @throws Error if it exceeds a limit */
  append(bytes: Buffer, start: number, end: number): void {
    this.reserve(this.#size + end - start);
    this.#size += bytes.copy(this.#buffer, this.#size, start, end);
  }

  /** Decompresses the body in place. Calls `done` once, unless the body is dropped first. */
  gunzip(done: (error: unknown) => void): void {
    const gzipped = this.bytes;
    this.#buffer = NO_BYTES;
    this.#size = 0;
    this.#gzippedBytes = gzipped.length;
    if (this.#gunzipSync(gzipped)) {
      done(null);
      return;
    }
    const gunzip = createGunzip({ chunkSize: 65_536 });
    this.#gunzip = gunzip;
    gunzip.on('data', (chunk: Buffer) => {
      try {
        if (!gunzip.destroyed) this.append(chunk, 0, chunk.length);
      } catch (error) {
        gunzip.destroy();
        done(error);
      }
    });
    gunzip.once('error', done).once('end', () => done(null));
    gunzip.end(gzipped);
  }

  drop(): void {
    this.#gunzip?.destroy();
    this.#buffer = NO_BYTES;
    this.#size = 0;
    this.#budget.release(this.#holder);
  }

  /** Returns false if the result is large or the data is invalid; the streaming path handles both. */
  #gunzipSync(gzipped: Buffer): boolean {
    // A gzip stream ends with its uncompressed size.
    const claimedBytes = gzipped.length < 4 ? 0 : gzipped.readUInt32LE(gzipped.length - 4);
    if (Math.max(gzipped.length, claimedBytes) > SYNC_GUNZIP_BYTES) return false;
    try {
      const maxOutputLength = Math.min(SYNC_GUNZIP_BYTES, this.#limitBytes);
      // If the result fits into one chunk, zlib need not copy it.
      const chunkSize = claimedBytes + constants.Z_MIN_CHUNK;
      this.#buffer = gunzipSync(gzipped, { maxOutputLength, chunkSize });
      this.#size = this.#buffer.length;
      return true;
    } catch {
      return false;
    }
  }

  #tooLarge(): Error {
    return this.#gzippedBytes > 0
      ? new ResponseError('unpacked too large')
      : new BodyLimitError(`the body is larger than max_body_bytes (${this.#limitBytes})`);
  }
}
