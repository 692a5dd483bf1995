import type { Log } from '../../common/log.ts';

/** A peer that misses a poll or two has not left. */
const GONE_MS = 10_000;

export interface OlderPeersOptions {
  /** Returns the monitors that answer now, and lack the default protections. */
  readonly answering: () => readonly string[];
  /** Called when the first one has come, or the last one has left. */
  readonly onChange: () => void;
  readonly log: Pick<Log, 'info'>;
}

/** Knows the monitors that the default protections wait for. Routers ask all in turn, and would flap beside them. */
export class OlderPeers {
  /** Those that were there when the wait began. Empty while the defaults apply. */
  names: readonly string[] = [];
  readonly #options: OlderPeersOptions;
  #seenMs = Number.NEGATIVE_INFINITY;

  constructor(options: OlderPeersOptions) {
    this.#options = options;
  }

  /** Call it every second, and after an answer of such a monitor. `nowMs` is on the monotonic clock. */
  review(nowMs: number): void {
    const { answering, onChange, log } = this.#options;
    const names = answering();
    if (names.length > 0) this.#seenMs = nowMs;
    const isWaiting = nowMs - this.#seenMs < GONE_MS;
    if (isWaiting === this.names.length > 0) return;
    this.names = names;
    if (!isWaiting) log.info('no Go monitor or older one answers any more, so the default protections apply');
    onChange();
  }
}
