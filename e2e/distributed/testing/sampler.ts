import type { CacheName } from '../../../common/ids.ts';
import { sleep } from '../../../common/testing/waiting.ts';
import type { PublishedState } from '../../../monitor/testing/monitor-child.ts';
import { HoldUps } from './hold-ups.ts';
import type { Truth } from './truth.ts';

const EVERY_MS = 100;

/** A monitor that a sampler checks. */
export interface SampledMonitor {
  readonly name: string;
  /** Its CrStates; null: skip it now, because a Service would send no requests to it. */
  read(): Promise<{ readonly status: number; readonly text: string } | null>;
  /** All that it knows about a cache, to find out why it was wrong. */
  explain(cache: CacheName): Promise<string>;
}

export interface SamplerOptions {
  readonly monitors: readonly SampledMonitor[];
  readonly truth: Pick<Truth, 'brokenForMs' | 'workingForMs'>;
  readonly caches: readonly CacheName[];
  /**
   * A cache must be reported as available when it has worked for this long plus the time that this program
   * was held up.
   */
  readonly recoveredAfterMs: number;
  /** How long monitors wait for an answer of a cache. */
  readonly pollTimeoutMs: number;
  /**
   * The time in which no monitor polled a cache because its monitors were down; null or absent: there was
   * none.
   */
  readonly unseen?: (cache: CacheName) => Unseen | null;
}

/** A period in which no monitor polled the cache, so its last verdict stayed. Steady clock, in ms. */
export interface Unseen {
  readonly fromMs: number;
  /** Infinity: it has not ended. */
  readonly untilMs: number;
}

/** Reads CrStates of all monitors continuously, like routers, and compares each answer with the truth. */
export class Sampler {
  /** Verdicts on single caches that were looked at. */
  verdicts = 0;
  answers = 0;
  /** Answers other than 200. */
  readonly refusals = new Map<string, number>();
  /**
   * Each answer that newly reports working caches as unavailable: when, which monitor, which caches, and why.
   */
  readonly wrongs: string[] = [];
  /** Longest time that a broken cache was reported as available, in ms. */
  longestMs = 0;
  longestWhere = '';
  readonly #options: SamplerOptions;
  readonly #holdUps: HoldUps;
  /** Which monitor is wrong about which cache now. */
  readonly #wrong = new Set<string>();
  #startMs = 0;
  #isStopped = false;
  #loops: Promise<void>[] = [];

  constructor(options: SamplerOptions) {
    this.#options = options;
    this.#holdUps = new HoldUps(options.pollTimeoutMs / 2);
  }

  /** Longest time that this program itself was held up, in ms: its clock may be wrong by this much. */
  get stalledMs(): number {
    return this.#holdUps.longestMs;
  }

  start(): void {
    this.#startMs = performance.now();
    for (const monitor of this.#options.monitors) this.add(monitor);
  }

  /** Adds a monitor. */
  add(monitor: SampledMonitor): void {
    this.#loops.push(this.#loop(monitor));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
    this.#holdUps.stop();
  }

  async #loop(monitor: SampledMonitor): Promise<void> {
    while (!this.#isStopped) {
      const startMs = performance.now();
      await this.#sample(monitor);
      await sleep(Math.max(0, EVERY_MS - (performance.now() - startMs)));
    }
  }

  async #sample(monitor: SampledMonitor): Promise<void> {
    const askedMs = performance.now();
    let caches: Readonly<Record<string, PublishedState>>;
    try {
      const answer = await monitor.read();
      if (answer === null) return;
      const { status, text } = answer;
      if (status !== 200) {
        this.#refused(monitor, `status ${status}`);
        return;
      }
      caches = (JSON.parse(text) as { caches: Record<string, PublishedState> }).caches;
    } catch {
      this.#refused(monitor, 'no answer');
      return;
    }
    this.answers++;
    const wronged = this.#options.caches.filter((cache) =>
      this.#isNewlyWrong(monitor, cache, caches[cache], askedMs),
    );
    const [first] = wronged;
    if (first === undefined) return;
    const after = ((askedMs - this.#startMs) / 1000).toFixed(1);
    const why = await monitor.explain(first).catch((error: Error) => error.message);
    this.wrongs.push(`after ${after} s ${monitor.name} on ${wronged.length}: ${wronged.join(' ')}; ${why}`);
  }

  /** Records one verdict. @returns whether the monitor newly reports a working cache as unavailable */
  #isNewlyWrong(
    monitor: SampledMonitor,
    cache: CacheName,
    told: PublishedState | undefined,
    nowMs: number,
  ): boolean {
    this.verdicts++;
    const { truth, recoveredAfterMs } = this.#options;
    const isAvailable = told?.isAvailable ?? false;
    const unseen = this.#options.unseen?.(cache) ?? null;
    const seenForMs = (forMs: number | null): number | null =>
      forMs === null || unseen === null ? forMs : visibleForMs(forMs, unseen, recoveredAfterMs, nowMs);
    const brokenMs = seenForMs(truth.brokenForMs(cache, nowMs));
    if (brokenMs !== null && isAvailable && brokenMs > this.longestMs) {
      this.longestMs = brokenMs;
      this.longestWhere = `${monitor.name} on ${cache}`;
    }
    const workingMs = seenForMs(truth.workingForMs(cache, nowMs));
    const servedMs = nowMs - this.#holdUps.endedMs;
    const occasion = `${monitor.name} on ${cache}`;
    const noticedMs = recoveredAfterMs + this.stalledMs;
    if (isAvailable || workingMs === null || Math.min(workingMs, servedMs) <= noticedMs) {
      this.#wrong.delete(occasion);
      return false;
    }
    if (this.#wrong.has(occasion)) return false;
    this.#wrong.add(occasion);
    return true;
  }

  #refused({ name }: SampledMonitor, how: string): void {
    const what = `${name}: ${how}`;
    this.refusals.set(what, (this.refusals.get(what) ?? 0) + 1);
  }
}

/**
 * How long a state that has lasted for `forMs` was visible to monitors. If they could see it before the gap,
 * the gap does not count.
 *
 * @param noticeMs how long it may take to notice something
 */
export function visibleForMs(
  forMs: number,
  { fromMs, untilMs }: Unseen,
  noticeMs: number,
  nowMs: number,
): number {
  const wasSeen = nowMs - forMs < fromMs - noticeMs;
  return wasSeen ? forMs : Math.min(forMs, nowMs - untilMs);
}
