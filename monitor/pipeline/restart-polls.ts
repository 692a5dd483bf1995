import type { CacheName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { CacheState } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { PollResult } from '../poll/cache-poller.ts';
import { isRefusal } from '../poll/fetch-failure.ts';

/** A crashed cache gets this many more polls, spread over one interval. */
const POLLS = 4;

/** A crash within this many intervals of the last one gets none, so that the verdict does not flap faster. */
const CALM_INTERVALS = 3;

/** Polls a crashed cache more often for a while, so that a quick restart is a short outage. */
export class RestartPolls {
  readonly #states: Pick<CacheStates, 'get'>;
  readonly #pollSoon: (cache: CacheName, family: Family | undefined) => void;
  readonly #crashedMs = new WeakMap<CacheState, number>();

  /** @param pollSoon sends a health poll; without a family, over the next one */
  constructor(
    states: Pick<CacheStates, 'get'>,
    pollSoon: (cache: CacheName, family: Family | undefined) => void,
  ) {
    this.#states = states;
    this.#pollSoon = pollSoon;
  }

  /** Takes each health poll before it is recorded. A refusal after an answer is a crash. */
  review(
    state: CacheState,
    { probe, outcome, followsClose, monotonicMs }: PollResult,
    intervalMs: number,
  ): void {
    const { failing, health } = state.polls;
    if (outcome.kind === 'answer' || !isRefusal(outcome.failure)) return;
    if (failing[probe.family] !== null || health.goodPolls === 0) return;
    const calmMs = monotonicMs - (this.#crashedMs.get(state) ?? Number.NEGATIVE_INFINITY);
    this.#crashedMs.set(state, monotonicMs);
    // A close leads to a poll only after a calm time.
    if (followsClose || calmMs > CALM_INTERVALS * intervalMs)
      this.#pollLater(state.monitored.name, POLLS, intervalMs / POLLS);
  }

  /** It waits while `health.fall` or `health.rise` sends polls, which must keep their distance. */
  #pollLater(cache: CacheName, polls: number, delayMs: number): void {
    const pollAgain = (): void => {
      const state = this.#states.get(cache);
      const { ipv4 = null, ipv6 = null } = state?.polls.failing ?? {};
      if (ipv4 === null && ipv6 === null) return;
      const isDecided = state?.undecidedFamily === null;
      if (isDecided) this.#pollSoon(cache, ipv6 === null ? 'ipv4' : ipv4 === null ? 'ipv6' : undefined);
      if (polls > 1) this.#pollLater(cache, isDecided ? polls - 1 : polls, delayMs);
    };
    setTimeout(pollAgain, delayMs).unref();
  }
}
