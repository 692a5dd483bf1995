import type { CacheName, GroupName } from '../../../common/ids.ts';
import { systemTimers, type Timers } from '../../../common/time.ts';
import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import type { SecondOpinion } from '../../health/cause.ts';
import type { RemotePollResult } from './opinion-format.ts';
import { keyOf, OpinionMemory, type OpinionTimes, type UnreachableCache } from './opinion-memory.ts';

export interface SecondOpinionsOptions {
  /**
   * Asks a monitor of a group to poll the cache. Resolves to null if none can, and never rejects.
   *
   * @param isUrgent true if caches may soon be reported as down by mistake without an answer
   */
  readonly ask: (
    group: GroupName,
    unreachable: UnreachableCache,
    isUrgent: boolean,
  ) => Promise<RemotePollResult | null>;
  readonly timers?: Timers;
}

/** The groups to ask. A verdict is delayed by at most `waitMs`. */
export interface OpinionSources extends OpinionTimes {
  readonly own: GroupName;
  readonly others: readonly GroupName[];
}

type Done = (opinion: SecondOpinion | null) => void;

/** An open request for a second opinion. */
interface Inquiry {
  readonly unreachable: UnreachableCache;
  readonly waiting: Done[];
  readonly deadline: object;
  readonly asked: Set<GroupName>;
  readonly results: Map<GroupName, RemotePollResult>;
  /** The number of groups that have not answered yet. */
  open: number;
  /** The timer after which the remaining groups are asked too, or null if all have been asked. */
  headStart: object | null;
}

/**
 * The inquiries about one cachegroup. Caches that have just failed get a separate batch, so that caches that
 * have been dead for weeks are not the sample for them.
 */
interface Batch {
  /** The inquiries that have not been sent yet. */
  readonly queue: Set<Inquiry>;
  running: number;
  /** The start of the current sample, and the number of caches in it. */
  sampleMs: number;
  sampled: number;
}

/** The number of caches per cachegroup and second to ask about, until another group reaches one of them. */
const SAMPLE_SIZE = 5;
const SAMPLE_MS = 1000;

/** The share of the wait in which only the preferred group is asked. */
const HEAD_START = 0.2;

/**
 * Asks other groups about caches that this monitor cannot reach, in case only its path to them is lost.
 *
 * - The first group that finds the cache healthy decides. If none does in time, the local verdict stands.
 * - If many caches of a cachegroup fail together, it asks about a sample, and about the rest only if one is
 * reached.
 * - It asks again after each failed poll, with growing pauses while no group reaches the cache.
 */
export class SecondOpinions {
  readonly #ask: SecondOpinionsOptions['ask'];
  readonly #timers: Timers;
  readonly #inquiries = new Map<string, Inquiry>();
  readonly #memory = new OpinionMemory();
  readonly #batches = new Map<string, Batch>();
  #others: readonly GroupName[] = [];
  #waitMs = 0;

  constructor({ ask, timers = systemTimers }: SecondOpinionsOptions) {
    this.#ask = ask;
    this.#timers = timers;
  }

  /** Asks these groups from now on. */
  apply({ own, others, ...times }: OpinionSources): void {
    this.#others = others;
    this.#waitMs = times.waitMs;
    this.#memory.apply(own, times, this.#timers.now());
  }

