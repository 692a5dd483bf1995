/** Measures the share of 5xx among the responses that a cache sends to its clients. */
import { ERRORS_STAT, RESPONSES_STAT } from '../parse/health-stats.ts';
import type { PayloadStats } from '../parse/payload-stats.ts';
import { parseStatNumber } from './thresholds.ts';

/** Cumulative counters. */
export interface ResponseCounts {
  readonly all: number;
  readonly errors: number;
}

/** Returns Traffic Server's own counters, or null if the payload lacks them. */
export function responseCounts(stats: PayloadStats): ResponseCounts | null {
  const all = parseStatNumber(stats.get(RESPONSES_STAT));
  const errors = all === null ? null : parseStatNumber(stats.get(ERRORS_STAT));
  return all === null || errors === null || !Number.isFinite(all + errors) ? null : { all, errors };
}

/** Returns why the polls of a format give no share of 5xx, or null if they can give one. */
export function whyErrorsAreUncounted(pollingFormat: string, statPolling: boolean): string | null {
  const format = pollingFormat || 'astats';
  if (['vstats', 'prometheus', 'noop', 'none'].includes(format))
    return `the format ${format} does not count 5xx`;
  if (statPolling || !format.startsWith('astats')) return null;
  return `the format ${format} counts 5xx only in stat polls, and stat_polling is false`;
}

/** Fewer responses give no share, so that a handful of errors means nothing. */
const MIN_RESPONSES = 100;

/** A step is at least as long as Traffic Server takes to refresh its counters, and ends even without traffic. */
const MIN_STEP_MS = 5000;
const MAX_STEP_MS = 60_000;

interface Reading extends ResponseCounts {
  readonly timeMs: number;
}

/** A window over the last complete step and the current one. */
export class ErrorWindow {
  /** From 0 to 1, or null if the window has too few responses. */
  share: number | null = null;
  /** The time between the last two readings. */
  intervalMs = 0;
  /** False if the newest responses have far fewer errors than the window, as after a short burst. */
  isLasting = true;
  #start: Reading;
  #step: Reading;
  #last: Reading;

  /** @param timeMs on the monotonic clock */
  constructor(counts: ResponseCounts, timeMs: number) {
    this.#start = this.#step = this.#last = { ...counts, timeMs };
  }

  add({ all, errors }: ResponseCounts, timeMs: number): void {
    const [step, last] = [this.#step, this.#last];
    this.#last = { all, errors, timeMs };
    const ageMs = timeMs - step.timeMs;
    // The counters start again when the cache restarts.
    const hasRestarted = all < last.all || errors < last.errors;
    if (hasRestarted || ageMs >= (all - step.all >= MIN_RESPONSES ? MIN_STEP_MS : MAX_STEP_MS)) {
      this.#step = this.#last;
      this.#start = hasRestarted ? this.#step : step;
    }
    const responses = all - this.#start.all;
    this.share = responses < MIN_RESPONSES ? null : Math.min(1, (errors - this.#start.errors) / responses);
    this.intervalMs = timeMs - last.timeMs;
    if (all > last.all) this.isLasting = (errors - last.errors) / (all - last.all) >= (this.share ?? 0) / 2;
  }
}
