import type { CacheName } from '../../../../common/ids.ts';
import type { PublishedState } from '../../../../monitor/testing/monitor-child.ts';
import type { SimulatedCdn } from '../../../../sim/simulated-cdn.ts';
import { CacheFaults, cycleFaults } from '../../../distributed/testing/cache-faults.ts';
import { StallMeter } from '../../../distributed/testing/stall-meter.ts';
import type { HttpGet } from '../local-cluster.ts';
import { detectionMs, faultCycle, intervals } from '../workload.ts';

/** A router's view of a CDN whose caches keep failing and recovering. */
export interface FailingCaches {
  readonly view: RouterView;
  /** Restores all caches and stops breaking them. Idempotent. */
  restore(): Promise<void>;
}

/** Starts sampling CrStates through `ask`, and keeps breaking and restoring caches. */
export function watchFailingCaches(cdn: SimulatedCdn, ask: HttpGet): FailingCaches {
  const truth = new CacheFaults(cdn);
  const caches = cdn.world.caches.map(({ name }) => name);
  const view = new RouterView({
    ask,
    truth,
    caches,
    recoveredAfterMs: detectionMs,
    pollTimeoutMs: intervals.timeout,
  });
  view.start();
  let isOver = false;
  const breaking = cycleFaults(truth, caches, () => isOver, faultCycle);
  return {
    view,
    restore() {
      isOver = true;
      return breaking;
    },
  };
}

const EVERY_MS = 100;
/** The timeout of Traffic Router. */
const REQUEST_TIMEOUT_MS = 2000;

/** A router's observations during one fault. */
export interface Observations {
  samples: number;
  /** The requests that got no 200, with their start time relative to the fault. */
  readonly refusals: { readonly afterMs: number; readonly what: string }[];
  /** Longest time between two answers with 200, in ms. */
  longestGapMs: number;
  /** The number of times a healthy cache was reported unavailable. */
  falseDowns: number;
  /** The first few of those reports. */
  readonly falseDownExamples: string[];
  /** Longest time that a broken cache was reported as available, in ms. */
  slowestMs: number;
  slowestWhere: string;
  /** The longest event loop stall of the test process. */
  stalledMs: number;
}

export interface RouterViewOptions {
  /** Sends requests to the Service. */
  readonly ask: HttpGet;
  readonly truth: CacheFaults;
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
  readonly #stalls: StallMeter;
  readonly #open = new Set<Promise<void>>();
  #timer: NodeJS.Timeout | null = null;
  #beganMs = 0;
  #lastGoodMs = 0;
  /** The start of the latest cache failure that a monitor has reported. */
  #latestFoundMs = 0;
  #observations: Observations = emptyObservations();

  constructor(options: RouterViewOptions) {
    this.#options = options;
    this.#stalls = new StallMeter(options.pollTimeoutMs / 2);
  }

  start(): void {
    this.begin();
    this.#timer = setInterval(() => this.#sample(), EVERY_MS);
  }

  async stop(): Promise<void> {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#stalls.stop();
    await Promise.all(this.#open);
  }

  /** Starts a new record. */
  begin(): void {
    this.#beganMs = performance.now();
    this.#lastGoodMs = this.#beganMs;
    this.#stalls.takeLongestMs();
    this.#observations = emptyObservations();
  }

  /** Returns the observations since `begin`. */
  observations(): Observations {
    this.#endGap(performance.now());
    this.#observations.stalledMs = Math.max(this.#observations.stalledMs, this.#stalls.takeLongestMs());
    return this.#observations;
  }

  /** Returns true if a monitor has reported a cache that broke after this monotonic time. */
  hasFoundFailureAfter(timeMs: number): boolean {
    return this.#latestFoundMs > timeMs;
  }

  #sample(): void {
    const sampling = this.#ask(performance.now()).finally(() => this.#open.delete(sampling));
    this.#open.add(sampling);
  }

  async #ask(sentMs: number): Promise<void> {
    this.#observations.samples++;
    try {
      const answer = await this.#options.ask('/publish/CrStates', REQUEST_TIMEOUT_MS);
      if (answer.status !== 200) {
        this.#refused(sentMs, `${answer.status} ${answer.text.trim().slice(0, 200)}`);
        return;
      }
      const { caches } = JSON.parse(answer.text) as { caches: Readonly<Record<string, PublishedState>> };
      this.#endGap(performance.now());
      for (const cache of this.#options.caches) this.#checkVerdict(cache, caches[cache], sentMs);
    } catch (error) {
      // After a stall, timers fire before sockets are read, so the response may have arrived in time.
      if (this.#stalls.endedMs >= sentMs) return;
      const { name, message } = error as Error;
      this.#refused(sentMs, `${name}: ${message}`);
    }
  }

  /** A request that was running when a fault began counts for that fault. */
  #refused(sentMs: number, what: string): void {
    this.#observations.refusals.push({ afterMs: Math.max(0, sentMs - this.#beganMs), what });
  }

  #endGap(nowMs: number): void {
    this.#observations.longestGapMs = Math.max(this.#observations.longestGapMs, nowMs - this.#lastGoodMs);
    this.#lastGoodMs = nowMs;
  }

  #checkVerdict(cache: CacheName, reported: PublishedState | undefined, sentMs: number): void {
    const observations = this.#observations;
    const { truth, recoveredAfterMs } = this.#options;
    const isAvailable = reported?.isAvailable ?? false;
    const brokenMs = truth.brokenForMs(cache, sentMs);
    if (brokenMs !== null && !isAvailable)
      this.#latestFoundMs = Math.max(this.#latestFoundMs, sentMs - brokenMs);
    if (brokenMs !== null && isAvailable && brokenMs > observations.slowestMs) {
      observations.slowestMs = brokenMs;
      observations.slowestWhere = `${cache}, at ${this.#seconds(sentMs)} (${reported?.status ?? 'missing'})`;
    }
    const workingMs = Math.min(truth.workingForMs(cache, sentMs) ?? 0, sentMs - this.#stalls.endedMs);
    if (isAvailable || workingMs <= recoveredAfterMs + this.#stalls.longestMs) return;
    observations.falseDowns++;
    if (observations.falseDownExamples.length < 5)
      observations.falseDownExamples.push(
        `${cache}, at ${this.#seconds(sentMs)}, after working for ${(workingMs / 1000).toFixed(1)} s (${reported?.status ?? 'missing'})`,
      );
  }

  /** Time since the beginning. */
  #seconds(sentMs: number): string {
    return `${((sentMs - this.#beganMs) / 1000).toFixed(1)} s`;
  }
}

function emptyObservations(): Observations {
  return {
    samples: 0,
    refusals: [],
    longestGapMs: 0,
    falseDowns: 0,
    falseDownExamples: [],
    slowestMs: 0,
    slowestWhere: '',
    stalledMs: 0,
  };
}
