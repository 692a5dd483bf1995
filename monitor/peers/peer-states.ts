import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import { finish, STEP_ITEMS, type Work } from '../../common/work.ts';
import type { AvailabilityEvent, EventType } from '../health/events.ts';
import { NO_ANSWER, type PeerAnswer, type PeerOpinion } from '../parse/peer-answer.ts';
import { type Since, sinceAfter } from './since.ts';

/** A poll of a peer that ended, its answer parsed. */
export interface PolledPeer<Name extends string> {
  readonly peer: Name;
  /** ms since the epoch. */
  readonly endMs: number;
  /** The same moment by the steady clock, which nobody can set: ages are computed with it. */
  readonly monotonicMs: number;
  readonly outcome:
    | { readonly kind: 'answer'; readonly answer: PeerAnswer }
    | {
        readonly kind: 'error';
        readonly reason: string;
        /** It says itself that it does not know its caches yet. */
        readonly isStarting?: boolean;
      };
}

/** One peer, as it was last seen. */
export interface PeerState<Name extends string> {
  readonly name: Name;
  /** Its last answer; empty after a failed poll. */
  readonly answer: PeerAnswer;
  /** Whether its answer counts: its last poll was good, and is not too old. */
  readonly isAvailable: boolean;
  /** End of the last poll: ms since the epoch; null: none yet. */
  readonly lastMs: number | null;
  /** End of the last good one, likewise. */
  readonly heardMs: number | null;
  /** Of the last poll; null: it was good, or there was none. */
  readonly error: string | null;
  /** Since when it has been available, or not; absent: no poll has ended yet. */
  readonly since?: Since;
}

/** What kind of peers these are, and how events name them. */
export interface PeerKind {
  readonly eventType: EventType;
  /** What is reachable or not, e.g. `Peer`. */
  readonly noun: string;
}

export const PEERS: PeerKind = { eventType: 'PEER', noun: 'Peer' };
export const DISTRIBUTED_PEERS: PeerKind = { eventType: 'DISTRIBUTED_PEER', noun: 'Distributed peer group' };

/** What a result has changed, and what has to be combined again. */
export interface PeerChange {
  readonly caches: readonly CacheName[];
  readonly deliveryServices: readonly DeliveryServiceId[];
}

/** The part of taking in a result that goes through all caches. */
export interface Comparison {
  readonly before: PeerAnswer;
  readonly now: PeerAnswer;
  readonly change: PeerChange;
  /** `traceOf` the new answer. */
  readonly trace: number;
}

const NO_CHANGE: PeerChange = { caches: [], deliveryServices: [] };

type Mutable<T> = { -readonly [K in keyof T]: T[K] };

type KnownPeer<Name extends string> = Mutable<PeerState<Name>> & {
  /** End of its last poll by the steady clock. */
  monotonicMs: number;
  /** `traceOf` its last answer, and since when it has been the same, by the steady clock. */
  trace: number;
  traceMs: number;
};

/**
 * The last state of each peer: reference 7.2. A monitor becomes a peer as soon as the config names it (D47),
 * and is forgotten as soon as the config does not (D48). Its answer does not count when it is too old.
 */
export class PeerStates<Name extends string> {
  readonly #kind: PeerKind;
  readonly #onEvent: (event: AvailabilityEvent) => void;
  #peers = new Map<Name, KnownPeer<Name>>();
  #sorted: readonly PeerState<Name>[] = [];
  #available: readonly PeerState<Name>[] = [];
  #staleAfterMs = Number.POSITIVE_INFINITY;
  #idleAfterMs = Number.POSITIVE_INFINITY;
  #revision = 0;

  constructor(kind: PeerKind, onEvent: (event: AvailabilityEvent) => void) {
    this.#kind = kind;
    this.#onEvent = onEvent;
  }

