import type { Since } from '../api/shared-schemas.ts';

/** The state of a cache or a delivery service, and its start. */
export interface KnownState {
  readonly subject: 'cache' | 'service';
  readonly name: string;
  readonly isAvailable: boolean;
  readonly since: Since;
}

/** A state counts as unbroken across a restart if it went unobserved for at most this long. */
export const MAX_UNWATCHED_MS = 15 * 60_000;

/** The states in an inherited history. They tell when the states began that this monitor found at its start. */
export class InheritedStates {
  #states = { cache: new Map<string, KnownState>(), service: new Map<string, KnownState>() };
  #untilMs = 0;

  /** Replaces the states with newer ones, which held until `untilMs`. */
  add(states: readonly KnownState[], untilMs: number): void {
    if (untilMs < this.#untilMs) return;
    const next = { cache: new Map<string, KnownState>(), service: new Map<string, KnownState>() };
    for (const state of states) next[state.subject].set(state.name, { ...state, since: this.since(state) });
    this.#states = next;
    this.#untilMs = untilMs;
  }

  /** Returns the start of a state that this monitor sees. */
  since({ subject, name, isAvailable, since }: KnownState): Since {
    const inherited = this.#states[subject].get(name);
    if (inherited?.isAvailable !== isAvailable) return since;
    const isLater = since.timeMs > this.#untilMs + (since.isLonger ? MAX_UNWATCHED_MS : 0);
    const knowsLess = inherited.since.isLonger && inherited.since.timeMs >= since.timeMs;
    return isLater || knowsLess ? since : inherited.since;
  }
}
