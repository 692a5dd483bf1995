import type { CacheName } from '../../../common/ids.ts';
import type { Family, PollingProtocol } from '../../../common/snapshot/polling-protocols.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import { isProtected, levelOf } from '../../health/damping.ts';
import { isUpOver } from '../../health/family-events.ts';
import { findingsOf } from '../../health/findings.ts';
import { levelOver } from '../../health/overload.ts';
import { Streak } from '../../health/streak.ts';
import type { PollEvaluation } from '../../health/verdict.ts';
import { checkPoll, DOWN } from '../../health/verdict.ts';
import type { PollReview } from '../../pipeline/poll-review.ts';
import type { Observation } from './observation.ts';
import { isAnswer, isSlow } from './observation.ts';
import type { Address } from './observed-cache.ts';
import type { OwnPolls } from './own-polls.ts';
import { checkResult } from './poll-results.ts';
import type { ExtraPollResult, Probes, SendPoll } from './probes.ts';

export interface CheckerOptions {
  readonly own: OwnPolls;
  readonly probes: Probes;
  readonly now: () => number;
  readonly wallNow: () => number;
  readonly sendPoll: SendPoll;
  readonly pollSoon: (cache: CacheName, family: Family) => void;
  readonly pathTo: PollReview['pathTo'];
  readonly config: () => {
    readonly pollingProtocol: PollingProtocol;
    readonly unpollable: ReadonlyMap<CacheName, string>;
  } | null;
  /** Returns false once a new config has dropped the address. */
  readonly isCurrent: (address: Address) => boolean;
  readonly onResponse: (address: Address, poll: ExtraPollResult, isUsable: boolean) => void;
}

/** A handshake, the request, and the rest of a body that loses no packets. */
const ROUND_TRIPS = 3;

/** Polls a cache for the monitors that cannot reach it, and records the result. */
export class Checker {
  readonly #options: CheckerOptions;
  /** The checks in a row of each protected address. */
  readonly #streaks = new WeakMap<Address, Streak>();
  /** The `queryTime` of the last answered check of each address. */
  readonly #queryTimesMs = new WeakMap<Address, number>();

  constructor(options: CheckerOptions) {
    this.#options = options;
  }

  /** Calls `done` when the check has ended. */
  start(address: Address, done: () => void): void {
    const { own, probes, sendPoll, pollSoon, now, wallNow, config, onResponse } = this.#options;
    const { cache, family } = address;
    if (isPolledLocally(cache.state)) {
      pollSoon(cache.name, family);
      done();
      return;
    }
    // Another monitor's request may arrive before the news of its failure.
    if (now() < address.deadlineMs || !address.needsChecks) probes.pollElsewhere(cache);
    const isCurrent = (): boolean => this.#options.isCurrent(address) && !isPolledLocally(cache.state);
    const onRetry = (): void => {
      if (isCurrent()) own.retried(address);
    };
    const record = (poll: ExtraPollResult | null): void => {
      done();
      const protocol = config()?.pollingProtocol;
      if (poll === null || protocol === undefined || !isCurrent()) return;
      const evaluation = this.#evaluate(address, poll);
      const result = checkResult(address, evaluation, protocol, wallNow());
      onResponse(address, poll, result.result !== 'failed' && poll.response === 'some');
      if (this.#decides(address, evaluation))
        own.record(address, { ...poll, ...result, isScheduled: false, lastPollMs: wallNow() });
    };
    const problem = config()?.unpollable.get(cache.name);
    const isKnownDead = address.decision.row === 'down' && address.own?.isConfirmed === true;
    if (problem === undefined)
      sendPoll({ cache: cache.name, family, isProbe: false, isKnownDead, onRetry }, record);
    else
      record({
        evaluation: { kind: 'error', reason: problem },
        response: 'unsent',
        durationMs: 0,
        endMs: now(),
      });
  }

  /** Applies the limits on time as a scheduled poll from far away does. */
  #evaluate(address: Address, { evaluation, durationMs }: ExtraPollResult): PollEvaluation {
    if (evaluation.kind === 'error') return evaluation;
    const { cache, family, observations } = address;
    // The time of a long path must not excuse a body that was too slow for the cache's poller too.
    const limitMs = cache.timeoutMs + ROUND_TRIPS * (this.#options.pathTo(cache.name)?.roundTripMs ?? 0);
    const isTooSlow = ({ isScheduled, verdict }: Observation): boolean =>
      isScheduled && findingsOf(verdict.cause).isTooSlow === true;
    if (durationMs > limitMs && observations.some(isTooSlow))
      return { kind: 'error', reason: `no complete answer within ${Math.round(limitMs)} ms` };
    // One slow answer may only have lost a packet, unless it confirms that of another monitor.
    const queryTimeMs = Math.min(evaluation.queryTimeMs, this.#queryTimesMs.get(address) ?? 0);
    this.#queryTimesMs.set(address, evaluation.queryTimeMs);
    if (!isAnswering(address) && observations.some(isSlow)) return evaluation;
    return isUpOver(cache.state.decided ?? DOWN, family) ? { ...evaluation, queryTimeMs } : evaluation;
  }

  /**
   * Applies `health.fall` and `health.rise`. A failure waits only while this monitor's checks keep the cache up,
   * because the owner has already waited for its own.
   */
  #decides(address: Address, evaluation: PollEvaluation): boolean {
    const { monitored, decided: verdict } = address.cache.state;
    if (!isProtected(monitored) || verdict === null) return true;
    const cause = checkPoll(monitored, evaluation);
    const [from, to] = [levelOver(verdict, address.family, monitored), levelOf(cause)];
    const streak = this.#streaks.get(address) ?? new Streak();
    this.#streaks.set(address, streak);
    streak.add(to);
    if (cause.kind === 'not-available' || (to < from && !isAnswering(address))) return true;
    return streak.isEnough(from, to, monitored.protection);
  }
}

/** Returns true if this monitor's last check was answered and has not expired. */
const isAnswering = ({ own, observations }: Address): boolean =>
  own !== null && isAnswer(own) && observations.includes(own);
