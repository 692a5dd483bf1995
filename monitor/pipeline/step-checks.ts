import { CounterSteps } from '../health/counter-steps.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import { hasBandwidthLimit } from '../health/rough-rates.ts';
import type { Vitals } from '../health/vitals.ts';

/** The time until a poll is repeated. Counters that move more often count as smooth. */
export const REPEAT_MS = 150;

/** More frequent polls see the steps of a counter without being repeated. */
const MIN_INTERVAL_MS = 900;

/** More repetitions at a time would wait too long for their turn. The other caches are checked at a later poll. */
const MAX_WAITING = 50;

/** A cache, and the results of its earlier polls. */
interface Polled {
  readonly monitored: MonitoredCache;
  readonly polls: { readonly health: { readonly vitals: Vitals | null } };
}

/** Tells for each health poll whether the cache's counters move in steps, which may take a repeated poll. */
export class StepChecks {
  readonly #caches = new WeakMap<Polled, { readonly counters: CounterSteps; followsClose: boolean }>();
  /** The times of the repetitions that are waiting. */
  #waiting: number[] = [];

  /** Returns the poll to record. Returns null if it has to be repeated after `REPEAT_MS` instead. */
  review(polled: Polled, poll: ParsedPoll, intervalMs: number): ParsedPoll | null {
    const { monitored } = polled;
    const { vitals } = polled.polls.health;
    if (poll.poller !== 'health' || !hasBandwidthLimit(monitored)) return poll;
    if (vitals === null) this.#caches.delete(polled);
    const cache = this.#caches.getOrInsertComputed(polled, newCache);
    const { counters } = cache;
    const wasExtra = counters.isHolding && cache.followsClose;
    if (this.#waiting.length > 0) this.#waiting = this.#waiting.filter((ms) => ms > poll.monotonicMs);
    const mayRepeat = intervalMs >= MIN_INTERVAL_MS && this.#waiting.length < MAX_WAITING;
    if (poll.outcome.kind === 'error') counters.release();
    else counters.add(monitored, poll.outcome.sample, poll.monotonicMs, mayRepeat ? vitals : null);
    const followsClose = wasExtra || poll.followsClose;
    if (!counters.isHolding)
      return counters.steps === undefined && !wasExtra
        ? poll
        : { ...poll, steps: counters.steps, followsClose };
    cache.followsClose = followsClose === true;
    this.#waiting.push(poll.monotonicMs + REPEAT_MS);
    return null;
  }
}

const newCache = () => ({ counters: new CounterSteps(), followsClose: false });
