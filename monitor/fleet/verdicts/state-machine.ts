import { groupName, type MonitorName } from '../../../common/ids.ts';
import type { Address } from './address.ts';
import { FleetNews } from './fleet-news.ts';
import { Knowledge } from './knowledge.ts';
import type { Effect, Input, Moment, RunningPoll } from './messages.ts';
import { OpinionQueue } from './opinion-queue.ts';
import { OwnPolls } from './own-polls.ts';
import { Pace } from './pace.ts';
import { Probes } from './probes.ts';
import { Reviews } from './reviews.ts';
import { SecondOpinions } from './second-opinions.ts';
import { NEVER, SLOW_TICK_MS, TICK_MS } from './timing.ts';
import { NO_CONFIG } from './verdicts-config.ts';

/**
 * Decides the verdicts of distributed mode. It knows only what its inputs have told it, so the same inputs give the
 * same effects. See docs/internals/architecture.md.
 */
export class StateMachine {
  readonly known: Knowledge;
  readonly #probes: Probes;
  readonly #own: OwnPolls;
  readonly #opinions: SecondOpinions;
  readonly #reviews: Reviews;
  readonly #news: FleetNews;
  #isStarting = true;
  #tickedMs = NEVER;
  #slowTickedMs = NEVER;
  /** Until this time, a new doubt starts its second opinions without waiting for the next tick. */
  #hurriesUntilMs = NEVER;

  constructor(self: MonitorName) {
    const known = new Knowledge(self);
    const queue = new OpinionQueue();
    this.known = known;
    this.#probes = new Probes(known);
    this.#own = new OwnPolls(known, this.#probes, queue);
    this.#opinions = new SecondOpinions(known, this.#own, this.#probes, queue);
    this.#reviews = new Reviews(known);
    this.#news = new FleetNews(known, this.#reviews);
  }

  get isUnsure(): boolean {
    return this.#own.isUnsure;
  }

  /** Takes one input at a time. Carry its effects out in their order. */
  step(input: Input, { nowMs, wallMs, stretch, delayMs }: Moment): readonly Effect[] {
    const { known } = this;
    known.nowMs = nowMs;
    known.wallMs = wallMs;
    known.delayMs = delayMs;
    const isUsual = stretch === 1 && input.kind !== 'config';
    known.pace = isUsual
      ? known.usualPace
      : new Pace(input.kind === 'config' ? input.config : known.config, stretch);
    known.effects = [];
    known.network.catchUp.review(known);
    this.#take(input);
    this.#mergeOwnPolls();
    return known.effects;
  }

