import { hostname } from 'node:os';
import type { CacheName } from '../../common/ids.ts';
import { LogThrottle } from '../../common/log.ts';
import { hasMoved } from '../../common/snapshot/cache-identity.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { monotonicNow } from '../../common/time.ts';
import { finish, type Work } from '../../common/work.ts';
import type { CacheState } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import { isLastSentPollRecent } from '../health/local-polls.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { type ParsedPoll, type PollerName, wholeMs } from '../health/parsed-poll.ts';
import { ShapeMemory } from '../parse/shape-memory.ts';
import type { Decider } from '../peers/decider.ts';
import type { ReadinessGate } from '../peers/readiness-gate.ts';
import type { ConnectionOptions } from '../poll/cache-connection.ts';
import { CachePoller, type PollResult, SMALL_BYTES } from '../poll/cache-poller.ts';
import { HOST_PROBLEMS } from '../poll/fetch-failure.ts';
import { GzipGuard } from '../poll/gzip-guard.ts';
import { PollCounters, type PollFailure } from '../poll/poll-counters.ts';
import { statTarget } from '../poll/poll-targets.ts';
import type { FollowUp } from '../poll/wanted-polls.ts';
import { RecentPolls } from '../stats/recent-polls.ts';
import type { Statistics } from '../stats/statistics.ts';
import { AnswerQueue } from './answer-queue.ts';
import { AnswerWarnings } from './answer-warnings.ts';
import type { CachePlan, PollShares } from './cache-plan.ts';
import { Crashes } from './crashes.ts';
import { FirstFailures } from './first-failures.ts';
import { followUpOf } from './follow-ups.ts';
import { parsePoll, parseResult, responseOf, toParsedPoll } from './parse-poll.ts';
import { StatRecorder } from './stat-recorder.ts';
import { REPEAT_MS, StepChecks } from './step-checks.ts';
import { ThresholdWarnings } from './threshold-warnings.ts';

export interface PollProcessorOptions {
  readonly userAgent: string;
  readonly secureContext?: ConnectionOptions['secureContext'];
  readonly delay?: ConnectionOptions['delay'];
  /** A different value on each monitor, so that they do not all poll at the same moments. */
  readonly seed: string;
  readonly states: CacheStates;
  readonly statistics: Statistics;
  readonly decider: Decider;
  readonly gate: Pick<ReadinessGate, 'update'>;
  readonly onError: (message: string) => void;
  /** Called with problems in Traffic Ops or on a cache that an administrator should correct. */
  readonly onWarning: (message: string) => void;
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
}

/** The number of new caches that get their first poll per 10 ms. Stat polls cost several times more. */
const FIRST_POLLS: Readonly<Record<PollerName, number>> = { health: 5, stat: 1 };

/** Waking up costs as much as ten health polls, so these are sent in larger batches, even by a small monitor. */
const SLOT_MS: Readonly<Record<PollerName, number>> = { health: 100, stat: 10 };

/** Runs the health poller and the stat poller, parses their results and records them in the cache states. */
export class PollProcessor {
  readonly counters: Readonly<Record<PollerName, PollCounters>> = {
    health: new PollCounters(),
    stat: new PollCounters(),
  };
  /** The latest health polls of each cache, for the web UI. */
  readonly recent = new RecentPolls();
  readonly #warnings: AnswerWarnings;
  readonly gzip = new GzipGuard();
  readonly #options: PollProcessorOptions;
  /** The two polls of a cache may get different payloads, which must not evict each other's shape. */
  readonly #shapes = { health: new ShapeMemory(), stat: new ShapeMemory() };
  readonly #throttle = new LogThrottle();
  readonly #stats: StatRecorder;
  readonly #thresholds: ThresholdWarnings;
  readonly #firstFailures: FirstFailures;
  readonly #crashes: Crashes;
  readonly #stepChecks = new StepChecks();
  readonly #pollers: Readonly<Record<PollerName, CachePoller>>;
  #intervalsMs: Readonly<Record<PollerName, number>> = { health: 0, stat: 0 };
  #size = 0;
  #hasStatPolls = false;
  #isStopped = false;

  constructor(options: PollProcessorOptions) {
    this.#options = options;
    this.#warnings = new AnswerWarnings(options.onWarning);
    this.#stats = new StatRecorder({ ...options, warnings: this.#warnings });
    this.#thresholds = new ThresholdWarnings(options.onWarning);
    this.#firstFailures = new FirstFailures(options.onWarning);
    this.#crashes = new Crashes(options.decider.isShared);
    this.#pollers = { health: this.#newPoller('health'), stat: this.#newPoller('stat') };
  }

  /** The number of caches that this monitor polls. */
  get size(): number {
    return this.#size;
  }

