/**
 * Finds out whether a network driver updates its counters only every second or two. One rate cannot show that: a
 * poll that catches two such steps instead of one looks exactly like an overload.
 */
import type { Sample } from '../parse/sample.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { MAX_STEP_MS, type Steps } from './reading.ts';
import { isBandwidthStat } from './thresholds.ts';
import { passesAllChecks } from './verdict.ts';
import { stampOf, type Vitals } from './vitals.ts';

/** A finding stays valid for this long. */
const VALID_MS = 600_000;
/** Shorter steps do little harm. Polls that are more frequent see a step as repeated counters. */
const MIN_STEP_MS = 900;
/** Differing rates at the start are taken for steps for this long, which is enough to confirm them. */
const SUSPECT_MS = 30_000;

/** The bytes that the monitored interfaces have sent, with the time and the rate since the previous change. */
interface Count {
  readonly bytes: bigint;
  readonly timeMs: number;
  readonly spanMs: number;
  readonly kbps: number;
}

/** What the health polls of one cache have shown about its counters. */
export class CounterSteps {
  /** The latest counts that differ, newest first. */
  #counts: readonly Count[] = [];
  /** The count that the next poll must be compared with, and whether that has been done before. */
  #held: { readonly count: Count; readonly isLast: boolean } | null = null;
  #checkedMs = Number.NEGATIVE_INFINITY;
  #steps: Steps | undefined;
  /** True while the first counters have stayed the same for less than a step. */
  #awaitsFirstStep = false;
  #knownUntilMs = Number.NEGATIVE_INFINITY;
  /** The highest rate that was far from the limits of `cache`. It saves checking them at every poll. */
  #harmless: { readonly cache: MonitoredCache; readonly kbps: number } | null = null;

  get steps(): Steps | undefined {
    return this.#awaitsFirstStep ? 'known' : this.#steps;
  }

  /** True while the last sample waits for its repetition. */
  get isHolding(): boolean {
    return this.#held !== null;
  }

  /**
   * Takes the sample of a health poll before it is recorded. If `isHolding` is then true, the poll must be repeated
   * in a moment instead: the counters of a busy link stay the same only if they move in steps.
   *
   * @param before the vitals of the last recorded poll, or null if the poll must not be repeated
   */
  add(cache: MonitoredCache, sample: Sample, nowMs: number, before: Vitals | null): void {
    let bytes = 0n;
    for (const { name } of cache.monitoredInterfaces) bytes += sample.interfaces.get(name)?.bytesOut ?? 0n;
    const stampMs = stampOf(sample);
    const [last] = this.#counts;
    const count = countAfter(last, bytes, stampMs ?? nowMs);
    if (stampMs !== null) {
      this.#held = null;
      if (bytes !== last?.bytes && !sample.isRefreshing) this.#addStamped(count, nowMs);
      return;
    }
    const mayRepeat = before !== null && !sample.refreshMs;
    this.#awaitsFirstStep =
      mayRepeat && bytes === last?.bytes && Number.isNaN(last.kbps) && count.spanMs < MAX_STEP_MS;
    if (this.#held !== null) this.#compare(this.#held, bytes, nowMs);
    else if (mayRepeat && nowMs - this.#checkedMs >= VALID_MS)
      this.#held = this.#mayMatter(cache, before, count) ? { count, isLast: false } : null;
    if (this.#held === null && bytes !== last?.bytes) this.#counts = [count];
  }

  /** Call this for a failed poll. */
  release(): void {
    this.#held = null;
  }

  #compare({ count, isLast }: { count: Count; isLast: boolean }, bytes: bigint, nowMs: number): void {
    const next = countAfter(count, bytes, nowMs);
    const isSoon = next.spanMs < MIN_STEP_MS;
    // A step may have come just between the two polls.
    this.#held = isSoon && !isLast && next.kbps > 1.5 * count.kbps ? { count: next, isLast: true } : null;
    this.#checkedMs = nowMs;
    if (bytes === count.bytes) this.#steps = 'known';
    else if (isSoon) this.#steps = undefined;
  }

  /** Returns true if the cache is over a limit, or would be if this count lacked a step. */
  #mayMatter(cache: MonitoredCache, before: Vitals, { kbps, spanMs }: Count): boolean {
    const kbpsOut = (kbps * spanMs) / Math.max(spanMs / 2, spanMs - MAX_STEP_MS);
    if (!(kbpsOut > (this.#harmless?.cache === cache ? this.#harmless.kbps : 0))) return false;
    const computedThresholds = cache.computedThresholds.filter(({ stat }) => isBandwidthStat(stat));
    const vitals = { ...before, kbpsOut, interfaces: before.interfaces.map((one) => ({ ...one, kbpsOut })) };
    const isHarmless = passesAllChecks(
      { ...cache, status: 'REPORTED', computedThresholds },
      { kind: 'vitals', vitals, notAvailable: false, rawViolation: null, queryTimeMs: 0 },
    );
    if (isHarmless && before.maxKbps > 0) this.#harmless = { cache, kbps: kbpsOut };
    return !isHarmless;
  }

  /**
   * A cache that reads its counters every few seconds repeats them anyway. Steps then show as one rate that is out of
   * line with both its neighbours. A fall may be the first half of that, and must not bring a full cache back.
   */
  #addStamped(count: Count, nowMs: number): void {
    const [last, earlier] = this.#counts;
    this.#counts = [count, ...this.#counts.slice(0, 1)];
    const isFirstRate = last !== undefined && earlier === undefined && count.spanMs > MAX_STEP_MS;
    const changeMs = last === undefined ? 0 : differenceMs(count, last);
    const isStep = Math.abs(changeMs) >= MIN_STEP_MS && Math.abs(changeMs) <= 1.25 * MAX_STEP_MS;
    if (isStep && earlier !== undefined) {
      const isBack = Math.abs(differenceMs(count, earlier)) < Math.abs(changeMs) / 4;
      const forMs = isBack ? VALID_MS : Number.isNaN(earlier.kbps) ? SUSPECT_MS : 0;
      this.#knownUntilMs = Math.max(this.#knownUntilMs, nowMs + forMs);
    }
    const isKnown = nowMs < this.#knownUntilMs || (isStep && changeMs < 0);
    this.#steps = isKnown ? 'known' : isFirstRate ? 'possible' : undefined;
  }
}

/** The rate is NaN for the first count. */
function countAfter(last: Count | undefined, bytes: bigint, timeMs: number): Count {
  const spanMs = timeMs - (last?.timeMs ?? Number.NaN);
  return { bytes, timeMs, spanMs, kbps: (Number(bytes - (last?.bytes ?? 0n)) * 8) / spanMs };
}

/** Returns how many ms of traffic the shorter of two spans would have to gain or lose to explain their rates. */
const differenceMs = (now: Count, before: Count): number =>
  ((now.kbps - before.kbps) * Math.min(now.spanMs, before.spanMs)) / ((now.kbps + before.kbps) / 2);