  #take(input: Input): unknown {
    const { roster, uplink, network, nowMs } = this.known;
    switch (input.kind) {
      case 'config':
        return this.#configure(input);
      case 'remembered':
        return this.known.memory.start(input.cachegroups);
      case 'local':
        this.#isStarting = input.isStarting;
        return this.#reviews.update(input.states);
      case 'tick':
        this.known.newsDelayMs = input.newsDelayMs;
        return this.#tick();
      case 'retrying':
        return this.#withAddress(input.poll, (address) => this.#own.beforeRetry(address));
      case 'retried':
        return this.#withAddress(input.poll, (address) => this.#own.markOverdue(address));
      case 'polled':
        return this.#own.polled(input.poll);
      case 'measured':
        return this.#own.release(input.cache);
      case 'probed':
        return this.#probes.record(input.probe, input.poll);
      case 'opinion-polled':
        return this.#opinions.record(input.opinion, input.poll);
      case 'asking':
        this.#updateSelf();
        return roster.noteRequest(input.group);
      case 'request-ended':
        return roster.noteResult(input.member, input.isUsable);
      case 'mode':
        return roster.noteMode(input.member, input.isInLegacyMode);
      case 'member-polled':
        return this.#news.recordMemberPoll(input.member, input.outcome);
      case 'asked':
        this.#updateSelf();
        for (const one of input.relay) roster.noteRelayed(groupName(one));
        // The member whose notifications this monitor gets may have died unnoticed.
        if (input.hasNews) this.known.effects.push({ kind: 'ask', groups: new Set([input.group]) });
        return;
      case 'group-asked':
        return roster.noteAsked(input.group, input.timeMs);
      case 'timed':
        return roster.noteDistance(input.group, input.durationMs);
      case 'responded':
        return network.groupResponded(input);
      case 'uplink-worked':
        if (!uplink.isBeyond(input.group)) network.uplinkWorked(input.timeMs);
        return;
      case 'starting':
        this.#updateSelf();
        return roster.noteStarting(input.group, nowMs);
      case 'reached':
        if (input.isHidden) network.cacheRespondedElsewhere(input.timeMs);
        return network.cachesReached(input.timeMs);
      case 'heard':
        for (const monitor of input.monitors.map((id) => roster.register(id)))
          roster.hear(monitor, { ...monitor, heardMs: input.timeMs });
        return;
      case 'monitors':
        this.#updateSelf();
        for (const news of input.news) this.#news.mergeMonitor(news);
        return;
      case 'reported':
      case 'observed':
        return this.#merge(input);
      default:
        return input satisfies never;
    }
  }

  /** It starts second opinions at most once between two ticks, so that an outage does not multiply the work. */
  #merge(news: Extract<Input, { kind: 'reported' | 'observed' }>): void {
    const { caches, deputies, nowMs } = this.known;
    const doubts = caches.doubts.size;
    this.#news.merge(news);
    if (caches.doubts.size <= doubts || nowMs >= this.#hurriesUntilMs) return;
    this.#hurriesUntilMs = NEVER;
    deputies.reset();
    this.#startOpinions(false);
  }

  /** Skips a poll that says nothing about its cache any more. */
  #withAddress({ cache, family, opinion }: RunningPoll, action: (address: Address) => void): void {
    const { caches, config } = this.known;
    const address = opinion === undefined ? caches.find(cache, family) : this.#opinions.addressOf(opinion);
    if (address !== undefined && family !== config.missingFamily) action(address);
  }

  #mergeOwnPolls(): void {
    const observations = this.#own.takeObservations();
    if (observations.length > 0) this.#news.mergeOwn(observations);
  }

  #configure({ config, isStarting, ...plan }: Extract<Input, { kind: 'config' }>): void {
    const { known } = this;
    const { roster, paths, caches, resting, uplink, network, nowMs } = known;
    resting.clear();
    network.prepareFor(config);
    known.config = config;
    known.usualPace = new Pace(config);
    known.self = roster.register({ ...known.self, group: config.group });
    known.self.takesOver = config.groupFailoverMs > 0;
    known.self.heardMs = nowMs;
    const forgotten = roster.configure(known.self.name);
    this.#isStarting = isStarting;
    this.#updateSelf();
    caches.apply(plan, nowMs);
    resting.addEarlierPolls();
    for (const { addresses } of caches.all) for (const one of addresses) one.keepGroups(roster);
    paths.prune(roster, forgotten, caches.byCachegroup);
    for (const part of [uplink, network, this.#probes, this.#reviews]) part.configure();
  }

  #tick(): void {
    const { config, caches, deputies, network, nowMs } = this.known;
    if (config === NO_CONFIG) return;
    // Answers may be waiting in the sockets after this process was stalled.
    const stalledMs = nowMs - this.#tickedMs - 2 * TICK_MS;
    if (stalledMs > TICK_MS && this.#tickedMs > NEVER) caches.extendWaits(this.#tickedMs, stalledMs);
    this.#tickedMs = nowMs;
    this.#hurriesUntilMs = nowMs + TICK_MS;
    this.#updateSelf();
    deputies.reset();
    network.reset();
    this.#own.tick();
    this.#mergeOwnPolls();
    this.#review();
  }

  /** Ends waits that are over, and starts the second opinions and probes that are due. */
  #review(): void {
    const { config, paths, uplink, blindness, nowMs } = this.known;
    const isSlowTick = nowMs - this.#slowTickedMs >= SLOW_TICK_MS;
    const changes = paths.takeChanges(nowMs);
    this.#reviews.reviewDue(isSlowTick, changes);
    this.#news.notifyOfPaths(changes);
    if (isSlowTick) {
      this.#slowTickedMs = nowMs;
      uplink.review();
      this.#own.recordUnpollable();
      if (config.usesNetwork) this.#probes.tick();
      // A 503 must also end after a snapshot that leaves nothing to poll.
      if (config.usesNetwork || (blindness.reason ?? blindness.uplinkProblem) !== null) blindness.review();
    }
    this.#startOpinions(isSlowTick);
  }

  #startOpinions(isSlowTick: boolean): void {
    if (this.known.config.usesNetwork) this.#opinions.tick(isSlowTick);
  }

  /** Updates what reports say about this monitor. */
  #updateSelf(): void {
    const { self, roster, network, nowMs: heardMs } = this.known;
    const { respondedMs } = network;
    roster.hear(self, { heardMs, respondedMs, isStarting: this.#isStarting, busyMs: self.busyMs });
  }
}
