import type { CacheName } from '../../common/ids.ts';
import type { Family, PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import type { HealthProtocol } from '../config/settings.ts';
import type { CacheStates } from '../health/cache-states.ts';
import { cacheEvent } from '../health/events.ts';
import { isUpOver } from '../health/family-events.ts';
import { findingsOf } from '../health/findings.ts';
import { isPolledOver } from '../health/monitored-cache.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { Response } from '../health/response.ts';
import type { Verdict } from '../health/verdict.ts';
import type { Audience, CacheView } from './cache-view.ts';
import { CacheViews } from './cache-views.ts';
import { clearedText, combine, detectedText, isDisputed, withOverloads, withoutGuesses } from './combine.ts';
import type { CombinedStates, Decision } from './combined-states.ts';
import type { Decider, DeciderPlan } from './decider.ts';
import type { PeerVerdict } from './peer-answer.ts';
import type { PeerChange, PeerStates } from './peer-states.ts';
import { PeerTrust } from './peer-trust.ts';
import { PeerView } from './peer-view.ts';
import type { Witness } from './witness.ts';

const FAMILIES = ['ipv4', 'ipv6'] as const;

/** The `Decider` of legacy mode: it applies Go's rule to the own verdict and those of the peers. */
export class PeerRule implements Decider {
  readonly isShared = false;
  readonly views: CacheViews<PeerView>;
  /** The caches that wait for proof that this monitor's network works. */
  readonly waiting = new Set<PeerView>();
  readonly #peers: PeerStates<string>;
  readonly #combined: CombinedStates;
  readonly #audience: Audience;
  readonly #witness: Witness;
  readonly #overridden = new WeakSet<CacheView>();
  readonly #trust: PeerTrust;
  #protocol: HealthProtocol = 'optimistic';
  #polling: PollingProtocol = 'both';

  constructor(
    states: CacheStates,
    peers: PeerStates<string>,
    combined: CombinedStates,
    audience: Audience,
    witness: Witness,
  ) {
    this.views = new CacheViews(states, (state) => new PeerView(state));
    this.#peers = peers;
    this.#combined = combined;
    this.#audience = audience;
    this.#witness = witness;
    this.#trust = new PeerTrust(peers, witness);
  }

  apply({ health, settings }: DeciderPlan, nowMs: number): void {
    const { views } = this;
    this.#protocol = settings.healthProtocol;
    this.#polling = health.protocol;
    this.#trust.apply();
    views.apply();
    this.waiting.clear();
    for (const view of views.sorted) {
      const isPolled = view.monitored.status === 'REPORTED' && view.phase !== 'unpollable';
      if (!isPolled || view.doubted.length === 0) view.follow(() => false);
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

  polled(poll: ParsedPoll, response: Response): void {
    const { cache, poller, family, endMs, monotonicMs } = poll;
    const [view, witness] = [this.views.get(cache), this.#witness];
    if (view === undefined) return;
    witness.polled(poll, response);
    this.views.noteOwn(view, view.verdict);
    const { own, decisiveMs, monitored } = view.state;
    if (poller !== 'health' || decisiveMs !== monotonicMs || own === null) return;
    const isDown = monitored.status === 'REPORTED' && !isUpOver(own, family);
    if (isDown && witness.failureCounts(cache, family) === false) view.doubt(family, witness.self);
    else this.#follow(view, family);
    this.#ownChanged(view, family, endMs);
  }

  /** Lets the failures count that have got their proof. Call it regularly. */
  review(timeMs: number): void {
    for (const view of this.waiting) {
      const { name } = view.monitored;
      for (const family of view.doubted) {
        if (this.#witness.failureCounts(name, family) !== true) continue;
        this.#follow(view, family);
        this.#ownChanged(view, family, timeMs);
      }
      const lostMs = view.voucher.lostMs;
      if (view.doubtedPeers.length > 0 || (lostMs !== null && this.#witness.hasWorked(name, lostMs)))
        this.#combined.update([this.#decide(view, timeMs)], timeMs);
    }
  }

  measured(cache: CacheName): void {
    const view = this.views.get(cache);
    if (view !== undefined) this.views.noteOwn(view, view.verdict);
  }

  dropUnproven(cache: CacheName, nowMs: number): void {
    const view = this.views.get(cache);
    const [family] = view?.unproven ?? [];
    this.views.states.dropUnproven(cache);
    if (view === undefined || family === undefined) return;
    view.follow(() => false);
    this.#ownChanged(view, family, nowMs);
  }

  /**
   * Decides again on the caches on which a peer's opinion has changed.
   *
   * @param askedMs the start of the request, on the monotonic clock
   */
  peersChanged({ caches, deliveryServices }: PeerChange, timeMs: number, askedMs?: number): void {
    const views = caches.flatMap((name) => this.views.get(name) ?? []);
    // Any of these caches may show that a peer reaches the cachegroup of an earlier one.
    for (const view of views) this.#trust.credible(view);
    this.#combined.update(
      views.map((view) => this.#decide(view, timeMs, askedMs)),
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

  /** Returns true if no poll of this monitor says anything about a cache now. */
  #lacksOwnResult({ doubted, monitored }: PeerView): boolean {
    const isOpen = (one: Family): boolean =>
      doubted.includes(one) || !isPolledOver(monitored, one, this.#polling);
    return doubted.length > 0 && FAMILIES.every(isOpen);
  }

  /** Returns true if no monitor can confirm the verdict on a cache now. */
  isUnknown(cache: CacheName): boolean {
    const view = this.views.get(cache);
    if (view === undefined || !this.waiting.has(view)) return false;
    return (
      (view.voucher.lostMs !== null || this.#lacksOwnResult(view)) && this.#trust.credible(view).length === 0
    );
  }

  retried(cache: CacheName, family: Family): void {
    this.#witness.retried(cache, family);
  }

  sharedVerdict(): null {
    return null;
  }
  answersAny(): boolean {
    return false;
  }
  pathTo(): undefined {}

  #follow(view: PeerView, family: Family): void {
    view.follow((one) => one !== family && isPolledOver(view.monitored, one, this.#polling));
  }

  #ownChanged(view: PeerView, family: Family, timeMs: number): void {
    const { verdict } = view;
    const isWaiting = view.doubted.length > 0 || this.waiting.has(view);
    if (verdict !== null && (view.announce(verdict, family, timeMs, this.#audience) || isWaiting))
      this.#combined.update([this.#decide(view, timeMs)], timeMs);
  }

  #decide(view: PeerView, timeMs: number, askedMs?: number): Decision {
    const [{ monitored }, protocol] = [view.state, this.#protocol];
    const { name } = monitored;
    const { own, opinions } = this.#verdictsOn(view, timeMs, askedMs);
    this.waiting[view.awaitsProof ? 'add' : 'delete'](view);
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

  /** Returns the verdicts that Go's rule combines. Without a poll that counts, a peer's verdict replaces the own one. */
  #verdictsOn(
    view: PeerView,
    timeMs: number,
    askedMs?: number,
  ): { own: Verdict | null; opinions: readonly PeerVerdict[] } {
    // Traffic Ops decides whether a cache is in service, and peers may have an older snapshot.
    const isInService = view.monitored.status === 'REPORTED';
    const credible = isInService ? this.#trust.credible(view) : [];
    const own = isInService && this.#protocol === 'optimistic' ? view.verdict : null;
    const vouched = this.#trust.vouched(view, own, credible, timeMs, askedMs);
    if (!isInService) return { own: view.verdict, opinions: [] };
    if (this.#lacksOwnResult(view)) {
      const all = credible.length > 0 ? credible.map(([, opinion]) => opinion) : vouched;
      const first = all.find(({ isAvailable }) => isAvailable) ?? all[0];
      const last = first ?? (view.isGuess ? this.#witness.remembered(view.monitored.name) : null);
      if (last !== null) view.keep(last, this.#witness.self);
      return withoutGuesses(first ?? view.verdict, all, first?.follows);
    }
    const opinions = [...this.#peers.opinions(view.monitored.name), ...vouched];
    return withoutGuesses(view.verdict, opinions, this.#witness.follows);
  }
}
