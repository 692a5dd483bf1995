import { type FetchFailure, fetchFailure, ResponseError } from './fetch-failure.ts';

export type FetchOutcome =
  | {
      readonly kind: 'answer';
      readonly body: Buffer;
      readonly contentType: string;
      /** Monotonic time at which the request was sent, after connecting. */
      readonly sentMs?: number;
      /** Set if a retry got this answer: its start, on the clock of the connection's timers. */
      readonly retriedMs?: number | undefined;
      /** The `Date` header in ms since the epoch, if there is a valid one. */
      readonly dateMs?: number | undefined;
      /** The `ETag` header, or empty. */
      readonly etag?: string;
      /** The time from its arrival until the service URL had responded too. */
      readonly waitedMs?: number;
      /** The part of its duration that the path to a far cache has cost. */
      readonly pathMs?: number | undefined;
      /** Set if the service URL was requested too. */
      readonly service?: ServiceTime | undefined;
      /** The end of the server's certificate chain, in ms since the epoch. With a service URL, the earlier of both. */
      readonly certificateEndMs?: number | undefined;
      /** The duration of the TCP handshake, if the connection is new. */
      readonly handshakeMs?: number | undefined;
    }
  | {
      readonly kind: 'failure';
      readonly failure: FetchFailure;
      /** The `Location` header of a redirect that the caller has to handle. */
      readonly location?: string;
      /** The time until a new connection was accepted or refused. */
      readonly handshakeMs?: number | undefined;
    };

export interface ServiceTime {
  /** Measured like the duration of a poll. */
  readonly durationMs: number;
  /** The part of it that the path to a far cache has cost. */
  readonly pathMs: number;
}

export class Answer {
  readonly kind = 'answer';
  readonly body: Buffer;
  readonly contentType: string;
  readonly etag: string;
  readonly sentMs: number;
  retriedMs: number | undefined;
  dateMs: number | undefined;
  pathMs: number | undefined;
  handshakeMs: number | undefined;
  certificateEndMs: number | undefined;

  constructor(body: Buffer, contentType: string, etag: string, sentMs: number) {
    this.body = body;
    this.contentType = contentType;
    this.etag = etag;
    this.sentMs = sentMs;
  }
}

/** Returns when the attempt that decided a poll started. The time before a retry is not the cache's `queryTime`. */
export const attemptStartMs = (outcome: FetchOutcome, pollStartMs: number): number =>
  (outcome.kind === 'answer' ? outcome.retriedMs : undefined) ?? pollStartMs;

/** Returns the duration of that attempt, without the `stalledMs` for which its response may have waited. */
export const durationOf = (
  outcome: FetchOutcome,
  startMs: number,
  nowMs: number,
  stalledMs: number,
): number => Math.max(0, nowMs - attemptStartMs(outcome, startMs) - stalledMs);

/** Returns how long an answer has waited for the service URL. That time is not the cache's `queryTime` either. */
export const waitedMs = (outcome: FetchOutcome): number =>
  (outcome.kind === 'answer' ? outcome.waitedMs : undefined) ?? 0;

/** Returns the outcome that replaces a complete answer for which there is no memory. */
export const evictedOutcome = (): FetchOutcome => ({
  kind: 'failure',
  failure: { ...fetchFailure(new ResponseError('evicted'), '', 'body'), status: 200 },
});
