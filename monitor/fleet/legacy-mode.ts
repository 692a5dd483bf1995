import type { CacheName, MonitorName } from '../../common/ids.ts';
import { plural } from '../../common/message-text.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import { monotonicNow } from '../../common/time.ts';
import { RAW_VERDICTS, senderText } from '../api/paths.ts';
import type { PeerUplink } from '../api/router-routes.ts';
import type { CacheView } from '../peers/cache-view.ts';
import type { PeerAnswer } from '../peers/peer-answer.ts';
import { PeerRule } from '../peers/peer-rule.ts';
import type { PeerChange } from '../peers/peer-states.ts';
import type { PeerView } from '../peers/peer-view.ts';
import type { Traffic } from '../peers/room.ts';
import type { MonitorContext, MonitorParts } from './context.ts';
import { changeListeners, type Listen } from './links/change-listener.ts';
import { Links } from './links/links.ts';
import type { Mode } from './mode.ts';
import { NetworkWitness } from './network-witness.ts';
import { followProtections } from './peer-protections.ts';
import { LinkPoller, type LinkResult, type VerdictTopic } from './peering/link-poller.ts';
import { parsePeerPoll } from './peering/parse-peer-poll.ts';
import type { Plan } from './plans/plan.ts';
import { trafficOf } from './values/polled-values.ts';
import { USUAL_PACE } from './verdicts/pace.ts';
import { HOP_MS, TICK_MS } from './verdicts/timing.ts';

/** This monitor polls all caches, and asks each peer for its own verdicts. */
export class LegacyMode implements Mode, VerdictTopic {
  readonly decider: PeerRule;
  readonly verdicts: NetworkWitness;
  readonly links: Links;
  readonly poller: LinkPoller;
  readonly seed: string;
  readonly listen: Listen;
  readonly pace = USUAL_PACE;
  readonly polledElsewhere: ReadonlySet<CacheName> = new Set();
  readonly cutOffReason = null;
  readonly assignmentReason = null;
  readonly reportedDateMs = undefined;
  readonly #context: MonitorContext;
  readonly #parts: MonitorParts;
  /** Why no cache shows that this monitor's network works, or null. */
  #silence: string | null = null;
  /** The time of the first failure that did not count, or null if there was none. */
  #firstDoubtMs: number | null = null;
  /** True once routers may have had a verdict on each cache. */
  #hasServed = false;

  constructor(context: MonitorContext, parts: MonitorParts) {
    const { self, userAgent, lifetime, onEvent } = context;
    const audience = { onEvent, notifyPeers: () => parts.notifyPeers() };
    this.#context = context;
    this.#parts = parts;
    this.verdicts = new NetworkWitness(context, parts);
    this.decider = new PeerRule(parts.states, parts.peering.states, parts.combined, audience, this.verdicts);
    this.links = lifetime.own(new Links(context));
    this.seed = `${self} peer`;
    this.listen = changeListeners(userAgent, this.links.client, parts.onNews);
    this.poller = lifetime.own(new LinkPoller({ ...context, links: this.links, stalls: parts.stalls }, this));
  }

  get olderMonitors(): readonly string[] {
    return this.#parts.peering.states.older;
  }

  async start(): Promise<void> {
    this.#context.lifetime.every(TICK_MS, () => this.#tick());
  }

