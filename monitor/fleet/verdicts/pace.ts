import { HOP_MS, REQUEST_MS, threeReportsMs, twoReportsMs, type VerdictRules } from './timing.ts';
import { NO_CONFIG } from './verdicts-config.ts';

/** A report takes a few turns of the event loop. A longer wait would keep a dead site in use, however late those are. */
const MAX_REPORT_STRETCH = 3;

/** Up to this stretch, a host is only busy. */
const BUSY_STRETCH = 2;

/**
 * Everything that a monitor's own shortage of CPU changes. It reads news late, so it waits longer before it blames a
 * cache or a group. And it slows down all work that can wait, so that its scheduled polls stay on time.
 */
export class Pace {
  readonly #rules: VerdictRules;
  readonly #stretch: number;

  /** @param stretch as in `EventLoopStalls`. The default gives the usual pace. */
  constructor(rules: VerdictRules, stretch = 1) {
    this.#rules = rules;
    this.#stretch = stretch;
  }

  get isShortOfCpu(): boolean {
    return this.#stretch > 1;
  }

  /** Prolongs a timeout, or a pause between requests. */
  longer(ms: number): number {
    return ms * this.#stretch;
  }

  /** Lowers a limit on extra polls. */
  fewer(count: number): number {
    return count / this.#stretch;
  }

  /** Returns the age at which an observation expires. It must outlast the next poll and the hops of its news. */
  freshMs(families: number, timeoutMs: number): number {
    const rules = this.#rules;
    return families * Math.max(rules.intervalMs, timeoutMs) + timeoutMs + this.longer(threeReportsMs(rules));
  }

  /** Returns the time in which a group misses two reports, which may come through a relay. */
  missedReportsMs(roundTripMs: number): number {
    const { peerIntervalMs } = this.#rules;
    const requestMs = Math.min(this.#stretch, MAX_REPORT_STRETCH) * REQUEST_MS;
    return peerIntervalMs + Math.max(peerIntervalMs, requestMs) + Math.max(2 * roundTripMs, HOP_MS);
  }

  /** How long a cache may go without its first report before deputies poll it. */
  get firstReportMs(): number {
    const { groupFailoverMs } = this.#rules;
    // A monitor that starts very short of CPU cannot tell a dead group from one that it has not heard yet.
    const starvedMs = groupFailoverMs * Math.max(0, this.#stretch - BUSY_STRETCH);
    return this.longer(Math.min(groupFailoverMs, twoReportsMs(this.#rules))) + starvedMs;
  }
}

/** The pace until the first plan, and in legacy mode. */
export const USUAL_PACE = new Pace(NO_CONFIG);
