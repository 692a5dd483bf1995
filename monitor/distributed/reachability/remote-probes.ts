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
import { ShapeMemory } from '../../parse/fast-json/shape-memory.ts';
import { AnswerQueue } from '../../pipeline/answer-queue.ts';
import { parseResult, toParsedPoll } from '../../pipeline/parse-poll.ts';
import type { ConnectionOptions } from '../../poll/cache-connection.ts';
import type { PollResult } from '../../poll/cache-poller.ts';
import { attemptStartMs, type FetchOutcome } from '../../poll/exchange.ts';
import { isNetworkFailure } from '../../poll/fetch-failure.ts';
import { type PollTarget, type Probe, planTarget } from '../../poll/poll-targets.ts';
import { aliasesOf } from '../../poll/redirect.ts';
import { RetryingConnection } from '../../poll/retrying-connection.ts';
import type { IsolationDetector } from './isolation-detector.ts';
import type { RemotePollResult } from './opinion-format.ts';

export interface RemoteProbesOptions {
  readonly userAgent: string;
  readonly secureContext?: ConnectionOptions['secureContext'];
  /** The detector of distributed mode, or null in legacy mode. */
  readonly isolation: IsolationDetector | null;
  /** Returns a cache of the snapshot, or undefined if there is none with this name. */
  readonly cacheNamed: (cache: CacheName) => MonitoredCache | undefined;
}

export interface RemoteProbesConfig {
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
interface ProbedCache {
  /** The config from which `target` was planned. */
  readonly config: RemoteProbesConfig;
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
export class RemoteProbes {
  /** The number of polls so far, for metrics. */
  total = 0;
  readonly #options: RemoteProbesOptions;
  readonly #probed = new Map<string, ProbedCache>();
  readonly #shapes = new ShapeMemory(0);
  readonly #answers = new AnswerQueue((result) => parseResult(result, this.#shapes));
  readonly #cleaning = setInterval(() => this.#forgetOld(), KEPT_MS).unref();
  #running = 0;
  #config: RemoteProbesConfig | null = null;

  constructor(options: RemoteProbesOptions) {
    this.#options = options;
  }

  apply(config: RemoteProbesConfig): void {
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
    const entry = this.#find(monitored, family, this.#config);
    if (typeof entry === 'string') return entry;
    if (!entry.isRunning && monotonicNow() - entry.polledMs > SHARED_MS) {
      if (this.#running >= MAX_CONCURRENT_POLLS) return 'this monitor already polls many caches for others';
      this.#poll(entry, Math.max(withinMs, MIN_TIMEOUT_MS));
    }
    return entry.result;
  }

  stop(): void {
    clearInterval(this.#cleaning);
    for (const key of this.#probed.keys()) this.#forget(key);
  }

  /** Returns the state for polling a cache, or the reason why it cannot be polled. */
  #find(monitored: MonitoredCache, family: Family, config: RemoteProbesConfig): ProbedCache | string {
    const { name } = monitored;
    const key = `${family} ${name}`;
    const known = this.#probed.get(key);
    if (known?.config === config) return known;
    this.#forget(key);
    const { monitoring, settings } = config;
    const target = planTarget(monitored.server, monitoring, settings.cachePollingProtocol);
    if (typeof target === 'string') return `cache "${name}" ${target}`;
    const probe = target.probes.find((one) => one.family === family);
    if (probe?.kind !== 'http') return `this monitor does not poll cache "${name}" over ${family}`;
    const entry: ProbedCache = {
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
    this.#probed.set(key, entry);
    return entry;
  }

  #connect(target: PollTarget, url: string, settings: RemoteProbesConfig['settings']): RetryingConnection {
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
      keepAlive: this.#probed.size < MAX_KEPT_CONNECTIONS,
      idleMs: KEPT_MS,
      aliases: () => aliasesOf(target),
      retriesRefusals: () => false,
    });
  }

  #poll(entry: ProbedCache, withinMs: number): void {
    const { target, probe, connection } = entry;
    const startMs = systemTimers.now();
    this.total++;
    this.#running++;
    entry.isRunning = true;
    entry.polledMs = monotonicNow();
    const { promise, resolve } = Promise.withResolvers<RemotePollResult | null>();
    entry.result = promise;
    entry.abandon = () => resolve(null);
    const done = (outcome: FetchOutcome): void => {
      const durationMs = systemTimers.now() - attemptStartMs(outcome, startMs);
      const end = { endMs: Date.now(), monotonicMs: monotonicNow(), durationMs, stalledMs: 0 };
      void this.#answers.add({ target, probe, ...end, outcome }, (parsed, result) =>
        oneStep(() => {
          // The cache was forgotten while its answer was queued.
          if (!entry.isRunning) return;
          this.#running--;
          entry.isRunning = false;
          if (parsed.kind === 'error') connection.reconnect();
          resolve(this.#judge(entry, toParsedPoll(result, 'health', parsed), result));
        }),
      );
    };
    connection.fetch(done, Math.min(target.timeoutMs, withinMs));
  }

  /** Evaluates the poll like one of this monitor's own. The bandwidth is known from the second poll on. */
  #judge({ monitored, polls }: ProbedCache, polled: ParsedPoll, result: PollResult): RemotePollResult | null {
    const evaluation = polls.record(monitored, polled);
    const { outcome } = result;
    if (outcome.kind === 'failure') {
      const { failure } = outcome;
      const isReached = !isNetworkFailure(failure);
      const isOwnFault = failure.class === 'out_of_files' || failure.isEvicted === true;
      if (isOwnFault || (!isReached && this.#options.isolation?.suspectsOutage === true)) return null;
      return { isReached, isHealthy: false, reason: failure.text };
    }
    const cause = checkPoll(monitored, evaluation);
    return { isReached: true, isHealthy: isGood(cause), reason: reasonText(cause) };
  }

  #forget(key: string): void {
    const entry = this.#probed.get(key);
    if (entry === undefined) return;
    this.#probed.delete(key);
    entry.connection.close();
    if (entry.isRunning) this.#running--;
    entry.isRunning = false;
    entry.abandon();
  }

  #forgetOld(): void {
    const nowMs = monotonicNow();
    for (const [key, { polledMs }] of this.#probed) if (nowMs - polledMs > KEPT_MS) this.#forget(key);
  }
}
