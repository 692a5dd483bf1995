/** A break in a minimum is a relapse if routers could see it, and it was short. */
const MIN_BREAK_MS = 1000;
const MAX_BREAK_MS = 120_000;

/** After this many relapses in a row, the minimum stays in force for `STAY_MS` after it was last missed. */
const RELAPSES = 2;
const STAY_MS = 300_000;

/**
 * Whether one minimum of one pool is in force. Normally that is exactly while it is missed, so monitors with the
 * same verdicts agree. But its end may itself overload the pool again, if the caches that go down are needed.
 */
export class MinimumState {
  isInForce = false;
  isMissed = false;
  #relapses = 0;
  /** The last time that it stopped being missed, and stopped being in force. */
  #metMs = Number.NEGATIVE_INFINITY;
  #endedMs = Number.NEGATIVE_INFINITY;

  /** Returns true if `isInForce` has changed. */
  update(isMissed: boolean, nowMs: number): boolean {
    if (this.isMissed && !isMissed) this.#metMs = nowMs;
    this.isMissed = isMissed;
    const stays = this.isInForce && this.#relapses >= RELAPSES && Math.abs(nowMs - this.#metMs) < STAY_MS;
    if ((isMissed || stays) === this.isInForce) return false;
    this.isInForce = !this.isInForce;
    const breakMs = nowMs - this.#endedMs;
    if (!this.isInForce) this.#endedMs = nowMs;
    else if (breakMs > MAX_BREAK_MS) this.#relapses = 0;
    else if (breakMs >= MIN_BREAK_MS) this.#relapses++;
    return true;
  }
}
