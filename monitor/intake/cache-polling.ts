import type { CacheName } from '../../common/ids.ts';
import { LogThrottle } from '../../common/log-throttle.ts';
import { monotonicNow } from '../../common/monotonic-clock.ts';
import type { MonitoringConfig } from '../../common/traffic-ops/monitoring.ts';
import type { Family } from '../../common/traffic-ops/service-addresses.ts';
import { filtered, finish, mapped, setOf, type Work } from '../../common/work.ts';
import type { MonitorSettings } from '../config/settings.ts';
import { collectGarbageSoon } from '../garbage-collection.ts';
import type { CacheState, ParsedPoll, PollerName } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { IsolationDetector } from '../health/isolation-detector.ts';
import { MissingStatistics } from '../health/missing-statistics.ts';
import { isSameMachine, type MonitoredCache } from '../health/monitored-cache.ts';
import { isBridged, isLeftToHealth } from '../health/poll-finding.ts';
import { RecentPolls } from '../health/recent-polls.ts';
import { hasLostFamily, isUpOverBoth, type Verdict } from '../health/verdict.ts';
import { ShapeMemory } from '../parse/shape-memory.ts';
import { TOO_LARGE } from '../parse/unreadable.ts';
import type { ConnectionOptions } from '../poll/cache-connection.ts';
import { CachePoller, type PollResult } from '../poll/cache-poller.ts';
import { isSilence, isUnreached } from '../poll/fetch-failure.ts';
import { PollCounters } from '../poll/poll-counters.ts';
import { statTarget } from '../poll/poll-targets.ts';
import type { PollingParameters } from '../poll/polling-parameters.ts';
import type { Statistics } from '../stats/statistics.ts';
import { AnswerQueue, isQuick } from './answer-queue.ts';
import { CostlyCaches } from './costly-caches.ts';
import { GuestPolls } from './guest-polls.ts';
import type { AppliedConfig } from './health-config.ts';
import { familiesOfHost, lackedFamily } from './host-families.ts';
import { failureOf, polledCache } from './polled-cache.ts';
import { isAsked, NO_PLAN, planPolling, replacedCaches } from './polling-plan.ts';
import type { SecondOpinions } from './second-opinions.ts';
import { WitnessAsking } from './witness-asking.ts';

export interface CachePollingOptions {
  readonly userAgent: string;
  /** Which certificates of caches to accept. */
  readonly secureContext?: ConnectionOptions['secureContext'];
  /** Different for each monitor, so that they do not poll at the same moments. */
  readonly seed: string;
  readonly states: CacheStates;
  readonly contact: IsolationDetector;
  /** null: legacy mode. */
  readonly opinions: SecondOpinions | null;
  readonly statistics: Statistics;
  /** A poll has changed whether a cache is available, or whether its path is lost. */
  readonly onNews: () => void;
  /** Errors of this monitor, for people. */
  readonly onError: (message: string) => void;
  /** What people should correct in Traffic Ops or on a cache, found by polling. */
  readonly onWarning?: (message: string) => void;
  /** A fault of this program in taking in a result. */
  readonly onFault: (error: unknown) => void;
}

/** What is polled, and how, under one snapshot. */
export interface CachePollingConfig {
  readonly config: AppliedConfig;
  readonly monitoring: MonitoringConfig;
  readonly parameters: PollingParameters;
  readonly settings: Pick<
    MonitorSettings,
    'cachePollingProtocol' | 'httpPollingFormat' | 'maxBodyBytes' | 'statPolling'
  >;
}

/** How many new caches get their first poll per 10 ms. Stat polls cost several times more. */
const WELCOMES: Readonly<Record<PollerName, number>> = { health: 5, stat: 1 };

/** Waking up costs as much as ten health polls, so these are sent in larger batches. */
const SLOT_MS: Readonly<Record<PollerName, number>> = { health: 30, stat: 10 };

/** Receiving a body up to `max_body_bytes` takes about this much CPU time, in ms. */
const CUT_OFF_COST_MS = 50;

const OUT_OF_FILES =
  'caches cannot be polled: this process, or its host, has too many files open; raise its limit of open files (ulimit -n, LimitNOFILE)';

