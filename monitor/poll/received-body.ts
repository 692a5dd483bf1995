import { createGunzip, type Gunzip, gunzipSync } from 'node:zlib';
import type { BodyBudget, BodyHolder } from './body-budget.ts';
import { BodyLimitError, ResponseError } from './fetch-failure.ts';

/** Up to this size, uncompressing here is faster than in another thread. */
const SYNC_GUNZIP_BYTES = 262_144;

const NO_BYTES = Buffer.alloc(0);

/** The body of one answer while it arrives: one buffer, within `max_body_bytes` and the budget of all bodies. */
export class ReceivedBody {
  readonly #limitBytes: number;
  readonly #budget: BodyBudget;
  readonly #holder: BodyHolder;
  #buffer: Buffer = NO_BYTES;
  #size = 0;
  /** Of the compressed body, while it is uncompressed. */
  #packedBytes = 0;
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
    const room = Math.min(Math.max(size, 2 * this.#buffer.length), this.#limitBytes);
    if (!this.#budget.hold(this.#holder, room + this.#packedBytes)) throw new ResponseError('crowded out');
    const buffer = Buffer.allocUnsafe(room);
    if (this.#size > 0) this.#buffer.copy(buffer, 0, 0, this.#size);
    this.#buffer = buffer;
  }

  /** @throws Error if it exceeds a limit */
  append(bytes: Buffer, start: number, end: number): void {
    this.reserve(this.#size + end - start);
    this.#size += bytes.copy(this.#buffer, this.#size, start, end);
  }

  /** Replaces the bytes by their uncompressed form. Calls `done` once, unless the body is dropped first. */
  gunzip(done: (error: unknown) => void): void {
    const packed = this.bytes;
    this.#buffer = NO_BYTES;
    this.#size = 0;
    this.#packedBytes = packed.length;
    if (this.#gunzipNow(packed)) {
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
    gunzip.end(packed);
  }

  drop(): void {
    this.#gunzip?.destroy();
    this.#buffer = NO_BYTES;
    this.#size = 0;
    this.#budget.release(this.#holder);
  }

  /** @returns false if the result is large or the data is invalid; the stream then finds out which */
  #gunzipNow(packed: Buffer): boolean {
    // A gzip stream ends with its uncompressed size.
    const claimedBytes = packed.length < 4 ? 0 : packed.readUInt32LE(packed.length - 4);
    if (Math.max(packed.length, claimedBytes) > SYNC_GUNZIP_BYTES) return false;
    try {
      this.#buffer = gunzipSync(packed, { maxOutputLength: Math.min(SYNC_GUNZIP_BYTES, this.#limitBytes) });
      this.#size = this.#buffer.length;
      return true;
    } catch {
      return false;
    }
  }

  #tooLarge(): Error {
    return this.#packedBytes > 0
      ? new ResponseError('unpacked too large')
      : new BodyLimitError(`the body is larger than max_body_bytes (${this.#limitBytes})`);
  }
}
