import { createGunzip, type Gunzip, gunzipSync } from 'node:zlib';
import { monotonicNow, type Timers } from '../../common/time.ts';
import { MIN_STALL_MS } from './event-loop.ts';
import {
  BodyLimitError,
  badStatus,
  DeadlineError,
  type FetchFailure,
  fetchFailure,
  ResponseError,
} from './fetch-failure.ts';
import type { ResponseHandler, ResponseHead } from './response-parser.ts';

export type FetchOutcome =
  | {
      readonly kind: 'answer';
      readonly body: Buffer;
      readonly contentType: string;
      /** Monotonic time at which the request was sent, after connecting. */
      readonly sentMs?: number;
    }
  | {
      readonly kind: 'failure';
      readonly failure: FetchFailure;
      /** The `Location` header of a redirect that the caller has to handle. */
      readonly location?: string;
    };

/** The connection, as an exchange sees it. */
export interface ExchangeConnection {
  readonly url: string;
  /** Applies before and after decompression. */
  readonly maxBodyBytes: number;
  readonly timers: Timers;
  readonly budget: BodyBudget;
  /** Sends the request, and passes the response to the exchange. */
  send(exchange: Exchange): void;
  /** Destroys the socket, connected or not. The exchange gets no more events from it. */
  destroySocket(): void;
  /** Called when the exchange that started on this connection has ended. */
  onFinished(): void;
  /** Returns the connection for a redirect, the reason for refusing it, or null to leave it to the caller. */
  follow(location: string): ExchangeConnection | string | null;
  /** Closes the connection that `follow` opened. */
  closeRedirected(): void;
}

/** An error page up to this size is read to its end, so that the connection can be reused. */
const MAX_ERROR_PAGE_BYTES = 65_536;

/**
 * One request and its response, including redirects. Whatever the server does, an exchange ends by its
 * deadline, holds at most `maxBodyBytes`, and calls `done` once; later events are ignored.
 */
export class Exchange implements ResponseHandler, BodyHolder {
  readonly #first: ExchangeConnection;
  /** Differs from `#first` after a redirect. */
  #connection: ExchangeConnection;
  readonly #timeoutMs: number;
  #deadline: object;
  /** The deadline, on the clock of the timers. */
  readonly #dueMs: number;
  #isExtended = false;
  #done: ((outcome: FetchOutcome) => void) | null;
  #sentMs = 0;
  #status = 0;
  #gzip = false;
  #contentType = '';
  #location = '';
  readonly #body: ReceivedBody;
  #skippedBytes = 0;

  /** @param timeoutMs for connecting, headers and body together */
  constructor(connection: ExchangeConnection, timeoutMs: number, done: (outcome: FetchOutcome) => void) {
    this.#first = connection;
    this.#connection = connection;
    this.#timeoutMs = timeoutMs;
    this.#done = done;
    this.#body = new ReceivedBody(connection.maxBodyBytes, connection.budget, this);
    this.#dueMs = connection.timers.now() + timeoutMs;
    this.#deadline = connection.timers.set(() => this.#expire(), timeoutMs);
  }

  /** True once the response headers have arrived. */
  get hasResponse(): boolean {
    return this.#status !== 0;
  }

  /** Ends the exchange without calling `done`. */
  cancel(): void {
    this.#done = null;
    this.#connection.timers.clear(this.#deadline);
    this.#body.drop();
  }

  onSent(): void {
    this.#sentMs = monotonicNow();
  }

  onHead({ status, length, contentType, contentEncoding, location }: Readonly<ResponseHead>): void {
    this.#status = status;
    this.#contentType = contentType;
    this.#gzip = contentEncoding.toLowerCase() === 'gzip';
    if (isSuccess(status)) this.#body.reserve(length);
    else if (isRedirect(status)) this.#location = location;
  }