/** poll → parse → health and statistics: runs both pollers, and passes on their results. */
export class CachePolling {
  /** For metrics. */
  readonly tallies: Readonly<Record<PollerName, PollCounters>> = {
    health: new PollCounters(),
    stat: new PollCounters(),
  };
  /** For the page: what each health poll found, and the verdict after it. */
  readonly recent = new RecentPolls();
  /** Polls that other groups ask for. */
  readonly guests: GuestPolls;
  readonly costly = new CostlyCaches((message) => this.#options.onWarning?.(message));
  readonly #options: CachePollingOptions;
  readonly #shapes = new ShapeMemory();
  readonly #notices = new LogThrottle();
  readonly #missing = new MissingStatistics((message) => this.#options.onWarning?.(message));
  readonly #health: CachePoller;
  readonly #stat: CachePoller;
  readonly #witnesses: WitnessAsking;
  #applied: CachePollingConfig | null = null;
  #plan = NO_PLAN;
  /** An IP family that this host lacks; null: none. */
  #lackedFamily: Family | null = null;
  #isStopped = false;

  constructor(options: CachePollingOptions) {
    this.#options = options;
    this.#health = this.#newPoller('health');
    this.#stat = this.#newPoller('stat');
    const { userAgent, secureContext, contact, states } = options;
    this.#witnesses = new WitnessAsking({
      userAgent,
      secureContext,
      contact,
      isPolling: () => this.#health.isPolling || this.#stat.isPolling,
      isAvailable: (cache) => states.get(cache)?.verdict?.isAvailable ?? false,
    });
    this.guests = new GuestPolls({
      userAgent,
      secureContext,
      contact,
      subjectOf: (cache) => states.get(cache)?.subject,
    });
  }

  /**
   * Prepares for another snapshot, before the states take it over. Call `poll` afterwards.
   *
   * @param elsewhere caches that others poll
   * @returns warnings for people
   */
  prepare(applied: CachePollingConfig, elsewhere: ReadonlySet<CacheName>, nowMs: number): readonly string[] {
    this.forgetRates(finish(replacedCaches(applied.config.health.subjects, this.#options.states)), nowMs);
    return finish(this.prepareInSteps(applied, elsewhere, nowMs));
  }

  /** A rate between the counters of two machines means nothing. */
  forgetRates(caches: readonly CacheName[], nowMs: number): void {
    for (const cache of caches) {
      this.#options.statistics.traffic.forgetOwn(cache);
      this.#options.statistics.services.forgetOwn(cache, nowMs);
    }
  }

  /** Plans the polls and configures the statistics. @returns warnings for people */
  *prepareInSteps(
    applied: CachePollingConfig,
    elsewhere: ReadonlySet<CacheName>,
    nowMs: number,
  ): Work<readonly string[]> {
    const { config, monitoring, settings } = applied;
    const { subjects } = config.health;
    if (applied !== this.#applied) collectGarbageSoon();
    this.#applied = applied;
    this.#lackedFamily = lackedFamily(familiesOfHost());
    const cachegroups = yield* setOf(subjects, ({ server }) => server.cachegroup);
    for (const tally of Object.values(this.tallies)) tally.retain(cachegroups);
    const { plan, polledElsewhere } = yield* planPolling(
      monitoring,
      settings.cachePollingProtocol,
      elsewhere,
    );
    this.#plan = plan;
    if (!settings.statPolling) return [];
    const polled = yield* setOf(plan.targets, ({ cache }) => cache);
    const input = { config: monitoring, subjects, polled, polledElsewhere, document: config.document };
    return yield* this.#options.statistics.configureInSteps(input, nowMs);
  }

  /** Polls what was prepared. @returns the number of caches */
  poll(): number {
    return finish(this.pollInSteps());
  }

  *pollInSteps(): Work<number> {
    if (this.#applied === null) return 0;
    const { parameters, settings } = this.#applied;
    const { targets, witnesses, shortestTimeoutMs } = this.#plan;
    const manner = { accept: settings.httpPollingFormat, maxBodyBytes: settings.maxBodyBytes };
    this.#isStopped = false;
    const asked = yield* filtered(targets, isAsked);
    this.#options.contact.follow(yield* setOf(asked, ({ cache }) => cache), shortestTimeoutMs);
    this.#witnesses.apply({ circles: [asked, witnesses], ...manner });
    this.guests.apply(this.#applied);
    yield;
    const health = {
      ...manner,
      intervalMs: parameters.healthIntervalMs,
      keepAlive: parameters.healthKeepAlive,
    };
    yield* this.#health.applyInSteps(targets, health);
    if (settings.statPolling) {
      const stat = { ...manner, intervalMs: parameters.statIntervalMs, keepAlive: parameters.statKeepAlive };
      yield* this.#stat.applyInSteps(yield* mapped(targets, statTarget), stat);
    }
    const polled = yield* setOf(targets, ({ cache }) => cache);
    for (const known of [this.#shapes, this.recent, this.costly]) {
      yield;
      known.keepOnly(polled);
    }
    return targets.length;
  }

  /** Changes which caches others poll, under the same snapshot. Call it after that of `CacheStates`. */
  *setPolledElsewhere(elsewhere: ReadonlySet<CacheName>, nowMs: number): Work {
    if (this.#applied === null) return;
    yield* this.prepareInSteps(this.#applied, elsewhere, nowMs);
    yield* this.pollInSteps();
  }

  stop(): void {
    this.#isStopped = true;
    this.#health.stop();
    this.#stat.stop();
    this.#witnesses.stop();
    this.guests.stop();
  }

  #newPoller(poller: PollerName): CachePoller {
    const { userAgent, secureContext, seed, contact } = this.#options;
    const queue = new AnswerQueue(poller, this.#shapes);
    return new CachePoller({
      userAgent,
      secureContext,
      // So health and stat polls of a cache, and polls of two monitors, come at different moments.
      seed: `${seed} ${poller}`,
      slotMs: SLOT_MS[poller],
      welcomes: WELCOMES[poller],
      onResult: (result) =>
        isQuick(result, poller) ? this.#takeNow(result, poller) : this.#takeLater(result, poller, queue),
      turns: this.tallies[poller],
      doubtsRefusals: () => contact.applies,
    });
  }

  #takeNow(result: PollResult, poller: PollerName): void {
    try {
      this.#take(polledCache(result, poller, this.#shapes), result);
      const isCutOff = result.outcome.kind === 'failure' && result.outcome.failure.class === 'too_large';
      this.#charge(result.target.cache, poller, isCutOff ? CUT_OFF_COST_MS : 0);
    } catch (error) {
      // One cache's answer must not end the polls of all the others.
      this.#options.onFault(error);
    }
  }

  #takeLater(result: PollResult, poller: PollerName, queue: AnswerQueue): Promise<void> {
    const { cache } = result.target;
    const { states, onFault } = this.#options;
    const subject = states.get(cache)?.subject;
    return queue
      .add(result, (polled, taken) => this.#takeParsed(polled, taken, subject))
      .then((cpuMs) => this.#charge(cache, poller, cpuMs))
      .catch(onFault);
  }

  /** @param subject the cache when its answer arrived */
  *#takeParsed(polled: ParsedPoll, result: PollResult, subject: MonitoredCache | undefined): Work {
    const now = this.#options.states.get(polled.cache)?.subject;
    if (this.#isStopped || (subject !== undefined && now !== undefined && !isSameMachine(subject, now)))
      return;
    this.#take(polled, result);
    if (polled.poller === 'stat' && polled.outcome.kind === 'sample')
      yield* this.#takeStatistics(polled, result.target.format);
  }

  #charge(cache: CacheName, poller: PollerName, cpuMs: number): void {
    if (this.costly.isFree(poller, cpuMs)) return;
    const pauseMs = this.costly.charge(cache, poller, cpuMs, monotonicNow());
    // The gate waits for the first polls of every cache.
    if (pauseMs > 0 && this.#options.states.get(cache)?.polled === true)
      (poller === 'health' ? this.#health : this.#stat).pause(cache, pauseMs);
  }

  #take(parsed: ParsedPoll, result: PollResult): void {
    const { states, contact, opinions, onError } = this.#options;
    const { cache, poller } = parsed;
    const { outcome, stalledMs } = result;
    const state = states.get(cache);
    const failure = failureOf(result, parsed);
    if (state !== undefined)
      this.tallies[poller].ended(state.subject.server.cachegroup, result.durationMs, failure);
    const isCrowdedOut = outcome.kind === 'failure' && outcome.failure.isCrowdedOut === true;
    const reason = parsed.outcome.kind === 'error' ? parsed.outcome.reason : '';
    if (failure === 'too_large' || reason.includes(TOO_LARGE))
      this.costly.warnOfSize(cache, poller, reason, isCrowdedOut, result.monotonicMs);
    let polled = parsed;
    // These failures are the monitor's own.
    if (failure === 'out_of_files' || isCrowdedOut) {
      if (failure === 'out_of_files' && this.#notices.shouldLog('files', '', monotonicNow()))
        onError(OUT_OF_FILES);
      if (state !== undefined && isBridged(state[poller], polled.endMs, this.#intervalMs(poller))) return;
      polled = { ...polled, isUnsent: true };
    }
    const isReached = outcome.kind === 'answer' || !isUnreached(outcome.failure);
    // A host without an address of this family reaches no cache over it. That is not a lost path.
    const isExpected = isReached || polled.family === this.#lackedFamily;
    const isUndecided =
      opinions !== null && !isExpected && state !== undefined && needsOpinion(state, polled);
    // Noop polls send no request.
    if (result.probe.kind === 'http') {
      const durationMs = result.durationMs + stalledMs;
      const isSilent = outcome.kind === 'failure' && isSilence(outcome.failure);
      const poll = { cache, endMs: result.monotonicMs, durationMs, stalledMs, isSilent, isUndecided };
      if (!contact.polled(poll)) return;
    }
    if (isReached && failure !== 'out_of_files' && poller === 'health')
      opinions?.reached(cache, polled.family);
    if (isUndecided) this.#askOthers(opinions, state, polled, result);
    else if (state !== undefined) this.#record(state, polled, result);
  }

  /** Other groups say whether they reach the cache. Then the failed poll counts. */
  #askOthers(opinions: SecondOpinions, state: CacheState, polled: ParsedPoll, result: PollResult): void {
    const { contact, onFault, states } = this.#options;
    const { cache, family, poller } = polled;
    const { verdict, upFrom, subject } = state;
    // The poll over the other family must not wait for this opinion, too.
    const isHastened =
      poller === 'health' &&
      result.target.probes.length > 1 &&
      upFrom[family] === null &&
      isUpOverBoth(verdict);
    if (isHastened) this.#health.hasten(cache);
    const { cachegroup } = subject.server;
    const isFresh = verdict?.[`${family}Available`] !== false;
    const { last } = state[poller];
    opinions.unreached({ cache, cachegroup, family, isFresh }, (second) => {
      // Others poll the cache now, or it is another machine.
      if (states.get(cache) !== state || !state.isDirect || !isSameMachine(subject, state.subject)) return;
      let told = second === null ? polled : { ...polled, second };
      if (state[poller].last !== last) told = { ...told, isOvertaken: true };
      try {
        this.#record(state, told, result, isHastened);
        contact.decided({ cache, stalledMs: result.stalledMs });
      } catch (error) {
        onFault(error);
      }
    });
  }

  /** @param isHastened whether the other family is polled already */
  #record(state: CacheState, polled: ParsedPoll, { target }: PollResult, isHastened = false): void {
    const { states, onNews } = this.#options;
    const before = state.verdict;
    if (states.record(polled)) onNews();
    if (polled.poller === 'health') this.#takeHealth(state, polled, isHastened ? null : before);
    // `#takeParsed` adds the statistics of an answer, in steps.
    else if (polled.outcome.kind === 'error') finish(this.#takeStatistics(polled, target.format));
  }

  #intervalMs(poller: PollerName): number {
    const parameters = this.#applied?.parameters;
    return (poller === 'health' ? parameters?.healthIntervalMs : parameters?.statIntervalMs) ?? 0;
  }

  /** @param before the verdict before this poll; null: it does not matter */
  #takeHealth(
    state: CacheState,
    { cache, outcome, endMs, durationMs }: ParsedPoll,
    before: Verdict | null,
  ): void {
    const { verdict, health } = state;
    // Until both families have failed, a dead cache stays up. So poll the other one soon (D152).
    if (outcome.kind === 'error' && hasLostFamily(before, verdict)) this.#health.hasten(cache);
    this.recent.record(cache, {
      timeMs: endMs,
      isAvailable: verdict?.isAvailable ?? false,
      isAnswered: outcome.kind === 'sample',
      loadAverage: health.vitals?.loadAverage ?? 0,
      kbpsOut: health.vitals?.kbpsOut ?? 0,
      durationMs,
    });
  }

  *#takeStatistics(polled: ParsedPoll, format: string): Work {
    const { states, statistics } = this.#options;
    const { cache, outcome, endMs, monotonicMs: polledMs, durationMs } = polled;
    const state = states.get(cache);
    if (state === undefined || !state.isDirect) return;
    if (outcome.kind === 'sample') this.#missing.take(state.subject, outcome.sample);
    const vitals = state.stat.isAnswering ? state.stat.vitals : null;
    const poll = { cache, format, outcome, vitals, endMs, polledMs, durationMs };
    const isEnough = yield* statistics.recordInSteps(poll);
    // `states.record` has dealt with failures already.
    if (outcome.kind === 'error') return;
    if (isEnough) states.markPolled(cache);
    const omission = statistics.history.of(cache)?.omission ?? null;
    if (omission !== null) this.costly.warn(cache, 'history', omission, polledMs);
  }
}

/** Whether the verdict depends on this failed poll, and on whether anybody reaches the cache. */
const needsOpinion = (state: CacheState, { poller, outcome }: ParsedPoll): boolean =>
  state.subject.status === 'REPORTED' && outcome.kind === 'error' && !isLeftToHealth(state, poller, outcome);
