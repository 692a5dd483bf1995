import { cacheName, type GroupName } from '../../../common/ids.ts';
import { MAX_OPINION_REQUESTS, type OpinionRequest } from '../../api/observations-route.ts';
import type { Address } from './address.ts';
import { type Deputies, silentSinceMs } from './deputies.ts';
import { interleaved, type WantedOpinion } from './opinion-queue.ts';
import type { OwnNetwork } from './own-network.ts';
import type { Records } from './records.ts';
import { HOP_MS, NEVER, REQUEST_MS, TICK_MS, twoReportsMs } from './timing.ts';

type Known = Records & {
  readonly network: OwnNetwork;
  readonly deputies: Deputies;
};

interface Received {
  readonly sinceMs: number;
  /** Until this time a report may still bring the failure, and leave the poll to the deputies. */
  readonly fromMs: number;
  readonly untilMs: number;
}

/**
 * The second opinions that monitors ask of each other. A monitor normally sees a failure in a report and polls
 * the cache unasked. Requests are for one that can be polled, but cannot connect to the others.
 */
export class OpinionRequests {
  /** The requests for the group that this monitor is about to ask. */
  outgoing: OpinionRequest[] = [];
  readonly #known: Known;
  readonly #received = new Map<Address, Received>();
  #turn = 0;

  constructor(known: Known) {
    this.#known = known;
  }

  expire(): void {
    for (const [address, { untilMs }] of this.#received)
      if (this.#known.nowMs >= untilMs) this.#received.delete(address);
  }

  /** Sets `outgoing`. It continues with the lasting failures that did not fit into the last request. */
  prepare(to: GroupName, relay: readonly string[]): void {
    this.expire();
    this.#turn += MAX_OPINION_REQUESTS;
    this.outgoing = this.#toSend(to, relay);
  }

  /** Stores the requests of a monitor of `group`. Returns true if one of them is news. */
  receive(group: GroupName, requests: readonly OpinionRequest[]): boolean {
    const { caches, network, roster, config, nowMs } = this.#known;
    // Its early report gets one hop to arrive. The wait for the next tick is a part of that.
    const delayMs = network.hearsNoGroup ? 0 : HOP_MS - TICK_MS + roster.roundTripTo(group);
    let isNews = false;
    for (const [name, family, ageMs, lifetimeMs] of requests) {
      const address = caches.find(cacheName(name), family);
      if (address === undefined) continue;
      const known = this.#received.get(address);
      // The same doubt seems a little younger after each hop.
      const isNew = known === undefined || nowMs - ageMs > known.sinceMs + REQUEST_MS;
      const untilMs = Math.max(known?.untilMs ?? NEVER, nowMs + Math.min(lifetimeMs, twoReportsMs(config)));
      this.#received.set(
        address,
        isNew ? { sinceMs: nowMs - ageMs, fromMs: nowMs + delayMs, untilMs } : { ...known, untilMs },
      );
      isNews ||= isNew && address.doubtMs === null;
    }
    return isNews;
  }

  /** Returns the second opinions that others want, except of caches whose owner has had an answer since. */
  *wanted(): Iterable<WantedOpinion> {
    const { nowMs } = this.#known;
    for (const [address, { sinceMs, fromMs }] of this.#received) {
      const { row, by } = address.decision;
      if (nowMs >= fromMs && !address.needsDeputies && !(row === 'owner' && (by?.atMs ?? NEVER) > sinceMs))
        yield { address, sinceMs, isRepeated: true };
    }
  }

  /** Returns the requests for a group and for those that it relays: this monitor's own, and those that it passes on. */
  #toSend(to: GroupName, relay: readonly string[]): OpinionRequest[] {
    const { caches, deputies, roster, config, pace, nowMs } = this.#known;
    const lifetimeMs = twoReportsMs(config);
    // A group that may not get reports needs to be told of all failures, even lasting ones.
    const isDeaf = roster.isDeaf(to, pace);
    const toldMs = roster.group(to).answeredMs;
    const requests = new Map<Address, OpinionRequest>();
    const [urgent, lasting]: [Address[], Address[]] = [[], []];
    const add = (address: Address, sinceMs: number, forMs: number, isUrgent: boolean): void => {
      requests.set(address, [
        address.cache.name,
        address.family,
        Math.round(nowMs - sinceMs),
        Math.round(forMs),
      ]);
      (isUrgent ? urgent : lasting).push(address);
    };
    const paths = new Set<string>();
    for (const address of caches.doubts) {
      const { needsDeputies, doubtMs, deadlineMs, deputiesSinceMs, own, path } = address;
      const isUrgent = nowMs < deadlineMs;
      const isOwnNews =
        own?.isScheduled === true && Math.max(deputiesSinceMs, doubtMs ?? NEVER) >= Math.floor(toldMs);
      // A deputy that has missed this monitor's failure would not send its next answer early.
      const needsRenewal = own?.result === 'failed' && address.decision.row === 'other';
      if (!needsDeputies || !(isDeaf || (isUrgent && (isOwnNews || needsRenewal)))) continue;
      const isDeputy = deputies.of(address).some(({ group }) => group === to || relay.includes(group));
      if (!isDeputy && (paths.has(path) || silentSinceMs(address) === null)) continue;
      paths.add(path);
      add(address, doubtMs ?? deputiesSinceMs, lifetimeMs, isUrgent);
    }
    for (const { address, sinceMs } of this.wanted()) {
      // A request loses some of its lifetime each time it is passed on, so that it cannot circle forever.
      const forMs = (this.#received.get(address)?.untilMs ?? nowMs) - nowMs - 2 * HOP_MS;
      const isUrgent = nowMs - sinceMs < lifetimeMs / 2;
      if (forMs > 0 && (isUrgent || isDeaf)) add(address, sinceMs, forMs, isUrgent);
    }
    const inTurn = [...lasting.splice(this.#turn % lasting.length), ...lasting];
    return [...interleaved(urgent, MAX_OPINION_REQUESTS), ...inTurn]
      .slice(0, MAX_OPINION_REQUESTS)
      .map((address) => requests.get(address) as OpinionRequest);
  }
}
