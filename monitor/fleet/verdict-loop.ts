import type { CachegroupName, CacheName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import { keepOnly } from '../../common/maps.ts';
import { PathTime } from '../../common/path-time.ts';
import type { Family, PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import { monotonicNow } from '../../common/time.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { Response } from '../health/response.ts';
import type { Verdict } from '../health/verdict.ts';
import type { Audience } from '../peers/cache-view.ts';
import { CacheViews } from '../peers/cache-views.ts';
import { withOverloads } from '../peers/combine.ts';
import type { CombinedStates, Decision } from '../peers/combined-states.ts';
import type { Decider, DeciderPlan } from '../peers/decider.ts';
import type { PollProcessor } from '../pipeline/poll-processor.ts';
import type { EventLoopStalls } from '../poll/event-loop-stalls.ts';
import type { OwnDelay } from '../poll/own-delay.ts';
import type { ExtraPolls } from './extra-polls.ts';
import { GroupView } from './group-view.ts';
import type { GroupPeering } from './peering/group-peering.ts';
import type { VerdictsPlan } from './plans/verdicts-plan.ts';
import type { LocalState } from './verdicts/address.ts';
import type { Verdicts } from './verdicts/knowledge.ts';
import type { Effect, Input, ReceivedVerdict, RunningPoll } from './verdicts/messages.ts';
import type { CachesPlan } from './verdicts/observed-caches.ts';
import { scheduledPoll } from './verdicts/poll-results.ts';
import type { StateMachine } from './verdicts/state-machine.ts';

/** The parts of the monitor that carry out the effects. */
export interface Actors {
  readonly parts: {
    readonly polling: Pick<PollProcessor, 'pollSoon'>;
    readonly extraPolls: Pick<ExtraPolls, 'send'>;
  };
  readonly peering: Pick<GroupPeering, 'pollEarly' | 'hasAsked'>;
  readonly log: Pick<Log, 'warning' | 'info'>;
  redistribute(): void;
}

export interface VerdictLoopOptions extends Audience {
  readonly machine: StateMachine;
  readonly states: CacheStates;
  readonly combined: CombinedStates;
  /** False on a developer's monitor: its few caches may all be down, so its failed polls always count. */
  readonly isShared: boolean;
  readonly stalls: Pick<EventLoopStalls, 'stretch'>;
  readonly delay?: Pick<OwnDelay, 'ms'>;
  readonly actors: Actors;
  readonly onFault: (error: unknown) => void;
  /** The monotonic clock and the wall clock; for tests. */
  readonly now?: () => number;
  readonly wallNow?: () => number;
}

const copyOf = ({ state, decided, isByMachine, isKnown }: GroupView): LocalState => ({
  monitored: state.monitored,
  phase: state.phase,
  own: state.own,
  hold: state.hold,
  decided: isByMachine ? decided : null,
  isKnown,
});

function decisionOn(state: GroupView): Decision {
  const { verdict, despiteOverload } = withOverloads(state.monitored, state.decided);
  const { overridden } = state;
  const withCause = verdict && overridden ? { ...verdict, cause: overridden.cause } : verdict;
  return { state, verdict: withCause, despiteOverload, isDisputed: false };
}

/** The `Decider` with groups: it gives the state machine its inputs and the time, and carries out its effects. */
export class VerdictLoop implements Verdicts, Decider {
  readonly isShared: boolean;
  readonly known: Verdicts['known'];
  readonly views: CacheViews<GroupView>;
  readonly #options: VerdictLoopOptions;
  /** The pollers write into these, so the state machine does not have them. */
  readonly #pathTimes = new Map<CachegroupName, PathTime>();
  /** The caches whose copies in the state machine are outdated. */
  readonly #changed = new Set<GroupView>();
  #protocol: PollingProtocol = 'both';

  constructor(options: VerdictLoopOptions) {
    this.#options = options;
    this.known = options.machine.known;
    this.isShared = options.isShared;
    this.views = new CacheViews(options.states, (state) => new GroupView(state, this));
  }

  apply({ health }: DeciderPlan, nowMs: number): void {
    const { views } = this;
    this.#protocol = health.protocol;
    views.apply();
    for (const view of views.sorted) {
      view.configure(health.protocol, nowMs, this.#options);
      views.noteOwn(view, view.decided);
    }
    this.#options.combined.apply(views.sorted.map(decisionOn), health.deliveryServices, nowMs);
  }

  /** Gives the state machine the plan of the last `apply`. */
  configure({ config, polling }: VerdictsPlan, newNames: CachesPlan['newNames'] = new Map()): void {
    const { states } = this.#options;
    states.takeChanges();
    this.#changed.clear();
    const isStarting = !states.isLocalComplete;
    this.#step({
      kind: 'config',
      config,
      polling,
      newNames,
      states: this.views.sorted.map(copyOf),
      isStarting,
    });
    keepOnly(this.#pathTimes, config.owners);
  }

  run(input: Input): void {
    const { states } = this.#options;
    for (const { monitored } of states.takeChanges()) {
      const view = this.views.get(monitored.name);
      if (view !== undefined) this.#changed.add(view);
    }
    if (this.#changed.size > 0) {
      const changed = Array.from(this.#changed, copyOf);
      this.#changed.clear();
      this.#step({ kind: 'local', states: changed, isStarting: !states.isLocalComplete });
    }
    this.#step(input);
  }

  get hasAsked(): boolean {
    return this.#options.actors.peering.hasAsked;
  }

  /** The state machine itself keeps an overload until a poll can measure it. */
  isFullOnPeer(): boolean {
    return false;
  }

  sharedVerdict(cache: CacheName): Verdict | null {
    return (this.isShared && this.views.get(cache)?.decided) || null;
  }

  lacksOwnResult(cache: CacheName): boolean {
    return this.isShared && this.known.caches.lacksOwnResult(cache);
  }

  dropUnproven(cache: CacheName, nowMs: number): void {
    const view = this.views.get(cache);
    if (view === undefined) return;
    view.dropUnproven(this.#protocol, nowMs, this.#options);
    this.#options.states.dropUnproven(cache);
    this.#serve([view], nowMs);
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
    const { cache, family, poller, endMs, monotonicMs } = parsed;
    const view = this.views.get(cache);
    if (view === undefined) return;
    const isDecisive = poller === 'health' && view.state.decisiveMs === monotonicMs;
    if (isDecisive && view.followOwn(family, endMs, this.#options)) this.#serve([view], endMs);
    this.views.noteOwn(view, view.decided);
    if (!this.isShared) return;
    const previous = caches.find(cache, family)?.own?.verdict ?? null;
    this.run({ kind: 'polled', poll: scheduledPoll(view.state, parsed, response, previous, config) });
  }

  measured(cache: CacheName): void {
    const view = this.views.get(cache);
    if (view !== undefined) this.views.noteOwn(view, view.decided);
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

  #retry(poll: RunningPoll): void {
    this.run({ kind: 'retrying', poll });
    this.run({ kind: 'retried', poll });
  }

  #step(input: Input): void {
    const { machine, stalls, delay, now = monotonicNow, wallNow = Date.now } = this.#options;
    const moment = { nowMs: now(), wallMs: wallNow(), stretch: stalls.stretch, delayMs: delay?.ms ?? 0 };
    for (const effect of machine.step(input, moment)) {
      try {
        this.#carryOut(effect);
      } catch (error) {
        // The state machine counts on the remaining effects.
        this.#options.onFault(error);
      }
    }
  }

  #publish(verdicts: ReadonlyMap<CacheName, ReceivedVerdict>): void {
    const changed: GroupView[] = [];
    for (const [name, received] of verdicts) {
      const view = this.views.get(name);
      if (view === undefined) continue;
      const { from, receivedMs, lastPollMs, sharedTimes = { kind: 'received' as const } } = received;
      const times = Object.assign(sharedTimes, { from, receivedMs, lastPollMs });
      const { decided, isByMachine, overridden } = view;
      if (!view.receive(received, times, this.#options)) continue;
      this.views.noteReceived(view);
      if (!view.showsOwn) this.#options.states.followHold(name, view.decided ?? received.verdict);
      if (view.decided !== decided || view.isByMachine !== isByMachine || view.overridden !== overridden)
        changed.push(view);
    }
    this.#serve(changed, this.known.wallMs);
  }

  #serve(views: readonly GroupView[], timeMs: number): void {
    for (const view of views) this.#changed.add(view);
    if (views.length > 0) this.#options.combined.update(views.map(decisionOn), timeMs);
  }

  #carryOut(effect: Effect): unknown {
    const { actors } = this.#options;
    const { polling, extraPolls } = actors.parts;
    switch (effect.kind) {
      case 'publish':
        return this.#publish(effect.verdicts);
      case 'renew':
        Object.assign(effect.times, { receivedMs: effect.receivedMs, lastPollMs: effect.lastPollMs });
        return this.views.noteReceived();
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
        return actors.peering.pollEarly(effect.groups);
      case 'notify':
        return this.#options.notifyPeers();
      case 'redistribute':
        return actors.redistribute();
      case 'log':
        return actors.log[effect.level](effect.text);
      default:
        return effect satisfies never;
    }
  }
}
