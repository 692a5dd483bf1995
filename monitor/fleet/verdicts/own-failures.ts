import { FAILED, PASSED } from '../../health/overload.ts';
import { isStuck, type Response } from '../../health/response.ts';
import { FROM_AFAR, Streak } from '../../health/streak.ts';
import type { Address } from './address.ts';
import type { Knowledge } from './knowledge.ts';
import { isAnswer } from './observation.ts';
import {
  JITTER_MS,
  NEVER,
  networkToleranceMs,
  noRouteMs,
  refutingMs,
  roundMs,
  twoReportsMs,
} from './timing.ts';

/** The polls of one address that have failed in a row. */
export interface Failures {
  /** The time at which the first one was overdue, or failed. */
  readonly sinceMs: number;
  /** The same, but also for a poll that a busy monitor has not retried. */
  readonly overdueMs: number;
  /** The end of the first one that failed without a wait, or `NEVER`. Earlier responses may be from before an outage. */
  refusedMs: number;
  readonly polls: Streak;
  /** The start of the latest retry. */
  retriedMs: number;
  /** The start of the last request of the latest failed poll. */
  attemptMs: number;
  /** The time of the latest retry or failure. */
  latestMs: number;
  /** How the latest failed poll has ended. */
  response: Response;
  /** The time at which another poll is due, or infinity. */
  repeatMs: number;
  /** True if the network worked shortly before that request. */
  hadNetwork: boolean;
  isConfirmed: boolean;
}

/**
 * Returns true for the first failures, which are confirmed as soon as possible. Later ones wait for the next poll.
 * Four requests count as the first: two polls with their retries, or four refusals.
 *
 * @param more the polls that are about to fail too
 */
export const isUrgent = ({ polls, refusedMs }: Failures, more = 0): boolean =>
  polls.failed + more <= (refusedMs === NEVER ? 2 : 4);

/**
 * This monitor's failed polls. A failure is confirmed if the monitor's network worked after the cache fell silent, and
 * a request that was sent no earlier failed too. So neither the start nor the end of an outage confirms one. After an
 * outage the network must also work in the second half of that request or later, because it may have returned only for
 * a moment.
 */
export class OwnFailures {
  readonly #known: Knowledge;
  readonly #failures = new WeakMap<Address, Failures>();

  constructor(known: Knowledge) {
    this.#known = known;
  }

  get(address: Address): Failures | undefined {
    return this.#failures.get(address);
  }

  delete(address: Address): void {
    this.#failures.delete(address);
  }

  /** Returns true if the failures are confirmed now. */
  confirm(address: Address, failures: Failures, nowMs: number): boolean {
    if (failures.isConfirmed) return true;
    if (this.isExcused(address, failures)) return false;
    if (address.cache.state.monitored.isFar && !this.#hasFailedTwice(address, failures)) return false;
    const { cachegroup, timeoutMs, addresses } = address.cache;
    const { network, config, pace, self } = this.#known;
    // A later failure over the other IP family serves as the second request, unless that family had failed before.
    const both = addresses.map((one) => this.#failures.get(one)).filter((one) => one !== undefined);
    const later = both.filter((one) => one.sinceMs >= failures.sinceMs - config.intervalMs);
    const { attemptMs, latestMs } = later.reduce((a, b) => (b.attemptMs > a.attemptMs ? b : a), failures);
    // If that family has just failed, the cache has been silent since then.
    const recent = [failures, ...both.filter((one) => isUrgent(one))];
    const sinceMs = Math.min(...recent.map((one) => one.overdueMs));
    const [refusedMs = NEVER] = recent
      .flatMap((one) => (one.refusedMs > NEVER ? one.refusedMs : []))
      .sort((a, b) => a - b);
    const silentMs = Math.min(sinceMs, self.paths.get(address.path)?.failingMs ?? sinceMs);
    const from = (ms: number): number =>
      Math.max(ms - networkToleranceMs(timeoutMs), refusedMs, attemptMs - timeoutMs - config.intervalMs);
    // The end of an outage is known only to within the jitter.
    const untilMs = isUrgent(failures) ? attemptMs : attemptMs - JITTER_MS;
    const halfwayMs = (attemptMs + latestMs) / 2;
    failures.hadNetwork = network.worked(cachegroup, {
      fromMs: from(sinceMs),
      untilMs,
      silentMs: from(silentMs),
    });
    // Requests that are far apart may have met two outages.
    const isOneFault = isUrgent(failures) && attemptMs - sinceMs <= pace.longer(2 * timeoutMs);
    failures.isConfirmed =
      failures.hadNetwork &&
      (isOneFault || network.worked(cachegroup, { fromMs: halfwayMs, untilMs: nowMs, silentMs: halfwayMs }));
    return failures.isConfirmed;
  }

  /**
   * Returns true if the latest request never left this host, and there is a state to keep. That ends when the cache is
   * dead over its other IP family. A missing route counts after a while, because it may have gone with the cache's site.
   */
  isExcused(address: Address, { response, sinceMs, latestMs }: Failures): boolean {
    const { memory, config } = this.#known;
    if (!isStuck(response) || (address.last ?? memory.lastStateOf(address)) === null) return false;
    const isDead = (one: Address): boolean => {
      const other = this.#failures.get(one);
      return other?.isConfirmed === true && !isStuck(other.response);
    };
    if (address.cache.addresses.some(isDead)) return false;
    return response !== 'no-route' || latestMs - sinceMs < noRouteMs(config);
  }

  /** The first failure may be a recent one of any cache of the cachegroup, if none has answered since. */
  #hasFailedTwice({ path }: Address, { polls, sinceMs }: Failures): boolean {
    const { self, config } = this.#known;
    const gapMs = sinceMs - (self.paths.get(path)?.failingMs ?? sinceMs);
    return polls.isEnough(PASSED, FAILED, FROM_AFAR) || (gapMs > 0 && gapMs < twoReportsMs(config));
  }

  /** Continues the failures of an address, unless this monitor has not polled it for a while, or they are outdated. */
  continue(address: Address, startMs: number): Failures {
    const { nowMs, config, pace } = this.#known;
    const { cache, answeredMs, observations } = address;
    const known = this.#failures.get(address);
    const maxGapMs = pace.longer(roundMs(config, cache.addresses.length + 0.5));
    // Answers to other monitors refute failures that began earlier. Once those answers end, new failures must count.
    const isOutdated =
      answeredMs > (known?.sinceMs ?? NEVER) &&
      nowMs - answeredMs > refutingMs(config, cache.addresses.length, cache.timeoutMs) &&
      !observations.some(isAnswer);
    // Early polls over the other IP family may have taken the turns of this one.
    const bridges = (one: Failures | undefined): boolean =>
      one !== undefined &&
      one.sinceMs - (known?.latestMs ?? NEVER) < maxGapMs &&
      startMs - one.latestMs < maxGapMs;
    if (known !== undefined && !isOutdated && cache.addresses.some((one) => bridges(this.#failures.get(one))))
      return known;
    const failures: Failures = {
      sinceMs: nowMs,
      overdueMs: Math.min(nowMs, Math.max(startMs + cache.timeoutMs / 2, nowMs - cache.timeoutMs / 2)),
      refusedMs: NEVER,
      retriedMs: NEVER,
      attemptMs: NEVER,
      latestMs: nowMs,
      response: 'none',
      repeatMs: Infinity,
      polls: new Streak(),
      hadNetwork: false,
      isConfirmed: false,
    };
    this.#failures.set(address, failures);
    return failures;
  }
}
