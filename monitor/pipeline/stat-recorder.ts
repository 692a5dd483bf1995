import type { CacheName } from '../../common/ids.ts';
import type { Work } from '../../common/work.ts';
import { isPolledLocally } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import { responseCounts } from '../health/error-window.ts';
import { isSameMachine, type MonitoredCache } from '../health/monitored-cache.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { Decider } from '../peers/decider.ts';
import type { ReadinessGate } from '../peers/readiness-gate.ts';
import type { Statistics } from '../stats/statistics.ts';
import { sumResponses } from '../stats/traffic-counters.ts';
import type { AnswerWarnings } from './answer-warnings.ts';
import type { CachePlan, PollShares } from './cache-plan.ts';

export interface StatRecorderOptions {
  readonly states: CacheStates;
  readonly statistics: Statistics;
  readonly warnings: AnswerWarnings;
  readonly decider: Decider;
  readonly gate: Pick<ReadinessGate, 'update'>;
}

/** Passes the results of stat polls to the statistics. */
export class StatRecorder {
  readonly #options: StatRecorderOptions;
  #caches: readonly MonitoredCache[] = [];

  constructor(options: StatRecorderOptions) {
    this.#options = options;
  }

  /** Configures the statistics. Returns warnings about delivery services that they cannot match. */
  apply(plan: CachePlan, { own, others }: PollShares): readonly string[] {
    if (!plan.settings.statPolling) {
      if (this.#caches.length > 0) this.#clear(plan);
      return [];
    }
    const { health, monitoring, crConfigServices } = plan;
    const { statistics } = this.#options;
    const { monitoredCaches } = health;
    const replaced = monitoredCaches === this.#caches ? [] : replacedCaches(this.#caches, monitoredCaches);
    this.#caches = monitoredCaches;
    const polled = new Set(own.map(({ cache }) => cache));
    const polledElsewhere = new Set(others.map(({ cache }) => cache));
    const input = { config: monitoring, monitoredCaches, polled, polledElsewhere, crConfigServices };
    const unmatched = statistics.configure(input, Date.now());
    // A rate between the counters of two different machines would be meaningless.
    for (const cache of replaced) {
      statistics.traffic.forgetOwn(cache);
      statistics.services.forgetOwn(cache, Date.now());
    }
    return unmatched;
  }

  /** Drops the results of stat polls that have ended, because nothing would renew them. */
  #clear({ monitoring: config, crConfigServices }: CachePlan): void {
    const { states, statistics } = this.#options;
    for (const { name } of this.#caches) states.forgetErrors(name);
    this.#caches = [];
    const none = new Set<CacheName>();
    const input = { config, monitoredCaches: [], polled: none, polledElsewhere: none, crConfigServices };
    statistics.configure(input, Date.now());
  }

  /** Records a stat poll that `CacheStates` has already evaluated. */
  *record(parsed: ParsedPoll, format: string): Work {
    const { states, statistics, warnings, decider } = this.#options;
    const { cache, outcome, endMs, monotonicMs: polledMs, durationMs } = parsed;
    const state = states.get(cache);
    if (state === undefined || !isPolledLocally(state)) return;
    const vitals = state.polls.stat.isAnswering ? state.polls.stat.vitals : null;
    // The path may be lost. The last values then count until another group has taken the cache over.
    if (outcome.kind === 'error' && vitals === null && decider.answersAny(cache)) {
      if (!state.polls.health.isAnswering) return statistics.handOver(cache, endMs);
      if (state.polls.stat.failures === 1) return;
    }
    const poll = { cache, format, outcome, vitals, endMs, polledMs, durationMs };
    const isEnough = yield* statistics.record(poll, (counters) => {
      // An astats payload may have only the counters of the delivery services.
      if (outcome.kind === 'sample' && responseCounts(outcome.sample.stats) === null)
        states.countResponses(cache, sumResponses(counters), polledMs);
    });
    if (outcome.kind === 'error') return;
    if (isEnough) states.markPolled(cache);
    decider.measured(cache);
    this.#options.gate.update();
    const omission = statistics.history.of(cache)?.truncationWarning ?? null;
    if (omission !== null) warnings.warn(cache, 'history', omission, polledMs);
  }
}

/** Returns the caches that kept their name but are now a different machine. */
function replacedCaches(
  before: readonly MonitoredCache[],
  after: readonly MonitoredCache[],
): readonly CacheName[] {
  const byName = new Map(before.map((cache) => [cache.name, cache]));
  const replaced: CacheName[] = [];
  for (const cache of after) {
    const previous = byName.get(cache.name);
    if (previous !== undefined && !isSameMachine(previous, cache)) replaced.push(cache.name);
  }
  return replaced;
}
