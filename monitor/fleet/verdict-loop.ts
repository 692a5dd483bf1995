import type { CacheName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { monotonicNow } from '../../common/time.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { CombinedStates } from '../peers/combined-states.ts';
import type { PollProcessor } from '../pipeline/poll-processor.ts';
import type { PollReview, Response } from '../pipeline/poll-review.ts';
import type { PathTime } from '../poll/path-time.ts';
import type { ExtraPolls } from './extra-polls.ts';
import type { GroupPeering } from './peering/group-peering.ts';
import type { Verdicts } from './verdicts/knowledge.ts';
import type { Effect, Input } from './verdicts/messages.ts';
import type { StateMachine } from './verdicts/state-machine.ts';

/** The parts of the monitor that carry out the effects. */
export interface Actors {
  readonly states: Pick<CacheStates, 'receive'>;
  readonly combined: Pick<CombinedStates, 'inBatch'>;
  readonly polling: Pick<PollProcessor, 'pollSoon'>;
  readonly extraPolls: Pick<ExtraPolls, 'send'>;
  readonly groups: Pick<GroupPeering, 'pollEarly'>;
  readonly log: Pick<Log, 'warning' | 'info'>;
  readonly notifyPeers: () => void;
  readonly onFault: (error: unknown) => void;
}

/** Gives the state machine its inputs and the time, and carries out its effects. */
export class VerdictLoop implements Verdicts, PollReview {
  readonly known: Verdicts['known'];
  readonly #machine: StateMachine;
  readonly #findActors: () => Actors;
  readonly #now: () => number;
  #actors: Actors | undefined;

  /** @param findActors is called at the first effect, because most actors need this object first */
  constructor(machine: StateMachine, findActors: () => Actors, now = monotonicNow) {
    this.known = machine.known;
    this.#machine = machine;
    this.#findActors = findActors;
    this.#now = now;
  }

  run(input: Input): void {
    for (const effect of this.#machine.step(input, this.#now(), Date.now())) {
      this.#actors ??= this.#findActors();
      try {
        this.#carryOut(effect, this.#actors);
      } catch (error) {
        // The state machine counts on the remaining effects.
        this.#actors.onFault(error);
      }
    }
  }

  get isUnsure(): boolean {
    return this.#machine.isUnsure;
  }

  retried(cache: CacheName, family: Family): void {
    this.run({ kind: 'retried', cache, family });
  }

  polled(poll: ParsedPoll, response: Response): void {
    this.run({ kind: 'polled', poll, response });
  }

  measured(cache: CacheName): void {
    this.run({ kind: 'measured', cache });
  }

  pathTo(cache: CacheName): PathTime | undefined {
    return this.known.network.pathTo(cache);
  }

  isDead(cache: CacheName): boolean {
    return !this.known.caches.restsOnAnswer(cache);
  }

  #carryOut(effect: Effect, actors: Actors): unknown {
    const { states, combined, polling, extraPolls, groups, notifyPeers } = actors;
    switch (effect.kind) {
      case 'step':
        return this.run(effect.input);
      case 'publish':
        return combined.inBatch(() => {
          for (const [cache, verdict] of effect.verdicts) if (states.receive(cache, verdict)) notifyPeers();
        }, Date.now());
      case 'poll-soon':
        return polling.pollSoon(effect.address.cache.name, effect.address.family);
      case 'send-probe': {
        const { probe } = effect;
        const request = { cache: probe.cache.name, family: probe.family, isProbe: true };
        return extraPolls.send(request, (poll) => this.run({ kind: 'probed', probe, poll }));
      }
      case 'send-opinion': {
        const { address, isKnownDead } = effect;
        const onRetry = (): void => this.run({ kind: 'opinion-retried', address });
        const request = {
          cache: address.cache.name,
          family: address.family,
          isProbe: false,
          isKnownDead,
          onRetry,
        };
        return extraPolls.send(request, (poll) => this.run({ kind: 'opinion-polled', address, poll }));
      }
      case 'ask':
        return groups.pollEarly(effect.groups);
      case 'notify':
        return notifyPeers();
      case 'log':
        return actors.log[effect.level](effect.text);
      default:
        return effect satisfies never;
    }
  }
}
