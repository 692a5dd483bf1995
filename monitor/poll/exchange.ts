import { monotonicNow } from '../../common/monotonic-clock.ts';
import type { Timers } from '../../common/timers.ts';
import type { BodyBudget, BodyHolder } from './body-budget.ts';
import {
  BodyLimitError,
  badStatus,
  DeadlineError,
  type FetchFailure,
  fetchFailure,
  ResponseError,
} from './fetch-failure.ts';
import { NOTICEABLE_MS } from './hold-ups.ts';
import { ReceivedBody } from './received-body.ts';
import type { ResponseHandler, ResponseHead } from './response-parser.ts';

export type FetchOutcome =
  | {
      readonly kind: 'answer';
      readonly body: Buffer;
      readonly contentType: string;
      /** When the request was sent, on the steady clock. Does not include connecting. */
      readonly sentMs?: number;
    }
  | {
      readonly kind: 'failure';
      readonly failure: FetchFailure;
      /** Where a redirect leads to that was left to the caller, as in the answer. */
      readonly location?: string;
    };

/** What an exchange needs from its connection. */
export interface Carrier {
  readonly url: string;
  /** Compressed or uncompressed. */
  readonly maxBodyBytes: number;
  /** For the deadline. */
  readonly timers: Timers;
  readonly budget: BodyBudget;
  /** Sends the request, and passes the response to the exchange. */
  send(exchange: Exchange): void;
  /** Destroys the socket, connected or connecting. The exchange hears nothing more from it. */
  cutOff(): void;
  /** The exchange that began here has ended. */
  onFinished(): void;
  /** What carries the request on after a redirect, or why nothing does. null: it is left to the caller. */
  follow(location: string): Carrier | string | null;
  /** Closes what `follow` opened. */
  hangUpFollowed(): void;
}

/** The body of an error page is read up to this size, to keep the connection. */
const MOST_SKIPPED_BYTES = 65_536;

/**
 * One request and its answer, after redirects if there are any. Whatever the cache does, it ends by the
 * deadline, holds at most `maxBodyBytes`, and calls `done` once; anything that arrives later is ignored. The
 * deadline is extended once if this process was held up.
 */
export class Exchange implements ResponseHandler, BodyHolder {
  readonly #first: Carrier;
  /** Another one than the first after a redirect. */
  #carrier: Carrier;
  readonly #timeoutMs: number;
  #deadline: object;
  /** When the deadline ends, by the clock of the timers. */
  readonly #dueMs: number;
  #isProlonged = false;
  #done: ((outcome: FetchOutcome) => void) | null;
  #sentMs = 0;
  #status = 0;
  #gzip = false;
  #contentType = '';
  #location = '';
  readonly #body: ReceivedBody;
  #skippedBytes = 0;

  /** @param timeoutMs for connecting, headers and body together */
  constructor(carrier: Carrier, timeoutMs: number, done: (outcome: FetchOutcome) => void) {
    this.#first = carrier;
    this.#carrier = carrier;
    this.#timeoutMs = timeoutMs;
    this.#done = done;
    this.#body = new ReceivedBody(carrier.maxBodyBytes, carrier.budget, this);
    this.#dueMs = carrier.timers.now() + timeoutMs;
    this.#deadline = carrier.timers.set(() => this.#expire(), timeoutMs);
  }

  /** Whether an answer has begun to arrive. */
  get isAnswered(): boolean {
    return this.#status !== 0;
  }

  /** Ends without an outcome. */
  forget(): void {
    this.#done = null;
    this.#carrier.timers.clear(this.#deadline);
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
    if (this.#skippedBytes > MOST_SKIPPED_BYTES) throw new BodyLimitError('the error page is too large');
  }

  /** The response is complete. */
  onEnd(): void {
    if (!isSuccess(this.#status)) {
      if (!this.#follows()) this.#finish(this.#badStatus());
      return;
    }
    if (this.#carrier === this.#first) this.#first.hangUpFollowed();
    if (!this.#gzip || this.#body.bytes.length === 0) this.#answer();
    else this.#body.gunzip((error) => (error === null ? this.#answer() : this.onError(error)));
  }

  /** The request has failed, and its socket is closed. */
  onError(error: unknown): void {
    // A bad status has already failed the poll, even if the body fails too.
    if (this.#status !== 0 && !isSuccess(this.#status)) {
      this.#finish(this.#badStatus());
      return;
    }
    const reason = error instanceof Error ? error : new Error(String(error));
    const isBegun = isSuccess(this.#status);
    const failure = fetchFailure(reason, this.#carrier.url, isBegun ? 'body' : 'before-headers');
    this.#finish({ kind: 'failure', failure: isBegun ? { ...failure, status: this.#status } : failure });
  }

  evict(): void {
    this.#carrier.cutOff();
    this.onError(new ResponseError('crowded out'));
  }

  /** Goes on where a redirect leads to, within the same deadline. */
  #follows(): boolean {
    if (this.#location === '' || this.#done === null) return false;
    const next = this.#carrier.follow(this.#location);
    if (next === null) return false;
    if (typeof next === 'string') {
      this.#finish({ kind: 'failure', failure: badStatus(this.#status, next) });
      return true;
    }
    this.#carrier = next;
    this.#status = 0;
    this.#skippedBytes = 0;
    this.#location = '';
    next.send(this);
    return true;
  }

  /** After a hold-up of this process, answers may still be unread. So the lost time is added, once. */
  #expire(): void {
    const { timers } = this.#carrier;
    const lateMs = timers.now() - this.#dueMs;
    if (lateMs > NOTICEABLE_MS && !this.#isProlonged) {
      this.#isProlonged = true;
      this.#deadline = timers.set(() => this.#expire(), Math.min(lateMs, this.#timeoutMs));
      return;
    }
    this.#carrier.cutOff();
    this.onError(new DeadlineError(`no complete answer within ${this.#timeoutMs} ms`));
  }

  #answer(): void {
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
    this.forget();
    if (this.#carrier !== this.#first && outcome.kind === 'failure') this.#first.hangUpFollowed();
    this.#first.onFinished();
    done(outcome);
  }
}

const isSuccess = (status: number): boolean => status >= 200 && status < 300;

const isRedirect = (status: number): boolean => [301, 302, 303, 307, 308].includes(status);
