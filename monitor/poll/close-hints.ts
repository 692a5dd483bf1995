/** Two closes after idle times that differ by less have the same cause. */
const SAME_IDLE_MS = 100;

export interface CloseHintsOptions {
  /** The time between two polls of the cache, and between two polls of this URL. */
  readonly intervalMs: number;
  readonly roundMs: number;
  /** Called when a close may mean a crash. */
  readonly onHint: () => void;
}

/**
 * Tells which closed connections of one URL are worth an early poll. The kernel closes them when the server crashes,
 * but servers also do so by habit.
 */
export class CloseHints {
  readonly #options: CloseHintsOptions;
  /** No close before this time is a hint. */
  #calmMs: number;
  /** The idle time before the last close, unless a poll has failed since. */
  #idleMs = Number.NaN;

  /** A server with a short keep-alive timeout shows that in the first round. */
  constructor(options: CloseHintsOptions, nowMs: number) {
    this.#options = options;
    this.#calmMs = nowMs + options.roundMs;
  }

  /** Records that the server has closed a connection `idleMs` after the start of its last request. */
  closed(nowMs: number, idleMs: number): void {
    // A limit on requests closes each connection at the same moment after a request.
    const isHint = nowMs >= this.#calmMs && !(Math.abs(idleMs - this.#idleMs) < SAME_IDLE_MS);
    this.#pause(nowMs);
    this.#idleMs = idleMs;
    if (isHint) this.#options.onHint();
  }

  /** Records a failed request. A server that is down cannot show its habits, so the pause must go on. */
  failed(nowMs: number): void {
    this.#pause(nowMs);
    this.#idleMs = Number.NaN;
  }

  /** A keep-alive timeout closes a connection in every round, and so renews the pause. */
  #pause(nowMs: number): void {
    this.#calmMs = nowMs + this.#options.roundMs + this.#options.intervalMs;
  }
}
