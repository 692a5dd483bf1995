import type { CacheStates } from './cache-states.ts';

/** At most this many caches are named, so that the log line stays readable. */
const NAMED = 10;

/** What a request asks for: all caches, or only those polled by this monitor (`?raw` and `?local`). */
export type GateScope = 'all' | 'direct';

/**
 * Keeps data routes closed until there is a verdict on each cache that they report: reference 6.4, with one
 * gate for all routes (D61). Once open, it stays open, except while the monitor is cut off (D127): caches
 * that are added later are unavailable until their first poll. Answers to other monitors wait for own polls
 * only. Otherwise two groups would wait for each other forever.
 */
export class ReadinessGate {
  readonly #states: CacheStates;
  readonly #awaited: () => string | null;
  readonly #lost: () => string | null;
  readonly #onOpen: () => void;
  readonly #open: Record<GateScope, boolean> = { all: false, direct: false };

  /**
   * @param awaited what else `all` waits for once all caches are known, for people; null: nothing
   * @param lost why the verdicts are too old to be reported, for people; null: they are not
   * @param onOpen called when the gate opens
   */
  constructor(
    states: CacheStates,
    awaited: () => string | null,
    lost: () => string | null = () => null,
    onOpen: () => void = () => {},
  ) {
    this.#states = states;
    this.#awaited = awaited;
    this.#lost = lost;
    this.#onOpen = onOpen;
  }

  /** Why it is closed; null: it is open. */
  closedBecause(scope: GateScope = 'all'): string | null {
    if (this.#open[scope]) return this.#lost();
    if (scope === 'all' ? this.#states.isComplete : this.#states.isDirectComplete) {
      const awaited = scope === 'all' ? this.#awaited() : null;
      if (awaited !== null) return `service still starting, ${awaited}`;
      this.#open[scope] = true;
      this.#onOpen();
      return this.#lost();
    }
    if (!this.#states.isConfigured) return 'service still starting, no config from Traffic Ops yet';
    const lost = this.#lost();
    if (lost !== null) return lost;
    const names = scope === 'all' ? this.#states.unknown(NAMED + 1) : this.#states.unpolled(NAMED + 1);
    const more = names.length > NAMED ? ' and more' : '';
    return `service still starting, some caches unpolled: ${names.slice(0, NAMED).join(', ')}${more}`;
  }
}
