import type { CacheName } from '../../../common/ids.ts';
import { monotonicNow, systemTimers } from '../../../common/time.ts';
import type { MonitoringConfig } from '../../../common/traffic-ops/monitoring.ts';
import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import { oneStep } from '../../../common/work.ts';
import type { MonitorSettings } from '../../config/settings.ts';
import { LocalPolls } from '../../health/local-polls.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import { reasonText } from '../../health/status-text.ts';
import { checkPoll, isGood } from '../../health/verdict.ts';
import { AnswerQueue } from '../../intake/answer-queue.ts';
import { parseResult, pollOf } from '../../intake/parse-poll.ts';
import { ShapeMemory } from '../../parse/fast-json/shape-memory.ts';
import type { ConnectionOptions } from '../../poll/cache-connection.ts';
import type { PollResult } from '../../poll/cache-poller.ts';
import { attemptStartMs, type FetchOutcome } from '../../poll/exchange.ts';
import { isNetworkFailure } from '../../poll/fetch-failure.ts';
import { type PollTarget, type Probe, planTarget } from '../../poll/poll-targets.ts';
import { aliasesOf } from '../../poll/redirect.ts';
import { RetryingConnection } from '../../poll/retrying-connection.ts';
import type { IsolationDetector } from './isolation-detector.ts';
import type { RemotePollResult } from './opinion-format.ts';

export interface GuestPollsOptions {
  readonly userAgent: string;
  readonly secureContext?: ConnectionOptions['secureContext'];
  /** The detector of distributed mode, or null in legacy mode. */
  readonly isolation: IsolationDetector | null;
  /** Returns a cache of the snapshot, or undefined if there is none with this name. */
  readonly cacheNamed: (cache: CacheName) => MonitoredCache | undefined;
}

export interface GuestPollsConfig {
  readonly monitoring: MonitoringConfig;
  readonly settings: Pick<MonitorSettings, 'cachePollingProtocol' | 'httpPollingFormat' | 'maxBodyBytes'>;
}

/** More concurrent polls would delay the polls of this monitor's own caches. */
const MAX_CONCURRENT_POLLS = 500;

/** Caches beyond this number get no kept connection, to save memory and open files. */
const MAX_KEPT_CONNECTIONS = 1000;

/** Requests that arrive within this time after the start of a poll share its result. */
const SHARED_MS = 100;

/** The minimum timeout of a poll, because later requests may share it. */
const MIN_TIMEOUT_MS = 500;

/** A cache is forgotten after this time without a request. Until then its bandwidth can be computed. */
const KEPT_MS = 60_000;

/** A cache of another group, polled over one IP family. */
interface Guest {
  /** The config from which `target` was planned. */
  readonly config: GuestPollsConfig;
  readonly target: PollTarget;
  readonly probe: Probe;
  readonly monitored: MonitoredCache;
  readonly polls: LocalPolls;
  /** The connection is kept, because other groups ask again after each of their failed polls. */
  readonly connection: RetryingConnection;
  /** The start of the last poll. */
  polledMs: number;
  isRunning: boolean;
  /** The result of the last poll, or null if it was inconclusive. */
  result: Promise<RemotePollResult | null>;
  /** Ends a running poll. */
  abandon: () => void;
}

/** Polls caches on request, to give other groups a second opinion. See docs/distributed.md. */
export class GuestPolls {
  /** The number of polls so far, for metrics. */
  total = 0;
  readonly #options: GuestPollsOptions;
  readonly #guests = new Map<string, Guest>();
  readonly #shapes = new ShapeMemory(0);
  readonly #answers = new AnswerQueue((result) => parseResult(result, this.#shapes));
  readonly #cleaning = setInterval(() => this.#forgetOld(), KEPT_MS).unref();
  #running = 0;
  #config: GuestPollsConfig | null = null;

  constructor(options: GuestPollsOptions) {
    this.#options = options;
  }

  apply(config: GuestPollsConfig): void {
    this.#config = config;
  }