  /** Polls this monitor's share of the caches from now on. Returns the warnings of the statistics. */
  apply(plan: CachePlan, shares: PollShares): readonly string[] {
    const { parameters, settings } = plan;
    const { health, stat } = this.#pollers;
    const { own } = shares;
    const limits = { accept: settings.httpPollingFormat, maxBodyBytes: settings.maxBodyBytes };
    const { healthIntervalMs, healthKeepAlive, statIntervalMs, statKeepAlive } = parameters;
    this.#intervalsMs = { health: healthIntervalMs, stat: statIntervalMs };
    this.#crashes.intervalMs = healthIntervalMs;
    this.#size = own.length;
    this.#isStopped = false;
    const cachegroups = new Set(plan.health.monitoredCaches.map(({ server }) => server.cachegroup));
    for (const counters of Object.values(this.counters)) counters.retain(cachegroups);
    const warnings = this.#stats.apply(plan, shares);
    const healthOptions = { ...limits, intervalMs: healthIntervalMs, keepAlive: healthKeepAlive };
    health.apply(own, healthOptions);
    const statOptions = { ...limits, intervalMs: statIntervalMs, keepAlive: statKeepAlive };
    this.#hasStatPolls = settings.statPolling;
    if (settings.statPolling) stat.apply(own.map(statTarget), statOptions);
    else {
      stat.stop();
      this.#shapes.stat.keepOnly(new Set());
    }
    const polled = new Set(own.map(({ cache }) => cache));
    for (const perCache of [...Object.values(this.#shapes), this.recent, this.#warnings])
      perCache.keepOnly(polled);
    this.gzip.keepOnly(plan.monitoring.caches);
    return warnings;
  }

  /** Sends a health poll before its regular time. */
  pollSoon(cache: CacheName, family?: Family): void {
    this.#pollers.health.pollSoon(cache, family);
  }

  /** Makes the next health poll of a cache use new connections. */
  reconnect(cache: CacheName): void {
    this.#pollers.health.reconnect(cache);
    this.#pollers.health.reconnectService(cache);
  }

  stop(): void {
    this.#isStopped = true;
    this.#firstFailures.stop();
    this.#pollers.health.stop();
    this.#pollers.stat.stop();
  }

  #newPoller(poller: PollerName): CachePoller {
    const { userAgent, secureContext, delay, seed, decider, states } = this.#options;
    const queue = new AnswerQueue((result) => parseResult(result, poller, this.#shapes[poller]));
    return new CachePoller({
      userAgent,
      secureContext,
      delay,
      gzip: this.gzip,
      // The health poll and the stat poll of a cache run at different moments.
      seed: `${seed} ${poller}`,
      slotMs: SLOT_MS[poller],
      maxEarlyPolls: FIRST_POLLS[poller],
      onResult: (result) =>
        isCheap(result, poller) ? this.#parseNow(result, poller) : this.#parseLater(result, poller, queue),
      ticks: this.counters[poller],
      pathTo: (cache) => decider.pathTo(cache),
      onClose:
        poller === 'health' ? (cache) => this.#crashes.closed(states.get(cache), monotonicNow()) : undefined,
      retriesErrors: (cache, family) =>
        decider.isShared && states.get(cache)?.toleratesFailure(family) !== true,
      onRetry: poller === 'health' ? (cache, family) => decider.retried(cache, family) : undefined,
    });
  }

  #parseNow(result: PollResult, poller: PollerName): void {
    try {
      this.#handle(parsePoll(result, poller, this.#shapes[poller]), result);
    } catch (error) {
      // One cache's answer must not stop the polls of all the others.
      this.#options.onFault(error);
    }
  }

  #parseLater(result: PollResult, poller: PollerName, queue: AnswerQueue): Promise<void> {
    const { cache } = result.target;
    const { states, onFault } = this.#options;
    const onArrival = states.get(cache)?.monitored;
    return queue
      .add(result, (outcome, queued) =>
        this.#handleQueued(toParsedPoll(queued, poller, outcome), queued, onArrival),
      )
      .catch(onFault);
  }

  /** Drops the answer if a snapshot moved the cache, or ended stat polls, while the answer was queued. */
  *#handleQueued(poll: ParsedPoll, result: PollResult, onArrival: MonitoredCache | undefined): Work {
    const current = this.#options.states.get(poll.cache)?.monitored;
    const isReplaced =
      onArrival !== undefined && current !== undefined && hasMoved(onArrival.server, current.server);
    if (this.#isStopped || isReplaced || (poll.poller === 'stat' && !this.#hasStatPolls)) return;
    this.#handle(poll, result);
    if (poll.poller === 'stat' && poll.outcome.kind === 'sample')
      yield* this.#stats.record(poll, result.target.format);
  }

  #handle(parsed: ParsedPoll, result: PollResult): void {
    const { states, onError } = this.#options;
    const { cache, poller } = parsed;
    const { outcome } = result;
    const state = states.get(cache);
    const failure = failureOf(result, parsed);
    if (state !== undefined)
      this.counters[poller].ended(
        state.monitored.server.cachegroup,
        wholeMs(parsed.durationMs, parsed.serviceMs),
        failure,
      );
    // The connection may lead to something that is not the cache, such as a proxy's maintenance page.
    if (failure === 'parse') this.#pollers[poller].reconnect(cache);
    // An old connection of the other poller or IP family would bring back a cache that accepts no new ones.
    if (outcome.kind === 'failure' && outcome.failure.url !== undefined)
      for (const each of Object.values(this.#pollers)) each.reconnectService(cache);
    this.gzip.record(result, failure === null);
    const isEvicted = outcome.kind === 'failure' && outcome.failure.isEvicted === true;
    const reason = parsed.outcome.kind === 'error' ? parsed.outcome.reason : '';
    if (failure === 'too_large' || parsed.isTooLarge)
      this.#warnings.warnOfSize(cache, poller, reason, isEvicted, result.monotonicMs);
    let poll = parsed;
    const problem = outcome.kind === 'failure' ? HOST_PROBLEMS[outcome.failure.class] : undefined;
    if (problem !== undefined && this.#throttle.admit(problem, '', monotonicNow()))
      onError(
        `host ${hostname()} cannot send polls to caches such as ${cache}, which keep their last states: ${problem}`,
      );
    // These failures are the monitor's fault, so the last results stay for a while. The `Decider` sees to health polls.
    if (isEvicted || (problem !== undefined && poller === 'stat')) {
      if (
        state !== undefined &&
        isLastSentPollRecent(state.polls[poller], poll.endMs, this.#intervalsMs[poller])
      )
        return;
      poll = { ...poll, isUnsent: true };
    }
    if (state === undefined) return;
    if (poller === 'stat') this.#recordStatPoll(state, poll, result);
    else {
      const next = this.#recordHealthPoll(state, poll, result);
      const afterCrash = this.#crashes.followUp(state, result);
      this.#pollers.health.follow(cache, next ?? afterCrash);
    }
  }

  /** Updates the verdict on a cache. Returns the early poll that this needs. */
  #recordHealthPoll(state: CacheState, parsed: ParsedPoll, result: PollResult): FollowUp | null {
    if (!this.#crashes.polled(state, result)) return null;
    const poll = this.#stepChecks.review(state, parsed, this.#intervalsMs.health);
    if (poll === null) return { afterMs: REPEAT_MS, family: parsed.family };
    const { cache, outcome, endMs, durationMs } = poll;
    const { decider } = this.#options;
    const before = state.own;
    this.#record(poll, result);
    const { health } = state.polls;
    // Once a failure counts, a skipped poll would only delay the cache's return.
    if (outcome.kind === 'error' && state.undecided === null) this.#pollers.health.keepRegularPoll(cache);
    this.recent.record(cache, {
      timeMs: endMs,
      isAvailable: decider.views.get(cache)?.verdict?.isAvailable ?? false,
      isAnswered: outcome.kind === 'sample',
      loadAverage: state.monitored.hasNoPayload ? null : (health.vitals?.loadAverage ?? 0),
      kbpsOut: health.vitals?.kbpsOut ?? 0,
      durationMs: wholeMs(durationMs, poll.serviceMs),
    });
    return followUpOf(state, poll, before, this.#intervalsMs.health, decider.isShared);
  }

  #recordStatPoll(state: CacheState, poll: ParsedPoll, result: PollResult): void {
    this.#record(poll, result);
    if (state.polls.needsHealthPoll) this.pollSoon(poll.cache);
    // The statistics of a good answer take long, so `#handleQueued` records them in steps.
    if (poll.outcome.kind === 'error') finish(this.#stats.record(poll, result.target.format));
  }

  #record(poll: ParsedPoll, result: PollResult): void {
    const { states, decider, gate } = this.#options;
    states.record(poll);
    decider.polled(poll, responseOf(result));
    gate.update();
    this.#thresholds.review(states.polledLocally, result.monotonicMs, this.#intervalsMs.health);
    const view = decider.views.get(poll.cache);
    if (view !== undefined) this.#firstFailures.review(view);
  }
}

/** Returns true if parsing the result is too quick to need a queue. */
const isCheap = ({ outcome }: PollResult, poller: PollerName): boolean =>
  outcome.kind === 'failure' || (poller === 'health' && outcome.body.length <= SMALL_BYTES);

/** Returns the failure class for metrics, or null if the poll succeeded. */
function failureOf({ outcome }: PollResult, poll: ParsedPoll): PollFailure | null {
  if (outcome.kind === 'failure') return outcome.failure.class;
  return poll.outcome.kind === 'error' ? 'parse' : null;
}
