/**
 * Limits how often the same failure is logged: when its cause changes, otherwise at most once a minute. A
 * loop that fails must not flood the log.
 */
export class LogThrottle {
  readonly #quietMs: number;
  /** Topic → cause → when it was last said. */
  readonly #said = new Map<string, Map<string, number>>();

  constructor(quietMs = 60_000) {
    this.#quietMs = quietMs;
  }

  /** Whether to log now that `topic` fails for this cause. If so, it remembers the time. */
  shouldLog(topic: string, cause: string, now: number): boolean {
    const causes = this.#said.get(topic) ?? new Map<string, number>();
    this.#said.set(topic, causes);
    const last = causes.get(cause);
    // A time in the future means that the clock was set back.
    if (last !== undefined && last <= now && now - last < this.#quietMs) return false;
    // Causes come from outside: if each one is new, they must not fill the memory.
    if (causes.size >= 32) causes.clear();
    causes.set(cause, now);
    return true;
  }

  /** `topic` works. Returns whether it had failed before. */
  reset(topic: string): boolean {
    return this.#said.delete(topic);
  }
}
