import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import type { Mutable } from '../../common/mutable.ts';
import type { Since } from '../api/shared-schemas.ts';
import type { AvailabilityEvent, EventType } from '../health/events.ts';
import type { Loss } from '../health/explanation.ts';
import { described } from '../health/findings.ts';
import { isOverload, isUnmeasured } from '../health/overload.ts';
import { shortError } from '../health/parse-status-text.ts';
import { statusText } from '../health/status-text.ts';
import { NO_ANSWER, type PeerAnswer, type PeerVerdict } from './peer-answer.ts';

/** A finished poll of a peer, with its parsed response. */
export interface PolledPeer<Name extends string> {
  readonly peer: Name;
  /** The end of the poll, in ms since the epoch. */
  readonly endMs: number;
  /** The same moment on the monotonic clock, for computing ages. */
  readonly monotonicMs: number;
  readonly outcome:
    | { readonly kind: 'answer'; readonly answer: PeerAnswer }
    | {
        readonly kind: 'error';
        readonly reason: string;
        /** True if the peer reports that it is still starting. */
        readonly isStarting?: boolean;
        /** Absent if it is `silent`. */
        readonly loss?: Loss;
      };
}

/** Returns the code of a failed poll, or undefined for an answer. */
export const lossIn = (outcome: PolledPeer<string>['outcome']): Loss | undefined =>
  outcome.kind === 'error' ? (outcome.loss ?? 'silent') : undefined;

/** The last known state of a peer. */
export interface PeerState<Name extends string> {
  readonly name: Name;
  /** The last response. Empty after a failed poll. */
  readonly answer: PeerAnswer;
  /** True if the response counts: the last poll succeeded and has not expired. */
  readonly isAvailable: boolean;
  /** The end of the last poll, in ms since the epoch, or null if there was none. */
  readonly lastMs: number | null;
  /** The end of the last successful poll, or null if there was none. */
  readonly lastSuccessMs: number | null;
  /** The error of the last poll, or null if it succeeded or there was none. */
  readonly error: string | null;
  /** The code of `error`. */
  readonly loss?: Loss | undefined;
  /** The time of the last change of `isAvailable`. Absent until the first poll ends. */
  readonly since?: Since;
}

/** The type and wording of events about one kind of peer. */
export interface PeerKind {
  readonly eventType: EventType;
  /** The subject of the event text, e.g. `Peer`. */
  readonly noun: string;
}

export const PEERS: PeerKind = { eventType: 'PEER', noun: 'Peer' };
export const DISTRIBUTED_PEERS: PeerKind = { eventType: 'DISTRIBUTED_PEER', noun: 'Distributed peer group' };

/** The caches and delivery services that must be recombined after a peer's result. */
export interface PeerChange {
  readonly caches: readonly CacheName[];
  readonly deliveryServices: readonly DeliveryServiceId[];
}

type KnownPeer<Name extends string> = Mutable<PeerState<Name>> & {
  /** The end of the last poll, on the monotonic clock. */
  monotonicMs: number;
  /** The `pollChecksumOf` the last response, and the monotonic time at which it last changed. */
  checksum: number;
  checksumChangedMs: number;
};