  onBody(bytes: Buffer, start: number, end: number): void {
    if (isSuccess(this.#status)) {
      this.#body.append(bytes, start, end);
      return;
    }
    this.#skippedBytes += end - start;
    if (this.#skippedBytes > MAX_ERROR_PAGE_BYTES) throw new BodyLimitError('the error page is too large');
  }

  /** Called when the response is complete. */
  onEnd(): void {
    if (!isSuccess(this.#status)) {
      if (!this.#followRedirect()) this.#finish(this.#badStatus());
      return;
    }
    if (this.#connection === this.#first) this.#first.closeRedirected();
    if (!this.#gzip || this.#body.bytes.length === 0) this.#succeed();
    else this.#body.gunzip((error) => (error === null ? this.#succeed() : this.onError(error)));
  }

  /** Called when the request has failed. Its socket is already closed. */
  onError(error: unknown): void {
    // A bad status has already failed the poll, even if the body fails too.
    if (this.#status !== 0 && !isSuccess(this.#status)) {
      this.#finish(this.#badStatus());
      return;
    }
    const reason = error instanceof Error ? error : new Error(String(error));
    const hasHeaders = isSuccess(this.#status);
    const failure = fetchFailure(reason, this.#connection.url, hasHeaders ? 'body' : 'before-headers');
    this.#finish({ kind: 'failure', failure: hasHeaders ? { ...failure, status: this.#status } : failure });
  }

  evict(): void {
    this.#connection.destroySocket();
    this.onError(new ResponseError('crowded out'));
  }

  /** Follows a redirect within the same deadline. Returns false if there is none to handle here. */
  #followRedirect(): boolean {
    if (this.#location === '' || this.#done === null) return false;
    const next = this.#connection.follow(this.#location);
    if (next === null) return false;
    if (typeof next === 'string') {
      this.#finish({ kind: 'failure', failure: badStatus(this.#status, next) });
      return true;
    }
    this.#connection = next;
    this.#status = 0;
    this.#skippedBytes = 0;
    this.#location = '';
    next.send(this);
    return true;
  }

  /**
   * After an event loop stall the response may be waiting unread, so the deadline is extended once by the
   * lost time.
   */
  #expire(): void {
    const { timers } = this.#connection;
    const lateMs = timers.now() - this.#dueMs;
    if (lateMs > MIN_STALL_MS && !this.#isExtended) {
      this.#isExtended = true;
      this.#deadline = timers.set(() => this.#expire(), Math.min(lateMs, this.#timeoutMs));
      return;
    }
    this.#connection.destroySocket();
    this.onError(new DeadlineError(`no complete answer within ${this.#timeoutMs} ms`));
  }

  #succeed(): void {
    const body = this.#body.bytes;
    this.#finish({ kind: 'answer', body, contentType: this.#contentType, sentMs: this.#sentMs });
  }

  #badStatus(): FetchOutcome {
    const failure = badStatus(this.#status);
    return this.#location === ''
      ? { kind: 'failure', failure }
      : { kind: 'failure', failure, location: this.#location };
  }

  #finish(outcome: FetchOutcome): void {
    const done = this.#done;
    if (done === null) return;
    this.cancel();
    if (this.#connection !== this.#first && outcome.kind === 'failure') this.#first.closeRedirected();
    this.#first.onFinished();
    done(outcome);
  }
}

const isSuccess = (status: number): boolean => status >= 200 && status < 300;

const isRedirect = (status: number): boolean => [301, 302, 303, 307, 308].includes(status);

/** Bodies up to this size decompress faster on the main thread than in the thread pool. */
const SYNC_GUNZIP_BYTES = 262_144;

const NO_BYTES = Buffer.alloc(0);

/** Collects one response body in one buffer, within `max_body_bytes` and the shared budget. */
class ReceivedBody {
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
    if (!this.#budget.hold(this.#holder, capacity + this.#gzippedBytes))
      throw new ResponseError('crowded out');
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
      this.#buffer = gunzipSync(gzipped, { maxOutputLength: Math.min(SYNC_GUNZIP_BYTES, this.#limitBytes) });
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

/** Holds a body in memory. */
export interface BodyHolder {
  /** Drops the body to make room for smaller ones. */
  evict(): void;
}

/** The limit for the bodies of all caches together. */
const BUDGET_BYTES = 128 * 2 ** 20;

/** Smaller bodies are never counted or evicted: the connection itself needs about as much memory. */
const UNCOUNTED_BYTES = 16_384;

/**
 * Limits the memory of all bodies that are arriving or waiting to be parsed. Above the limit, the largest
 * body is evicted, so that caches with huge responses cannot crowd out the others.
 */
export class BodyBudget {
  readonly #limitBytes: number;
  readonly #held = new Map<BodyHolder, number>();
  #bytes = 0;

  constructor(limitBytes: number = BUDGET_BYTES) {
    this.#limitBytes = limitBytes;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Records the size of a holder's body. A single body may exceed the limit, because `max_body_bytes` may be
   * higher.
   * @returns false if the caller must drop this body; its `evict` is not called
   */
  hold(holder: BodyHolder, bytes: number): boolean {
    if (bytes <= UNCOUNTED_BYTES) return true;
    this.release(holder);
    this.#held.set(holder, bytes);
    this.#bytes += bytes;
    while (this.#bytes > this.#limitBytes && this.#held.size > 1) {
      const largest = this.#largest(holder, bytes);
      this.release(largest);
      if (largest === holder) return false;
      largest.evict();
    }
    return true;
  }

  release(holder: BodyHolder): void {
    if (this.#held.size === 0) return;
    this.#bytes -= this.#held.get(holder) ?? 0;
    this.#held.delete(holder);
  }

  /** Picks the new body in a tie, so that the others can finish. */
  #largest(newHolder: BodyHolder, newBytes: number): BodyHolder {
    let largest = newHolder;
    let largestBytes = newBytes;
    for (const [holder, bytes] of this.#held) {
      if (bytes <= largestBytes) continue;
      largest = holder;
      largestBytes = bytes;
    }
    return largest;
  }
}

/** The budget for responses of caches. */
export const cacheBodies = new BodyBudget();

/**
 * Responses of other monitors are large. With a shared budget, many smaller ones of caches would evict them.
 */
export const monitorBodies = new BodyBudget(2 * BUDGET_BYTES);
