import type { CachegroupName, CacheName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import { keepOnly } from '../../common/maps.ts';
import { PathTime } from '../../common/path-time.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { monotonicNow } from '../../common/time.ts';
import type { ReceivedVerdict } from '../health/cache-inputs.ts';
import type { CacheState } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { Response } from '../health/response.ts';
import type { Decider } from '../peers/decider.ts';
import type { PeerRule } from '../peers/peer-rule.ts';
import type { PeerChange } from '../peers/peer-states.ts';
import type { PollProcessor } from '../pipeline/poll-processor.ts';
import type { EventLoopStalls } from '../poll/event-loop-stalls.ts';
import type { ExtraPolls } from './extra-polls.ts';
import type { GroupPeering } from './peering/group-peering.ts';
import type { VerdictsPlan } from './plans/verdicts-plan.ts';
import type { LocalState } from './verdicts/address.ts';
import type { Verdicts } from './verdicts/knowledge.ts';
import type { Effect, Input, RunningPoll } from './verdicts/messages.ts';
import type { CachesPlan } from './verdicts/observed-caches.ts';
import { scheduledPoll } from './verdicts/poll-results.ts';
import type { StateMachine } from './verdicts/state-machine.ts';

/** The parts of the monitor that carry out the effects. */
export interface Actors {
  readonly polling: Pick<PollProcessor, 'pollSoon'>;
  readonly extraPolls: Pick<ExtraPolls, 'send'>;
  readonly groups: Pick<GroupPeering, 'pollEarly'>;
  readonly log: Pick<Log, 'warning' | 'info'>;
  readonly redistribute: () => void;
  readonly notifyPeers: () => void;
  readonly onFault: (error: unknown) => void;
}

export interface VerdictLoopOptions {
  readonly machine: StateMachine;
  readonly rule: PeerRule;
  /** False on a developer's monitor: its few caches may all be down, so its failed polls always count. */
  readonly isShared: boolean;
  readonly states: Pick<
    CacheStates,
    'get' | 'sorted' | 'isLocalComplete' | 'takeChanges' | 'receive' | 'renew'
  >;
  readonly stalls: Pick<EventLoopStalls, 'stretch'>;
  /** It is called at the first effect, because most actors need this object first. */
  readonly findActors: () => Actors;
  /** The monotonic clock and the wall clock; for tests. */
  readonly now?: () => number;
  readonly wallNow?: () => number;
}

const copyOf = ({ monitored, phase, verdict, decided, hold }: CacheState): LocalState => ({
  monitored,
  phase,
  verdict,
  decided,
  hold,
});

/** Gives the state machine its inputs and the time, and carries out its effects. */
export class VerdictLoop implements Verdicts, Decider {
  readonly isShared: boolean;
  readonly known: Verdicts['known'];
  readonly #options: VerdictLoopOptions;
  /** The pollers write into these, so the state machine does not have them. */
  readonly #pathTimes = new Map<CachegroupName, PathTime>();
  #found: Actors | undefined;
  #batch: Set<CacheName> | null = null;

  constructor(options: VerdictLoopOptions) {
    this.#options = options;
    this.known = options.machine.known;
    this.isShared = options.isShared;
  }

  apply(...plan: Parameters<Decider['apply']>): void {
    this.#options.rule.decideOnAll(...plan);
  }

  localChanged(state: CacheState, timeMs: number): void {
    if (this.#batch === null) this.#options.rule.localChanged(state, timeMs);
    else this.#batch.add(state.monitored.name);
  }

  peersChanged(change: PeerChange, timeMs: number): void {
    this.#options.rule.peersChanged(change, timeMs);
  }

  /** Call it once `CacheStates` has applied the same plan. */
  configure({ config, polling }: VerdictsPlan, newNames: CachesPlan['newNames'] = new Map()): void {
    const { states } = this.#options;
    states.takeChanges();
    const isStarting = !states.isLocalComplete;
    this.#step({ kind: 'config', config, polling, newNames, states: states.sorted.map(copyOf), isStarting });
    keepOnly(this.#pathTimes, config.owners);
  }

  run(input: Input): void {
    const { states } = this.#options;
    const changed = states.takeChanges();
    if (changed.length > 0)
      this.#step({ kind: 'local', states: changed.map(copyOf), isStarting: !states.isLocalComplete });
    this.#step(input);
  }

  get isUnsure(): boolean {
    return this.#options.machine.isUnsure;
  }

  retried(cache: CacheName, family: Family): void {
    if (this.isShared && this.#options.states.get(cache)?.toleratesFailure(family) === false)
      this.#retry({ cache, family });
  }

  polled(parsed: ParsedPoll, response: Response): void {
    const { caches, config } = this.known;
    const state = this.#options.states.get(parsed.cache);
    if (state === undefined || !this.isShared) return;
    const previous = caches.find(parsed.cache, parsed.family)?.own?.verdict ?? null;
    this.run({ kind: 'polled', poll: scheduledPoll(state, parsed, response, previous, config) });
  }

  measured(cache: CacheName): void {
    if (this.isShared) this.run({ kind: 'measured', cache });
  }

  pathTo(cache: CacheName): PathTime | undefined {
    const { known } = this;
    const { cachegroup } = known.caches.get(cache) ?? {};
    if (cachegroup === undefined) return undefined;
    const toOwnerMs = (): number =>
      Math.max(0, ...known.ownersOf(cachegroup).map((owner) => known.roster.roundTripTo(owner)));
    return this.#pathTimes.getOrInsertComputed(cachegroup, () => new PathTime(toOwnerMs));
  }

  answersAny(cache: CacheName): boolean {
    return this.isShared && this.known.caches.restsOnAnswer(cache);
  }

  get #actors(): Actors {
    this.#found ??= this.#options.findActors();
    return this.#found;
  }

  #retry(poll: RunningPoll): void {
    this.run({ kind: 'retrying', poll });
    this.run({ kind: 'retried', poll });
  }

  #step(input: Input): void {
    const { machine, stalls, now = monotonicNow, wallNow = Date.now } = this.#options;
    const moment = { nowMs: now(), wallMs: wallNow(), stretch: stalls.stretch };
    for (const effect of machine.step(input, moment)) {
      try {
        this.#carryOut(effect);
      } catch (error) {
        // The state machine counts on the remaining effects.
        this.#actors.onFault(error);
      }
    }
  }

  /** The minimums see all these verdicts together. */
  #publish(verdicts: ReadonlyMap<CacheName, ReceivedVerdict>): void {
    const { states, rule } = this.#options;
    const names = new Set<CacheName>();
    this.#batch = names;
    try {
      for (const [cache, verdict] of verdicts) if (states.receive(cache, verdict)) this.#actors.notifyPeers();
    } finally {
      this.#batch = null;
      rule.decideOn([...names], Date.now());
    }
  }

  #carryOut(effect: Effect): unknown {
    const { states } = this.#options;
    const { polling, extraPolls, groups, log, redistribute, notifyPeers } = this.#actors;
    switch (effect.kind) {
      case 'publish':
        return this.#publish(effect.verdicts);
      case 'renew':
        return states.renew(effect.times, effect);
      case 'poll-soon':
        return polling.pollSoon(effect.cache, effect.family);
      case 'send-probe': {
        const { probe } = effect;
        return extraPolls.send({ ...probe, isProbe: true }, (poll) =>
          this.run({ kind: 'probed', probe, poll }),
        );
      }
      case 'send-opinion': {
        const { poll: running, isKnownDead } = effect;
        const { cache, family, opinion } = running;
        const request = { cache, family, isProbe: false, isKnownDead, onRetry: () => this.#retry(running) };
        return extraPolls.send(request, (result) => {
          const poll = result && { ...result, roundTripMs: this.pathTo(cache)?.roundTripMs };
          this.run({ kind: 'opinion-polled', opinion, poll });
        });
      }
      case 'ask':
        return groups.pollEarly(effect.groups);
      case 'notify':
        return notifyPeers();
      case 'redistribute':
        return redistribute();
      case 'log':
        return log[effect.level](effect.text);
      default:
        return effect satisfies never;
    }
  }
}