/**
 * Holds the last state of each peer. A monitor becomes a peer as soon as the config lists it (D47), and is
 * dropped as soon as it is removed (D48). Responses expire.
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
   * Sets the peers. Those that remain keep their state. Combined verdicts do not reflect the change until
   * `CombinedStates` recombines them.
   *
   * @param staleAfterMs the age at which a response expires
   * @param idleAfterMs the time for which a peer may respond without reporting a new poll of any cache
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

  /** Like `store`, and returns what has changed. */
  record(polled: PolledPeer<Name>): PeerChange {
    const answerOf = (): PeerAnswer => this.#peers.get(polled.peer)?.answer ?? NO_ANSWER;
    const before = answerOf();
    this.store(polled);
    return changeOf(before, answerOf());
  }

  /** Stores a result. Ignores peers that are not in the config. */
  store({ peer: name, endMs, monotonicMs, outcome }: PolledPeer<Name>): void {
    const peer = this.#peers.get(name);
    if (peer === undefined) return;
    peer.lastMs = endMs;
    peer.monotonicMs = monotonicMs;
    peer.error = outcome.kind === 'error' ? outcome.reason : this.#idleReason(peer, outcome.answer);
    peer.loss = peer.error === null ? undefined : (lossIn(outcome) ?? 'unusable');
    peer.answer = outcome.kind === 'answer' && peer.error === null ? outcome.answer : NO_ANSWER;
    if (peer.error === null) peer.lastSuccessMs = endMs;
    this.#updateAvailability(peer, endMs);
    this.#revision++;
  }

  /**
   * Marks peers as unavailable if their last result has expired.
   *
   * @param nowMs the time for events, in ms since the epoch
   */
  expire(monotonicNowMs: number, nowMs: number): PeerChange {
    const change = { caches: new Set<CacheName>(), deliveryServices: new Set<DeliveryServiceId>() };
    for (const peer of this.#peers.values()) {
      const ageMs = monotonicNowMs - peer.monotonicMs;
      // A failed peer keeps its error, which says more than its age.
      if (!peer.isAvailable || ageMs < this.#staleAfterMs) continue;
      const before = peer.answer;
      peer.answer = NO_ANSWER;
      peer.error = `no result for ${Math.trunc(ageMs)} ms`;
      peer.loss = 'silent';
      this.#updateAvailability(peer, nowMs);
      for (const name of before.caches.keys()) change.caches.add(name);
      for (const id of before.deliveryServices.keys()) change.deliveryServices.add(id);
    }
    return { caches: [...change.caches], deliveryServices: [...change.deliveryServices] };
  }

  /** Replaces the last answer of each peer, because the snapshot has changed. */
  revise(revised: (answer: PeerAnswer, peer: Name) => PeerAnswer): PeerChange {
    const caches = [...this.#peers.values()].flatMap((peer) => {
      const before = peer.answer;
      peer.answer = revised(before, peer.name);
      return changeOf(before, peer.answer).caches;
    });
    return { caches: [...new Set(caches)], deliveryServices: [] };
  }

  /** Returns the opinions of the available peers that know the cache. */
  opinions(name: CacheName): readonly PeerVerdict[] {
    const opinions: PeerVerdict[] = [];
    for (const { answer } of this.#available) {
      const opinion = answer.caches.get(name);
      if (opinion !== undefined) opinions.push(opinion);
    }
    return opinions;
  }

  /** Returns the peer that gave one of the cache's `opinions`, or null if none did. */
  reporterOf(name: CacheName, opinion: PeerVerdict): Name | null {
    return this.#available.find(({ answer }) => answer.caches.get(name) === opinion)?.name ?? null;
  }

  get(name: Name): PeerState<Name> | undefined {
    return this.#peers.get(name);
  }

  /** All peers, sorted by name. */
  get sorted(): readonly PeerState<Name>[] {
    return this.#sorted;
  }

  /** The peers whose responses count, sorted by name. */
  get available(): readonly PeerState<Name>[] {
    return this.#available;
  }

  /** The available peers that lack the default protections. */
  get older(): readonly Name[] {
    return this.available.flatMap(({ name, answer }) => (answer.isOlder ? [name] : []));
  }

  /** Increases with each result and each config. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * Returns why a successful response is ignored, or null if it counts. A peer that has stopped polling would
   * otherwise keep dead caches up forever (D154).
   */
  #idleReason(peer: KnownPeer<Name>, answer: PeerAnswer): string | null {
    if (this.#idleAfterMs === Number.POSITIVE_INFINITY) return null;
    const checksum = pollChecksumOf(answer);
    if (checksum === 0 || checksum !== peer.checksum) {
      peer.checksum = checksum;
      peer.checksumChangedMs = peer.monotonicMs;
    }
    const idleMs = peer.monotonicMs - peer.checksumChangedMs;
    if (idleMs < this.#idleAfterMs) return null;
    return `it has reported no new poll of a cache for ${Math.trunc(idleMs / 1000)} s`;
  }

  /** Sets `isAvailable` from the peer's error, and emits an event if it changed. */
  #updateAvailability(peer: KnownPeer<Name>, timeMs: number): void {
    const isAvailable = peer.error === null;
    peer.since = sinceAfter(peer.since ?? null, peer.isAvailable !== isAvailable, timeMs);
    if (peer.isAvailable === isAvailable) return;
    peer.isAvailable = isAvailable;
    this.#countAvailable();
    const { eventType: type, noun } = this.#kind;
    const { error, loss } = peer;
    this.#onEvent({
      timeMs,
      description: error ?? `${noun} is reachable`,
      ...(error !== null && { cause: described(error, {}, { summary: shortError(error), loss }) }),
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

const newPeer = <Name extends string>(name: Name): KnownPeer<Name> => ({
  name,
  answer: NO_ANSWER,
  isAvailable: false,
  lastMs: null,
  lastSuccessMs: null,
  monotonicMs: 0,
  checksum: 0,
  checksumChangedMs: 0,
  error: null,
});

/**
 * Returns a number that changes with every poll the peer reports, or 0 if it reports none, like old monitors.
 */
function pollChecksumOf(answer: PeerAnswer): number {
  if (answer.lastPollMs !== undefined) return answer.lastPollMs ?? 0;
  let checksum = 0;
  for (const { lastPollMs } of answer.caches.values()) {
    // A sum of full timestamps would be too large to be exact.
    checksum += (lastPollMs ?? 0) % 2 ** 31;
  }
  return checksum;
}

function changeOf(before: PeerAnswer, now: PeerAnswer): PeerChange {
  return {
    caches: differing(before.caches, now.caches, sameOpinion),
    deliveryServices: differing(before.deliveryServices, now.deliveryServices, (a, b) => a === b),
  };
}

/** Returns true if two opinions have the same effect. The cause matters only if the cache is down or overloaded. */
const sameOpinion = (a: PeerVerdict, b: PeerVerdict): boolean =>
  a.isAvailable === b.isAvailable &&
  a.ipv4Available === b.ipv4Available &&
  a.ipv6Available === b.ipv6Available &&
  a.follows === b.follows &&
  (a.isAvailable
    ? isOverload(a.cause) === isOverload(b.cause) && isUnmeasured(a.cause) === isUnmeasured(b.cause)
    : statusText(a) === statusText(b));

/** Returns the keys whose values differ or that are in only one of the maps. */
function differing<K, V>(
  before: ReadonlyMap<K, V>,
  now: ReadonlyMap<K, V>,
  same: (a: V, b: V) => boolean,
): K[] {
  const keys: K[] = [];
  if (before === now) return keys;
  for (const [key, value] of now) {
    const was = before.get(key);
    if (was === undefined || !same(was, value)) keys.push(key);
  }
  for (const key of before.keys()) if (!now.has(key)) keys.push(key);
  return keys;
}

/** Updates a `Since` after an observation. `before` is null for the first one. */
export function sinceAfter(before: Since | null, hasChanged: boolean, timeMs: number): Since {
  return before === null || hasChanged ? { timeMs, isLonger: before === null } : before;
}

/** The outcome of the latest requests to another monitor or group. */
export interface PeerContact {
  /** The time since which requests have been succeeding or failing, or null before the first one. */
  readonly since: Since | null;
  /** The reason why its last response is ignored, or null if it counts or there was no request yet. */
  readonly error: string | null;
  /** The code of `error`. */
  readonly loss?: Loss | undefined;
}
