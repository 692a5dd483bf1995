import type { ObservedCaches } from './observed-caches.ts';
import type { Records } from './records.ts';
import { catchUpMs, NEVER } from './timing.ts';

/** After an outage of its network, a monitor serves no verdicts until it has asked all its caches and all groups again. */
export class CatchUp {
  #untilMs = NEVER;

  restart({ config, nowMs }: Records): void {
    this.#untilMs = nowMs + catchUpMs(config);
  }

  /** Makes it stay over once it is over. */
  review({ caches, nowMs }: Records): void {
    if (!this.isRunning(caches, nowMs)) this.#untilMs = NEVER;
  }

  /** It also waits for the second opinions of last states, which may be from before the outage. */
  isRunning(caches: ObservedCaches, nowMs: number): boolean {
    return this.#untilMs > NEVER && (nowMs < this.#untilMs || caches.awaitsOpinions(this.#untilMs));
  }
}
