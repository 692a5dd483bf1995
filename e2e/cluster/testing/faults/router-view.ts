import type { CacheName } from '../../../../common/ids.ts';
import type { PublishedState } from '../../../../monitor/testing/monitor-child.ts';
import { HoldUps } from '../../../distributed/testing/hold-ups.ts';
import type { Truth } from '../../../distributed/testing/truth.ts';
import type { Asking } from '../../proving-cluster.ts';

const EVERY_MS = 100;
/** The timeout of Traffic Router. */
const PATIENCE_MS = 2000;

/** A router's observations during one fault. */
export interface Sight {
  samples: number;
  /** The requests that got no 200, with their start time relative to the fault. */
  readonly refusals: { readonly afterMs: number; readonly what: string }[];
  /** Longest time between two answers with 200, in ms. */
  longestGapMs: number;
  /** The number of times a healthy cache was reported unavailable. */
  wrongs: number;
  /** The first few of those reports. */
  readonly wrongWhere: string[];
  /** Longest time that a broken cache was reported as available, in ms. */
  slowestMs: number;
  slowestWhere: string;
  /** The longest event loop stall of the test process. */
  stalledMs: number;
}

export interface RouterViewOptions {
  /** Sends requests to the Service. */
  readonly ask: Asking;
  readonly truth: Truth;
  /** Caches that must be in the answer. */
  readonly caches: readonly CacheName[];
  /** A cache must be reported available after being healthy for this long, plus any stall of this process. */
  readonly recoveredAfterMs: number;
  readonly pollTimeoutMs: number;
}

/**
 * Reads CrStates through the routers' Service ten times a second, like a router. It does not wait for
 * unanswered requests, and on our own cluster it uses a new connection each time.
 */
export class RouterView {
  readonly #options: RouterViewOptions;
  readonly #holdUps: HoldUps;
  readonly #open = new Set<Promise<void>>();
  #timer: NodeJS.Timeout | null = null;
  #beganMs = 0;
  #lastGoodMs = 0;
  #sight: Sight = nothingSeen();

  constructor(options: RouterViewOptions) {
    this.#options = options;
    this.#holdUps = new HoldUps(options.pollTimeoutMs / 2);
  }

  start(): void {
    this.begin();
    this.#timer = setInterval(() => this.#sample(), EVERY_MS);
  }

  async stop(): Promise<void> {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#holdUps.stop();
    await Promise.all(this.#open);
  }

  /** Starts a new record. */
  begin(): void {
    this.#beganMs = performance.now();
    this.#lastGoodMs = this.#beganMs;
    this.#holdUps.takeLongestMs();
    this.#sight = nothingSeen();
  }

  /** Returns the observations since `begin`. */
  sight(): Sight {
    this.#endGap(performance.now());
    this.#sight.stalledMs = Math.max(this.#sight.stalledMs, this.#holdUps.takeLongestMs());
    return this.#sight;
  }

  #sample(): void {
    const sampling = this.#ask(performance.now()).finally(() => this.#open.delete(sampling));
    this.#open.add(sampling);
  }

  async #ask(askedMs: number): Promise<void> {
    this.#sight.samples++;
    try {
      const answer = await this.#options.ask('/publish/CrStates', PATIENCE_MS);
      if (answer.status !== 200) {
        this.#refused(askedMs, `${answer.status} ${answer.text.trim().slice(0, 200)}`);
        return;
      }
      const { caches } = JSON.parse(answer.text) as { caches: Readonly<Record<string, PublishedState>> };
      this.#endGap(performance.now());
      for (const cache of this.#options.caches) this.#judge(cache, caches[cache], askedMs);
    } catch (error) {
      // After a stall, timers fire before sockets are read, so the response may have arrived in time.
      if (this.#holdUps.endedMs >= askedMs) return;
      const { name, message } = error as Error;
      this.#refused(askedMs, `${name}: ${message}`);
    }
  }

  /** A request that was running when a fault began counts for that fault. */
  #refused(askedMs: number, what: string): void {
    this.#sight.refusals.push({ afterMs: Math.max(0, askedMs - this.#beganMs), what });
  }

  #endGap(nowMs: number): void {
    this.#sight.longestGapMs = Math.max(this.#sight.longestGapMs, nowMs - this.#lastGoodMs);
    this.#lastGoodMs = nowMs;
  }

  #judge(cache: CacheName, told: PublishedState | undefined, askedMs: number): void {
    const sight = this.#sight;
    const { truth, recoveredAfterMs } = this.#options;
    const isAvailable = told?.isAvailable ?? false;
    const brokenMs = truth.brokenForMs(cache, askedMs);
    if (brokenMs !== null && isAvailable && brokenMs > sight.slowestMs) {
      sight.slowestMs = brokenMs;
      sight.slowestWhere = `${cache}, at ${this.#seconds(askedMs)} (${told?.status ?? 'missing'})`;
    }
    const workingMs = Math.min(truth.workingForMs(cache, askedMs) ?? 0, askedMs - this.#holdUps.endedMs);
    if (isAvailable || workingMs <= recoveredAfterMs + this.#holdUps.longestMs) return;
    sight.wrongs++;
    if (sight.wrongWhere.length < 5)
      sight.wrongWhere.push(`${cache}, at ${this.#seconds(askedMs)} (${told?.status ?? 'missing'})`);
  }

  /** Time since the beginning. */
  #seconds(askedMs: number): string {
    return `${((askedMs - this.#beganMs) / 1000).toFixed(1)} s`;
  }
}

function nothingSeen(): Sight {
  return {
    samples: 0,
    refusals: [],
    longestGapMs: 0,
    wrongs: 0,
    wrongWhere: [],
    slowestMs: 0,
    slowestWhere: '',
    stalledMs: 0,
  };
}
