import type { CacheName, GroupName, MonitorName } from '../../../common/ids.ts';
import type { CachePolling } from './address.ts';
import { FleetNews } from './fleet-news.ts';
import { Knowledge } from './knowledge.ts';
import type { Effect, Input } from './messages.ts';
import { NEVER } from './observation.ts';
import { OpinionQueue } from './opinion-queue.ts';
import { OwnPolls } from './own-polls.ts';
import { Probes } from './probes.ts';
import type { Surroundings } from './records.ts';
import { Reviews } from './reviews.ts';
import { SecondOpinions } from './second-opinions.ts';
import { SLOW_TICK_MS, TICK_MS } from './timing.ts';
import { NO_CONFIG, type VerdictsConfig } from './verdicts-config.ts';

/** Decides the verdicts of distributed mode. It does no I/O, and reads no clock. See docs/internals/architecture.md. */
export class StateMachine {
  readonly known: Knowledge;
  readonly #probes: Probes;
  readonly #own: OwnPolls;
  readonly #opinions: SecondOpinions;
  readonly #reviews: Reviews;
  readonly #news: FleetNews;
  #tickedMs = NEVER;
  #slowTickedMs = NEVER;

  constructor(self: MonitorName, surroundings: Surroundings) {
    const known = new Knowledge(self, surroundings);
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

  /** Takes one input at a time on the monotonic clock and the wall clock. Carry its effects out in their order. */
  step(input: Input, nowMs: number, wallMs: number): readonly Effect[] {
    const { known } = this;
    known.nowMs = nowMs;
    known.wallMs = wallMs;
    known.effects = [];
    known.network.catchUp.review(known);
    this.#take(input);
    return known.effects;
  }

  #take(input: Input): unknown {
    const { observers, contacts, uplink, network, requests, nowMs } = this.known;
    switch (input.kind) {
      case 'config':
        return this.#configure(input.config, input.polling);
      case 'tick':
        return this.#tick();
      case 'review':
        return this.#review();
      case 'retried':
        return this.#own.scheduledRetry(input.cache, input.family);
      case 'overdue':
        return this.#own.markOverdue(input.address);
      case 'polled':
        return this.#own.polled(input.poll, input.response);
      case 'measured':
        return this.#own.release(input.cache);
      case 'probed':
        return this.#probes.record(input.probe, input.poll);
      case 'opinion-retried':
        return this.#opinions.retried(input.address);
      case 'opinion-polled':
        return this.#opinions.record(input.address, input.poll);
      case 'asking':
        this.#updateSelf();
        return requests.nextTurn();
      case 'asked':
        this.#updateSelf();
        return this.#news.recordRequest(input.group, input.relay, input.requests);
      case 'group-asked':
        return contacts.asked(input.group, input.timeMs);
      case 'located':
        return uplink.locateGroup(input.group, input.distanceMs, input.uplink);
      case 'responded':
        return network.groupResponded(input.group, input.sentMs, input.arrivedMs);
      case 'uplink-worked':
        return uplink.isBeyond(input.group) || network.uplinkWorked(input.timeMs);
      case 'starting':
        this.#updateSelf();
        return observers.noteStarting(input.group, nowMs);
      case 'heard':
        for (const monitor of input.monitors) monitor.heardMs = input.timeMs;
        return;
      case 'monitors':
        this.#updateSelf();
        for (const news of input.news) this.#news.mergeMonitor(news);
        return;
      case 'reported':
      case 'observed':
        return this.#news.merge(input);
      default:
        return input satisfies never;
    }
  }

  #configure(config: VerdictsConfig, polling: ReadonlyMap<CacheName, CachePolling>): void {
    const { known } = this;
    const { observers, caches, contacts, uplink, network, surroundings, nowMs } = known;
    network.prepareFor(config);
    known.config = config;
    known.self = observers.register(config.group, known.self.name);
    known.self.takesOver = config.groupFailoverMs > 0;
    this.#updateSelf();
    const groups = { has: (group: GroupName) => group === config.group || config.groups.has(group) };
    caches.apply(surroundings.states.sorted, polling, nowMs);
    for (const { addresses } of caches.all) for (const one of addresses) one.keepGroups(groups);
    observers.prune(groups, caches.byCachegroup, nowMs);
    for (const part of [contacts, uplink, network, this.#probes, this.#reviews, this.#news]) part.configure();
  }

  /** Brings this monitor's own observations up to date. The review follows once they are stored. */
  #tick(): void {
    const { config, caches, deputies, network, requests, effects, nowMs } = this.known;
    if (config === NO_CONFIG) return;
    // Answers may be waiting in the sockets after this process was stalled.
    const stalledMs = nowMs - this.#tickedMs - 2 * TICK_MS;
    if (stalledMs > TICK_MS && this.#tickedMs > NEVER) caches.extendWaits(this.#tickedMs, stalledMs);
    this.#tickedMs = nowMs;
    this.#updateSelf();
    deputies.reset();
    network.reset();
    requests.expire();
    this.#own.tick();
    effects.push({ kind: 'step', input: { kind: 'review' } });
  }

  /** Ends waits that are over, and starts the second opinions and probes that are due. */
  #review(): void {
    const { config, observers, uplink, blindness, nowMs } = this.known;
    const isSlowTick = nowMs - this.#slowTickedMs >= SLOW_TICK_MS;
    const paths = observers.takeChanges(nowMs);
    this.#reviews.reviewDue(isSlowTick, paths);
    this.#news.notifyOfPaths(paths);
    if (isSlowTick) {
      this.#slowTickedMs = nowMs;
      uplink.review();
      this.#own.recordUnpollable();
      if (config.usesNetwork) this.#probes.tick();
      // A 503 must also end after a snapshot that leaves nothing to poll.
      if (config.usesNetwork || (blindness.reason ?? blindness.uplinkProblem) !== null) blindness.review();
    }
    if (config.usesNetwork) this.#opinions.tick(isSlowTick);
  }

  /** Updates what reports say about this monitor. */
  #updateSelf(): void {
    const { self, observers, network, surroundings, nowMs } = this.known;
    self.heardMs = nowMs;
    self.respondedMs = network.respondedMs;
    self.isStarting = !surroundings.states.isLocalComplete;
    if (self.isStarting) observers.noteStarting(self.group, nowMs);
  }
}
