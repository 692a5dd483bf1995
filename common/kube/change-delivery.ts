import type { Backoff } from '../backoff.ts';
import { type Log, messageOf } from '../log.ts';
import type { Clock } from '../time.ts';
import { type KubeObject, keyOf } from './objects.ts';
import type { Change } from './store.ts';

/** A handler that throws or rejects gets the change again. */
export type ChangeHandler<T extends KubeObject> = (change: Change<T>) => void | Promise<void>;

export interface DeliveryOptions<T extends KubeObject> {
  /** The kind for log lines, such as `ConfigMap`. */
  readonly kind: string;
  readonly handler: ChangeHandler<T>;
  readonly log: Log;
  readonly clock: Clock;
  readonly backoff: Backoff;
}

/**
 * Passes changes to a handler. A failure is logged and does not block other changes. The failed change is
 * retried until the handler succeeds, or a newer change of the same object replaces it.
 */
export class ChangeDelivery<T extends KubeObject> {
  readonly #options: DeliveryOptions<T>;
  /** Changes to retry, keyed by `namespace/name`. */
  readonly #pending = new Map<string, Change<T>>();
  readonly #stop = new AbortController();
  #isRetrying = false;

  constructor(options: DeliveryOptions<T>) {
    this.#options = options;
  }

  deliver(change: Change<T>): void {
    this.#pending.delete(keyOf(change.object));
    try {
      const result = this.#options.handler(change);
      if (result instanceof Promise) result.catch((error: unknown) => this.#onFailure(change, error));
    } catch (error) {
      this.#onFailure(change, error);
    }
  }

  stop(): void {
    this.#stop.abort();
  }

  #onFailure(change: Change<T>, error: unknown): void {
    const key = keyOf(change.object);
    this.#pending.set(key, change);
    const { kind, log } = this.#options;
    log.error(
      `${kind} ${key} ${change.type}, but its handler failed: ${messageOf(error)}; it is retried, and other changes are not delayed`,
    );
    void this.#retry();
  }

  async #retry(): Promise<void> {
    if (this.#isRetrying) return;
    this.#isRetrying = true;
    const { clock, backoff } = this.#options;
    while (this.#pending.size > 0) {
      await clock.sleep(backoff.next(), this.#stop.signal);
      if (this.#stop.signal.aborted) break;
      for (const change of [...this.#pending.values()]) this.deliver(change);
    }
    backoff.reset();
    this.#isRetrying = false;
  }
}
