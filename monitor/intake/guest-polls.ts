import type { CacheName } from '../../common/ids.ts';
import { monotonicNow } from '../../common/monotonic-clock.ts';
import type { MonitoringConfig } from '../../common/traffic-ops/monitoring.ts';
import type { Family } from '../../common/traffic-ops/service-addresses.ts';
import { oneStep } from '../../common/work.ts';
import type { MonitorSettings } from '../config/settings.ts';
import { type CacheState, newCacheState, type ParsedPoll } from '../health/cache-state.ts';
import type { IsolationDetector } from '../health/isolation-detector.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { findingOf, summarize } from '../health/poll-finding.ts';
import { isFaultless, judge } from '../health/verdict.ts';
import { ShapeMemory } from '../parse/shape-memory.ts';
import type { Sighting } from '../parse/sighting.ts';
import { CacheConnection, type ConnectionOptions } from '../poll/cache-connection.ts';
import type { PollResult } from '../poll/cache-poller.ts';
import type { FetchOutcome } from '../poll/exchange.ts';
import { isUnreached } from '../poll/fetch-failure.ts';
import { type PollTarget, type Probe, planTarget } from '../poll/poll-targets.ts';
import { hostNamesOf } from '../poll/redirect.ts';
import { AnswerQueue } from './answer-queue.ts';

export interface GuestPollsOptions {
  readonly userAgent: string;
  /** For caches polled by HTTPS. */
  readonly secureContext?: ConnectionOptions['secureContext'];
  readonly contact: IsolationDetector;
  /** What the config says of a cache; undefined: it does not name it. */
  readonly subjectOf: (cache: CacheName) => MonitoredCache | undefined;
}

export interface GuestPollsConfig {
  readonly monitoring: MonitoringConfig;
  readonly settings: Pick<MonitorSettings, 'cachePollingProtocol' | 'httpPollingFormat' | 'maxBodyBytes'>;
}

/** More at the same time would delay the polls of this monitor's own caches. */
const MOST_AT_ONCE = 500;

/** For more caches than this, no connections are kept: they take memory and open files. */
const MOST_KEPT = 1000;

/** What a poll has found is the answer to all who ask within this time after its start: ms. */
const FRESH_MS = 100;

/** A poll takes this long at least, because others may wait for it too: ms. */
const SHORTEST_MS = 500;

/** After this long without a question, in ms, a cache is forgotten. Until then its bandwidth can be computed. */
const KEPT_MS = 60_000;

/** A cache of another group, polled over one family. */
interface Guest {
  /** Under which it was planned. */
  readonly config: GuestPollsConfig;
  readonly target: PollTarget;
  readonly probe: Probe;
  readonly state: CacheState;
  /** Kept, because others ask again with each of their failed polls. */
  readonly connection: CacheConnection;
  /** Start of the last poll. */
  polledMs: number;
  isRunning: boolean;
  /** Of the last poll; null: it says nothing about the cache. */
  sighting: Promise<Sighting | null>;
  /** Ends a running poll. */
  abandon: () => void;
}

