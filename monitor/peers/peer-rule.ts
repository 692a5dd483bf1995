import type { CacheName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { HealthProtocol } from '../config/settings.ts';
import type { CacheStates } from '../health/cache-states.ts';
import { cacheEvent } from '../health/events.ts';
import { findingsOf } from '../health/findings.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import { type Audience, CacheView } from './cache-view.ts';
import { CacheViews } from './cache-views.ts';
import { clearedText, combine, detectedText, isDisputed, withOverloads } from './combine.ts';
import type { CombinedStates, Decision } from './combined-states.ts';
import type { Decider, DeciderPlan } from './decider.ts';
import type { PeerChange, PeerStates } from './peer-states.ts';

/** The `Decider` of legacy mode: it applies Go's rule to the own verdict and those of the peers. */
export class PeerRule implements Decider {
  readonly isShared = false;
  readonly views: CacheViews;
  readonly #peers: PeerStates<string>;
  readonly #combined: CombinedStates;
  readonly #audience: Audience;
  readonly #overridden = new WeakSet<CacheView>();
  #protocol: HealthProtocol = 'optimistic';

  constructor(states: CacheStates, peers: PeerStates<string>, combined: CombinedStates, audience: Audience) {
    this.views = new CacheViews(states, (state) => new CacheView(state));
    this.#peers = peers;
    this.#combined = combined;
    this.#audience = audience;
  }

  apply({ health, settings }: DeciderPlan, nowMs: number): void {
    const { views } = this;
    this.#protocol = settings.healthProtocol;
    views.apply();
    for (const view of views.sorted) {
      views.noteOwn(view, view.verdict);
      view.announceConfig(view.verdict, nowMs, this.#audience);
    }
    this.#combined.deliveryServices.countPeers(this.#peers, this.#protocol);
    this.#combined.apply(
      views.sorted.map((view) => this.#decide(view, nowMs)),
      health.deliveryServices,
      nowMs,
    );
  }

  polled({ cache, poller, family, endMs, monotonicMs }: ParsedPoll): void {
    const view = this.views.get(cache);
    if (view === undefined) return;
    this.views.noteOwn(view, view.verdict);
    if (poller === 'health' && view.state.decisiveMs === monotonicMs) this.#ownChanged(view, family, endMs);
  }

  measured(cache: CacheName): void {
    const view = this.views.get(cache);
    if (view !== undefined) this.views.noteOwn(view, view.verdict);
  }

  dropUnproven(cache: CacheName, nowMs: number): void {
    const view = this.views.get(cache);
    const [family] = view?.unproven ?? [];
    this.views.states.dropUnproven(cache);
    if (view !== undefined && family !== undefined) this.#ownChanged(view, family, nowMs);
  }

  /** Decides again on the caches on which a peer's opinion has changed. */
  peersChanged({ caches, deliveryServices }: PeerChange, timeMs: number): void {
    const views = caches.flatMap((name) => this.views.get(name) ?? []);
    this.#combined.update(
      views.map((view) => this.#decide(view, timeMs)),
      timeMs,
    );
    if (deliveryServices.length > 0) this.#combined.servicesChanged();
  }

  get hasAsked(): boolean {
    return this.#peers.sorted.every(({ lastMs }) => lastMs !== null);
  }

  isFullOnPeer(cache: CacheName): boolean {
    return this.#peers.opinions(cache).some(({ cause }) => findingsOf(cause).needs === 'rates');
  }

  // As in the Go monitor, each poll counts as it is.
  sharedVerdict(): null {
    return null;
  }
  answersAny(): boolean {
    return false;
  }
  retried(): void {}
  pathTo(): undefined {}

  #ownChanged(view: CacheView, family: Family, timeMs: number): void {
    const { verdict } = view;
    if (verdict !== null && view.announce(verdict, family, timeMs, this.#audience))
      this.#combined.update([this.#decide(view, timeMs)], timeMs);
  }

  #decide(view: CacheView, timeMs: number): Decision {
    const [{ monitored, own }, protocol] = [view.state, this.#protocol];
    const { name } = monitored;
    // Traffic Ops decides whether a cache is in service, and peers may have an older snapshot.
    const opinions = monitored.status === 'REPORTED' ? this.#peers.opinions(name) : [];
    const combined = combine(own, opinions, protocol, (opinion) => this.#peers.reporterOf(name, opinion));
    const { verdict, despiteOverload } = withOverloads(monitored, combined, own, opinions, protocol);
    // Peers that agree (D49) or an unpolled cache are not an override.
    const isOverridden = own !== null && verdict?.isAvailable !== own.isAvailable;
    if (isOverridden !== this.#overridden.has(view)) {
      this.#overridden[isOverridden ? 'add' : 'delete'](view);
      const override = { cache: name, local: own, peers: this.#peers.available };
      const text = (isOverridden ? detectedText : clearedText)(override, protocol);
      this.#audience.onEvent(cacheEvent(monitored, verdict, text, timeMs));
    }
    return { state: view, verdict, despiteOverload, isDisputed: isDisputed(own, opinions) };
  }
}
