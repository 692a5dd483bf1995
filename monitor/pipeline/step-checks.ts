import { CounterSteps } from '../health/counter-steps.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import { hasBandwidthLimit } from '../health/rough-rates.ts';
import type { Vitals } from '../health/vitals.ts';

/** The time until a poll is repeated. Counters that move more often count as smooth. */
const REPEAT_MS = 150;

/** More frequent polls see the steps of a counter without being repeated. */
const MIN_INTERVAL_MS = 900;

/** More repetitions at a time would wait too long for their turn. The other caches are checked at a later poll. */
const MAX_WAITING = 50;

/** A cache, and the results of its earlier polls. */
interface Polled {
  readonly monitored: MonitoredCache;
  readonly polls: { readonly health: { readonly vitals: Vitals | null } };
}

/** Tells for each health poll whether the cache's counters move in steps, and repeats a poll to find that out. */
export class StepChecks {
  readonly #caches = new WeakMap<Polled, { readonly counters: CounterSteps; followsClose: boolean }>();
  #waiting = 0;

  /** Returns the poll to record. Returns null if it calls `repeat` in a moment, whose poll replaces this one. */
  review(polled: Polled, poll: ParsedPoll, intervalMs: number, repeat: () => void): ParsedPoll | null {
    const { monitored } = polled;
    const { vitals } = polled.polls.health;
    if (poll.poller !== 'health' || !hasBandwidthLimit(monitored)) return poll;
    if (vitals === null) this.#caches.delete(polled);
    const cache = this.#caches.getOrInsertComputed(polled, newCache);
    const { counters } = cache;
    const wasExtra = counters.isHolding && cache.followsClose;
    const mayRepeat = intervalMs >= MIN_INTERVAL_MS && this.#waiting < MAX_WAITING;
    if (poll.outcome.kind === 'error') counters.release();
    else counters.add(monitored, poll.outcome.sample, poll.monotonicMs, mayRepeat ? vitals : null);
    const followsClose = wasExtra || poll.followsClose;
    if (!counters.isHolding)
      return counters.steps === undefined && !wasExtra
        ? poll
        : { ...poll, steps: counters.steps, followsClose };
    cache.followsClose = followsClose === true;
    this.#waiting++;
    setTimeout(() => {
      this.#waiting--;
      repeat();
    }, REPEAT_MS).unref();
    return null;
  }
}

const newCache = () => ({ counters: new CounterSteps(), followsClose: false });
