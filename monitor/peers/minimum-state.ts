import { fits, readCopy } from '../api/reader.ts';
import { type Stay, stay } from '../api/shared-schemas.ts';

/** A minimum that is missed again within this time of its end has relapsed. */
const RELAPSE_MS = 120_000;

/** After this many relapses in a row, the minimum stays in force for `STAY_MS` after it was last missed. */
const RELAPSES = 2;
const STAY_MS = 300_000;

/** Monitors measure traffic at different moments, so a lack of room stays long enough to reach all of them. */
const ROOM_STAY_MS = 10_000;

/** What a pool is short of: caches that pass their thresholds, or room on them. */
export type Shortage = 'caches' | 'room';

/** Returns the valid stays in a member of another monitor's response, moved by its `clockShiftMs`. */
export const readStays = (value: unknown, shiftMs: number): readonly Stay[] =>
  (Array.isArray(value) ? value : []).flatMap((row) =>
    fits(stay, row) ? [readCopy(stay, row, shiftMs)] : [],
  );

/**
 * Whether one minimum of one pool is in force. Normally that is exactly while it is missed. But its end may
 * itself overload the pool again, if the caches that go down are needed.
 */
export class MinimumState {
  isInForce = false;
  /** Null while it is met. */
  shortage: Shortage | null = null;
  /** It stays in force until then, even if it is met. */
  untilMs = 0;
  #relapses = 0;
  #endedMs = Number.NEGATIVE_INFINITY;

  /**
   * Returns true if `isInForce` has changed.
   *
   * @param hasOverloads its end can cause a relapse only if it takes a cache down
   */
  update(shortage: Shortage | null, hasOverloads: boolean, nowMs: number): boolean {
    const [wasInForce, isMissed] = [this.isInForce, shortage !== null];
    if (isMissed && !wasInForce) this.#relapses = nowMs - this.#endedMs > RELAPSE_MS ? 0 : this.#relapses + 1;
    if (this.shortage !== null && this.#relapses >= RELAPSES) this.untilMs = nowMs + STAY_MS;
    if (shortage === 'room') this.adopt(nowMs + ROOM_STAY_MS, nowMs);
    // If the clock is set back, a stay would otherwise last that much longer.
    if (this.untilMs > nowMs + 2 * STAY_MS) this.untilMs = 0;
    this.shortage = shortage;
    this.isInForce = isMissed || nowMs < this.untilMs;
    if (wasInForce && !this.isInForce) this.#endedMs = hasOverloads ? nowMs : Number.NEGATIVE_INFINITY;
    return this.isInForce !== wasInForce;
  }

  /** Takes another monitor's stay, unless that monitor's clock is far ahead. */
  adopt(untilMs: number, nowMs: number): void {
    if (untilMs <= nowMs + 2 * STAY_MS) this.untilMs = Math.max(this.untilMs, untilMs);
  }
}
