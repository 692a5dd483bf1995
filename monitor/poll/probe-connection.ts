/** Sends the requests of one poll: to the polling URL and, at the same time, to the service URL. */
import { systemTimers, type Timers } from '../../common/time.ts';
import { type BodyBudget, type BodyHolder, cacheBodies } from './body-budget.ts';
import { evictedOutcome, type FetchOutcome } from './exchange.ts';
import type { PollTarget, Probe } from './poll-targets.ts';
import { aliasesOf } from './redirect.ts';
import { RetryingConnection, type RetryingConnectionOptions } from './retrying-connection.ts';

export type ProbeConnection = Pick<RetryingConnection, 'fetch' | 'reconnect' | 'close'>;

/** The options that the target and the probe do not give. */
type ProbeOptions = Omit<RetryingConnectionOptions, 'url' | 'fqdn' | 'timeoutMs'>;

const NO_REQUEST: ProbeConnection = {
  fetch: (done) => done({ kind: 'answer', body: Buffer.alloc(0), contentType: '' }),
  reconnect: () => {},
  close: () => {},
};

export function connectProbe(target: PollTarget, probe: Probe, options: ProbeOptions): ProbeConnection {
  const { fqdn, timeoutMs, authorization } = target;
  const payload =
    probe.kind === 'noop'
      ? NO_REQUEST
      : new RetryingConnection({
          ...options,
          ...{ url: probe.url, fqdn, timeoutMs, authorization },
          aliases: () => aliasesOf(target),
        });
  if (probe.service === undefined) return payload;
  const service = { ...options, ...probe.service, fqdn, timeoutMs, accept: '*/*', isStatusOnly: true };
  return new ServiceCheck(payload, service);
}

/** Fails a poll unless the service URL returns 2xx or 3xx. If both requests fail, the payload's failure counts. */
class ServiceCheck implements ProbeConnection, BodyHolder {
  readonly #payload: ProbeConnection;
  readonly #service: RetryingConnection;
  readonly #url: string;
  readonly #timers: Timers;
  readonly #budget: BodyBudget;
  /** The payload's outcome, while it waits for the service. */
  #waiting: FetchOutcome | null = null;

  constructor(payload: ProbeConnection, service: RetryingConnectionOptions) {
    this.#payload = payload;
    this.#service = new RetryingConnection(service);
    this.#url = service.url;
    this.#timers = service.timers ?? systemTimers;
    this.#budget = service.budget ?? cacheBodies;
  }

  fetch(done: (outcome: FetchOutcome) => void, timeoutMs?: number): void {
    let service: FetchOutcome | null = null;
    let arrivedMs = 0;
    this.#payload.fetch((payload) => {
      if (service !== null) return done(this.#combine(payload, service, 0));
      arrivedMs = this.#timers.now();
      this.#waiting = payload;
      if (payload.kind === 'answer' && !this.#budget.hold(this, payload.body.length)) this.evict();
    }, timeoutMs);
    this.#service.fetch((outcome) => {
      service = outcome;
      const payload = this.#takeWaiting();
      if (payload !== null) done(this.#combine(payload, outcome, this.#timers.now() - arrivedMs));
    }, timeoutMs);
  }

  evict(): void {
    this.#waiting = evictedOutcome();
  }

  reconnect(): void {
    this.#payload.reconnect();
  }

  close(): void {
    this.#takeWaiting();
    this.#payload.close();
    this.#service.close();
  }

  #takeWaiting(): FetchOutcome | null {
    const waiting = this.#waiting;
    this.#waiting = null;
    this.#budget.release(this);
    return waiting;
  }

  #combine(payload: FetchOutcome, service: FetchOutcome, waitedMs: number): FetchOutcome {
    if (payload.kind === 'failure') return payload;
    if (service.kind === 'answer') return { ...payload, waitedMs };
    const { failure } = service;
    const text = `health.service.url: ${failure.text}`;
    const hasPayload = this.#payload !== NO_REQUEST;
    return { kind: 'failure', failure: { ...failure, text, url: this.#url, hasPayload } };
  }
}
