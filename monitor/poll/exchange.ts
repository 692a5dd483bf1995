import type { PathTime } from '../../common/path-time.ts';
import type { ServiceUrl } from '../../common/snapshot/monitoring.ts';
import { passesStatus } from '../../common/snapshot/service-statuses.ts';
import { monotonicNow, type Timers } from '../../common/time.ts';
import type { BodyBudget, BodyHolder } from './body-budget.ts';
import { type EventLoopStalls, MIN_STALL_MS } from './event-loop-stalls.ts';
import {
  BodyLimitError,
  badStatus,
  DeadlineError,
  fetchFailure,
  missingText,
  ResponseError,
} from './fetch-failure.ts';
import { Answer, type FetchOutcome } from './fetch-outcome.ts';
import { MAX_FAR_TIMEOUTS } from './poll-targets.ts';
import { ReceivedBody } from './received-body.ts';
import type { ResponseHandler, ResponseHead } from './response-parser.ts';
import { TextSearch } from './text-search.ts';

/** What makes a response of a service URL good. */
export type Expectations = Pick<ServiceUrl, 'statuses' | 'body'>;

/** The connection, as an exchange sees it. */
export interface ExchangeConnection {
  readonly url: string;
  /** Applies before and after decompression. */
  readonly maxBodyBytes: number;
  /** The path to a far cache, whose time is added to the timeout. */
  readonly path: PathTime | undefined;
  /** Set for a service URL, whose body is not kept. */
  readonly expects: Expectations | undefined;
  readonly certificateEndMs: number | undefined;
  readonly timers: Timers;
  readonly stalls: EventLoopStalls | undefined;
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

/** The page of an error, a redirect or a service URL is read up to this size. */
const MAX_ERROR_PAGE_BYTES = 65_536;

/** A far cache gets one more round trip for this many bytes of its body. At 3 % loss, TCP carries twice as many. */
const BYTES_PER_ROUND_TRIP = 4096;

/** Those of TCP and of TLS 1.2. */
const HANDSHAKE_ROUND_TRIPS = 3;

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
  /** The start and the deadline, on the clock of the timers. */
  readonly #startMs: number;
  #dueMs: number;
  readonly #stalledBeforeMs: number;
  #hasStalled = false;
  /** The time of the request on the same clock, or -1 until it is sent, and the time from then until the headers. */
  #requestMs = -1;
  #responseMs = 0;
  #done: ((outcome: FetchOutcome) => void) | null;
  #sentMs = 0;
  #retriedMs: number | undefined;
  #handshakeMs: number | undefined;
  #status = 0;
  #contentEncoding = '';
  #contentType = '';
  #dateMs: number | undefined;
  #etag = '';
  #location = '';
  readonly #body: ReceivedBody;
  #skippedBytes = 0;
  /** The arrival of the last skipped bytes, and the `Content-Length` or -1. */
  #skippedMs = Number.NEGATIVE_INFINITY;
  #length = -1;
  #search: TextSearch | null = null;

  /** @param timeoutMs for connecting, headers and body together */
  constructor(connection: ExchangeConnection, timeoutMs: number, done: (outcome: FetchOutcome) => void) {
    this.#first = connection;
    this.#connection = connection;
    this.#timeoutMs = timeoutMs;
    this.#done = done;
    this.#body = new ReceivedBody(connection.maxBodyBytes, connection.budget, this);
    this.#startMs = connection.timers.now();
    this.#stalledBeforeMs = connection.stalls?.excessAt(this.#startMs) ?? 0;
    this.#dueMs = this.#startMs + timeoutMs;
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

  /** Sends the request again within the same deadline, after its socket was dropped. */
  resend(): void {
    this.#retriedMs = this.#connection.timers.now();
    this.#connection.send(this);
  }

  /** Called after the handshake of TCP. */
  onConnected(): void {
    this.#handshakeMs = this.#attemptMs;
    this.#first.path?.handshakes.add(this.#handshakeMs);
  }

  get #attemptMs(): number {
    return this.#first.timers.now() - (this.#retriedMs ?? this.#startMs);
  }

