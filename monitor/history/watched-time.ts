/** The history is kept for this long. */
export const WEEK_MS = 7 * 86_400_000;

/** The start and the end of a period, in ms since the epoch. */
export type Period = readonly [fromMs: number, toMs: number];

/** Limits the list of a monitor whose readiness gate keeps opening and closing. */
export const MAX_PERIODS = 1000;

/** The periods in which a monitor knew the state of the CDN, oldest first. They do not overlap. */
export class WatchedTime {
  #periods: readonly Period[];
  #isWatching = false;
  /** The time at which this process last began to watch. */
  resumedMs = 0;

  constructor(periods: readonly Period[] = []) {
    this.#periods = joined(periods);
  }

  /** Extends the last period to now, or starts one after a pause. */
  watch(nowMs: number): void {
    if (!this.#isWatching) this.resumedMs = nowMs;
    const last = this.#isWatching ? this.#periods.at(-1) : undefined;
    const earlier = this.#periods.filter(([fromMs, toMs]) => fromMs < nowMs && toMs > nowMs - WEEK_MS);
    const periods = joined([...earlier, [Math.min(last?.[0] ?? nowMs, nowMs), nowMs]]);
    this.#periods = periods.with(-1, [periods.at(-1)?.[0] ?? nowMs, nowMs]);
    this.#isWatching = true;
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

  /** The times between the periods. */
  get gaps(): readonly Period[] {
    return this.#periods.slice(1).map(([toMs], at) => [this.#periods[at]?.[1] ?? toMs, toMs]);
  }

  /** The end of the last period, or 0 if there is none. */
  get lastMs(): number {
    return this.#periods.at(-1)?.[1] ?? 0;
  }

  includes(timeMs: number): boolean {
    if (this.#isWatching && timeMs >= this.lastMs) return true;
    return (
      timeMs <= (this.#periods.findLast(([fromMs]) => fromMs <= timeMs)?.[1] ?? Number.NEGATIVE_INFINITY)
    );
  }

  /** Adds what another monitor has watched until now. */
  add(periods: readonly Period[], nowMs: number): void {
    const untilMs = this.#isWatching ? this.lastMs : nowMs;
    const past = periods.filter(([fromMs]) => fromMs < untilMs);
    this.#periods = joined([
      ...this.#periods,
      ...past.map(([from, to]): Period => [from, Math.min(to, untilMs)]),
    ]);
  }
}

function joined(periods: readonly Period[]): readonly Period[] {
  const result: [number, number][] = [];
  for (const [fromMs, toMs] of periods.toSorted((a, b) => a[0] - b[0])) {
    const last = result.at(-1);
    if (last !== undefined && fromMs <= last[1]) last[1] = Math.max(last[1], toMs);
    else result.push([fromMs, toMs]);
  }
  return result.slice(-MAX_PERIODS);
}
