import { type GroupName, groupName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { OpinionRequest } from '../../api/observations-route.ts';
import type { Address, ObservedCache } from './address.ts';
import type { Knowledge } from './knowledge.ts';
import { isInService } from './live-cachegroups.ts';
import type { Input, Observed, ObserverNews, Summarized } from './messages.ts';
import { NEVER, type Observer } from './observation.ts';
import type { Reviews } from './reviews.ts';
import { JITTER_MS, lateReportsMs, newsMs } from './timing.ts';

/** Adds the news of monitors to what this one knows, and decides when others should hear of it. */
export class FleetNews {
  readonly #known: Knowledge;
  readonly #reviews: Reviews;
  /** The time until which another monitor relies on this one for news of each third group. */
  readonly #relayedUntilMs = new Map<GroupName, number>();
  /** The latest news of each monitor, and the end of the last gap in its news. */
  readonly #arrivals = new WeakMap<Observer, Record<'heardMs' | 'arrivedMs' | 'returnedMs', number>>();

  constructor(known: Knowledge, reviews: Reviews) {
    this.#known = known;
    this.#reviews = reviews;
  }

  /** Forgets the groups that have left. */
  configure(): void {
    keepOnly(this.#relayedUntilMs, this.#known.config.groups);
  }

  recordRequest(group: GroupName, relay: readonly string[], wanted: readonly OpinionRequest[]): void {
    const { requests, config, effects, nowMs } = this.#known;
    for (const one of relay.map(groupName))
      if (config.groups.has(one)) this.#relayedUntilMs.set(one, nowMs + newsMs(config));
    if (requests.receive(group, wanted)) effects.push({ kind: 'ask', groups: new Set([group]) });
  }

  mergeMonitor({ monitor, heardMs, respondedMs, isStarting, busyMs, takesOver, paths }: ObserverNews): void {
    const { self, observers, network } = this.#known;
    if (monitor !== self && heardMs > monitor.heardMs) {
      monitor.respondedMs = Math.max(monitor.respondedMs, respondedMs);
      Object.assign(monitor, { heardMs, isStarting, busyMs });
    }
    if (isStarting) observers.noteStarting(monitor.group, heardMs);
    if (monitor !== self && takesOver !== null) monitor.takesOver = takesOver;
    for (const [key, path] of paths) observers.mergePath(monitor, key, path);
    network.cachesReached(monitor.respondedMs);
    if (monitor.group !== self.group) this.#recordArrival(monitor);
  }

  /** Stores observations, and reviews their caches. */
  merge(news: Extract<Input, { kind: 'reported' | 'observed' }>): void {
    const { self, caches, effects, nowMs } = this.#known;
    const isFirstHand = news.kind === 'observed';
    const due = new Set(isFirstHand ? news.caches : undefined);
    if (isFirstHand) this.#recordOlderAnswer(news.observations);
    let isNews = false;
    const store = (
      cache: ObservedCache,
      { family, observation, isLastState }: Omit<Observed, 'caches'>,
    ): void => {
      const address = caches.ensureAddress(cache, family, nowMs);
      const { observations: before, last } = address;
      if (isLastState) address.offerLastState(observation);
      else if (address.add(observation, self.group, nowMs))
        isNews ||= isFirstHand || this.#reportsOn(observation.observer);
      if (observation.isVerdict || address.observations !== before || address.last !== last) due.add(cache);
    };
    for (const observed of news.observations) {
      for (const cache of observed.caches) {
        cache.block?.end();
        store(cache, observed);
      }
    }
    // All blocks that have to end do so first. Otherwise only the first cache of one would be due for a review.
    const summaries = isFirstHand ? [] : (news.summaries ?? []);
    const recordsOf = ({ runs, family, observation }: Summarized): readonly ObservedCache[] =>
      caches.layout.recordsIn(runs, (block) => block.isRenewedBy(family, observation));
    for (const summary of summaries) recordsOf(summary);
    for (const summary of summaries) for (const cache of recordsOf(summary)) store(cache, summary);
    this.#reviews.review(due);
    if (isNews) effects.push({ kind: 'notify' });
  }

  /** Notifies other monitors if they may be waiting for these changes of paths. */
  notifyOfPaths(changes: ReadonlyMap<string, ReadonlySet<Observer>>): void {
    const { caches, effects, nowMs } = this.#known;
    const isNews = (address: Address): boolean =>
      address.isWaiting(nowMs) && [...(changes.get(address.path) ?? [])].some((one) => this.#reportsOn(one));
    if (changes.size > 0 && [...caches.doubts].some(isNews)) effects.push({ kind: 'notify' });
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
      ({ caches, observation: { isVerdict, result, observer } }) =>
        isVerdict && result === 'healthy' && observer.group !== self.group && caches.some(isHidden),
    )?.observation;
    if (answer === undefined || network.respondedMs === NEVER) return;
    network.cachesReached(answer.atMs);
    network.cacheRespondedElsewhere(answer.atMs);
  }

  #recordArrival(monitor: Observer): void {
    const { network, contacts, config, nowMs } = this.#known;
    const { heardMs, respondedMs } = monitor;
    let last = this.#arrivals.get(monitor) ?? { heardMs: NEVER, arrivedMs: NEVER, returnedMs: NEVER };
    // The same news seems a little younger or older over another route.
    if (heardMs > last.heardMs + JITTER_MS) {
      // Through a relay, news normally arrives with every second report.
      const hadGap = nowMs - last.arrivedMs > lateReportsMs(config, 2);
      last = { heardMs, arrivedMs: nowMs, returnedMs: hadGap ? nowMs : last.returnedMs };
      this.#arrivals.set(monitor, last);
    }
    // A cache's response from a time without news says nothing about this monitor's network.
    if (respondedMs >= last.returnedMs - contacts.roundTripMs) network.cacheRespondedElsewhere(respondedMs);
  }

  /** Another site may ask this monitor for the news of any group here. */
  #reportsOn({ group }: Observer): boolean {
    const { config, nowMs } = this.#known;
    const isLocal = group === config.group || config.sites.localGroups.includes(group);
    return isLocal || nowMs < (this.#relayedUntilMs.get(group) ?? NEVER);
  }
}
