import type { CacheName } from '../../common/ids.ts';
import { hasMoved } from '../../common/snapshot/cache-identity.ts';
import { usesNetwork } from '../../common/snapshot/cache-probes.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { monotonicNow } from '../../common/time.ts';
import type { RemotePollResult } from '../api/monitor-routes.ts';
import { LocalPolls, type PollResults } from '../health/local-polls.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { isStuck } from '../health/response.ts';
import type { PollEvaluation } from '../health/verdict.ts';
import type { ParseOutcome } from '../parse/sample.ts';
import type { Decider } from '../peers/decider.ts';
import { responseOf, toParsedPoll } from '../pipeline/parse-poll.ts';
import {
  type PollSettings,
  type SinglePollConnection,
  SinglePolls,
  type SinglePollsOptions,
} from '../pipeline/single-polls.ts';
import { REPEAT_MS, StepChecks } from '../pipeline/step-checks.ts';
import type { PollResult } from '../poll/cache-poller.ts';
import type { FetchOutcome } from '../poll/fetch-outcome.ts';
import { type PollTarget, type Probe, planTarget } from '../poll/poll-targets.ts';
import { answerFor } from './compat/opinion-answer.ts';
import { FAMILIES } from './verdicts/families.ts';
import type { ExtraPollResult } from './verdicts/messages.ts';

/** A poll outside the schedule. */
export interface ExtraPoll {
  readonly cache: CacheName;
  readonly family: Family;
  /** A probe uses a new connection, because a firewall may let old ones through. */
  readonly isProbe: boolean;
  /** True if the cache is down and fails this monitor's second opinions, so that one request will do. */
  readonly isKnownDead?: boolean;
  readonly onRetry?: () => void;
}

export interface ExtraPollsOptions extends SinglePollsOptions {
  readonly states: { get(cache: CacheName): { readonly monitored: MonitoredCache } | undefined };
  /** As in `Mode`. */
  readonly mode?: { readonly cutOffReason: string | null; readonly decider?: Pick<Decider, 'pathTo'> };
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
}

export interface ExtraPollsConfig {
  readonly monitoring: MonitoringConfig;
  readonly settings: PollSettings;
}

/** More concurrent polls would delay the polls of this monitor's own caches. */
const MAX_CONCURRENT_POLLS = 500;

/** Caches beyond this number get no kept connection, to save memory and open files. */
const MAX_KEPT_CONNECTIONS = 1000;

/** Requests for a second opinion within this time after the start of a poll share its result. */
const SHARED_MS = 100;

/** The minimum timeout of a poll for a second opinion, because later requests may share it. */
const MIN_TIMEOUT_MS = 500;

/** A cache is forgotten after this time without a poll. Until then its bandwidth can be computed. */
const KEPT_MS = 60_000;

/** Second opinions stay current for this long after the next one should have ended. */
const CURRENT_MS = 5000;

type Purpose = 'deputy' | 'probe' | 'request';

const keyOf = (purpose: Purpose, family: Family, cache: CacheName): string => `${purpose} ${family} ${cache}`;

interface Finished {
  readonly evaluation: PollEvaluation;
  readonly result: PollResult;
  readonly endMs: number;
}

/** A cache that is polled over one IP family, for one purpose. */
interface PolledCache {
  /** The config from which `target` was planned. */
  readonly config: ExtraPollsConfig;
  readonly target: PollTarget;
  readonly probe: Probe;
  readonly monitored: MonitoredCache;
  readonly polls: LocalPolls;
  readonly connection: SinglePollConnection;
  /** The start of the last poll. */
  polledMs: number;
  isRunning: boolean;
  /** The last poll, or null if it says nothing about the cache. */
  finished: Promise<Finished | null>;
  /** True if the running poll is retried when it has no response. */
  retries: boolean;
  onRetry: (() => void) | undefined;
  /** Ends a running poll. */
  abandon: () => void;
}

