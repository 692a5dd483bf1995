import { DipCheck, LeapCheck } from '../health/impossible-steps.ts';
import { MAX_RATE, quantized } from './service-statistics.ts';

/**
 * Turns one cache's counters into rates. They are averaged long enough that the refresh interval of the
 * counters hardly matters (D29). A first sample of 0 counts like any other (D40).
 */
export class CounterRates {
  /** The rates per second, quantized for the sums. */
  readonly rates: Float64Array;
  /** The latest counter values. NaN means that there is none yet. */
  #values: Float64Array;
  /** The time of the first sample with these values, or null if there was none. */
  #valuesMs: number | null = null;
  #span: RateSpan = NO_SPAN;
  #dips = new DipCheck();
  #leaps = new LeapCheck();

  constructor(length: number) {
    this.rates = new Float64Array(length);
    this.#values = new Float64Array(length).fill(Number.NaN);
  }

  /**
   * Records new counter values, and takes ownership of the array. A counter keeps its rate when it goes down
   * and when it comes back. If one leaps or the time went back, all rates are kept (D41).
   *
   * @param refreshMs the cache's refresh interval for the counters, or 0 if it reads them for each request
   * @param ceilings the highest plausible rate of each counter. The list repeats.
   */
  update(values: Float64Array, timeMs: number, refreshMs: number, ceilings: readonly number[] = []): void {
    if (timeMs === this.#valuesMs) return;
    const last = this.#values;
    const elapsedMs = this.#valuesMs === null ? 0 : timeMs - this.#valuesMs;
    const hasChanged = values.some((value, index) => value !== last[index]);
    const step = nextStep(this.#span, elapsedMs, hasChanged, refreshMs);
    if (step === null && !hasChanged && elapsedMs >= 0) return;
    if (step === null || this.#leaps.addStep(excessOf(values, last, elapsedMs + refreshMs, ceilings))) {
      this.skipTo(values, timeMs);
      return;
    }
    const { span, keptMs } = step;
    for (let index = 0; index < values.length; index++) {
      const before = last[index] ?? 0;
      const now = values[index] ?? 0;
      const grown = now - before;
      if (this.#dips.addStep(index, before, now) || Number.isNaN(grown)) continue;
      const rate = ((this.rates[index] ?? 0) * keptMs + grown * 1000) / span.spanMs;
      this.rates[index] = quantized(Math.min(rate, MAX_RATE));
    }
    this.#span = span;
    this.#values = values;
    this.#valuesMs = timeMs;
  }

  /** Makes these values the base of the next rates. The step that led to them is not counted. */
  skipTo(values: Float64Array, timeMs: number): void {
    this.#rememberDips(values);
    this.#values = values;
    this.#valuesMs = timeMs;
  }

  /**
   * Resets all rates if any of `values` is below its last recorded value. After an outage, that means the
   * cache has restarted and its old rates are meaningless (D151).
   */
  resetIfRestarted(values: Float64Array): void {
    const last = this.#values;
    if (!values.some((value, index) => value < (last[index] ?? 0))) return;
    this.#rememberDips(values);
    this.rates.fill(0);
    this.#values = new Float64Array(values.length).fill(Number.NaN);
    this.#valuesMs = null;
    this.#span = NO_SPAN;
  }

  /** Returns a copy for another list of counters. `sources` has the old index of each, or -1 if it is new. */
  rearranged(sources: readonly number[]): CounterRates {
    const copy = new CounterRates(sources.length);
    copy.#valuesMs = this.#valuesMs;
    copy.#span = this.#span;
    copy.#dips = this.#dips.rearranged(sources);
    copy.#leaps = this.#leaps;
    sources.forEach((source, index) => {
      if (source < 0) return;
      copy.rates[index] = this.rates[source] ?? 0;
      copy.#values[index] = this.#values[source] ?? Number.NaN;
    });
    return copy;
  }

  /** A counter may also fall in a step that is not counted. Its return must not count either. */
  #rememberDips(values: Float64Array): void {
    for (const [index, now] of values.entries()) this.#dips.addStep(index, this.#values[index] ?? 0, now);
  }
}

/** Returns the largest ratio of a counter's rate to its ceiling. */
function excessOf(
  now: Float64Array,
  before: Float64Array,
  longestMs: number,
  ceilings: readonly number[],
): number {
  let excess = 0;
  for (let index = 0; index < now.length && ceilings.length > 0; index++) {
    const ratio = ((now[index] ?? 0) - (before[index] ?? 0)) / (ceilings[index % ceilings.length] ?? 0);
    if (ratio > excess) excess = ratio;
  }
  return (excess * 1000) / longestMs;
}

/**
 * The period that a rate is averaged over.
 *
 * Traffic Server refreshes its counters every 5 s, however often it is polled. Two polls 6 s apart can thus
 * see 10 s of traffic, and every sixth poll would show 1.7 times the true rate. So rates are averaged over
 * six refreshes: the new traffic, plus the previous rate for the rest of that period.
 */
interface RateSpan {
  /** The length of the period, which ends at the newest sample. */
  readonly spanMs: number;
  /** The number of consecutive samples whose counters changed faster than the refresh interval, up to 2. */
  readonly fastChanges: number;
}

/** The span after one more sample. */
interface RateStep {
  readonly span: RateSpan;
  /** The part of the previous span that is still within this one. */
  readonly keptMs: number;
}

const REFRESHES = 6;

/**
 * Counters that do not change for this long mean no traffic, since polls alone change those of their link.
 */
const IDLE_AFTER_MS = 15_000;

/** The span of a first sample, which has no rate. */
const NO_SPAN: RateSpan = { spanMs: 0, fastChanges: 0 };

/**
 * Returns the span after a sample, or null if neither its time nor its counters are newer. The rates are then
 * kept (D31), because the cache has only not refreshed its counters.
 *
 * If counters change twice within one refresh interval, the cache reads them for each request, regardless of
 * `refreshMs`. Rates then cover only the time since the last sample.
 *
 * @param elapsedMs the time since the first sample with the previous counters
 * @param refreshMs the refresh interval of the counters, or 0 if they are read for each request
 */
function nextStep(
  last: RateSpan,
  elapsedMs: number,
  hasChanged: boolean,
  refreshMs: number,
): RateStep | null {
  if (elapsedMs <= 0 || (!hasChanged && elapsedMs < IDLE_AFTER_MS)) return null;
  const fastChanges = elapsedMs < refreshMs * 0.4 ? Math.min(2, last.fastChanges + 1) : 0;
  const maxSpanMs = fastChanges === 2 ? elapsedMs : Math.max(elapsedMs, refreshMs * REFRESHES);
  if (!hasChanged) return { span: { spanMs: maxSpanMs, fastChanges }, keptMs: 0 };
  const spanMs = Math.min(last.spanMs + elapsedMs, maxSpanMs);
  return { span: { spanMs, fastChanges }, keptMs: spanMs - elapsedMs };
}
