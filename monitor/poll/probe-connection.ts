/** Sends the requests of one poll: to the polling URL and, at the same time, to the service URL. */

import { monotonicNow, systemTimers, type Timers } from '../../common/time.ts';
import { type BodyBudget, type BodyHolder, cacheBodies } from './body-budget.ts';
import { CloseHints, type CloseHintsOptions } from './close-hints.ts';
import { durationOf, evictedOutcome, type FetchOutcome, type ServiceTime } from './fetch-outcome.ts';
import { type GzipGuard, mayCrashOnGzip } from './gzip-guard.ts';
import type { PollTarget, Probe } from './poll-targets.ts';
import { type PayloadConnection, PortCheck } from './port-check.ts';
import { aliasesOf } from './redirect.ts';
import { RetryingConnection, type RetryingConnectionOptions } from './retrying-connection.ts';

export interface ProbeConnection extends PayloadConnection {
  /** Like `reconnect`, for the service URL or the cache's own ports. */
  reconnectService?(): void;
}

/** The options that the target and the probe do not give. */
export interface ProbeOptions
  extends Omit<RetryingConnectionOptions, 'url' | 'fqdn' | 'timeoutMs' | 'closes'> {
  /** Without it, closed connections are ignored. */
  readonly hints?: CloseHintsOptions | undefined;
  /** Without it, `stats_over_http` is never asked for gzip. */
  readonly gzip?: GzipGuard | undefined;
}

/** The first poll after this time replaces the service's connection, so that happens at least every 30 s. */
const MAX_SERVICE_CONNECTION_MS = 15_000;

const NO_REQUEST: ProbeConnection = {
  fetch: (done) => done({ kind: 'answer', body: Buffer.alloc(0), contentType: '' }),
  reconnect: () => {},
  close: () => {},
};

export function connectProbe(target: PollTarget, probe: Probe, options: ProbeOptions): ProbeConnection {
  const { fqdn, timeoutMs, authorization, headers } = target;
  // The two URLs may lead to servers with different habits.
  const closes = (): CloseHints | undefined =>
    options.hints && new CloseHints(options.hints, (options.timers ?? systemTimers).now());
  const payload =
    probe.kind === 'noop'
      ? NO_REQUEST
      : new RetryingConnection({
          ...options,
          url: probe.url,
          fqdn,
          timeoutMs,
          authorization,
          ...(headers && { headers }),
          closes: closes(),
          aliases: () => aliasesOf(target),
          asksForGzip: mayCrashOnGzip(target, probe.url)
            ? () => options.gzip?.allows(target, probe.url, monotonicNow()) ?? false
            : undefined,
        });
  if (probe.kind === 'http' && probe.own !== undefined)
    return new PortCheck(payload, probe.own, options.timers ?? systemTimers, timeoutMs);
  if (probe.service === undefined) return payload;
  return new ServiceCheck(payload, {
    ...options,
    ...probe.service,
    fqdn: probe.service.host?.replace(/:\d+$/, '') ?? fqdn,
    timeoutMs,
    accept: '*/*',
    expects: probe.service,
    closes: closes(),
    // This URL may lead to `stats_over_http` too.
    asksForGzip: () => false,
  });
}

/** Fails a poll unless the service URL passes. If both requests fail, the payload's failure counts. */
class ServiceCheck implements ProbeConnection, BodyHolder {
  readonly #payload: ProbeConnection;
  readonly #options: RetryingConnectionOptions;
  readonly #timers: Timers;
  readonly #budget: BodyBudget;
  #service: RetryingConnection | null = null;
  #connectedMs = Number.NEGATIVE_INFINITY;
  /** It stays open until its successor has a result. Closing it would free a place on a full server. */
  #replaced: RetryingConnection | null = null;
  #isClosed = false;
  /** The payload's outcome, while it waits for the service. */
  #waiting: FetchOutcome | null = null;

  constructor(payload: ProbeConnection, service: RetryingConnectionOptions) {
    this.#payload = payload;
    this.#options = service;
    this.#timers = service.timers ?? systemTimers;
    this.#budget = service.budget ?? cacheBodies;
  }

  fetch(done: (outcome: FetchOutcome) => void, timeoutMs?: number): void {
    if (this.#isClosed) return;
    let service: FetchOutcome | null = null;
    let time: ServiceTime | undefined;
    let arrivedMs = 0;
    const startMs = this.#timers.now();
    const stalledBeforeMs = this.#stalledMs(startMs);
    this.#payload.fetch((payload) => {
      if (service !== null) return done(this.#combine(payload, service, time, 0));
      arrivedMs = this.#timers.now();
      this.#waiting = payload;
      if (payload.kind === 'answer' && !this.#budget.reserve(this, payload.body.length)) this.evict();
    }, timeoutMs);
    this.#serviceConnection().fetch((outcome) => {
      this.#replaced?.close();
      this.#replaced = null;
      if (outcome.kind === 'failure') this.reconnectService();
      service = outcome;
      const nowMs = this.#timers.now();
      const durationMs = durationOf(outcome, startMs, nowMs, this.#stalledMs(nowMs) - stalledBeforeMs);
      if (outcome.kind === 'answer') time = { durationMs, pathMs: outcome.pathMs ?? 0 };
      const payload = this.#takeWaiting();
      if (payload !== null) done(this.#combine(payload, outcome, time, nowMs - arrivedMs));
    }, timeoutMs);
  }

  evict(): void {
    this.#waiting = evictedOutcome();
  }

  reconnect(): void {
    this.#payload.reconnect();
  }

  reconnectService(): void {
    this.#connectedMs = Number.NEGATIVE_INFINITY;
  }

  close(): void {
    this.#isClosed = true;
    this.#takeWaiting();
    this.#payload.close();
    this.#service?.close();
    this.#replaced?.close();
  }

  /** A new connection has no TLS session to resume, so it checks the certificate like a new client. */
  #serviceConnection(): RetryingConnection {
    const nowMs = this.#timers.now();
    if (this.#service === null || nowMs - this.#connectedMs >= MAX_SERVICE_CONNECTION_MS) {
      this.#replaced = this.#service;
      this.#service = new RetryingConnection(this.#options);
      this.#connectedMs = nowMs;
    }
    return this.#service;
  }

  #stalledMs(nowMs: number): number {
    return this.#options.stalls?.totalAt(nowMs) ?? 0;
  }

  #takeWaiting(): FetchOutcome | null {
    const waiting = this.#waiting;
    this.#waiting = null;
    this.#budget.release(this);
    return waiting;
  }

  #combine(
    payload: FetchOutcome,
    service: FetchOutcome,
    time: ServiceTime | undefined,
    waitedMs: number,
  ): FetchOutcome {
    if (payload.kind === 'failure')
      return service.kind === 'failure'
        ? payload
        : { ...payload, failure: { ...payload.failure, isServing: true } };
    if (service.kind === 'answer') {
      const ends = [payload.certificateEndMs, service.certificateEndMs].filter((end) => end !== undefined);
      return {
        ...payload,
        waitedMs,
        handshakeMs: payload.handshakeMs ?? service.handshakeMs,
        service: time,
        certificateEndMs: ends.length > 0 ? Math.min(...ends) : undefined,
      };
    }
    const { failure } = service;
    const text = `health.service.url: ${failure.text}`;
    const hasPayload = this.#payload !== NO_REQUEST;
    const { url } = this.#options;
    const { handshakeMs } = service;
    return {
      kind: 'failure',
      failure: { ...failure, text, url, hasPayload },
      ...(handshakeMs !== undefined && { handshakeMs }),
    };
  }
}
