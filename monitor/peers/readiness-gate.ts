import { someNames } from '../../common/message-text.ts';
import { needsMorePolls } from '../health/cache-state.ts';
import type { Decider } from './decider.ts';

/** The maximum number of caches listed in a reason, which keeps the log line readable. */
const MAX_NAMES = 10;

/** A request covers all caches, or only those that this monitor polls (`?raw` and `?local`). */
export type GateScope = 'all' | 'local';

const SCOPES: readonly GateScope[] = ['local', 'all'];

/**
 * Blocks the data routes until every cache they report has a verdict. All routes share one gate
 * (D61). Once open it stays open, except while the monitor is isolated (D127); caches added later are
 * unavailable until their first poll. The `local` scope waits only for local polls, or two groups would wait
 * for each other forever.
 */
export class ReadinessGate {
  readonly #views: Decider['views'];
  readonly #pendingReason: () => string | null;
  readonly #isolationReason: () => string | null;
  readonly #onOpen: () => void;
  readonly #open: Record<GateScope, boolean> = { all: false, local: false };

  /**
   * @param pendingReason returns what else the `all` scope waits for once all caches are known, or null
   * @param isolationReason returns why the verdicts are too old to serve, or null
   */
  constructor(
    views: Decider['views'],
    pendingReason: () => string | null,
    isolationReason: () => string | null = () => null,
    onOpen: () => void = () => {},
  ) {
    this.#views = views;
    this.#pendingReason = pendingReason;
    this.#isolationReason = isolationReason;
    this.#onOpen = onOpen;
  }

  /** Makes the gate stay open for each scope that is complete now. Call it before a change adds caches. */
  update(): void {
    for (const scope of SCOPES) {
      if (this.#open[scope] || !this.#isComplete(scope) || this.#pending(scope) !== null) continue;
      this.#open[scope] = true;
      this.#onOpen();
    }
  }

  /** Returns why the monitor is not ready, or null if it is. */
  notReadyReason(scope: GateScope = 'all'): string | null {
    if (this.#open[scope]) return this.#isolationReason();
    if (this.#isComplete(scope)) {
      const pending = this.#pending(scope);
      return pending === null ? this.#isolationReason() : `service still starting, ${pending}`;
    }
    if (!this.#views.states.isConfigured) return 'service still starting, no snapshot yet';
    const isolated = this.#isolationReason();
    if (isolated !== null) return isolated;
    const names = this.#views.sorted
      .values()
      .filter((view) => (scope === 'all' ? !view.isKnown : needsMorePolls(view)))
      .take(MAX_NAMES + 1)
      .map(({ monitored }) => monitored.name)
      .toArray();
    return `service still starting, some caches unpolled: ${someNames(names, MAX_NAMES, ' and more')}`;
  }

  #isComplete(scope: GateScope): boolean {
    return scope === 'all' ? this.#views.isComplete : this.#views.states.isLocalComplete;
  }

  #pending(scope: GateScope): string | null {
    return scope === 'all' ? this.#pendingReason() : null;
  }
}