  /** Ends all inquiries without an answer. */
  stop(): void {
    for (const inquiry of [...this.#inquiries.values()]) this.#close(inquiry);
    this.#others = [];
  }

  /**
   * Requests a second opinion. `done` gets it, or null, after at most `waitMs`, unless `cancel` comes first.
   */
  request(unreachable: UnreachableCache, done: Done): void {
    const inquiry = this.#inquiries.get(keyOf(unreachable));
    const settled = this.#memory.validOpinion(unreachable, this.#timers.now());
    if (this.#others.length === 0) done(null);
    else if (inquiry !== undefined) inquiry.waiting.push(done);
    else if (settled !== null) done(settled);
    else this.#begin(unreachable, done);
  }

  /** Ends the inquiry about a cache that this monitor has reached again. */
  cancel(cache: CacheName, family: Family): void {
    if (this.#inquiries.size === 0 && this.#memory.isEmpty) return;
    this.#memory.forget({ cache, family });
    const inquiry = this.#inquiries.get(keyOf({ cache, family }));
    if (inquiry === undefined) return;
    const batch = this.#batchOf(inquiry.unreachable);
    // Another cache can take its place in the sample.
    if (!batch.queue.has(inquiry)) batch.sampled--;
    this.#close(inquiry);
    this.#sendSome(batch);
  }

  #begin(unreachable: UnreachableCache, done: Done): void {
    const inquiry: Inquiry = {
      unreachable,
      waiting: [done],
      deadline: this.#timers.set(() => this.#settle(inquiry), this.#waitMs),
      asked: new Set(),
      results: new Map(),
      open: 0,
      headStart: null,
    };
    this.#inquiries.set(keyOf(unreachable), inquiry);
    const batch = this.#batchOf(unreachable);
    batch.queue.add(inquiry);
    this.#sendSome(batch);
  }

  /** Sends the queued inquiries, as far as the sample allows. */
  #sendSome(batch: Batch): void {
    for (const inquiry of batch.queue) {
      if (!this.#isDue(inquiry.unreachable, batch)) break;
      batch.queue.delete(inquiry);
      batch.running++;
      batch.sampled++;
      this.#send(inquiry);
    }
    if (batch.running > 0) return;
    // No group has reached a cache of the sample, so the rest are probably down too.
    for (const inquiry of batch.queue) this.#finish(inquiry);
  }

  #isDue(unreachable: UnreachableCache, batch: Batch): boolean {
    const nowMs = this.#timers.now();
    if (this.#memory.isPathLost(unreachable, nowMs)) return true;
    if (nowMs - batch.sampleMs >= SAMPLE_MS) {
      batch.sampleMs = nowMs;
      batch.sampled = 0;
    }
    return batch.sampled < SAMPLE_SIZE;
  }

  /** Asks the preferred group first, and then all others together. */
  #send(inquiry: Inquiry): void {
    const { unreachable, asked } = inquiry;
    const nowMs = this.#timers.now();
    const unasked = this.#others.filter((group) => !asked.has(group));
    const likely = this.#memory.preferredGroup(unreachable, nowMs);
    const isUrgent = this.#memory.isUrgent(unreachable, nowMs);
    const groups = likely !== null && unasked.includes(likely) ? [likely] : unasked;
    if (inquiry.headStart !== null) this.#timers.clear(inquiry.headStart);
    const isLast = groups.length === unasked.length;
    inquiry.headStart = isLast
      ? null
      : this.#timers.set(() => this.#send(inquiry), HEAD_START * this.#waitMs);
    for (const group of groups) {
      asked.add(group);
      inquiry.open++;
      void this.#ask(group, unreachable, isUrgent).then((result) =>
        this.#recordResult(inquiry, group, result),
      );
    }
  }

  #recordResult(inquiry: Inquiry, group: GroupName, result: RemotePollResult | null): void {
    const { unreachable, results } = inquiry;
    if (this.#inquiries.get(keyOf(unreachable)) !== inquiry) return;
    inquiry.open--;
    if (result !== null) {
      results.set(group, result);
      this.#memory.recordResult(unreachable, group, result, this.#timers.now());
    }
    if (result?.isReached === true) this.#sendSome(this.#batchOf(unreachable));
    if (result?.isHealthy === true) this.#settle(inquiry);
    else if (inquiry.headStart !== null) this.#send(inquiry);
    else if (inquiry.open === 0) this.#settle(inquiry);
  }

  #settle(inquiry: Inquiry): void {
    this.#finish(inquiry);
    this.#sendSome(this.#batchOf(inquiry.unreachable));
  }

  #finish(inquiry: Inquiry): void {
    this.#close(inquiry);
    const opinion = this.#memory.conclude(inquiry.unreachable, inquiry.results, this.#timers.now());
    for (const done of inquiry.waiting) done(opinion);
  }

  #close(inquiry: Inquiry): void {
    this.#inquiries.delete(keyOf(inquiry.unreachable));
    this.#timers.clear(inquiry.deadline);
    if (inquiry.headStart !== null) this.#timers.clear(inquiry.headStart);
    const batch = this.#batchOf(inquiry.unreachable);
    if (!batch.queue.delete(inquiry)) batch.running--;
  }

  #batchOf({ cachegroup, family, wasAvailable }: UnreachableCache): Batch {
    const key = `${wasAvailable} ${family} ${cachegroup}`;
    let batch = this.#batches.get(key);
    if (batch === undefined) {
      batch = { queue: new Set(), running: 0, sampleMs: Number.NEGATIVE_INFINITY, sampled: 0 };
      this.#batches.set(key, batch);
    }
    return batch;
  }
}
