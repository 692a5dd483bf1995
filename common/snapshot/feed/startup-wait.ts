import type { Timers } from '../../time.ts';

/** At startup, waiting this long for Traffic Ops counts like one failed login. */
const ATTEMPT_MS = 3000;

/** The limit once a login has succeeded. It is the same as for logins with the default number of retries. */
const FETCH_LIMIT_MS = 3 * ATTEMPT_MS;

/**
 * Limits the time that a monitor without a snapshot spends waiting for Traffic Ops, over all requests. Pauses
 * between retries do not count. Requests go on after the limit, so a slow Traffic Ops still delivers.
 */
export class StartupWait {
  readonly #timers: Timers;
  readonly #onOverdue: (waitedMs: number) => Promise<void>;
  #waitedMs = 0;
  #isOver = false;

  /** @param onOverdue called at most once; it must not throw */
  constructor(timers: Timers, onOverdue: (waitedMs: number) => Promise<void>) {
    this.#timers = timers;
    this.#onOverdue = onOverdue;
  }

  /** @param retries the number of failed logins that do not yet lead to the backup files */
  forLogin(login: Promise<void>, retries: number): Promise<void> {
    return this.#watch(login, (Math.max(0, retries) + 1) * ATTEMPT_MS);
  }

  async forFetch<Result>(fetch: Promise<Result>): Promise<Result> {
    const result = await this.#watch(fetch, FETCH_LIMIT_MS);
    this.#isOver = true;
    return result;
  }

  /** Settles like `request`, but never while `onOverdue` is running. */
  async #watch<Result>(request: Promise<Result>, limitMs: number): Promise<Result> {
    if (this.#isOver) return request;
    const startMs = this.#timers.now();
    let overdue = Promise.resolve();
    const onLimit = (): void => {
      this.#isOver = true;
      overdue = this.#onOverdue(limitMs);
    };
    // Node.js fires longer timers immediately.
    const timer = this.#timers.set(onLimit, Math.min(2 ** 31 - 1, Math.max(0, limitMs - this.#waitedMs)));
    try {
      return await request;
    } finally {
      this.#timers.clear(timer);
      this.#waitedMs += this.#timers.now() - startMs;
      await overdue;
    }
  }
}
