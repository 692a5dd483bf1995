import type { CacheName, GroupName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';

/** `tick` runs every second. A longer gap means that this process was stopped or its clock was changed. */
const MAX_PAUSE_MS = 5000;

/** Finds other groups in which no member has answered for too long. */
export class UnreachableGroups {
  /**
   * The time without an answer, or null if the group answered since the last tick or is new. It adds up the
   * time between ticks, so that a clock change or a stopped process causes no failover.
   */
  readonly #silentForMs = new Map<GroupName, number | null>();
  #silent: ReadonlySet<GroupName> = new Set();
  #tickedMs: number | null = null;

  /** Tracks these groups from now on. */
  track(names: readonly GroupName[]): void {
    const wanted = new Set(names);
    keepOnly(this.#silentForMs, wanted);
    for (const name of wanted) if (!this.#silentForMs.has(name)) this.#silentForMs.set(name, null);
    this.#silent = new Set([...this.#silent].filter((name) => wanted.has(name)));
  }

  answered(name: GroupName): void {
    if (this.#silentForMs.has(name)) this.#silentForMs.set(name, null);
  }

  /** Returns true if the set of unreachable groups changed. An `afterMs` of 0 keeps it empty. */
  tick(nowMs: number, afterMs: number): boolean {
    const pauseMs = nowMs - (this.#tickedMs ?? nowMs);
    this.#tickedMs = nowMs;
    const countedMs = pauseMs >= 0 && pauseMs <= MAX_PAUSE_MS ? pauseMs : 0;
    for (const [name, forMs] of this.#silentForMs)
      this.#silentForMs.set(name, forMs === null ? 0 : forMs + countedMs);
    const silent = [...this.#silentForMs]
      .filter(([, forMs]) => afterMs > 0 && (forMs ?? 0) >= afterMs)
      .map(([name]) => name);
    if (silent.length === this.#silent.size && silent.every((name) => this.#silent.has(name))) return false;
    this.#silent = new Set(silent);
    return true;
  }

  get groups(): ReadonlySet<GroupName> {
    return this.#silent;
  }
}

/** The check is rare, because it walks over all caches that others poll. */
const CHECK_INTERVAL_MS = 10_000;

/** Finds caches that others should poll but do not report, for example because their snapshot is older. */
export class UnreportedCaches {
  /**
   * The time without a report. It counts checks, so that a clock change or a stopped process has no effect.
   */
  #unreportedForMs: ReadonlyMap<CacheName, number> = new Map();
  #checkedMs = Number.NEGATIVE_INFINITY;

  /**
   * Returns the caches that have had no report for `timeoutMs`. Does nothing if the last check was recent.
   */
  findOverdue(
    caches: Iterable<CacheName>,
    isReported: (cache: CacheName) => boolean,
    timeoutMs: (cache: CacheName) => number,
    nowMs: number,
  ): readonly CacheName[] {
    if (Math.abs(nowMs - this.#checkedMs) < CHECK_INTERVAL_MS) return [];
    this.#checkedMs = nowMs;
    const unreportedForMs = new Map<CacheName, number>();
    const overdue: CacheName[] = [];
    for (const cache of caches) {
      if (isReported(cache)) continue;
      const beforeMs = this.#unreportedForMs.get(cache);
      const forMs = beforeMs === undefined ? 0 : beforeMs + CHECK_INTERVAL_MS;
      if (forMs >= timeoutMs(cache)) overdue.push(cache);
      else unreportedForMs.set(cache, forMs);
    }
    this.#unreportedForMs = unreportedForMs;
    return overdue;
  }
}