/** Polls caches that other groups cannot reach, when they ask: docs/distributed.md. */
export class GuestPolls {
  /** Polls so far, for metrics. */
  total = 0;
  readonly #options: GuestPollsOptions;
  readonly #guests = new Map<string, Guest>();
  readonly #answers = new AnswerQueue('health', new ShapeMemory(0));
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
   * Polls a cache once.
   *
   * @param withinMs how long the poll may take
   * @returns why the cache cannot be polled, as a text for people; null: the poll says nothing about it
   */
  poll(cache: CacheName, family: Family, withinMs: number): Promise<Sighting | null> | string {
    const { contact, subjectOf } = this.#options;
    const subject = subjectOf(cache);
    if (this.#config === null || subject === undefined) return `no cache is called "${cache}"`;
    const lost = contact.lostBecause(monotonicNow());
    if (lost !== null) return lost;
    const guest = this.#guestFor(subject, family, this.#config);
    if (typeof guest === 'string') return guest;
    if (!guest.isRunning && monotonicNow() - guest.polledMs > FRESH_MS) {
      if (this.#running >= MOST_AT_ONCE) return 'this monitor already polls many caches for others';
      this.#poll(guest, Math.max(withinMs, SHORTEST_MS));
    }
    return guest.sighting;
  }

  stop(): void {
    clearInterval(this.#cleaning);
    for (const key of this.#guests.keys()) this.#forget(key);
  }

  /** @returns why the cache cannot be polled, as a text for people */
  #guestFor(subject: MonitoredCache, family: Family, config: GuestPollsConfig): Guest | string {
    const { name } = subject;
    const key = `${family} ${name}`;
    const known = this.#guests.get(key);
    if (known?.config === config) return known;
    this.#forget(key);
    const { monitoring, settings } = config;
    const target = planTarget(subject.server, monitoring, settings.cachePollingProtocol);
    if (typeof target === 'string') return `cache "${name}" ${target}`;
    const probe = target.probes.find((one) => one.family === family);
    if (probe?.kind !== 'http') return `this monitor does not poll cache "${name}" over ${family}`;
    const guest: Guest = {
      config,
      target,
      probe,
      state: newCacheState(subject),
      connection: this.#connect(target, probe.url, settings),
      polledMs: Number.NEGATIVE_INFINITY,
      isRunning: false,
      sighting: Promise.resolve(null),
      abandon: () => {},
    };
    this.#guests.set(key, guest);
    return guest;
  }

  #connect(target: PollTarget, url: string, settings: GuestPollsConfig['settings']): CacheConnection {
    const { userAgent, secureContext } = this.#options;
    return new CacheConnection({
      url,
      fqdn: target.fqdn,
      accept: settings.httpPollingFormat,
      userAgent,
      secureContext,
      timeoutMs: target.timeoutMs,
      maxBodyBytes: settings.maxBodyBytes,
      keepAlive: this.#guests.size < MOST_KEPT,
      idleMs: KEPT_MS,
      hostNames: () => hostNamesOf(target),
    });
  }

  #poll(guest: Guest, withinMs: number): void {
    const { target, probe, connection } = guest;
    const startMs = monotonicNow();
    this.total++;
    this.#running++;
    guest.isRunning = true;
    guest.polledMs = startMs;
    const { promise, resolve } = Promise.withResolvers<Sighting | null>();
    guest.sighting = promise;
    guest.abandon = () => resolve(null);
    const done = (outcome: FetchOutcome): void => {
      const nowMs = monotonicNow();
      const end = { endMs: Date.now(), monotonicMs: nowMs, durationMs: nowMs - startMs, stalledMs: 0 };
      void this.#answers.add({ target, probe, ...end, outcome }, (polled, result) =>
        oneStep(() => {
          // It was forgotten while its answer waited.
          if (!guest.isRunning) return;
          this.#running--;
          guest.isRunning = false;
          resolve(this.#judge(guest, polled, result));
        }),
      );
    };
    connection.fetch(done, Math.min(target.timeoutMs, withinMs));
  }

  /** Judges as if this monitor polled the cache. Its bandwidth is known from the second poll on. */
  #judge({ state, config }: Guest, polled: ParsedPoll, result: PollResult): Sighting | null {
    const finding = findingOf(state, polled);
    summarize(state, polled, finding);
    const { outcome } = result;
    if (outcome.kind === 'failure') {
      const { failure } = outcome;
      const isReached = !isUnreached(failure);
      const isOwnFault = failure.class === 'out_of_files' || failure.isCrowdedOut === true;
      if (isOwnFault || (!isReached && this.#options.contact.isInDoubt)) return null;
      return { isReached, isHealthy: false, reason: failure.text };
    }
    const { cachePollingProtocol } = config.settings;
    const { status } = judge(state.subject, polled.family, finding, null, cachePollingProtocol);
    const reason = status.replace(/^REPORTED - /, '');
    return { isReached: true, isHealthy: isFaultless(state.subject, finding), reason };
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
