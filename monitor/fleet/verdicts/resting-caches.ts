/** See "A resting cache" in docs/internals/architecture.md. */

import type { Mutable } from '../../../common/mutable.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import { AVAILABLE, statusText } from '../../health/status-text.ts';
import type { Address, ObservedCache } from './address.ts';
import type { SharedTimes } from './messages.ts';
import { isAlike, isNewer, isRoutine, type Observation } from './observation.ts';
import type { Records } from './records.ts';
import type { Observer } from './roster-rows.ts';
import { type Runs, sizeOf } from './runs.ts';
import { type OwnObservation, OwnSummary, ReceivedSummary, type Summary } from './summaries.ts';
import { lateMs } from './timing.ts';

const MAX_RENEWED_MS = 60_000;

/** Any other text might need a summary for each cache. */
const fitsSummary = (one: Observation): boolean => isRoutine(one) && statusText(one.verdict) === AVAILABLE;

/** What a summary in a report changes. */
export interface Renewal {
  /** The caches that have to store its observation themselves. */
  readonly others: readonly ObservedCache[];
  /** The caches that it no longer names. They are awake now, and need a review. */
  readonly woken: readonly ObservedCache[];
  /** The times of its resting caches, if it has renewed them. */
  readonly times?: SharedTimes;
}

/** Keeps the summaries of healthy caches up to date, so that no tick and no report has to visit such a cache. */
export class RestingCaches {
  /** The number of resting caches that this monitor polls. */
  ownCount = 0;
  readonly #known: Records;
  readonly #received = new Map<Observer, ReceivedSummary[]>();
  #own: OwnSummary[] = [];

  constructor(known: Records) {
    this.#known = known;
  }

