import type { CacheName } from '../../../common/ids.ts';
import { sleep } from '../../../common/testing/waiting.ts';
import type { PublishedState } from '../../../monitor/testing/monitor-child.ts';
import type { CacheFaults } from './cache-faults.ts';
import { StallMeter } from './stall-meter.ts';

const EVERY_MS = 100;

/** A monitor that a sampler checks. */
export interface SampledMonitor {
  readonly name: string;
  /** Fetches its CrStates, or returns null if a Service would not route to it now. */
  read(): Promise<{ readonly status: number; readonly text: string } | null>;
  /** Fetches its details for a cache, to debug a wrong verdict. */
  explain(cache: CacheName): Promise<string>;
}

export interface SamplerOptions {
  readonly monitors: readonly SampledMonitor[];
  readonly truth: Pick<CacheFaults, 'brokenForMs' | 'workingForMs'>;
  readonly caches: readonly CacheName[];
  /** A cache must be reported available after being healthy for this long, plus any stall of this process. */
  readonly recoveredAfterMs: number;
  /** The monitors' timeout for a cache poll. */
  readonly pollTimeoutMs: number;
  /** Returns the period in which a cache was not polled because its monitors were down, if any. */
  readonly unseen?: (cache: CacheName) => PollingGap | null;
}

/** A period in which no monitor polled a cache, so its last verdict stayed. Monotonic times. */
export interface PollingGap {
  readonly fromMs: number;
  /** Infinity while the period lasts. */
  readonly untilMs: number;
}

/** Reads CrStates of all monitors continuously, like routers, and compares each answer with the truth. */
export class Sampler {
  /** The number of cache verdicts checked. */
  verdicts = 0;
  answers = 0;
  /** Answers other than 200. */
  readonly refusals = new Map<string, number>();
  /** One line for each response that newly reports healthy caches unavailable. */
  readonly falseDowns: string[] = [];
  /** Longest time that a broken cache was reported as available, in ms. */
  longestMs = 0;
  longestWhere = '';
  readonly #options: SamplerOptions;
  readonly #stalls: StallMeter;
  /** The monitor and cache pairs whose verdict is currently wrong. */
  readonly #wrong = new Set<string>();
  #startMs = 0;
  #isStopped = false;
  #loops: Promise<void>[] = [];

  constructor(options: SamplerOptions) {
    this.#options = options;
    this.#stalls = new StallMeter(options.pollTimeoutMs / 2);
  }

  /** The longest stall of this process. Measured times may be off by this much. */
  get stalledMs(): number {
    return this.#stalls.longestMs;
  }

  start(): void {
    this.#startMs = performance.now();
    for (const monitor of this.#options.monitors) this.add(monitor);
  }

  add(monitor: SampledMonitor): void {
    this.#loops.push(this.#loop(monitor));
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
    this.#stalls.stop();
  }

  async #loop(monitor: SampledMonitor): Promise<void> {
    while (!this.#isStopped) {
      const startMs = performance.now();
      await this.#sample(monitor);
      await sleep(Math.max(0, EVERY_MS - (performance.now() - startMs)));
    }
  }

  async #sample(monitor: SampledMonitor): Promise<void> {
    const sentMs = performance.now();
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
    const misreported = this.#options.caches.filter((cache) =>
      this.#isNewlyWrong(monitor, cache, caches[cache], sentMs),
    );
    const [first] = misreported;
    if (first === undefined) return;
    const after = ((sentMs - this.#startMs) / 1000).toFixed(1);
    // This tells a late recovery from a cache that was taken down by mistake.
    const workingS = ((this.#options.truth.workingForMs(first, sentMs) ?? 0) / 1000).toFixed(1);
    const why = await monitor.explain(first).catch((error: Error) => error.message);
    this.falseDowns.push(
      `after ${after} s ${monitor.name} on ${misreported.length}: ${misreported.join(' ')}; the first has worked for ${workingS} s; ${why}`,
    );
  }

  /** Records one verdict. @returns whether the monitor newly reports a working cache as unavailable */
  #isNewlyWrong(
    monitor: SampledMonitor,
    cache: CacheName,
    reported: PublishedState | undefined,
    nowMs: number,
  ): boolean {
    this.verdicts++;
    const { truth, recoveredAfterMs } = this.#options;
    const isAvailable = reported?.isAvailable ?? false;
    const unseen = this.#options.unseen?.(cache) ?? null;
    const seenForMs = (forMs: number | null): number | null =>
      forMs === null || unseen === null ? forMs : visibleForMs(forMs, unseen, recoveredAfterMs, nowMs);
    const brokenMs = seenForMs(truth.brokenForMs(cache, nowMs));
    if (brokenMs !== null && isAvailable && brokenMs > this.longestMs) {
      this.longestMs = brokenMs;
      this.longestWhere = `${monitor.name} on ${cache}`;
    }
    const workingMs = seenForMs(truth.workingForMs(cache, nowMs));
    const servedMs = nowMs - this.#stalls.endedMs;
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
 * Returns how long monitors could observe a state that has lasted `forMs`. A polling gap is ignored if they
 * could notice the state before it.
 * @param noticeMs the time that a monitor may take to notice a change
 */
export function visibleForMs(
  forMs: number,
  { fromMs, untilMs }: PollingGap,
  noticeMs: number,
  nowMs: number,
): number {
  const wasSeen = nowMs - forMs < fromMs - noticeMs;
  return wasSeen ? forMs : Math.min(forMs, nowMs - untilMs);
}