  /** It refuses routers if it has no state to keep, or if a peer that it does not hear may know more. */
  get refusal(): string | null {
    const { blindness } = this.verdicts.known;
    const guesses = this.#hasServed ? 0 : [...this.decider.waiting].filter(({ isGuess }) => isGuess).length;
    if (guesses > 0)
      return `this monitor has no state of ${plural(guesses, 'cache')}: they have not answered since its start, and it may be cut off; check its network, or set them to ADMIN_DOWN`;
    const unheard = this.#parts.peering.states.sorted.filter(({ isAvailable }) => !isAvailable);
    if (this.#silence !== null && unheard.length > 0) return this.#silence;
    // After a restart, nothing shows where such a peer is.
    const isUnplaced = unheard.some(({ lastSuccessMs }) => lastSuccessMs === null);
    return blindness.reason ?? (isUnplaced ? blindness.uplinkProblem : null);
  }

  get uplinkProblem(): string | null {
    return this.verdicts.known.blindness.uplinkProblem ?? this.#silence;
  }

  get isImpaired(): boolean {
    return (this.uplinkProblem ?? this.refusal) !== null;
  }

  isUnknown(cache: CacheName): boolean {
    return this.decider.isUnknown(cache);
  }

  /** The caches in `?raw`. A last state must not keep a dead cache up on a peer. */
  get ownCaches(): readonly CacheView[] {
    const { decider } = this;
    const { sorted } = decider.views;
    const isOwn = ({ doubted, state }: PeerView): boolean =>
      doubted.length === 0 || state.own?.isAvailable === true;
    return decider.waiting.size === 0 ? sorted : sorted.filter(isOwn);
  }

  get uplink(): PeerUplink {
    return this.verdicts.uplink;
  }

  /** Takes the `senderText` of a request. */
  askedBy(sender: string): void {
    const { cdn } = this.verdicts.known.config;
    const peer = this.#parts.peering.states.sorted.find(({ name }) => senderText(cdn, name) === sender);
    if (peer !== undefined) this.verdicts.askedBy(peer.name);
  }

  prepare(snapshot: Snapshot): ReturnType<Mode['prepare']> {
    return { snapshot, assignment: null };
  }

  divide(): void {}

  apply(
    { caches, peers, ownNetwork }: Pick<Plan, 'caches' | 'peers' | 'ownNetwork'>,
    newNames: ReadonlyMap<CacheName, CacheName>,
    nowMs: number,
  ): void {
    this.#refit();
    if (ownNetwork !== null)
      this.verdicts.configure(ownNetwork, newNames, caches.settings.statesPollingProtocol);
    this.decider.apply(caches, nowMs);
    this.links.applyPeers(peers.targets);
    this.poller.apply(peers.options);
  }

  restsOnOldResultOf(peer: MonitorName): boolean {
    const { peering, moved, states } = this.#parts;
    return moved.movingFrom.keys().some((cache) => {
      const [theirs, own] = [peering.states.get(peer)?.answer.caches.get(cache), states.get(cache)?.own];
      if (theirs?.endpoint === undefined || moved.counts(cache, theirs.endpoint)) return false;
      return (theirs.ipv4Available && !own?.ipv4Available) || (theirs.ipv6Available && !own?.ipv6Available);
    });
  }

  moveEnded(): void {
    this.decider.peersChanged(this.#refit(), Date.now());
    this.#parts.notifyPeers();
  }

  /** The first failures get the time for a second poll, which normally makes them count. */
  waitingReason(): string | null {
    const [view] = this.decider.waiting;
    if (view === undefined) return null;
    this.#firstDoubtMs ??= monotonicNow();
    const waitMs = 2 * this.verdicts.known.config.longestTimeoutMs + HOP_MS;
    return monotonicNow() - this.#firstDoubtMs < waitMs
      ? `the failure of ${view.monitored.name} is not checked yet`
      : null;
  }

  trafficOf(caches: readonly CacheView[]): readonly Traffic[] {
    return caches.map((cache) => trafficOf(null, cache));
  }

  view(): null {
    return null;
  }

  verdictsPath(): string {
    return RAW_VERDICTS;
  }

  receive({ member: peer, url, outcome, endMs, durationMs, isRetried }: LinkResult): boolean {
    const { peering, causes } = this.#parts;
    if (isRetried || outcome.kind === 'report') return true;
    // With groups, reports have the start and the version of a monitor.
    if (outcome.kind === 'answer') causes.starts.receiveEtag(peer, outcome.etag ?? '', endMs);
    const monotonicMs = monotonicNow();
    const sentMs = monotonicMs - durationMs;
    let polled = parsePeerPoll(peer, url, { outcome, endMs, monotonicMs }, this.links.cdns);
    if (polled.outcome.kind === 'answer')
      polled = { ...polled, outcome: { kind: 'answer', answer: this.#fitted(polled.outcome.answer, peer) } };
    this.decider.peersChanged(peering.states.record(polled), endMs, sentMs);
    peering.reviewQuorum();
    const answer = followProtections(this.#parts, polled);
    const { handshakeMs } = outcome.kind === 'answer' ? outcome : {};
    if (answer !== null)
      this.verdicts.peerAnswered(peer, answer, { sentMs, arrivedMs: monotonicMs, handshakeMs });
    return answer !== null;
  }

  #tick(): void {
    const { peering, gate, states } = this.#parts;
    const [change, nowMs] = [peering.expire(), monotonicNow()];
    if (change.caches.length + change.deliveryServices.length > 0)
      this.decider.peersChanged(change, Date.now(), nowMs);
    if (!states.isConfigured) return;
    this.verdicts.run({ kind: 'tick', newsDelayMs: 0 });
    this.decider.review(Date.now());
    gate.update();
    const isOpen = gate.notReadyReason() === null;
    const silence =
      isOpen && this.decider.waiting.size > 0 ? this.verdicts.known.network.cutOffReason(nowMs) : null;
    if (silence !== null && this.#silence === null)
      this.#context.logs
        .for('poll')
        .warning(
          `${silence}; they keep their last states; check its network, or set them to ADMIN_DOWN if they are gone`,
        );
    this.#silence = silence;
    this.#hasServed ||= isOpen && this.refusal === null;
  }

  /** Drops the verdicts of peers that are about an address or port that a cache has left. */
  #refit(): PeerChange {
    return this.#parts.peering.states.revise((answer, peer) => this.#fitted(answer, peer));
  }

  #fitted(answer: PeerAnswer, peer: MonitorName): PeerAnswer {
    const { peering, moved } = this.#parts;
    const last = peering.states.get(peer)?.answer;
    const caches = moved.bridged(
      answer.caches,
      last === answer ? null : (last?.caches ?? null),
      monotonicNow(),
    );
    return caches === answer.caches ? answer : { ...answer, caches };
  }
}
