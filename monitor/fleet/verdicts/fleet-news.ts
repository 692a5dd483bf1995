import type { CacheName, MonitorName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { Address, ObservedCache } from './address.ts';
import type { Knowledge } from './knowledge.ts';
import { isInService } from './live-cachegroups.ts';
import type { Input, Observed, ObserverNews, Summarized } from './messages.ts';
import type { Observation, PlainObservation } from './observation.ts';
import type { Reviews } from './reviews.ts';
import type { MemberOutcome, Observer } from './roster-rows.ts';
import { sizeOf } from './runs.ts';
import type { OwnObservation, ReceivedSummary } from './summaries.ts';
import { NEVER } from './timing.ts';

/** Adds the news of monitors to what this one knows, and decides when others should hear of it. */
export class FleetNews {
  readonly #known: Knowledge;
  readonly #reviews: Reviews;

  constructor(known: Knowledge, reviews: Reviews) {
    this.#known = known;
    this.#reviews = reviews;
  }

  /** A monitor that is cut off finds all members dead, and must not take their shares. */
  recordMemberPoll(member: MonitorName, outcome: MemberOutcome): void {
    const { roster, network, effects } = this.#known;
    if (network.isCutOff || !roster.notePoll(member, outcome)) return;
    const change = roster.member(member).isLive
      ? 'is back: it polls its share of the caches again'
      : 'is down: the other members take over its caches';
    effects.push(
      { kind: 'log', level: 'info', text: `member ${member} of this group ${change}` },
      { kind: 'redistribute' },
    );
  }

  mergeMonitor(news: ObserverNews): void {
    const { self, roster, paths, network } = this.#known;
    const monitor = roster.register(news.monitor);
    if (monitor !== self) {
      roster.hear(monitor, news);
      monitor.takesOver = news.takesOver ?? monitor.takesOver;
      const { unreached: groups, heardMs } = news;
      if (groups && heardMs > monitor.unreached.heardMs) monitor.unreached = { groups, heardMs };
    }
    for (const [key, path] of news.paths) paths.mergePath(monitor, key, path);
    const { respondedMs, returnedMs } = monitor;
    network.cachesReached(respondedMs);
    // A cache's response from a time without news says nothing about this monitor's network.
    if (respondedMs >= returnedMs - roster.roundTripMs) network.cacheRespondedElsewhere(respondedMs);
  }

  /** Stores this monitor's observations, and reviews their caches. */
  mergeOwn(observations: readonly OwnObservation[]): void {
    const { self, resting, effects, nowMs } = this.#known;
    const due = new Set<ObservedCache>();
    let isNews = false;
    for (const poll of observations) {
      const { address, observation } = poll;
      resting.addOwnPoll(poll);
      if (address.cache.state.decided !== null && resting.repeat(poll)) continue;
      resting.wake(address.cache);
      due.add(address.cache);
      isNews = address.add(observation, self.group, nowMs) || isNews;
    }
    if (due.size > 0) this.#reviews.review(due);
    if (isNews) effects.push({ kind: 'notify' });
  }

  /** Stores other monitors' observations, and reviews their caches. */
  merge(news: Extract<Input, { kind: 'reported' | 'observed' }>): void {
    const { self, roster, caches, resting, effects, nowMs, wallMs } = this.#known;
    const isFirstHand = news.kind === 'observed';
    const due = new Set<ObservedCache>();
    if (isFirstHand) this.#recordOlderAnswer(news.observations);
    let isNews = false;
    const stored = (one: PlainObservation): Observation => ({
      ...one,
      observer: roster.register(one.observer),
      changedMs: NEVER,
    });
    const store = (some: readonly ObservedCache[], family: Family, one: Observation, isLastState = false) => {
      for (const cache of some) {
        if (cache.isResting) due.add(cache);
        resting.wake(cache);
        const address = caches.ensureAddress(cache, family, nowMs);
        const { observations: before, last } = address;
        if (isLastState) address.offerLastState(one);
        else if (address.add(one, self.group, nowMs)) isNews ||= isFirstHand || this.#reportsOn(one.observer);
        if (address.observations !== before || address.last !== last) due.add(cache);
      }
    };
    for (const { caches: names, family, observation, isLastState } of news.observations)
      store(this.#cachesNamed(names), family, stored(observation), isLastState);
    const taken = new Set<ReceivedSummary>();
    for (const { runs, family, observation: plain } of isFirstHand ? [] : largestFirst(news.summaries)) {
      const observation = stored(plain);
      const { others, woken, times } = resting.receive(family, observation, runs, taken);
      for (const cache of woken) due.add(cache);
      store(others, family, observation);
      if (times) effects.push({ kind: 'renew', times, receivedMs: wallMs, lastPollMs: plain.lastPollMs });
    }
    this.#reviews.review(due);
    if (isNews) effects.push({ kind: 'notify' });
  }

  /** Notifies other monitors if they may be waiting for these changes of paths. */
  notifyOfPaths(changes: ReadonlyMap<string, ReadonlySet<Observer>>): void {
    const { caches, effects, nowMs } = this.#known;
    const isNews = (address: Address): boolean =>
      address.isWaiting(nowMs) && [...(changes.get(address.path) ?? [])].some((one) => this.#reportsOn(one));
    if ([...caches.doubts].some(isNews)) effects.push({ kind: 'notify' });
  }

  /**
   * Older monitors do not report when a cache has responded, but a cache that they have up has. That counts only where
   * firewalls keep this monitor from it, and not before its first response. Otherwise its own network may be at fault.
   */
  #recordOlderAnswer(observations: readonly Observed[]): void {
    const { network, uplink, self } = this.#known;
    const isHidden = (cache: ObservedCache): boolean =>
      isInService(cache) && uplink.distanceOf(cache.cachegroup) === null;
    const answer = observations.find(
      ({ caches, observation: { result, observer } }) =>
        result === 'healthy' && observer.group !== self.group && this.#cachesNamed(caches).some(isHidden),
    )?.observation;
    if (answer === undefined || network.respondedMs === NEVER) return;
    network.cachesReached(answer.atMs);
    network.cacheRespondedElsewhere(answer.atMs);
  }

  #cachesNamed(names: readonly CacheName[]): readonly ObservedCache[] {
    return names.flatMap((name) => this.#known.caches.get(name) ?? []);
  }

  /** Another site may ask this monitor for the news of any group here. */
  #reportsOn({ group }: Observer): boolean {
    const { roster, config, nowMs } = this.#known;
    const isLocal = group === config.group || config.sites.localGroups.includes(group);
    return isLocal || nowMs < roster.group(group).relayedUntilMs;
  }
}

const largestFirst = (summaries: readonly Summarized[]): readonly Summarized[] =>
  summaries.toSorted((a, b) => sizeOf(b.runs) - sizeOf(a.runs));
