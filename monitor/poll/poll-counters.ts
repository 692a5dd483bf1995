import type { CachegroupName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import { FAILURE_CLASSES, type FailureClass } from './fetch-failure.ts';
import { Histogram } from './histogram.ts';

/** The reason for a failed poll. `parse` means that the response could not be parsed. */
export type PollFailure = FailureClass | 'parse';

export const POLL_FAILURES: readonly PollFailure[] = [...FAILURE_CLASSES, 'parse'];

/** Seconds. Normal polls take milliseconds; failing ones end at their timeout, 2 s by default. */
const DURATION_BOUNDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** Seconds. Polls start in slots of 10 ms. */
const LATENESS_BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** The polls of one cachegroup's caches. */
export interface CachegroupCounters {
  /** Durations of all finished polls in seconds, including failed ones. */
  readonly durations: Histogram;
  readonly failures: Map<PollFailure, number>;
}

/**
 * The reason for a missed tick. `stalled`: the event loop stalled for more than an interval. `slow`: the
 * previous poll was still running, and later succeeded. `failing`: it was still running, and later failed.
 */
export type MissReason = 'stalled' | 'slow' | 'failing';

/** Receives the started and missed ticks of a poller. */
export interface TickObserver {
  /** A poll started, `lateMs` behind schedule. */
  started(lateMs: number): void;
  /** Ticks that were missed because of a running poll are reported when that poll ends. */
  missed(count: number, reason: MissReason): void;
}

/** Counts the polls of one poller since the process started. Costs the same for any number of caches. */
export class PollCounters implements TickObserver {
  due = 0;
  readonly missedTicks: Record<MissReason, number> = { stalled: 0, slow: 0, failing: 0 };
  /** Seconds. */
  readonly lateness = new Histogram(LATENESS_BOUNDS);
  readonly #byCachegroup = new Map<CachegroupName, CachegroupCounters>();

  started(lateMs: number): void {
    this.due++;
    this.lateness.observe(Math.max(0, lateMs) / 1000);
  }

  missed(count: number, reason: MissReason): void {
    this.due += count;
    this.missedTicks[reason] += count;
  }

  /** Counts a finished poll. `failure` is null if its response was parsed. */
  ended(cachegroup: CachegroupName, durationMs: number, failure: PollFailure | null): void {
    const counters = this.#countersOf(cachegroup);
    counters.durations.observe(durationMs / 1000);
    if (failure !== null) counters.failures.set(failure, (counters.failures.get(failure) ?? 0) + 1);
  }

  /** Keeps only these cachegroups, so that names from old snapshots do not pile up. */
  retain(cachegroups: ReadonlySet<CachegroupName>): void {
    keepOnly(this.#byCachegroup, cachegroups);
    // Each starts at 0, so that its first failure shows as an increase.
    for (const name of cachegroups) this.#countersOf(name);
  }

  get cachegroups(): ReadonlyMap<CachegroupName, CachegroupCounters> {
    return this.#byCachegroup;
  }

  #countersOf(cachegroup: CachegroupName): CachegroupCounters {
    return this.#byCachegroup.getOrInsertComputed(cachegroup, () => ({
      durations: new Histogram(DURATION_BOUNDS),
      failures: new Map(),
    }));
  }
}
