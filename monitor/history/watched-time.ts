/** The history is kept for this long. */
export const WEEK_MS = 7 * 86_400_000;

/** The start and the end of a period, in ms since the epoch. */
export type Period = readonly [fromMs: number, toMs: number];

/** Limits the list of a monitor whose readiness gate keeps opening and closing. */
export const MAX_PERIODS = 1000;

/** A monitor records more often than this. A longer step means that the clock has jumped. */
export const MAX_STEP_MS = 120_000;

/** The periods in which a monitor knew the state of the CDN, oldest first. They do not overlap. */
export class WatchedTime {
  #periods: readonly Period[];
  #isWatching = false;
  /** The time at which this process last began to watch. */
  resumedMs = 0;
  /** The time at which it last watched, or 0. Periods that a wrong clock has recorded may end later. */
  lastMs = 0;

  constructor(periods: readonly Period[] = []) {
    this.#periods = joined(periods);
  }

  /** Extends the last period to now, or starts one after a pause. */
  watch(nowMs: number): void {
    if (!this.#isWatching) this.resumedMs = nowMs;
    const fromMs = this.#isWatching ? Math.min(this.lastMs, nowMs) : nowMs;
    this.#periods = joined([...this.#periods, [fromMs, nowMs]]);
    this.lastMs = nowMs;
    this.#isWatching = true;
  }

  /** Returns true if the clock has jumped since the last `watch`, so that the period must not be extended. */
  hasJumped(nowMs: number): boolean {
    return this.#isWatching && Math.abs(nowMs - this.lastMs) > MAX_STEP_MS;
  }

  pause(): void {
    this.#isWatching = false;
  }

  get isWatching(): boolean {
    return this.#isWatching;
  }

  get periods(): readonly Period[] {
    return this.#periods;
  }

  /** Returns the past times between the periods. */
  gapsBefore(nowMs: number): readonly Period[] {
    const gaps = this.#periods.slice(1).map(([toMs], at): Period => [this.#periods[at]?.[1] ?? toMs, toMs]);
    return gaps.filter(([, toMs]) => toMs <= nowMs);
  }

  /** Returns the time before the period that includes `timeMs`, back to the previous period or to 0. */
  gapBefore(timeMs: number): Period {
    const at = this.#periods.findLastIndex(([fromMs]) => fromMs <= timeMs);
    return [this.#periods[at - 1]?.[1] ?? 0, this.#periods[at]?.[0] ?? timeMs];
  }

  /** Returns the end of the last period that has begun, but no time after now. It is 0 without periods. */
  endBefore(nowMs: number): number {
    const last = this.#periods.findLast(([fromMs]) => fromMs <= nowMs) ?? this.#periods[0];
    return Math.min(nowMs, last?.[1] ?? 0);
  }

  includes(timeMs: number): boolean {
    if (this.#isWatching && timeMs >= this.lastMs && !this.hasJumped(timeMs)) return true;
    return (
      timeMs <= (this.#periods.findLast(([fromMs]) => fromMs <= timeMs)?.[1] ?? Number.NEGATIVE_INFINITY)
    );
  }

  /** Adds what another monitor or an earlier run has watched. */
  add(periods: readonly Period[]): void {
    this.#periods = joined([...this.#periods, ...periods]);
  }

  keepWithin(span: Period): void {
    this.#periods = within(this.#periods, span);
  }
}

/** Returns the parts of the periods that lie in a span. */
export const within = (periods: readonly Period[], [startMs, endMs]: Period): readonly Period[] =>
  periods
    .map(([fromMs, toMs]): Period => [Math.max(fromMs, startMs), Math.min(toMs, endMs)])
    .filter(([fromMs, toMs]) => fromMs <= toMs);

function joined(periods: readonly Period[]): readonly Period[] {
  const result: [number, number][] = [];
  for (const [fromMs, toMs] of periods.toSorted((a, b) => a[0] - b[0])) {
    const last = result.at(-1);
    if (last !== undefined && fromMs <= last[1]) last[1] = Math.max(last[1], toMs);
    else result.push([fromMs, toMs]);
  }
  return result.slice(-MAX_PERIODS);
}
