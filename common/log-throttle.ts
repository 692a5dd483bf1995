/** Keeps a failing loop from flooding the log: each cause is logged at most once a minute. */
export class LogThrottle {
  readonly #quietMs: number;
  /** The time of the last log line, keyed by topic and then by cause. */
  readonly #loggedAt = new Map<string, Map<string, number>>();

  constructor(quietMs = 60_000) {
    this.#quietMs = quietMs;
  }

  /** Returns true if this failure should be logged now, and records the time if so. */
  shouldLog(topic: string, cause: string, now: number): boolean {
    const causes = this.#loggedAt.get(topic) ?? new Map<string, number>();
    this.#loggedAt.set(topic, causes);
    const last = causes.get(cause);
    // A time in the future means that the clock was set back.
    if (last !== undefined && last <= now && now - last < this.#quietMs) return false;
    // Causes contain external text and may all differ, so the map needs a limit.
    if (causes.size >= 32) causes.clear();
    causes.set(cause, now);
    return true;
  }

  /** Marks `topic` as working. Returns true if it had failed before. */
  reset(topic: string): boolean {
    return this.#loggedAt.delete(topic);
  }
}
