/**
 * Recognises a step between two readings of a counter that is not traffic. Such a step is left out of the
 * rates, because it would spoil them for their whole window (D30).
 */

/** The ceiling for a link about which nothing is known: 400 Gbit/s. */
export const FASTEST_LINK_BYTES_PER_SECOND = 50e9;

/** A link of unknown speed may carry this many times its current traffic, and at least 1 Gbit/s. */
const SURGE_FACTOR = 4;
const SLOWEST_LINK_BYTES_PER_SECOND = 125e6;

/** Allows for the delay between reading a counter and reading the clock. */
const SPEED_MARGIN = 1.1;

/**
 * Returns the most bytes per second that one step may show for a link.
 *
 * @param speedKbps 0 or less if it is unknown
 * @param bytesPerSecond the link's current traffic, or null if there is no rate yet
 */
export function linkCeiling(speedKbps: number, bytesPerSecond: number | null): number {
  if (speedKbps > 0) return speedKbps * 125 * SPEED_MARGIN;
  if (bytesPerSecond === null) return FASTEST_LINK_BYTES_PER_SECOND;
  return Math.max(SURGE_FACTOR * bytesPerSecond, SLOWEST_LINK_BYTES_PER_SECOND);
}

/** A step above the ceiling confirms a similar one for this many steps. */
const CONFIRMING_STEPS = 3;

/** No reported speed is wrong by this factor. */
const MAX_EXCESS = 1000;

/**
 * Rejects a single step above the ceiling. Repeated ones are believed, because virtual interfaces often carry
 * more than the speed that they report, and an overload must not go unnoticed.
 */
export class LeapCheck {
  #excess = 0;
  #stepsSince = 0;

  /** Call this for every step. Returns true for a leap. @param excess its rate divided by the ceiling */
  addStep(excess: number): boolean {
    const confirmed = ++this.#stepsSince <= CONFIRMING_STEPS ? SURGE_FACTOR * this.#excess : 0;
    if (!(excess > 1)) return false;
    if (excess > MAX_EXCESS) return true;
    this.#excess = excess;
    this.#stepsSince = 0;
    return excess > confirmed;
  }
}

/**
 * Rejects the step in which a counter falls, and the step in which it regains more than half of that fall. After
 * a wrong reading, the second step only returns to the true value. After a restart, it costs one good step.
 */
export class DipCheck {
  /** Halfway between the two sides of the last fall, by counter. Null while nothing has fallen. */
  #marks: Map<number, number> | null = null;

  /** Call this for every step. Returns true if it belongs to a dip. */
  addStep(counter: number, before: number, now: number): boolean {
    if (now < before) {
      this.#marks ??= new Map();
      this.#marks.set(counter, (before + now) / 2);
      return true;
    }
    const mark = this.#marks?.get(counter);
    if (mark === undefined || !(now >= mark && before < mark)) return false;
    this.#marks?.delete(counter);
    return true;
  }

  /** Returns a copy for another list of counters. `sources` has the old index of each, or -1 if it is new. */
  rearranged(sources: readonly number[]): DipCheck {
    const copy = new DipCheck();
    if (this.#marks === null) return copy;
    copy.#marks = new Map();
    for (const [counter, source] of sources.entries()) {
      const mark = this.#marks.get(source);
      if (mark !== undefined) copy.#marks.set(counter, mark);
    }
    return copy;
  }
}

/** A reading of the cache's clock. */
export interface CacheClock {
  /** The cache's time minus our time at which it arrived. */
  readonly offsetMs: number;
  /** The cache's time may be this old, so the true offset may be larger by this much. */
  readonly ageMs: number;
}

/** Allows for timers that run late, on both sides. */
const CLOCK_SLACK_MS = 500;

/**
 * Returns true if the `later` reading is ahead of the other by more than their ages explain. Either a clock was
 * set, or this monitor's virtual machine was paused, so the length of the step is unknown.
 */
export const isAhead = (later: CacheClock, other: CacheClock): boolean =>
  later.offsetMs - other.offsetMs > other.ageMs + CLOCK_SLACK_MS;