  /** The summaries that have resting caches. */
  get summaries(): readonly Summary[] {
    return [this.#own, ...this.#received.values()].flat().filter(({ caches }) => caches.size > 0);
  }

  /** Wakes all caches and forgets the summaries. Call it before a new layout. */
  clear(): void {
    for (const cache of this.#known.caches.all) this.#giveOwnRecords(cache);
    this.#received.clear();
    this.#own = [];
    this.ownCount = 0;
  }

  /** Call it after `clear`, once the caches have their new config. */
  addEarlierPolls(): void {
    const polls: OwnObservation[] = [];
    const { self, caches } = this.#known;
    // A monitor that has moved to another group is a new observer.
    for (const { addresses } of caches.all)
      for (const address of addresses)
        if (address.own?.observer === self) polls.push({ address, observation: address.own });
    for (const poll of polls.sort((a, b) => a.observation.atMs - b.observation.atMs)) this.addOwnPoll(poll);
  }

  addOwnPoll(poll: OwnObservation): void {
    const { address, observation } = poll;
    if (!fitsSummary(observation)) return;
    const { family, cache } = address;
    const summary = this.#ownSummary(family, observation) ?? new OwnSummary(family, observation);
    if (!this.#own.includes(summary)) this.#own.push(summary);
    summary.add(poll, lateMs(this.#known.config, cache.addresses.length, cache.timeoutMs));
  }

  /** Stores a poll that only repeats the last one of a resting cache, and so needs no review. Returns false for any other. */
  repeat({ address, observation }: OwnObservation): boolean {
    const before = address.observations.find(({ observer }) => observer === observation.observer);
    if (!address.cache.isResting || !before || !isRoutine(observation) || !isAlike(before, observation))
      return false;
    address.repeat(before, observation);
    return true;
  }

  /** In legacy mode, no report needs the order of the polls, so an answer only changes a time. Returns true if it has. */
  renewOwn({ cache, own }: Address, atMs: number): boolean {
    if (!this.#known.config.isLegacy || !cache.isResting || own === null) return false;
    // Its summary drops replaced polls only up to the first that is current.
    if (atMs - own.sequence > MAX_RENEWED_MS) return false;
    (own as Mutable<Observation>).atMs = atMs;
    return true;
  }

  /**
   * Takes a summary from a report. The largest must come first.
   *
   * @param taken the summaries that the report has had so far. A second one that is alike has the late polls.
   */
  receive(family: Family, observation: Observation, runs: Runs, taken: Set<ReceivedSummary>): Renewal {
    const { config, caches } = this.#known;
    const { layout } = caches;
    const summaries = this.#received.getOrInsertComputed(observation.observer, () => []);
    const known = summaries.find((one) => one.family === family && isAlike(one.oldest, observation));
    if (known === undefined && fitsSummary(observation)) {
      const summary = new ReceivedSummary(family, observation, config.longestTimeoutMs);
      summaries.push(summary);
      taken.add(summary);
    }
    // An early report names only a few caches, and must not wake all others.
    if (known === undefined || taken.has(known) || 2 * sizeOf(runs) < known.caches.size)
      return { others: layout.cachesIn(runs), woken: [] };
    taken.add(known);
    const [left, joined] = known.caches.compare(runs);
    const others = layout.cachesIn(joined);
    if (!isNewer(observation, known.oldest)) return { others, woken: [] };
    const woken = this.#wakeAll(left);
    known.renew(observation);
    return { others, woken, times: known.times };
  }

  /** Returns the summary behind an observation of another monitor, if it is the latest of one. */
  summaryOf(one: Observation): ReceivedSummary | undefined {
    return this.#received.get(one.observer)?.find(({ oldest, live }) => one === oldest || one === live);
  }

  /** Lets a healthy cache without news rest, if the summaries say all that is known of it. Returns true if they do. */
  rest(cache: ObservedCache): boolean {
    const { self, caches } = this.#known;
    const { addresses, index } = cache;
    if (!addresses.every((address) => this.#isSummarized(address))) return false;
    for (const address of addresses) {
      for (const one of address.observations) {
        if (one.observer === self) this.#ownSummary(address.family, one)?.caches.add(index);
        else this.summaryOf(one)?.add(cache);
      }
      address.rest((one) => this.summaryOf(one)?.live ?? one);
    }
    if (isPolledLocally(cache.state)) this.ownCount++;
    else this.#share(cache);
    cache.isResting = true;
    caches.awake.delete(cache);
    caches.notable.delete(cache);
    return true;
  }

  /** Call it before anything changes a cache or its addresses. */
  wake(cache: ObservedCache): void {
    if (!cache.isResting) return;
    const { self, caches } = this.#known;
    for (const { family, observations } of cache.addresses)
      for (const one of observations) {
        const summary = one.observer === self ? this.#ownSummary(family, one) : this.summaryOf(one);
        summary?.caches.delete(cache.index);
      }
    if (isPolledLocally(cache.state)) this.ownCount--;
    this.#giveOwnRecords(cache);
    caches.awake.add(cache);
    caches.notable.add(cache);
  }

  /** Wakes the caches whose poll by this monitor is late. Returns true if there are any. */
  wakeLate(): boolean {
    const late = this.#own.flatMap((summary) => summary.dropLate(this.#known.nowMs));
    for (const { cache } of late) this.wake(cache);
    this.#own = this.#own.filter(({ isEmpty }) => !isEmpty);
    return late.length > 0;
  }

  /** Ends the summaries that have expired, and those of silent monitors. Returns their caches, which are awake now. */
  expire(silent: readonly Observer[]): readonly ObservedCache[] {
    const { pace, nowMs } = this.#known;
    return [...this.#received].flatMap(([observer, summaries]) => {
      const hasEnded = ({ oldest, families, timeoutMs }: ReceivedSummary): boolean =>
        silent.includes(observer) || nowMs - oldest.atMs >= pace.freshMs(families, timeoutMs);
      const ended = summaries.filter(hasEnded);
      const woken = ended.flatMap(({ caches }) => this.#wakeAll(caches.runs));
      const others = summaries.filter((one) => !ended.includes(one));
      if (others.length === 0) this.#received.delete(observer);
      else this.#received.set(observer, others);
      return woken;
    });
  }

  #ownSummary(family: Family, one: Observation): OwnSummary | undefined {
    return this.#own.find((summary) => summary.family === family && isAlike(summary.sample, one));
  }

  /** A cache that this monitor polls also needs a good poll of its own over each IP family. */
  #isSummarized(address: Address): boolean {
    const { self, caches, nowMs } = this.#known;
    const { cache, family, observations } = address;
    const isOwn = isPolledLocally(cache.state) && cache.families.includes(family);
    const isPart = (one: Observation): boolean =>
      one.observer === self
        ? one === address.own && this.#ownSummary(family, one)?.isLate(one, nowMs) === false
        : this.summaryOf(one) !== undefined;
    return (
      observations.every(isPart) &&
      isOwn === observations.some(({ observer }) => observer === self) &&
      (!isOwn || caches.reached.has(address))
    );
  }

  #share(cache: ObservedCache): void {
    const { by } = cache.addresses.find(({ decision }) => decision.by !== null)?.decision ?? {};
    const summary = by && this.summaryOf(by);
    if (!summary) return;
    const other = summary.lastRested;
    if (other?.isResting) for (const [at, one] of cache.addresses.entries()) one.share(other.addresses[at]);
    summary.lastRested = cache;
  }

  #wakeAll(runs: Runs): readonly ObservedCache[] {
    const caches = this.#known.caches.layout.cachesIn(runs);
    for (const cache of caches) this.wake(cache);
    return caches;
  }

  #giveOwnRecords(cache: ObservedCache): void {
    if (!cache.isResting) return;
    cache.isResting = false;
    for (const address of cache.addresses) address.wake((one) => this.summaryOf(one)?.oldest ?? one);
  }
}
