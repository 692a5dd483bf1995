import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { CacheState } from '../health/cache-state.ts';
import type { PollResult } from '../poll/cache-poller.ts';
import { isRefusal } from '../poll/fetch-failure.ts';
import type { FollowUp } from '../poll/wanted-polls.ts';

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
  /** The end of its retries, or of the wait for a restart. */
  untilMs: number;
}

/**
 * Decides how quickly the verdict follows a cache that crashes. Early polls find the start and the end of a single
 * crash. In a crash loop they would make the verdict flap, so there are none, and a refusal is retried.
 */
export class Crashes {
  /** The time between two health polls. */
  intervalMs = 0;
  readonly #retriesInLoops: boolean;
  readonly #series = new WeakMap<CacheState, Series>();

  /** @param retriesInLoops false in legacy mode, where every refusal counts, as in the Go monitor */
  constructor(retriesInLoops: boolean) {
    this.#retriesInLoops = retriesInLoops;
  }

  /** Takes a close that may mean a crash. Returns true if the cache should be polled now; otherwise it prolongs the loop. */
  closed(state: CacheState | undefined, nowMs: number): boolean {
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
    else if ((isRefused || followsClose) && failing[probe.family] === null && health.goodPolls > 0)
      series = this.#addCrash(state, series, result, isRefused);
    if (series?.phase === 'retrying' && monotonicMs >= series.untilMs) series.phase = 'failing';
    return !isRefused || series?.phase !== 'retrying';
  }

  /** Returns the next retry, or the next look for the restart. Call it after each health poll. */
  followUp(state: CacheState, { target, monotonicMs }: PollResult): FollowUp | null {
    const series = this.#series.get(state);
    if (series === undefined) return null;
    const leftMs = series.untilMs - monotonicMs;
    if (series.phase === 'retrying')
      return { afterMs: Math.min(target.timeoutMs / 2, leftMs), family: series.family };
    const { ipv4, ipv6 } = state.polls.failing;
    const afterMs = this.intervalMs / RESTART_POLLS;
    if (leftMs <= 0 || series.crashes > MAX_CRASHES || (ipv4 ?? ipv6) === null) return null;
    // The polls of `health.fall` come first.
    if (state.undecided !== null) series.untilMs = monotonicMs + this.intervalMs + afterMs / 2;
    const family = ipv6 === null ? 'ipv4' : ipv4 === null ? 'ipv6' : null;
    return leftMs > afterMs / 2 ? { afterMs, family } : null;
  }

  #seriesOf(state: CacheState, nowMs: number): Series | undefined {
    const series = this.#series.get(state);
    const isCurrent = series && nowMs - series.latestMs < CALM_INTERVALS * this.intervalMs;
    return isCurrent ? series : undefined;
  }

  #addCrash(state: CacheState, before: Series | undefined, result: PollResult, isRefused: boolean): Series {
    const { probe, target, followsClose, monotonicMs } = result;
    const { crashes = 0, latestMs = Number.NEGATIVE_INFINITY } = before ?? {};
    const isRepeat = !followsClose && monotonicMs - latestMs < REPEAT_INTERVALS * this.intervalMs;
    const isLoop = isRepeat || crashes >= MAX_CRASHES;
    const isRetried = isLoop && this.#retriesInLoops;
    const retries = state.toleratesFailure(probe.family) ? RETRIES_WITH_FALL : RETRIES;
    const restartMs = isRefused && !isLoop ? this.intervalMs : 0;
    const series: Series = {
      crashes: isLoop ? Infinity : crashes + 1,
      family: probe.family,
      phase: isRetried ? 'retrying' : 'failing',
      latestMs: monotonicMs,
      untilMs: monotonicMs + (isRetried ? (retries * target.timeoutMs) / 2 : restartMs),
    };
    this.#series.set(state, series);
    return series;
  }
}
