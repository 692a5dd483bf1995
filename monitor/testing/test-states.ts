import assert from 'node:assert/strict';
import { type CacheName, cacheName, monitorName } from '../../common/ids.ts';
import type { HealthProtocol } from '../config/settings.ts';
import { VerdictLoop, type VerdictLoopOptions } from '../fleet/verdict-loop.ts';
import type { Effect, Input, ReceivedVerdict } from '../fleet/verdicts/messages.ts';
import { StateMachine } from '../fleet/verdicts/state-machine.ts';
import { CacheStates, type HealthConfig } from '../health/cache-states.ts';
import { DeliveryServiceStates } from '../health/delivery-service-states.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { Response } from '../health/response.ts';
import type { CacheView } from '../peers/cache-view.ts';
import { type CombinedOptions, CombinedStates } from '../peers/combined-states.ts';
import type { Decider } from '../peers/decider.ts';
import { MovedCaches } from '../peers/moved-caches.ts';
import { PeerRule } from '../peers/peer-rule.ts';
import { PEERS, PeerStates } from '../peers/peer-states.ts';
import type { Witness } from '../peers/witness.ts';

const ignore = (): void => {};

/** Lets every failure count. */
const NO_WITNESS: Witness = {
  ...{
    self: 'tm-1',
    follows: null,
    nowMs: 0,
    noticeMs: 0,
    isInDoubt: false,
    polled: ignore,
    retried: ignore,
  },
  ...{
    failureCounts: () => null,
    hasWorked: () => true,
    remembered: () => null,
    mayShareFault: () => false,
    hasAnswered: () => false,
  },
};

export const NO_ACTORS: Pick<VerdictLoopOptions, 'actors' | 'onFault'> = {
  actors: {
    parts: { polling: { pollSoon: ignore }, extraPolls: { send: ignore } },
    peering: { pollEarly: ignore, hasAsked: true },
    log: { warning: ignore, info: ignore },
    redistribute: ignore,
  },
  onFault: assert.ifError,
};

/** Publishes what the test gives it, and with `echoes` each own poll as it is. */
class ScriptedMachine extends StateMachine {
  readonly queued: Effect[] = [];
  echoes = false;

  override step(input: Input): readonly Effect[] {
    const { cache, family, finding } = input.kind === 'polled' && this.echoes ? input.poll : {};
    if (cache && family && finding) {
      const { verdict, lastPollMs } = finding;
      const own = {
        verdict: this.ownVerdict(cache) ?? verdict,
        family,
        lastPollMs,
        from: 'tm-1',
        receivedMs: lastPollMs ?? 0,
      };
      this.queued.push({ kind: 'publish', verdicts: new Map([[cache, own]]) });
    }
    return this.queued.splice(0);
  }

  ownVerdict: (cache: CacheName) => ReceivedVerdict['verdict'] | null = () => null;
}

/** `groups` decides each own poll as it is. With `scripted`, only `receive` decides. The last is a real state machine. */
export type DeciderKind =
  'legacy' | 'groups' | 'scripted' | Omit<VerdictLoopOptions, 'states' | 'combined' | 'onEvent'>;

/** The way from a poll to the served verdict, without any network. */
export class TestStates {
  readonly tracked = new CacheStates();
  readonly moved = new MovedCaches(this.tracked);
  readonly peers: PeerStates<string>;
  readonly combined: CombinedStates;
  readonly decider: PeerRule | VerdictLoop;
  readonly events: AvailabilityEvent[] = [];
  readonly #machine = new ScriptedMachine(monitorName('tm-1'));
  #notifications = 0;

  constructor(kind: DeciderKind = 'legacy', options: Partial<CombinedOptions> = {}) {
    const onEvent = (event: AvailabilityEvent): void => {
      this.events.push(event);
      options.onEvent?.(event);
    };
    const audience = { onEvent, notifyPeers: () => void this.#notifications++ };
    const [states, machine] = [this.tracked, this.#machine];
    const combined = new CombinedStates({
      deliveryServices: new DeliveryServiceStates(ignore),
      ...options,
      onEvent,
    });
    const scripted = { machine, isShared: true, stalls: { stretch: 1 }, ...NO_ACTORS };
    machine.echoes = kind === 'groups';
    machine.ownVerdict = (cache) => states.get(cache)?.own ?? null;
    machine.known.caches.lacksOwnResult = (cache) =>
      this.get(cache)?.upFrom.ipv4 !== null || states.get(cache)?.polls.health.failures !== 0;
    this.peers = new PeerStates(PEERS, onEvent);
    this.combined = combined;
    this.decider =
      kind === 'legacy'
        ? new PeerRule(states, this.peers, combined, audience, NO_WITNESS)
        : new VerdictLoop({ ...audience, ...(typeof kind === 'string' ? scripted : kind), states, combined });
  }

  apply(health: HealthConfig, nowMs: number, healthProtocol: HealthProtocol = 'optimistic'): void {
    this.tracked.apply({ ...health, others: this.decider });
    this.decider.apply({ health, settings: { healthProtocol } }, nowMs);
  }

  /** Returns true if other monitors are notified, as does `receive`. */
  record(poll: ParsedPoll, response: Response = 'some'): boolean {
    const before = this.#notifications;
    this.#machine.known.wallMs = poll.endMs;
    this.tracked.record(poll);
    this.decider.polled(poll, response);
    return this.#notifications > before;
  }

  receive(cache: CacheName, verdict: ReceivedVerdict): boolean {
    const before = this.#notifications;
    assert.ok(this.decider instanceof VerdictLoop, 'legacy mode has no state machine');
    this.#machine.queued.push({ kind: 'publish', verdicts: new Map([[cache, verdict]]) });
    this.#machine.known.wallMs = verdict.receivedMs;
    this.decider.run({ kind: 'tick', newsDelayMs: 0 });
    return this.#notifications > before;
  }

  /** Takes a peer's result. */
  hear(polled: Parameters<PeerStates<string>['record']>[0]): void {
    const change = this.peers.record(polled);
    if (this.decider instanceof PeerRule) this.decider.peersChanged(change, polled.endMs);
  }

  markPolled(cache: CacheName): void {
    this.tracked.markPolled(cache);
    this.decider.measured(cache);
  }

  setPolledElsewhere(caches: ReadonlySet<CacheName>): void {
    this.tracked.setPolledElsewhere(caches);
  }

  get(name: CacheName): CacheView | undefined {
    return this.views.get(name);
  }

  /** Throws if there is no such cache. */
  of(name = 'edge-1'): CacheView {
    return this.get(cacheName(name)) ?? assert.fail(`no cache ${name}`);
  }

  get rule(): PeerRule {
    assert.ok(this.decider instanceof PeerRule);
    return this.decider;
  }

  get views(): Decider['views'] {
    return this.decider.views;
  }

  get sorted(): readonly CacheView[] {
    return this.views.sorted;
  }

  get configured(): readonly CacheView[] {
    return this.views.configured;
  }

  get isComplete(): boolean {
    return this.views.isComplete;
  }

  get isLocalComplete(): boolean {
    return this.tracked.isLocalComplete;
  }
}
