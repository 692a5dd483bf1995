/** The settings of the optimistic peer quorum. */
export interface QuorumRule {
  /** The minimum number of available peers. 0 or less disables the quorum. */
  readonly minimum: number;
  /** The time for which a lost quorum must hold again before it counts. */
  readonly settleMs: number;
}

/**
 * A monitor without quorum reports not ready for at most this long. A StatefulSet replaces the next pod only
 * when this one is ready, and the next pod may be the broken peer.
 */
const MAX_NOT_READY_MS = 60_000;

/**
 * Decides whether enough peers respond to serve the combined states. A monitor that loses its peers returns
 * 503 immediately, because its own network may have failed. It serves again only after the quorum has held
 * for a while, so that an unstable peer does not make it flap. All times are on the monotonic clock.
 */
export class Quorum {
  #rule: QuorumRule = { minimum: 0, settleMs: 0 };
  #available = 0;
  #peers = 0;
  #wasLost = false;
  /** The time at which the quorum was reached, or null while there are too few peers. */
  #enoughSinceMs: number | null = null;
  /** The start of the current `problem`, or null if there is none. */
  #problemSinceMs: number | null = null;

  apply(rule: QuorumRule): void {
    this.#rule = rule;
  }

  /**
   * Updates the peer counts.
   *
   * @param available the configured peers whose last result is fresh (D48)
   * @param unpolled the peers that have not been polled yet
   */
  observe(available: number, peers: number, nowMs: number, unpolled = 0): void {
    if (this.problem(nowMs) === null) this.#problemSinceMs = null;
    this.#updateCounts(available, peers, nowMs, unpolled);
    if (this.problem(nowMs) !== null) this.#problemSinceMs ??= nowMs;
  }

  /** Returns why the combined states must not be served, or null if they may. */
  problem(nowMs: number): string | null {
    if (!this.#isEnabled) return null;
    const { minimum, settleMs } = this.#rule;
    const numbers = `(${this.#available}/${this.#peers})`;
    if (this.#enoughSinceMs === null) {
      return `number of peers available ${numbers} is less than the minimum number of ${minimum} required for optimistic peer quorum`;
    }
    const settledMs = nowMs - this.#enoughSinceMs;
    if (!this.#wasLost || settledMs >= settleMs) return null;
    return `number of peers available ${numbers} is enough again for the minimum number of ${minimum} required for optimistic peer quorum, but must stay so for another ${Math.round(settleMs - settledMs)} ms`;
  }

  /**
   * Returns the `problem` during its first minute, so that routers move to other monitors, and otherwise
   * null.
   */
  notReadyReason(nowMs: number): string | null {
    return nowMs - (this.#problemSinceMs ?? nowMs) < MAX_NOT_READY_MS ? this.problem(nowMs) : null;
  }

  #updateCounts(available: number, peers: number, nowMs: number, unpolled: number): void {
    this.#available = available;
    this.#peers = peers;
    // A disabled quorum counts as held, so that adding a third monitor causes no 503.
    if (!this.#isEnabled || available >= this.#rule.minimum) {
      this.#enoughSinceMs ??= nowMs;
      return;
    }
    // A new peer does not count as failed, or all monitors would return 503 until they have polled it.
    if (available + unpolled >= this.#rule.minimum) return;
    // At startup there is no quorum to lose, so the first peers that respond are enough.
    if (this.#enoughSinceMs !== null) this.#wasLost = true;
    this.#enoughSinceMs = null;
  }

  /** With a single peer, there is no way to know which of the two monitors is isolated. */
  get #isEnabled(): boolean {
    return this.#rule.minimum > 0 && this.#peers > 1;
  }
}