  /**
   * Sets the peers; those that stay keep their state. Afterwards all caches have to be combined again.
   *
   * @param staleAfterMs age at which a result does not count any more
   * @param idleAfterMs how long a peer may answer without reporting a new poll of a cache
   */
  apply(names: Iterable<Name>, staleAfterMs: number, idleAfterMs = Number.POSITIVE_INFINITY): void {
    const peers = new Map<Name, KnownPeer<Name>>();
    for (const name of names) peers.set(name, this.#peers.get(name) ?? newPeer(name));
    this.#peers = peers;
    this.#sorted = [...peers.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
    this.#staleAfterMs = staleAfterMs;
    this.#idleAfterMs = idleAfterMs;
    this.#countAvailable();
  }

  /** Compares a result with the peer's last answer. Changes nothing. */
  *compare({ peer, outcome }: PolledPeer<Name>): Work<Comparison> {
    const before = this.#peers.get(peer)?.answer ?? NO_ANSWER;
    const now = outcome.kind === 'answer' ? outcome.answer : NO_ANSWER;
    return { before, now, change: yield* changeOf(before, now), trace: yield* traceOf(now) };
  }

  /** Takes in a result. Ignores it if the config does not name the peer any more. */
  record(polled: PolledPeer<Name>, compared: Comparison = finish(this.compare(polled))): PeerChange {
    const { peer: name, endMs, monotonicMs, outcome } = polled;
    const peer = this.#peers.get(name);
    if (peer === undefined) return NO_CHANGE;
    const before = peer.answer;
    peer.lastMs = endMs;
    peer.monotonicMs = monotonicMs;
    peer.error = outcome.kind === 'error' ? outcome.reason : this.#idleReason(peer, compared.trace);
    peer.answer = outcome.kind === 'answer' && peer.error === null ? outcome.answer : NO_ANSWER;
    if (peer.error === null) peer.heardMs = endMs;
    this.#settle(peer, endMs);
    this.#revision++;
    // The last answer may have expired or been replaced during the comparison, and the new one may not count.
    const isValid = compared.before === before && compared.now === peer.answer;
    return isValid ? compared.change : finish(changeOf(before, peer.answer));
  }

  /**
   * Peers whose last result has become too old are not available any more.
   *
   * @param monotonicNowMs by the steady clock
   * @param nowMs since the epoch, for events
   */
  expire(monotonicNowMs: number, nowMs: number): PeerChange {
    const change = { caches: new Set<CacheName>(), deliveryServices: new Set<DeliveryServiceId>() };
    for (const peer of this.#peers.values()) {
      const ageMs = monotonicNowMs - peer.monotonicMs;
      if (!peer.isAvailable || ageMs < this.#staleAfterMs) continue;
      const before = peer.answer;
      peer.answer = NO_ANSWER;
      peer.error = `no result for ${Math.trunc(ageMs)} ms`;
      this.#settle(peer, nowMs);
      for (const name of before.caches.keys()) change.caches.add(name);
      for (const id of before.deliveryServices.keys()) change.deliveryServices.add(id);
    }
    return { caches: [...change.caches], deliveryServices: [...change.deliveryServices] };
  }

  /** What the available peers say of a cache; peers that do not know it say nothing. */
  opinions(name: CacheName): readonly PeerOpinion[] {
    if (this.#available.length === 0) return NO_OPINIONS;
    const opinions: PeerOpinion[] = [];
    for (const { answer } of this.#available) {
      const opinion = answer.caches.get(name);
      if (opinion !== undefined) opinions.push(opinion);
    }
    return opinions;
  }

  /** The peer that gave one of the `opinions` of this cache; null: none of them did. */
  reporterOf(name: CacheName, opinion: PeerOpinion): Name | null {
    return this.#available.find(({ answer }) => answer.caches.get(name) === opinion)?.name ?? null;
  }

  get(name: Name): PeerState<Name> | undefined {
    return this.#peers.get(name);
  }

  /** All peers, by name. */
  get sorted(): readonly PeerState<Name>[] {
    return this.#sorted;
  }

  /** Those whose answers count, by name. */
  get available(): readonly PeerState<Name>[] {
    return this.#available;
  }

  /** Changes with each result and each config. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * Why an answer does not count although it came: a peer that has stopped polling would keep dead caches up
   * forever (D154). null: it counts.
   */
  #idleReason(peer: KnownPeer<Name>, trace: number): string | null {
    if (trace === 0 || trace !== peer.trace) {
      peer.trace = trace;
      peer.traceMs = peer.monotonicMs;
    }
    const idleMs = peer.monotonicMs - peer.traceMs;
    if (idleMs < this.#idleAfterMs) return null;
    return `it has reported no new poll of a cache for ${Math.trunc(idleMs / 1000)} s`;
  }

  /** A peer is available unless there is an error. */
  #settle(peer: KnownPeer<Name>, timeMs: number): void {
    const isAvailable = peer.error === null;
    peer.since = sinceAfter(peer.since ?? null, peer.isAvailable !== isAvailable, timeMs);
    if (peer.isAvailable === isAvailable) return;
    peer.isAvailable = isAvailable;
    this.#countAvailable();
    const { eventType: type, noun } = this.#kind;
    this.#onEvent({
      timeMs,
      description: peer.error ?? `${noun} is reachable`,
      name: peer.name,
      type,
      isAvailable,
      ipv4Available: false,
      ipv6Available: false,
    });
  }

  #countAvailable(): void {
    this.#available = this.#sorted.filter(({ isAvailable }) => isAvailable);
    this.#revision++;
  }
}

const NO_OPINIONS: readonly PeerOpinion[] = [];

const newPeer = <Name extends string>(name: Name): KnownPeer<Name> => ({
  name,
  answer: NO_ANSWER,
  isAvailable: false,
  lastMs: null,
  heardMs: null,
  monotonicMs: 0,
  trace: 0,
  traceMs: 0,
  error: null,
});

/** Changes with each poll that a peer reports; 0: it reports none, like old Traffic Monitors. */
function* traceOf({ caches }: PeerAnswer): Work<number> {
  let trace = 0;
  let seen = 0;
  for (const { lastPollMs } of caches.values()) {
    // The sum of whole times would be too large to be exact.
    trace += (lastPollMs ?? 0) % 2 ** 31;
    if (++seen % STEP_ITEMS === 0) yield;
  }
  return trace;
}

function* changeOf(before: PeerAnswer, now: PeerAnswer): Work<PeerChange> {
  return {
    caches: yield* differing(before.caches, now.caches, sameOpinion),
    deliveryServices: yield* differing(before.deliveryServices, now.deliveryServices, (a, b) => a === b),
  };
}

/** Whether two opinions have the same effect. The text counts only if the cache is down: see `combine`. */
const sameOpinion = (a: PeerOpinion, b: PeerOpinion): boolean =>
  a.isAvailable === b.isAvailable &&
  a.ipv4Available === b.ipv4Available &&
  a.ipv6Available === b.ipv6Available &&
  (a.isAvailable || a.status === b.status);

/** Keys whose values differ, or that only one of both has. */
function* differing<K, V>(
  before: ReadonlyMap<K, V>,
  now: ReadonlyMap<K, V>,
  same: (a: V, b: V) => boolean,
): Work<K[]> {
  const keys: K[] = [];
  let kept = 0;
  let seen = 0;
  for (const [key, value] of now) {
    const was = before.get(key);
    if (was !== undefined) kept++;
    if (was === undefined || !same(was, value)) keys.push(key);
    if (++seen % STEP_ITEMS === 0) yield;
  }
  if (kept < before.size) for (const key of before.keys()) if (!now.has(key)) keys.push(key);
  return keys;
}
