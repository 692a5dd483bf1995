import type { CacheName, MonitorName } from '../../common/ids.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import { monotonicNow } from '../../common/time.ts';
import { RAW_VERDICTS } from '../api/paths.ts';
import type { CacheView } from '../peers/cache-view.ts';
import type { PeerAnswer } from '../peers/peer-answer.ts';
import { PeerRule } from '../peers/peer-rule.ts';
import type { PeerChange } from '../peers/peer-states.ts';
import type { Traffic } from '../peers/room.ts';
import type { MonitorContext, MonitorParts } from './context.ts';
import { changeListeners, type Listen } from './links/change-listener.ts';
import { Links } from './links/links.ts';
import type { Mode } from './mode.ts';
import { followProtections } from './peer-protections.ts';
import { LinkPoller, type LinkResult, type VerdictTopic } from './peering/link-poller.ts';
import { parsePeerPoll } from './peering/parse-peer-poll.ts';
import type { Plan } from './plans/plan.ts';
import { trafficOf } from './values/polled-values.ts';
import { USUAL_PACE } from './verdicts/pace.ts';

/** The interval of the check for answers that are too old. */
const EXPIRY_CHECK_MS = 250;

/** This monitor polls all caches, and asks each peer for its own verdicts. */
export class LegacyMode implements Mode, VerdictTopic {
  readonly decider: PeerRule;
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

  constructor(context: MonitorContext, parts: MonitorParts) {
    const { self, userAgent, lifetime, onEvent } = context;
    const audience = { onEvent, notifyPeers: () => parts.notifyPeers() };
    this.#context = context;
    this.#parts = parts;
    this.decider = new PeerRule(parts.states, parts.peering.states, parts.combined, audience);
    this.links = lifetime.own(new Links(context));
    this.seed = `${self} peer`;
    this.listen = changeListeners(userAgent, this.links.client, parts.onNews);
    this.poller = lifetime.own(new LinkPoller({ ...context, links: this.links }, this));
  }

  get olderMonitors(): readonly string[] {
    return this.#parts.peering.states.older;
  }

  async start(): Promise<void> {
    this.#context.lifetime.every(EXPIRY_CHECK_MS, () => {
      const change = this.#parts.peering.expire();
      if (change.caches.length + change.deliveryServices.length > 0)
        this.decider.peersChanged(change, Date.now());
    });
  }

  prepare(snapshot: Snapshot): ReturnType<Mode['prepare']> {
    return { snapshot, assignment: null };
  }

  divide(): void {}

  apply({ caches, peers }: Pick<Plan, 'caches' | 'peers'>, _newNames: unknown, nowMs: number): void {
    this.#refit();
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

  waitingReason(): null {
    return null;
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

  receive({ member: peer, url, outcome, endMs, isRetried }: LinkResult): boolean {
    const { peering, causes } = this.#parts;
    if (isRetried || outcome.kind === 'report') return true;
    // With groups, reports have the start and the version of a monitor.
    if (outcome.kind === 'answer') causes.starts.receiveEtag(peer, outcome.etag ?? '', endMs);
    let polled = parsePeerPoll(peer, url, { outcome, endMs, monotonicMs: monotonicNow() });
    if (polled.outcome.kind === 'answer')
      polled = { ...polled, outcome: { kind: 'answer', answer: this.#fitted(polled.outcome.answer, peer) } };
    this.decider.peersChanged(peering.states.record(polled), endMs);
    peering.reviewQuorum();
    return followProtections(this.#parts, polled) !== null;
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
