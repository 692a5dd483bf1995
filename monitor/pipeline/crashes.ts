import type { CacheName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { CacheState } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { PollResult } from '../poll/cache-poller.ts';
import { isRefusal } from '../poll/fetch-failure.ts';

/** A crashed cache gets this many more polls, spread over one interval. */
const RESTART_POLLS = 4;

/** A series of crashes ends after this many calm intervals. The polls may miss short crashes for a long time. */
const CALM_INTERVALS = 100;

/** More crashes than this in one series are a crash loop. */
const MAX_CRASHES = 5;

/** So is a crash within this many intervals of the last, unless a close has shown that the cache was calm before. */
const REPEAT_INTERVALS = 10;

/** In a crash loop a refusal gets this many retries, half the timeout apart. A silent cache takes as long. */
const RETRIES = 3;

/** Those who set `health.fall` want to outlast longer faults. */
const RETRIES_WITH_FALL = 4;

/** The crashes of one cache that have followed each other. */
interface Series {
  /** Their number, or infinity in a crash loop. */
  readonly crashes: number;
  /** The IP family of the poll that found the last crash. */
  readonly family: Family;
  /** The state of the last crash. Its refusals do not count while it is `retrying`. */
  phase: 'retrying' | 'failing' | 'over';
  /** The time of the last sign of a crash. */
  latestMs: number;
}

export interface CrashesOptions {
  readonly states: Pick<CacheStates, 'get'>;
  /** True in distributed mode. In legacy mode every refusal counts, as in the Go monitor. */
  readonly retriesInLoops: boolean;
  /** Returns the time between two health polls. */
  readonly intervalMs: () => number;
  /** Sends a health poll; without a family, over the next one. */
  readonly pollSoon: (cache: CacheName, family: Family | undefined) => void;
}

/**
 * Decides how quickly the verdict follows a cache that crashes. Early polls find the start and the end of a single
 * crash. In a crash loop they would make the verdict flap, so there are none, and a refusal is retried.
 */
export class Crashes {
  readonly #options: CrashesOptions;
  readonly #series = new WeakMap<CacheState, Series>();

  constructor(options: CrashesOptions) {
    this.#options = options;
  }

  /** Takes a close that may mean a crash. Returns true if the cache should be polled now; otherwise it prolongs the loop. */
  closed(cache: CacheName, nowMs: number): boolean {
    const state = this.#options.states.get(cache);
    const series = state && this.#seriesOf(state, nowMs);
    if (series === undefined || series.crashes < MAX_CRASHES) return true;
    series.latestMs = nowMs;
    return false;
  }

  /** Takes each health poll before it is recorded. Returns false for a refusal that does not count yet. */
  polled(state: CacheState, result: PollResult): boolean {
    const { probe, outcome, followsClose, monotonicMs } = result;
    const { failing, health } = state.polls;
    let series = this.#seriesOf(state, monotonicMs);
    if (outcome.kind === 'answer') {
      // The other IP family must not end the retries, or a refusal that lasts might never count.
      if (series?.phase === 'failing' || series?.family === probe.family) series.phase = 'over';
      return true;
    }
    const isRefused = isRefusal(outcome.failure);
    if (series !== undefined && series.phase !== 'over') series.latestMs = monotonicMs;
    else if ((isRefused || followsClose) && failing[probe.family] === null && health.goodPolls > 0) {
      series = this.#addCrash(state, series, result);
      const retries = state.toleratesFailure(probe.family) ? RETRIES_WITH_FALL : RETRIES;
      if (series.phase === 'retrying') this.#retry(series, result, retries);
      else if (isRefused && series.crashes <= MAX_CRASHES) this.#awaitRestart(result, RESTART_POLLS);
    }
    return !isRefused || series?.phase !== 'retrying';
  }

  #seriesOf(state: CacheState, nowMs: number): Series | undefined {
    const series = this.#series.get(state);
    const isCurrent = series && nowMs - series.latestMs < CALM_INTERVALS * this.#options.intervalMs();
    return isCurrent ? series : undefined;
  }

  #addCrash(state: CacheState, before: Series | undefined, result: PollResult): Series {
    const { probe, followsClose, monotonicMs } = result;
    const { retriesInLoops, intervalMs } = this.#options;
    const { crashes = 0, latestMs = Number.NEGATIVE_INFINITY } = before ?? {};
    const isRepeat = !followsClose && monotonicMs - latestMs < REPEAT_INTERVALS * intervalMs();
    const isLoop = isRepeat || crashes >= MAX_CRASHES;
    const series: Series = {
      crashes: isLoop ? Infinity : crashes + 1,
      family: probe.family,
      phase: isLoop && retriesInLoops ? 'retrying' : 'failing',
      latestMs: monotonicMs,
    };
    this.#series.set(state, series);
    return series;
  }

  /** The last retry counts. */
  #retry(series: Series, crash: PollResult, retries: number): void {
    const pollAgain = (): void => {
      if (series.phase === 'over') return;
      if (retries > 1) this.#retry(series, crash, retries - 1);
      else series.phase = 'failing';
      this.#options.pollSoon(crash.target.cache, series.family);
    };
    setTimeout(pollAgain, crash.target.timeoutMs / 2).unref();
  }

  /** It waits while `health.fall` or `health.rise` sends polls, which must keep their distance. */
  #awaitRestart(crash: PollResult, polls: number): void {
    const { states, intervalMs, pollSoon } = this.#options;
    const { cache } = crash.target;
    const pollAgain = (): void => {
      const state = states.get(cache);
      const { ipv4 = null, ipv6 = null } = state?.polls.failing ?? {};
      if (ipv4 === null && ipv6 === null) return;
      const isDecided = state?.undecidedFamily === null;
      if (isDecided) pollSoon(cache, ipv6 === null ? 'ipv4' : ipv4 === null ? 'ipv6' : undefined);
      if (polls > 1) this.#awaitRestart(crash, isDecided ? polls - 1 : polls);
    };
    setTimeout(pollAgain, intervalMs() / RESTART_POLLS).unref();
  }
}
