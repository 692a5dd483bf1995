import { messageOf } from './log.ts';

export interface FileWatcherOptions {
  /** Reads the files, and applies them if they have changed. Rejects if they cannot be used. */
  readonly reload: () => Promise<void>;
  readonly onProblem: (reason: string) => void;
  /** The time between reports of the same problem: a minute by default. */
  readonly repeatMs?: number;
  /** Ignores the first failure, which may only mean that one file is new and the next not yet. */
  readonly toleratesOneFailure?: boolean;
}

/** Polls files, because a renewal or a changed Secret sends no signal, and not every file system sends events. */
export class FileWatcher {
  readonly #options: FileWatcherOptions;
  #timer: NodeJS.Timeout | undefined;
  #reloads: Promise<void> = Promise.resolve();
  #problem: { readonly reason: string; reportAtMs: number } | null = null;

  constructor(options: FileWatcherOptions) {
    this.#options = options;
  }

  start(intervalMs = 5000): void {
    this.#timer = setInterval(() => void this.reload(), intervalMs).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  /** Reloads run one after the other. Never rejects: errors go to `onProblem`. */
  reload(): Promise<void> {
    this.#reloads = this.#reloads.then(() => this.#reload());
    return this.#reloads;
  }

  async #reload(): Promise<void> {
    const { reload, onProblem, repeatMs = 60_000, toleratesOneFailure } = this.#options;
    try {
      await reload();
      this.#problem = null;
    } catch (error) {
      const reason = messageOf(error);
      if (this.#problem?.reason !== reason) {
        this.#problem = { reason, reportAtMs: 0 };
        if (toleratesOneFailure) return;
      }
      if (performance.now() < this.#problem.reportAtMs) return;
      this.#problem.reportAtMs = performance.now() + repeatMs;
      onProblem(reason);
    }
  }
}
