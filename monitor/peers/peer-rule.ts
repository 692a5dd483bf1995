import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import type { HealthProtocol } from '../config/settings.ts';
import type { CacheState } from '../health/cache-state.ts';
import { type AvailabilityEvent, cacheEvent } from '../health/events.ts';
import {
  clearedText,
  combine,
  detectedText,
  isDisputed,
  withOverloads,
  withOverrideCause,
} from './combine.ts';
import type { CombinedStates, Decision } from './combined-states.ts';
import type { Decider } from './decider.ts';
import type { PeerVerdict } from './peer-answer.ts';
import type { PeerChange, PeerStates } from './peer-states.ts';

/** The `Decider` of legacy mode: it applies Go's rule to the own verdict and those of the peers. */
export class PeerRule implements Decider {
  readonly isShared = false;
  readonly #peers: PeerStates<string>;
  readonly #combined: CombinedStates;
  readonly #onEvent: (event: AvailabilityEvent) => void;
  readonly #overridden = new WeakSet<CacheState>();
  #protocol: HealthProtocol = 'optimistic';

  constructor(
    peers: PeerStates<string>,
    combined: CombinedStates,
    onEvent: (event: AvailabilityEvent) => void,
  ) {
    this.#peers = peers;
    this.#combined = combined;
    this.#onEvent = onEvent;
  }

  apply(
    states: readonly CacheState[],
    deliveryServices: readonly DeliveryServiceId[],
    protocol: HealthProtocol,
    nowMs: number,
  ): void {
    this.#combined.deliveryServices.countPeers(this.#peers, protocol);
    this.decideOnAll(states, deliveryServices, protocol, nowMs);
  }

  decideOnAll(...[states, deliveryServices, protocol, nowMs]: Parameters<Decider['apply']>): void {
    this.#protocol = protocol;
    this.#combined.apply(
      states.map((state) => this.#decide(state, nowMs)),
      deliveryServices,
      nowMs,
    );
  }

  localChanged({ monitored }: CacheState, timeMs: number): void {
    this.decideOn([monitored.name], timeMs);
  }

  peersChanged({ caches, deliveryServices }: PeerChange, timeMs: number): void {
    this.decideOn(caches, timeMs);
    if (deliveryServices.length > 0) this.#combined.servicesChanged();
  }

  decideOn(names: readonly CacheName[], timeMs: number): void {
    const states = names.flatMap((name) => this.#combined.get(name)?.state ?? []);
    this.#combined.update(
      states.map((state) => this.#decide(state, timeMs)),
      timeMs,
    );
  }

  // As in the Go monitor, each poll counts as it is.
  polled(): void {}
  retried(): void {}
  measured(): void {}
  answersAny(): boolean {
    return false;
  }
  pathTo(): undefined {}

  #decide(state: CacheState, timeMs: number): Decision {
    const { monitored, verdict: local, decided } = state;
    const { name } = monitored;
    // Traffic Ops decides whether a cache is in service, and peers may have an older snapshot.
    const opinions = monitored.status === 'REPORTED' ? this.#peers.opinions(name) : [];
    const reporterOf = (opinion: PeerVerdict): string | null => this.#peers.reporterOf(name, opinion);
    // In distributed mode, the state machine has counted the polls of the peers already.
    const { verdict, despiteOverload } =
      decided === null
        ? withOverloads(
            monitored,
            combine(local, opinions, this.#protocol, reporterOf),
            local,
            opinions,
            this.#protocol,
          )
        : withOverloads(monitored, withOverrideCause(decided, local, opinions, reporterOf), decided);
    // Peers that agree (D49) or an unpolled cache are not an override.
    const isOverridden = local !== null && verdict?.isAvailable !== local.isAvailable;
    if (isOverridden !== this.#overridden.has(state)) {
      this.#overridden[isOverridden ? 'add' : 'delete'](state);
      const view = { cache: name, local, peers: this.#peers.available };
      const text = (isOverridden ? detectedText : clearedText)(view, this.#protocol);
      this.#onEvent(cacheEvent(monitored, verdict, text, timeMs));
    }
    return { state, verdict, despiteOverload, isDisputed: isDisputed(local, opinions) };
  }
}