  onSent(): void {
    this.#sentMs = monotonicNow();
    this.#requestMs = this.#first.timers.now();
  }

  onHead({
    status,
    length,
    contentType,
    contentEncoding,
    location,
    date,
    etag,
  }: Readonly<ResponseHead>): void {
    this.#responseMs = this.#first.timers.now() - this.#requestMs;
    this.#first.path?.responses.add(this.#responseMs);
    this.#dateMs = dateMsOf(date);
    this.#etag = etag;
    this.#status = status;
    this.#length = length;
    this.#contentType = contentType;
    this.#contentEncoding = contentEncoding;
    const wanted = this.#first.expects?.body;
    if (wanted !== undefined) this.#search = new TextSearch(wanted);
    if (this.#hasPayload) this.#body.reserve(length);
    else if (isRedirect(status)) this.#location = location;
  }

  onBody(bytes: Buffer, start: number, end: number): void {
    if (this.#hasPayload) {
      this.#body.append(bytes, start, end);
      return;
    }
    this.#search?.add(
      bytes.subarray(start, Math.min(end, start + MAX_ERROR_PAGE_BYTES - this.#skippedBytes)),
    );
    this.#skippedBytes += end - start;
    this.#skippedMs = this.#first.timers.now();
    if (this.#skippedBytes > MAX_ERROR_PAGE_BYTES) throw new BodyLimitError('the error page is too large');
  }

  /** Called when the response is complete. */
  onEnd(): void {
    if (!this.#hasPayload) {
      if (!this.#followRedirect()) this.#finishByStatus();
      return;
    }
    if (this.#connection === this.#first) this.#first.closeRedirected();
    if (this.#contentEncoding.toLowerCase() !== 'gzip' || this.#body.bytes.length === 0) this.#succeed();
    else this.#body.gunzip((error) => (error === null ? this.#succeed() : this.onError(error)));
  }

  /** Called when the request has failed. Its socket is already closed. */
  onError(error: unknown): void {
    const hasHeaders = this.#status !== 0;
    // A bad status has already decided the poll, even if the body fails too.
    if (hasHeaders && (this.#isGoodService ? this.#isFlowing(error) : !this.#hasPayload)) {
      this.#finishByStatus();
      return;
    }
    const reason = error instanceof Error ? error : new Error(String(error));
    const failure = fetchFailure(reason, this.#connection.url, hasHeaders ? 'body' : 'before-headers');
    if (hasHeaders) this.#finish({ kind: 'failure', failure: { ...failure, status: this.#status } });
    else {
      const handshakeMs = failure.class === 'refused' ? this.#attemptMs : this.#handshakeMs;
      this.#finish({ kind: 'failure', failure, ...(handshakeMs !== undefined && { handshakeMs }) });
    }
  }

  evict(): void {
    this.#connection.destroySocket();
    this.onError(new ResponseError('evicted'));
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
   * The time of long event loop stalls does not count. After a stall beyond that allowance the response may still be
   * waiting unread, so the deadline is extended once more.
   */
  #expire(): void {
    const { timers, stalls } = this.#first;
    const nowMs = timers.now();
    const lateMs = nowMs - this.#dueMs;
    const allowedMs = Math.min(
      this.#timeoutMs + this.#pathMs(Number.POSITIVE_INFINITY),
      MAX_FAR_TIMEOUTS * this.#timeoutMs,
    );
    const totalMs = allowedMs + (stalls?.allowanceMs(this.#stalledBeforeMs, this.#timeoutMs) ?? 0);
    let moreMs = totalMs > this.#timeoutMs ? this.#startMs + totalMs - nowMs : 0;
    if (moreMs <= 0 && lateMs > MIN_STALL_MS && !this.#hasStalled) {
      this.#hasStalled = true;
      moreMs = Math.min(lateMs, this.#timeoutMs);
    }
    if (moreMs > 0) {
      this.#dueMs = nowMs + moreMs;
      this.#deadline = timers.set(() => this.#expire(), moreMs);
      return;
    }
    this.#connection.destroySocket();
    this.onError(new DeadlineError(`no complete answer within ${allowedMs} ms`));
  }

  /** Returns what the path may cost the handshake, the request, and a body that has taken `bodyMs`. */
  #pathMs(bodyMs: number): number {
    if (this.#first.path === undefined || this.#requestMs < 0) return 0;
    const { roundTripMs } = this.#first.path;
    const roundTrips = Math.ceil((this.#body.bytes.length + this.#skippedBytes) / BYTES_PER_ROUND_TRIP);
    const handshakeMs = Math.min(
      this.#requestMs - (this.#retriedMs ?? this.#startMs),
      HANDSHAKE_ROUND_TRIPS * roundTripMs,
    );
    return Math.round(handshakeMs + roundTripMs + Math.min(bodyMs, roundTrips * roundTripMs));
  }

  #succeed(): void {
    const answer = new Answer(this.#body.bytes, this.#contentType, this.#etag, this.#sentMs);
    answer.retriedMs = this.#retriedMs;
    answer.dateMs = this.#dateMs;
    answer.handshakeMs = this.#handshakeMs;
    answer.certificateEndMs = this.#connection.certificateEndMs;
    answer.pathMs =
      this.#first.path && this.#pathMs(this.#first.timers.now() - this.#requestMs - this.#responseMs);
    this.#finish(answer);
  }

  get #hasPayload(): boolean {
    return isSuccess(this.#status) && this.#first.expects === undefined;
  }

  get #isGoodService(): boolean {
    const { expects } = this.#first;
    return expects !== undefined && passesStatus(expects.statuses, this.#status);
  }

  /** Returns true if this monitor has cut off a large or endless body that was still arriving. */
  #isFlowing(error: unknown): boolean {
    if (error instanceof BodyLimitError) return true;
    const isLong = this.#length < 0 || this.#length > MAX_ERROR_PAGE_BYTES;
    const halfwayMs = (this.#requestMs + this.#responseMs + this.#dueMs) / 2;
    return error instanceof DeadlineError && isLong && this.#skippedMs >= halfwayMs;
  }

  #finishByStatus(): void {
    if (this.#isGoodService) {
      if (this.#search?.isFound === false) {
        const encoding = this.#search.hidingEncoding(this.#contentEncoding, this.#contentType);
        this.#finish({ kind: 'failure', failure: missingText(this.#status, encoding) });
      } else this.#succeed();
      return;
    }
    const statuses = this.#first.expects?.statuses;
    const failure = badStatus(this.#status, statuses && `health.service.status is ${statuses.join(', ')}`);
    const failed = { kind: 'failure', failure } as const;
    this.#finish(this.#location === '' ? failed : { ...failed, location: this.#location });
  }

  #finish(outcome: FetchOutcome): void {
    const done = this.#done;
    if (done === null) return;
    this.cancel();
    if (outcome.kind === 'failure') {
      this.#first.closeRedirected();
      this.#first.destroySocket();
    }
    this.#first.onFinished();
    done(outcome);
  }
}

/** Most responses within a second have the same `Date`, so it is parsed only when it changes. */
let lastDate: { readonly text: string; readonly ms: number | undefined } = { text: '', ms: undefined };

function dateMsOf(text: string): number | undefined {
  if (text !== lastDate.text) lastDate = { text, ms: Date.parse(text) || undefined };
  return lastDate.ms;
}

const isSuccess = (status: number): boolean => status >= 200 && status < 300;

const isRedirect = (status: number): boolean => [301, 302, 303, 307, 308].includes(status);
