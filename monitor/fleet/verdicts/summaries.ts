/** The routine polls that many resting caches have in common. */

import type { Mutable } from '../../../common/mutable.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { Address, ObservedCache } from './address.ts';
import { FAMILIES } from './families.ts';
import type { SharedTimes } from './messages.ts';
import type { Observation } from './observation.ts';
import { RunSet } from './runs.ts';

export interface Summary {
  readonly family: Family;
  /** Each of its caches has had such a poll, at this time or later. */
  readonly oldest: Observation;
  /** Its resting caches. */
  readonly caches: RunSet;
}

/** A summary that another monitor renews with each report. */
export class ReceivedSummary implements Summary {
  readonly family: Family;
  readonly caches = new RunSet();
  /** The observation in the last report, which awake caches hold. */
  oldest: Observation;
  /** A copy that resting caches hold. A renewal changes it in place, and so reaches them all without a visit. */
  readonly live: Mutable<Observation>;
  /** The same for the times that routers get. */
  readonly times: SharedTimes = { kind: 'received', from: null, receivedMs: 0, lastPollMs: null };
  /** The cache that has come to rest last. The next one shares its records if it is alike. */
  lastRested: ObservedCache | null = null;
  /** The least of its caches, which decide when it expires. */
  families: number = FAMILIES.length;
  timeoutMs: number;

  constructor(family: Family, oldest: Observation, longestTimeoutMs: number) {
    this.family = family;
    this.timeoutMs = longestTimeoutMs;
    this.oldest = oldest;
    this.live = { ...oldest };
  }

  renew(oldest: Observation): void {
    this.oldest = oldest;
    Object.assign(this.live, oldest);
  }

  add({ index, addresses, timeoutMs }: ObservedCache): void {
    this.caches.add(index);
    this.families = Math.min(this.families, addresses.length);
    this.timeoutMs = Math.min(this.timeoutMs, timeoutMs);
  }
}

export interface OwnObservation {
  readonly address: Address;
  readonly observation: Observation;
}

const isLatest = ({ address, observation }: OwnObservation): boolean => address.own === observation;

/** A summary of this monitor's polls. It keeps them in their order, so that it finds the oldest without a search. */
export class OwnSummary implements Summary {
  readonly family: Family;
  readonly caches = new RunSet();
  /** Any of its polls. All others are alike. */
  readonly sample: Observation;
  /** A poll of this age is late. */
  lateMs = Infinity;
  /** The oldest comes first. A poll that a newer one has replaced stays until it is the first. */
  readonly #polls: OwnObservation[] = [];

  constructor(family: Family, sample: Observation) {
    this.family = family;
    this.sample = sample;
  }

  /** A poll's sequence is never below its time, so this one is the least of all. */
  get oldest(): Observation {
    const { observation = this.sample } = this.#polls.find(isLatest) ?? {};
    return { ...observation, sequence: Math.floor(observation.atMs) };
  }

  get isEmpty(): boolean {
    return this.#polls.length === 0;
  }

  add(poll: OwnObservation, lateMs: number): void {
    const { atMs } = poll.observation;
    this.lateMs = Math.min(this.lateMs, lateMs);
    const before = this.#polls.findLastIndex(({ observation }) => observation.atMs <= atMs);
    if (before === this.#polls.length - 1) this.#polls.push(poll);
    else this.#polls.splice(before + 1, 0, poll);
  }

  isLate({ atMs }: Observation, nowMs: number): boolean {
    return nowMs - atMs >= this.lateMs;
  }

  /** Drops the polls that are late, so that they cannot make all others look old. Returns their addresses. */
  dropLate(nowMs: number): readonly Address[] {
    const first = this.#polls.findIndex((poll) => isLatest(poll) && !this.isLate(poll.observation, nowMs));
    const dropped = this.#polls.splice(0, first < 0 ? Infinity : first);
    return dropped.filter(isLatest).map(({ address }) => address);
  }
}
