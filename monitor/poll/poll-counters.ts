import type { CachegroupName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import { FAILURE_CLASSES, type FailureClass } from './fetch-failure.ts';
import { HistogramTally } from './histogram-tally.ts';

/** Why a poll failed; `parse`: an answer came, but it could not be parsed. */
export type PollFailure = FailureClass | 'parse';

export const POLL_FAILURES: readonly PollFailure[] = [...FAILURE_CLASSES, 'parse'];

/** Seconds. Normal polls take milliseconds; failing ones end at their timeout, 2 s by default. */
const DURATION_BOUNDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** Seconds. Turns are taken in slots of 10 ms. */
const LATENESS_BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** The polls of one cachegroup's caches. */
export interface CachegroupTally {
  /** Duration of all polls that ended, including those that failed; seconds. */
  readonly durations: HistogramTally;
  readonly failures: Map<PollFailure, number>;
}

/**
 * Why a turn passed without a poll. `stalled`: this process stood still for more than an interval. `slow`:
 * the last poll of the cache was still running, and succeeded later. `failing`: the last poll was still
 * running, and failed later.
 */
export type MissReason = 'stalled' | 'slow' | 'failing';

/** What a poller reports about the turns of its caches. */
export interface TurnObserver {
  /** A turn was taken, `lateMs` after its time. */
  taken(lateMs: number): void;
  /** Turns were missed. Those of a busy cache are reported when its poll has ended. */
  missed(count: number, reason: MissReason): void;
}

/** Counts the polls of one poller since the process started. Costs the same for any number of caches. */
export class PollCounters implements TurnObserver {
  due = 0;
  readonly missedTurns: Record<MissReason, number> = { stalled: 0, slow: 0, failing: 0 };
  /** Seconds. */
  readonly lateness = new HistogramTally(LATENESS_BOUNDS);
  readonly #byCachegroup = new Map<CachegroupName, CachegroupTally>();

  taken(lateMs: number): void {
    this.due++;
    this.lateness.observe(Math.max(0, lateMs) / 1000);
  }

  missed(count: number, reason: MissReason): void {
    this.due += count;
    this.missedTurns[reason] += count;
  }

  /** A poll ended. @param failure null: it got an answer that could be parsed */
  ended(cachegroup: CachegroupName, durationMs: number, failure: PollFailure | null): void {
    const tally = this.#of(cachegroup);
    tally.durations.observe(durationMs / 1000);
    if (failure !== null) tally.failures.set(failure, (tally.failures.get(failure) ?? 0) + 1);
  }

  /** Removes cachegroups that are no longer polled, so that names from old snapshots do not pile up. */
  retain(cachegroups: ReadonlySet<CachegroupName>): void {
    keepOnly(this.#byCachegroup, cachegroups);
    // Each starts at 0, so that its first failure shows as an increase.
    for (const name of cachegroups) this.#of(name);
  }

  get cachegroups(): ReadonlyMap<CachegroupName, CachegroupTally> {
    return this.#byCachegroup;
  }

  #of(cachegroup: CachegroupName): CachegroupTally {
    let tally = this.#byCachegroup.get(cachegroup);
    if (tally === undefined) {
      tally = { durations: new HistogramTally(DURATION_BOUNDS), failures: new Map() };
      this.#byCachegroup.set(cachegroup, tally);
    }
    return tally;
  }
}
