import type { Lifetime } from '../../common/lifetime.ts';
import { monotonicNow } from '../../common/time.ts';
import type { CacheState } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { CombinedStates } from '../peers/combined-states.ts';
import { ErrorOutliers, REVIEW_MS } from '../peers/error-outliers.ts';
import type { OlderPeers } from '../peers/older-peers.ts';
import { Recount } from '../peers/recount.ts';
import type { HoldFile, Holds } from './hold-file.ts';

/**
 * Runs the parts of docs/internals/protections.md that no poll triggers: it ends minimums and the wait for older
 * peers, compares 5xx and saves holds.
 */
export class ProtectionLoop {
  readonly outliers: ErrorOutliers;
  readonly #states: CacheStates;
  readonly #combined: CombinedStates;
  readonly #file: HoldFile;
  readonly #recount: Recount;
  readonly #olderPeers: OlderPeers | undefined;
  /** The caches that have had a hold, as of a `changeRevision`. */
  #held: { readonly revision: number; readonly caches: readonly CacheState[] } | null = null;
  /** The holds from before the start, until this monitor has its own verdicts. */
  #stored: Holds = new Map();

  constructor(
    states: CacheStates,
    combined: CombinedStates,
    file: HoldFile,
    healthIntervalMs: () => number,
    olderPeers?: OlderPeers,
  ) {
    this.#olderPeers = olderPeers;
    this.#recount = new Recount({ states, combined }, healthIntervalMs);
    this.outliers = new ErrorOutliers(states);
    this.#states = states;
    this.#combined = combined;
    this.#file = file;
  }

  /** Call it before the first snapshot. */
  async start(lifetime: Lifetime): Promise<void> {
    this.#stored = await this.#file.read();
    lifetime.every(REVIEW_MS, () => this.#tick());
  }

  /** Call it whenever the monitor starts to poll caches. */
  restoreHolds(): void {
    for (const [cache, hold] of this.#stored) this.#states.adoptHold(cache, hold);
  }

  /** Saves the holds. */
  async stop(): Promise<void> {
    // The first call may only wait for an earlier write.
    await this.#save();
    await this.#save();
  }

  #tick(): void {
    if (
      this.#stored.size > 0 &&
      this.#states.isLocalComplete &&
      this.#combined.sorted.every(({ state }) => state.isKnown)
    )
      this.#stored = new Map();
    const nowMs = monotonicNow();
    this.#olderPeers?.review(nowMs);
    this.#combined.reviewMinimums(Date.now());
    this.outliers.review(this.#combined.sorted, nowMs, Date.now(), this.#recount.isDue(nowMs));
    void this.#save();
  }

  async #save(): Promise<void> {
    const { isConfigured, changeRevision: revision, polledLocally } = this.#states;
    if (revision !== this.#held?.revision)
      this.#held = { revision, caches: polledLocally.filter(({ hold }) => hold !== null) };
    if (isConfigured) await this.#file.save(this.#held.caches);
  }
}
