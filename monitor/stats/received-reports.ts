import type { CacheName, MonitorName } from '../../common/ids.ts';
import { finish, setOf, type Work } from '../../common/work.ts';
import type { CacheReport } from './cache-report.ts';
import { sameNames } from './stat-layout.ts';

/** State of this monitor's own polls of a cache. */
interface OwnPolls {
  good: number;
  /** Whether there is a result: a rate after two successful polls, or "unknown" after a failed one. */
  isKnown: boolean;
  /** End of the last one, on the steady clock, as all times here. */
  polledMs: number;
}

/** A report must be newer than the held one by more than this: clocks of two monitors differ. */
const SAME_MS = 100;

/**
 * Decides whose values count for each cache, so that it counts once, however many monitors poll it. Own polls
 * count as soon as they have a result; until then, the newest report of another monitor counts.
 */
export class ReceivedReports {
  readonly #self: MonitorName;
  readonly #own = new Map<CacheName, OwnPolls>();
  readonly #held = new Map<CacheName, CacheReport>();

  /** @param self name of this monitor */
  constructor(self: MonitorName) {
    this.#self = self;
  }

  /**
   * Adds an own poll that has ended. Until one succeeds, the counters from other monitors stay, because there
   * are no others.
   *
   * @returns whether the held report has changed
   */
  polled(cache: CacheName, isGood: boolean, polledMs: number): boolean {
    const own = this.#own.get(cache) ?? { good: 0, isKnown: false, polledMs: 0 };
    this.#own.set(cache, own);
    if (isGood) own.good++;
    own.isKnown ||= !isGood || own.good >= 2;
    own.polledMs = polledMs;
    if (!own.isKnown) return false;
    const held = this.#held.get(cache);
    if (held === undefined) return false;
    if (own.good > 0) this.#held.delete(cache);
    else this.#held.set(cache, { ...held, from: this.#self, polledMs, isReporting: false });
    return true;
  }

  /** Takes a report of another monitor. @returns whether it counts now */
  offer(report: CacheReport): boolean {
    if (this.knows(report.cache)) return false;
    const held = this.#held.get(report.cache);
    // The same report arrives over several monitors. It must not look new when it comes back.
    if (held !== undefined && report.polledMs - held.polledMs <= SAME_MS) return false;
    // The same array while its content is the same, so that comparisons are cheap.
    const deliveryServices =
      held !== undefined && sameNames(held.deliveryServices, report.deliveryServices)
        ? held.deliveryServices
        : report.deliveryServices;
    this.#held.set(report.cache, { ...report, deliveryServices });
    return true;
  }

  /** Others poll the cache from now on. The own values count until the others report it. */
  giveUp(cache: CacheName, last: CacheReport | null): void {
    this.#own.delete(cache);
    if (last !== null) this.#held.set(cache, last);
  }

  /** Nobody polls the cache any more. */
  forget(cache: CacheName): void {
    this.#own.delete(cache);
    this.#held.delete(cache);
  }

  /**
   * Reports of polls before `beforeMs` are too old: the present traffic of their caches is unknown.
   *
   * @returns the reports that have just become too old
   */
  expire(beforeMs: number): readonly CacheReport[] {
    const expired: CacheReport[] = [];
    for (const [cache, held] of this.#held) {
      if (held.polledMs >= beforeMs || !held.isReporting) continue;
      const old = { ...held, isReporting: false };
      this.#held.set(cache, old);
      expired.push(old);
    }
    return expired;
  }

  /** Whether own polls have a result for the cache. */
  knows(cache: CacheName): boolean {
    return this.#own.get(cache)?.isKnown ?? false;
  }

  /** End of the last own poll; null: there was none. */
  ownPolledMs(cache: CacheName): number | null {
    return this.#own.get(cache)?.polledMs ?? null;
  }

  /** The report that counts; undefined: there is none. */
  held(cache: CacheName): CacheReport | undefined {
    return this.#held.get(cache);
  }

  /** Caches with own polls or a report. */
  get caches(): ReadonlySet<CacheName> {
    return finish(this.cachesInSteps());
  }

  *cachesInSteps(): Work<ReadonlySet<CacheName>> {
    return yield* setOf([...this.#own.keys(), ...this.#held.keys()], (name) => name);
  }
}
