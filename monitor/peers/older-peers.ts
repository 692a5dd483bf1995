import type { Log } from '../../common/log.ts';

/** A peer that misses a poll or two has not left. */
const GONE_MS = 10_000;

/** As in `MonitorParts`. */
interface Parts {
  readonly mode: { readonly olderMonitors: readonly string[] };
  applyAgain(): void;
}

/** Knows the monitors that the default protections wait for. Routers ask all in turn, and would flap beside them. */
export class OlderPeers {
  /** Those that were there when the wait began. Empty while the defaults apply. */
  names: readonly string[] = [];
  readonly #parts: Parts;
  readonly #log: Pick<Log, 'info'>;
  #seenMs = Number.NEGATIVE_INFINITY;

  constructor(parts: Parts, log: Pick<Log, 'info'>) {
    this.#parts = parts;
    this.#log = log;
  }

  /** Call it every second, and after an answer of such a monitor. `nowMs` is on the monotonic clock. */
  review(nowMs: number): void {
    const names = this.#parts.mode.olderMonitors;
    if (names.length > 0) this.#seenMs = nowMs;
    const isWaiting = nowMs - this.#seenMs < GONE_MS;
    if (isWaiting === this.names.length > 0) return;
    this.names = names;
    if (!isWaiting)
      this.#log.info('no Go monitor or older one answers any more, so the default protections apply');
    this.#parts.applyAgain();
  }
}
