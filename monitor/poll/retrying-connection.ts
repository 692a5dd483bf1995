import { systemTimers, type Timers } from '../../common/time.ts';
import { CacheConnection, type ConnectionOptions } from './cache-connection.ts';
import { type FetchFailure, isNoResponse, isRefusal } from './fetch-failure.ts';
import type { FetchOutcome } from './fetch-outcome.ts';

export interface RetryingConnectionOptions extends ConnectionOptions {
  /** Returns true if an error such as "no route" counts only when it happens twice, half the timeout apart. */
  readonly retriesErrors: () => boolean;
  /** Returns true if even the first request and those after a failure are retried. */
  readonly alwaysRetries?: () => boolean;
  /** Called just before a retry. */
  readonly onRetry?: (() => void) | undefined;
}

/**
 * The connection to one address of a cache. If a request has no response after half the timeout, it is
 * retried once on a new connection, within the same timeout. There are two cases:
 *
 * - A firewall that has forgotten a kept-alive connection drops its packets, while a new connection works. The
 *   first request stays open, so a slow cache loses nothing. This retry is sent only if the last response was fast.
 * - An error such as "no route" may be temporary. If `retriesErrors` returns true, it counts only when it happens
 *   twice. A refusal counts at once.
 *
 * The first good answer wins, and the poll fails only when both requests have failed.
 */
export class RetryingConnection {
  readonly #options: RetryingConnectionOptions;
  readonly #timers: Timers;
  #connection: CacheConnection;
  #second: CacheConnection | null = null;
  #timer: object | null = null;
  /** True if the last response took less than half the timeout. */
  #wasFast = false;
  #wasUnanswered = false;

  constructor(options: RetryingConnectionOptions) {
    this.#options = options;
    this.#timers = options.timers ?? systemTimers;
    this.#connection = new CacheConnection(options);
  }

  /** Polls the cache. Calls `done` exactly once, unless the connection is closed first. */
  fetch(done: (outcome: FetchOutcome) => void, timeoutMs = this.#options.timeoutMs): void {
    const halfMs = timeoutMs / 2;
    const startMs = this.#timers.now();
    const { stalls } = this.#options;
    const stalledBeforeMs = stalls?.excessAt(startMs) ?? 0;
    let allowedMs = 0;
    let pending = 0;
    /** A failure with a response. It says more about the cache than the other request's silence. */
    let badResponse: FetchOutcome | null = null;
    const send = (connection: CacheConnection, withinMs: number, retriedMs?: number): void => {
      pending++;
      connection.fetch((outcome) => {
        pending--;
        const elapsedMs = this.#timers.now() - startMs;
        const isUnanswered = outcome.kind === 'failure' && isNoResponse(outcome.failure);
        if (outcome.kind === 'failure') {
          if (!isUnanswered) badResponse ??= outcome;
          if (pending > 0) return;
          this.#options.closes?.failed(this.#timers.now());
          if (this.#second === null && elapsedMs < halfMs && this.#needsRetry(outcome.failure)) {
            this.#timer ??= this.#timers.set(retry, halfMs - elapsedMs);
            return;
          }
        }
        this.#wasFast = !isUnanswered && (connection === this.#second || elapsedMs < halfMs);
        this.#wasUnanswered = isUnanswered;
        this.#keep(connection);
        if (outcome.kind === 'failure') done(badResponse ?? outcome);
        else done(retriedMs === undefined ? outcome : { ...outcome, retriedMs });
      }, withinMs);
    };
    const retry = (): void => {
      if (this.#connection.hasResponse) return;
      // The response may be waiting unread, and other monitors take a retry for bad news of the cache. After a
      // failure that is no news, and the retry has to come before the timeout, because it confirms the failure.
      const allowanceMs = stalls?.allowanceMs(stalledBeforeMs, this.#wasUnanswered ? halfMs : timeoutMs) ?? 0;
      if (allowanceMs > allowedMs) {
        this.#timer = this.#timers.set(retry, Math.min(allowanceMs - allowedMs, halfMs));
        allowedMs = allowanceMs;
        return;
      }
      this.#options.onRetry?.();
      this.#second = new CacheConnection(this.#options);
      send(this.#second, halfMs, this.#timers.now());
    };
    if (this.#wasFast || this.#options.alwaysRetries?.()) this.#timer = this.#timers.set(retry, halfMs);
    send(this.#connection, timeoutMs);
  }

  /** Makes the next poll use a new socket. */
  reconnect(): void {
    this.#connection.reconnect();
  }

  /** Closes the connection. A running exchange ends without an outcome. */
  close(): void {
    this.#keep(this.#connection);
    this.#connection.close();
  }

  #needsRetry(failure: FetchFailure): boolean {
    return isNoResponse(failure) && !isRefusal(failure) && this.#options.retriesErrors();
  }

  /** Keeps the given connection, closes the other one, and cancels a pending retry. */
  #keep(connection: CacheConnection): void {
    if (this.#timer !== null) this.#timers.clear(this.#timer);
    this.#timer = null;
    if (this.#second === null) return;
    (connection === this.#second ? this.#connection : this.#second).close();
    this.#connection = connection;
    this.#second = null;
  }
}
