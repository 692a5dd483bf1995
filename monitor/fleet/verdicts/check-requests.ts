import { cacheName } from '../../../common/ids.ts';
import { type CheckRequest, MAX_CHECK_REQUESTS } from '../reports/report-format.ts';
import { interleaved, type WantedCheck } from './checks.ts';
import { silentSinceMs } from './deputies.ts';
import { NEVER } from './observation.ts';
import type { Address } from './observed-cache.ts';
import type { ObservedCaches } from './observed-caches.ts';

/** A request loses this much of its lifetime each time it is passed on, so that it cannot circle forever. */
const HOP_MS = 1000;

interface Received {
  readonly sinceMs: number;
  /** Until this time a report may still bring the failure, and leave the check to the deputies. */
  readonly fromMs: number;
  readonly untilMs: number;
}

/** The monitor that gets the requests. */
export interface Receiver {
  /** Its group, and the groups that it is asked to relay. */
  readonly groups: readonly string[];
  /** True if it may not get reports, so that it needs to be told of all failures, even lasting ones. */
  readonly isDeaf: boolean;
  /** It has been told of the failures up to this time. */
  readonly toldMs: number;
}

/**
 * The checks that monitors ask of each other. A monitor normally sees a failure in a report and checks the cache
 * unasked. Requests are for one that can be polled, but cannot connect to the others.
 */
export class CheckRequests {
  readonly #caches: ObservedCaches;
  readonly #received = new Map<Address, Received>();
  #turn = 0;

  constructor(caches: ObservedCaches) {
    this.#caches = caches;
  }

  /** Stores another monitor's requests. Returns true if one of them is news. */
  receive(requests: readonly CheckRequest[], delayMs: number, maxLifetimeMs: number, nowMs: number): boolean {
    let isNews = false;
    for (const [name, family, ageMs, lifetimeMs] of requests) {
      const address = this.#caches.get(cacheName(name))?.addresses.find((one) => one.family === family);
      if (address === undefined) continue;
      const known = this.#received.get(address);
      // The same doubt seems a little younger after each hop.
      const isNew = known === undefined || nowMs - ageMs > known.sinceMs + 2 * HOP_MS;
      const untilMs = Math.max(known?.untilMs ?? NEVER, nowMs + Math.min(lifetimeMs, maxLifetimeMs));
      this.#received.set(
        address,
        isNew ? { sinceMs: nowMs - ageMs, fromMs: nowMs + delayMs, untilMs } : { ...known, untilMs },
      );
      isNews ||= isNew && address.doubtMs === null;
    }
    return isNews;
  }

  /** Returns the checks that others want, except of caches whose owner has had an answer since. */
  *wanted(nowMs: number): Iterable<WantedCheck> {
    for (const [address, { sinceMs, fromMs, untilMs }] of this.#received) {
      const { row, by } = address.decision;
      if (nowMs >= untilMs) this.#received.delete(address);
      else if (nowMs >= fromMs && !address.needsChecks && !(row === 'owner' && (by?.atMs ?? NEVER) > sinceMs))
        yield { address, sinceMs, isRepeated: true };
    }
  }

  /** Returns the requests for another monitor: this monitor's own and those that it passes on. */
  toSend({ groups, isDeaf, toldMs }: Receiver, lifetimeMs: number, nowMs: number): CheckRequest[] {
    const requests = new Map<Address, CheckRequest>();
    const [urgent, lasting]: [Address[], Address[]] = [[], []];
    const add = (address: Address, sinceMs: number, forMs: number, isUrgent: boolean): void => {
      if (forMs <= 0 || !(isUrgent || isDeaf)) return;
      requests.set(address, [
        address.cache.name,
        address.family,
        Math.round(nowMs - sinceMs),
        Math.round(forMs),
      ]);
      (isUrgent ? urgent : lasting).push(address);
    };
    const sampled = new Set<string>();
    for (const address of this.#caches.doubts) {
      const { needsChecks, doubtMs, deadlineMs, checksSinceMs, own, path } = address;
      const isUrgent = nowMs < deadlineMs;
      const isOwnNews =
        isUrgent &&
        own?.isScheduled === true &&
        Math.max(checksSinceMs, doubtMs ?? NEVER) >= Math.floor(toldMs);
      // A deputy that has missed this monitor's failure would not send its next answer early.
      const needsRenewal = isUrgent && own?.result === 'failed' && address.decision.row === 'other';
      if (!needsChecks || !(isDeaf || isOwnNews || needsRenewal)) continue;
      const isDeputy = this.#caches.deputies.of(address).some(({ group }) => groups.includes(group));
      if (!isDeputy && (sampled.has(path) || silentSinceMs(address) === null)) continue;
      sampled.add(path);
      add(address, doubtMs ?? checksSinceMs, lifetimeMs, isUrgent);
    }
    for (const { address, sinceMs } of this.wanted(nowMs)) {
      const untilMs = this.#received.get(address)?.untilMs ?? nowMs;
      add(address, sinceMs, untilMs - nowMs - HOP_MS, nowMs - sinceMs < lifetimeMs / 2);
    }
    this.#turn += MAX_CHECK_REQUESTS;
    const inTurn = [...lasting.splice(this.#turn % (lasting.length || 1)), ...lasting];
    return [...interleaved(urgent, MAX_CHECK_REQUESTS), ...inTurn]
      .slice(0, MAX_CHECK_REQUESTS)
      .flatMap((address) => (requests.has(address) ? [requests.get(address) as CheckRequest] : []));
  }
}