  /**
   * Polls a cache once, with a timeout of `withinMs`.
   *
   * @returns the result, which is null if the poll was inconclusive, or the reason why the cache cannot be
   * polled
   */
  poll(cache: CacheName, family: Family, withinMs: number): Promise<RemotePollResult | null> | string {
    const { isolation, cacheNamed } = this.#options;
    const monitored = cacheNamed(cache);
    if (this.#config === null || monitored === undefined) return `no cache is called "${cache}"`;
    const lost = isolation?.isolationReason(monotonicNow()) ?? null;
    if (lost !== null) return lost;
    const guest = this.#guestFor(monitored, family, this.#config);
    if (typeof guest === 'string') return guest;
    if (!guest.isRunning && monotonicNow() - guest.polledMs > SHARED_MS) {
      if (this.#running >= MAX_CONCURRENT_POLLS) return 'this monitor already polls many caches for others';
      this.#poll(guest, Math.max(withinMs, MIN_TIMEOUT_MS));
    }
    return guest.result;
  }

  stop(): void {
    clearInterval(this.#cleaning);
    for (const key of this.#guests.keys()) this.#forget(key);
  }

  /** Returns the state for polling a cache, or the reason why it cannot be polled. */
  #guestFor(monitored: MonitoredCache, family: Family, config: GuestPollsConfig): Guest | string {
    const { name } = monitored;
    const key = `${family} ${name}`;
    const known = this.#guests.get(key);
    if (known?.config === config) return known;
    this.#forget(key);
    const { monitoring, settings } = config;
    const target = planTarget(monitored.server, monitoring, settings.cachePollingProtocol);
    if (typeof target === 'string') return `cache "${name}" ${target}`;
    const probe = target.probes.find((one) => one.family === family);
    if (probe?.kind !== 'http') return `this monitor does not poll cache "${name}" over ${family}`;
    const guest: Guest = {
      config,
      target,
      probe,
      monitored,
      polls: new LocalPolls(),
      connection: this.#connect(target, probe.url, settings),
      polledMs: Number.NEGATIVE_INFINITY,
      isRunning: false,
      result: Promise.resolve(null),
      abandon: () => {},
    };
    this.#guests.set(key, guest);
    return guest;
  }

  #connect(target: PollTarget, url: string, settings: GuestPollsConfig['settings']): RetryingConnection {
    const { userAgent, secureContext } = this.#options;
    return new RetryingConnection({
      url,
      fqdn: target.fqdn,
      authorization: target.authorization,
      accept: settings.httpPollingFormat,
      userAgent,
      secureContext,
      timeoutMs: target.timeoutMs,
      maxBodyBytes: settings.maxBodyBytes,
      keepAlive: this.#guests.size < MAX_KEPT_CONNECTIONS,
      idleMs: KEPT_MS,
      aliases: () => aliasesOf(target),
      retriesRefusals: () => false,
    });
  }

  #poll(guest: Guest, withinMs: number): void {
    const { target, probe, connection } = guest;
    const startMs = systemTimers.now();
    this.total++;
    this.#running++;
    guest.isRunning = true;
    guest.polledMs = monotonicNow();
    const { promise, resolve } = Promise.withResolvers<RemotePollResult | null>();
    guest.result = promise;
    guest.abandon = () => resolve(null);
    const done = (outcome: FetchOutcome): void => {
      const durationMs = systemTimers.now() - attemptStartMs(outcome, startMs);
      const end = { endMs: Date.now(), monotonicMs: monotonicNow(), durationMs, stalledMs: 0 };
      void this.#answers.add({ target, probe, ...end, outcome }, (parsed, result) =>
        oneStep(() => {
          // The cache was forgotten while its answer was queued.
          if (!guest.isRunning) return;
          this.#running--;
          guest.isRunning = false;
          if (parsed.kind === 'error') connection.reconnect();
          resolve(this.#judge(guest, pollOf(result, 'health', parsed), result));
        }),
      );
    };
    connection.fetch(done, Math.min(target.timeoutMs, withinMs));
  }

  /** Evaluates the poll like one of this monitor's own. The bandwidth is known from the second poll on. */
  #judge({ monitored, polls }: Guest, polled: ParsedPoll, result: PollResult): RemotePollResult | null {
    const evaluation = polls.record(monitored, polled);
    const { outcome } = result;
    if (outcome.kind === 'failure') {
      const { failure } = outcome;
      const isReached = !isNetworkFailure(failure);
      const isOwnFault = failure.class === 'out_of_files' || failure.isCrowdedOut === true;
      if (isOwnFault || (!isReached && this.#options.isolation?.suspectsOutage === true)) return null;
      return { isReached, isHealthy: false, reason: failure.text };
    }
    const cause = checkPoll(monitored, evaluation);
    return { isReached: true, isHealthy: isGood(cause), reason: reasonText(cause) };
  }

  #forget(key: string): void {
    const guest = this.#guests.get(key);
    if (guest === undefined) return;
    this.#guests.delete(key);
    guest.connection.close();
    if (guest.isRunning) this.#running--;
    guest.isRunning = false;
    guest.abandon();
  }

  #forgetOld(): void {
    const nowMs = monotonicNow();
    for (const [key, { polledMs }] of this.#guests) if (nowMs - polledMs > KEPT_MS) this.#forget(key);
  }
}
