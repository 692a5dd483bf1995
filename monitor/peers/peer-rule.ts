import type { CachegroupName, CacheName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import type { Family, PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import type { HealthProtocol } from '../config/settings.ts';
import type { CacheStates } from '../health/cache-states.ts';
import { cacheEvent } from '../health/events.ts';
import { isUpOver } from '../health/family-events.ts';
import { findingsOf } from '../health/findings.ts';
import { isPolledOver } from '../health/monitored-cache.ts';
import { isOverload } from '../health/overload.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { Response } from '../health/response.ts';
import type { Verdict } from '../health/verdict.ts';
import type { Audience, CacheView } from './cache-view.ts';
import { CacheViews } from './cache-views.ts';
import { clearedText, combine, detectedText, isDisputed, withOverloads, withoutGuesses } from './combine.ts';
import type { CombinedStates, Decision } from './combined-states.ts';
import type { Decider, DeciderPlan } from './decider.ts';
import type { PeerVerdict } from './peer-answer.ts';
import type { PeerChange, PeerState, PeerStates } from './peer-states.ts';
import { PeerView } from './peer-view.ts';
import type { Opinions } from './voucher.ts';

/** What the rule for the own network says of this monitor's polls. */
export interface Witness {
  readonly self: string;
  /** The family that this monitor does not poll because its host lacks it, or null. */
  readonly follows: Family | null;
  /** The monotonic time. */
  readonly nowMs: number;
  /** The time within which a monitor notices that a cache is dead. */
  readonly noticeMs: number;
  /** True while an own failure waits for proof of the uplink. */
  readonly isInDoubt: boolean;
  polled(poll: ParsedPoll, response: Response): void;
  retried(cache: CacheName, family: Family): void;
  /** Returns true if the last poll has failed and counts, false if it may be this monitor's fault, and else null. */
  failureCounts(cache: CacheName, family: Family): boolean | null;
  /** Returns true if the cache's cachegroup has ever answered, and the network has worked well after this time. */
  hasWorked(cache: CacheName, sinceMs: number): boolean;
  /** Returns true if the cache has answered this monitor after this time. */
  hasAnswered(cache: CacheName, sinceMs: number): boolean;
  /** Returns true if a peer may have lost a cachegroup with an uplink that both share, and that has not worked since. */
  mayShareFault(peer: string, cachegroup: CachegroupName, sinceMs: number): boolean;
  /** Returns the verdict from before this monitor's start, or null. */
  remembered(cache: CacheName): Verdict | null;
}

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
  /** The cachegroups that each peer has reached. A firewall may explain what it says of any other. */
  readonly #reached = new Map<string, Set<CachegroupName>>();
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
  }

  apply({ health, settings }: DeciderPlan, nowMs: number): void {
    const { views } = this;
    this.#protocol = settings.healthProtocol;
    this.#polling = health.protocol;
    keepOnly(this.#reached, new Set(this.#peers.sorted.map(({ name }) => name)));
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
    for (const view of views) this.#credible(view);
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
    return (view.voucher.lostMs !== null || this.#lacksOwnResult(view)) && this.#credible(view).length === 0;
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
    this.waiting[view.doubted.length > 0 || view.voucher.lostMs !== null ? 'add' : 'delete'](view);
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
    const credible = isInService ? this.#credible(view) : [];
    const vouched = this.#vouched(view, credible, timeMs, askedMs);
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

  /** Returns the opinions that neither a firewall nor the peer's own network explains. */
  #credible(view: PeerView): Opinions {
    const [{ name, server }, { downOn, doubtedPeers }, witness] = [view.monitored, view, this.#witness];
    view.downOn = null;
    if (doubtedPeers.length > 0) view.doubtedPeers = [];
    return this.#peers.available.flatMap(({ name: peer, answer }) => {
      const opinion = answer.caches.get(name);
      if (opinion === undefined) return [];
      const reached = this.#reached.getOrInsertComputed(peer, () => new Set());
      if (opinion.isAvailable || isOverload(opinion.cause)) {
        reached.add(server.cachegroup);
        return [[peer, opinion] as const];
      }
      // Monitors that name their CDN report only the failures that count, in both modes.
      if (answer.cdn === undefined || !reached.has(server.cachegroup)) return [];
      // After an outage, the peer needs time to find that the cache is back.
      const isOutage = doubtedPeers.includes(peer) && witness.isInDoubt;
      const sinceMs = isOutage ? witness.nowMs + witness.noticeMs : (downOn?.get(peer) ?? witness.nowMs);
      view.downOn = (view.downOn ?? new Map()).set(peer, sinceMs);
      const isDoubted =
        answer.uplink !== undefined && witness.mayShareFault(peer, server.cachegroup, sinceMs);
      if (isDoubted) view.doubtedPeers = [...view.doubtedPeers, peer];
      // A later answer to this monitor shows that only the peer's path is bad.
      return isDoubted || witness.hasAnswered(name, sinceMs) ? [] : [[peer, opinion] as const];
    });
  }

  /** Returns the last opinion of peers that alone reached a cache. This monitor's own network may have lost them. */
  #vouched(view: PeerView, credible: Opinions, timeMs: number, askedMs?: number): readonly PeerVerdict[] {
    const { verdict, monitored, voucher } = view;
    const { name, status } = monitored;
    const witness = this.#witness;
    const own = status === 'REPORTED' && this.#protocol === 'optimistic' ? verdict : null;
    voucher.update(own, credible, timeMs);
    view.isKnownToPeers ||= credible.length > 0;
    const mayKnowSoon = ({ lastSuccessMs, isAvailable, answer }: PeerState<string>): boolean =>
      lastSuccessMs === null || (isAvailable && answer.uplink !== undefined && !answer.caches.has(name));
    const isNew = !view.isKnownToPeers && this.#peers.sorted.some(mayKnowSoon);
    if (isNew && own?.isAvailable === false) {
      // The state from before the start may be that of a peer which is starting too, or catching up.
      const last = witness.remembered(name);
      return last?.isAvailable && !witness.hasWorked(name, Number.NEGATIVE_INFINITY)
        ? [{ ...last, lastPollMs: null }]
        : [];
    }
    const opinion = voucher.lostOpinion;
    if (opinion === null) return [];
    voucher.lostMs ??= askedMs ?? null;
    // A peer that has not had the time to notice the cache's death was only late.
    const hasOutlasted = (peer: string): boolean =>
      (this.#peers.get(peer)?.lastSuccessMs ?? Number.NEGATIVE_INFINITY) > voucher.fellMs + witness.noticeMs;
    const isFailing = FAMILIES.some((family) => witness.failureCounts(name, family) !== null);
    const { lostMs, peers } = voucher;
    if (isFailing && lostMs !== null && peers.some(hasOutlasted) && !witness.hasWorked(name, lostMs))
      return [opinion];
    voucher.end();
    return [];
  }
}
