import type { CacheName } from '../../common/ids.ts';
import { type CacheState, needsMorePolls } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { Verdict } from '../health/verdict.ts';
import type { CacheView } from './cache-view.ts';

/** The views of all caches of `CacheStates`. A `Decider` keeps them. */
export class CacheViews<View extends CacheView = CacheView> {
  readonly states: CacheStates;
  /** The caches that are published, and all in the config. Both are sorted by name. */
  sorted: readonly View[] = [];
  configured: readonly View[] = [];
  readonly #newView: (state: CacheState) => View;
  #byName = new Map<CacheName, View>();
  #unknownCount = 0;
  #receivedCount = 0;

  constructor(states: CacheStates, newView: (state: CacheState) => View) {
    this.states = states;
    this.#newView = newView;
  }

  /** Follows a new plan. A cache keeps its view, also under a new name. */
  apply(): void {
    const known = new Map(this.sorted.map((view) => [view.state, view]));
    this.configured = this.states.configured.map((state) => known.get(state) ?? this.#newView(state));
    for (const view of this.configured) view.monitored = view.state.monitored;
    this.sorted = this.configured.filter(({ monitored }) => this.states.get(monitored.name) !== undefined);
    this.#byName = new Map(this.sorted.map((view) => [view.monitored.name, view]));
    this.#unknownCount = this.sorted.filter(({ isKnown }) => !isKnown).length;
  }

  get(name: CacheName): View | undefined {
    return this.#byName.get(name);
  }

  /** Notes the verdict from the config or the own polls. The first polls are not enough to serve it. */
  noteOwn(view: View, verdict: Verdict | null): void {
    if (verdict !== null && !needsMorePolls(view)) this.#markKnown(view);
  }

  /** Notes that other monitors have sent the verdict on a cache, or new times for many. */
  noteReceived(view?: View): void {
    this.#receivedCount++;
    if (view !== undefined) this.#markKnown(view);
  }

  /** Increases with every poll, received verdict and config. */
  get revision(): number {
    return this.states.revision + this.#receivedCount;
  }

  /** True once there is a config and every cache in it has a verdict to serve. */
  get isComplete(): boolean {
    return this.states.isConfigured && this.#unknownCount === 0;
  }

  #markKnown(view: View): void {
    if (!view.isKnown) this.#unknownCount--;
    view.isKnown = true;
  }
}