/** Polls caches outside the schedule: probes, and second opinions as a deputy or on request. */
export class ExtraPolls {
  /** The number of second opinions so far, for metrics. */
  total = 0;
  readonly #options: ExtraPollsOptions;
  readonly #polled = new Map<string, PolledCache>();
  /** The caches that may have a second opinion in `#polled`. */
  #withOpinions = new Set<CacheName>();
  readonly #singlePolls: SinglePolls;
  readonly #stepChecks = new StepChecks();
  readonly #cleaning = setInterval(() => this.#forgetOld(), KEPT_MS).unref();
  #running = 0;
  #config: ExtraPollsConfig | null = null;

  constructor(options: ExtraPollsOptions) {
    this.#options = options;
    this.#singlePolls = new SinglePolls(options);
  }

  apply(config: ExtraPollsConfig): void {
    this.#config = config;
  }

  /** Sends a second opinion or a probe, with the timeout of the cache's profile. */
  send(
    { cache, family, isProbe, isKnownDead = false, onRetry }: ExtraPoll,
    done: (result: ExtraPollResult | null) => void,
  ): void {
    const entry = this.#find(isProbe ? 'probe' : 'deputy', cache, family);
    if (typeof entry !== 'string' && !entry.isRunning) {
      if (!isProbe) this.total++;
      if (!isProbe) this.#withOpinions.add(cache);
      entry.onRetry = onRetry;
      entry.retries = !isProbe && !isKnownDead;
      this.#poll(entry, entry.target.timeoutMs);
    }
    const finished = typeof entry === 'string' ? Promise.resolve(null) : entry.finished;
    const end = (poll: Finished | null): void => {
      // The next probe goes to another cache.
      const key = keyOf('probe', family, cache);
      if (isProbe && this.#polled.get(key)?.isRunning === false) this.#forget(key);
      done(poll && extraPollResult(poll));
    };
    finished.then(end).catch(this.#options.onFault);
  }

  /**
   * Polls a cache once for a second opinion, with a timeout of `withinMs`.
   *
   * @returns the result, which is null if the poll was inconclusive, or the reason why the cache cannot be
   * polled
   */
  poll(cache: CacheName, family: Family, withinMs: number): Promise<RemotePollResult | null> | string {
    const entry = this.#options.mode?.cutOffReason ?? this.#find('request', cache, family);
    if (typeof entry === 'string') return entry;
    if (!usesNetwork(entry.probe)) return `this monitor does not poll cache "${cache}" over ${family}`;
    if (!entry.isRunning && monotonicNow() - entry.polledMs > SHARED_MS) {
      if (this.#running >= MAX_CONCURRENT_POLLS) return 'this monitor already polls many caches for others';
      this.total++;
      this.#poll(entry, Math.min(entry.target.timeoutMs, Math.max(withinMs, MIN_TIMEOUT_MS)));
    }
    return entry.finished.then((poll) =>
      poll === null || isStuck(responseOf(poll.result))
        ? null
        : answerFor(entry.monitored, poll.evaluation, poll.result.outcome),
    );
  }

  /** The caches for which `opinionsOf` may have a result. */
  get withOpinions(): Iterable<CacheName> {
    return this.#withOpinions;
  }

  /** Returns what the second opinions of a cache measure, or null unless they are current, answered, and enough for a rate. */
  opinionsOf(cache: CacheName): PollResults | null {
    if (!this.#withOpinions.has(cache)) return null;
    for (const family of FAMILIES) {
      const entry = this.#polled.get(keyOf('deputy', family, cache));
      if (entry === undefined) continue;
      const { isAnswering, goodPolls, spanMs } = entry.polls.health;
      const isCurrent = monotonicNow() - entry.polledMs < spanMs + entry.target.timeoutMs + CURRENT_MS;
      if (isCurrent && isAnswering && goodPolls > 1) return entry.polls;
    }
    return null;
  }

  stop(): void {
    clearInterval(this.#cleaning);
    this.#config = null;
    for (const key of this.#polled.keys()) this.#forget(key);
  }

  /** Returns the state for polling a cache, or the reason why it cannot be polled. */
  #find(purpose: Purpose, name: CacheName, family: Family): PolledCache | string {
    const config = this.#config;
    const monitored = this.#options.states.get(name)?.monitored;
    if (config === null || monitored === undefined) return `no cache is called "${name}"`;
    const key = keyOf(purpose, family, name);
    const known = this.#polled.get(key);
    // A snapshot must not cancel the second opinions that verdicts are waiting for.
    if (known?.config === config || (known?.isRunning && !hasMoved(known.monitored.server, monitored.server)))
      return known;
    this.#forget(key);
    const { monitoring, settings } = config;
    const target = planTarget(monitored.server, monitoring, settings.cachePollingProtocol);
    if (typeof target === 'string') return `cache "${name}" ${target}`;
    const probe = target.probes.find((one) => one.family === family);
    if (probe === undefined) return `this monitor does not poll cache "${name}" over ${family}`;
    const connection = this.#singlePolls.connect(target, probe, settings, {
      // A request names its own timeout.
      path: purpose !== 'request' && monitored.isFar ? this.#options.mode?.decider?.pathTo(name) : undefined,
      keepAlive: purpose !== 'probe' && this.#polled.size < MAX_KEPT_CONNECTIONS,
      idleMs: KEPT_MS,
      retriesErrors: () => entry.retries,
      alwaysRetries: () => entry.retries,
      onRetry: () => entry.onRetry?.(),
    });
    const entry: PolledCache = {
      config,
      target,
      probe,
      monitored,
      connection,
      polls: new LocalPolls(),
      polledMs: Number.NEGATIVE_INFINITY,
      isRunning: false,
      finished: Promise.resolve(null),
      retries: false,
      onRetry: undefined,
      abandon: () => {},
    };
    this.#polled.set(key, entry);
    return entry;
  }

  /** Evaluates the poll like a scheduled one. The bandwidth is known from the second poll on. */
  #poll(entry: PolledCache, withinMs: number): void {
    const { connection, monitored, polls } = entry;
    this.#running++;
    entry.isRunning = true;
    const intervalMs = monotonicNow() - entry.polledMs;
    entry.polledMs = monotonicNow();
    const { promise, resolve } = Promise.withResolvers<Finished | null>();
    entry.finished = promise;
    entry.abandon = () => resolve(null);
    const send = (): void => connection.poll(end, withinMs);
    const end = (parsed: ParseOutcome, result: PollResult): void => {
      // The cache was forgotten while its answer was queued.
      if (!entry.isRunning) return;
      if (parsed.kind === 'error') connection.reconnect();
      this.#options.gzip?.record(result, parsed.kind === 'sample');
      const poll = this.#stepChecks.review(entry, toParsedPoll(result, 'health', parsed), intervalMs);
      if (poll === null) return void setTimeout(send, REPEAT_MS).unref();
      this.#running--;
      entry.isRunning = false;
      const evaluation = polls.record(monitored, poll);
      resolve(isEvicted(result.outcome) ? null : { evaluation, result, endMs: poll.monotonicMs });
    };
    send();
  }

  #forget(key: string): void {
    const entry = this.#polled.get(key);
    if (entry === undefined) return;
    this.#polled.delete(key);
    entry.connection.close();
    if (entry.isRunning) this.#running--;
    entry.isRunning = false;
    entry.abandon();
  }

  #forgetOld(): void {
    const nowMs = monotonicNow();
    // A timeout may be longer than `KEPT_MS`.
    for (const [key, { polledMs, isRunning }] of this.#polled)
      if (!isRunning && nowMs - polledMs > KEPT_MS) this.#forget(key);
    this.#withOpinions = new Set([...this.#polled.values()].map(({ monitored }) => monitored.name));
  }
}

const isEvicted = (outcome: FetchOutcome): boolean =>
  outcome.kind === 'failure' && outcome.failure.isEvicted === true;

const extraPollResult = ({ evaluation, result, endMs }: Finished): ExtraPollResult => ({
  endMs,
  evaluation,
  response: responseOf(result),
  durationMs: result.durationMs,
  handshakeMs: result.outcome.handshakeMs,
});
