import type { CacheName } from '../../common/ids.ts';
import { counted } from '../../common/message-text.ts';
import type { CacheState } from '../health/cache-state.ts';
import { checkedStat, isBandwidthStat, whyUnchecked } from '../health/thresholds.ts';

/** A finding must last from one review to the next, because a cache that has just started lacks values. */
const REVIEW_MS = 5000;

/** A cache is named again if its threshold has worked for this long in between. */
const FORGET_MS = 3_600_000;

/** Logs the thresholds that polls cannot check. It names each cache once, and many caches in one line. */
export class ThresholdWarnings {
  readonly #warn: (message: string) => void;
  /** For each finding, the caches that were logged, and when they last had it. */
  readonly #logged = new Map<string, Map<CacheName, number>>();
  /** The findings of the last review that were not logged before it. */
  #pending = new Map<string, Set<CacheName>>();
  #reviewedMs = Number.NEGATIVE_INFINITY;

  constructor(warn: (message: string) => void) {
    this.#warn = warn;
  }

  /** Does nothing unless a review is due, which takes at least one poll of each cache. `nowMs` is on the monotonic clock. */
  review(states: readonly CacheState[], nowMs: number, intervalMs = 0): void {
    if (nowMs - this.#reviewedMs < Math.max(REVIEW_MS, intervalMs)) return;
    this.#reviewedMs = nowMs;
    const before = this.#pending;
    this.#pending = new Map();
    for (const state of states) {
      const { name, server } = state.monitored;
      for (const [stat, reason] of uncheckedThresholds(state)) {
        const finding = `profile "${server.profile}": health.threshold.${stat} is not checked: ${reason}`;
        const logged = this.#logged.get(finding);
        if (logged?.has(name)) logged.set(name, nowMs);
        else this.#pending.getOrInsertComputed(finding, () => new Set<CacheName>()).add(name);
      }
    }
    for (const [finding, [...names]] of this.#pending) {
      if (!names.some((name) => before.get(finding)?.has(name))) continue;
      this.#warn(`${finding}; this applies to ${counted(names)}`);
      for (const name of names) this.#logged.getOrInsertComputed(finding, () => new Map()).set(name, nowMs);
    }
    this.#forgetBefore(nowMs - FORGET_MS);
  }

  #forgetBefore(oldestMs: number): void {
    for (const [finding, caches] of this.#logged) {
      for (const [name, seenMs] of caches) if (seenMs < oldestMs) caches.delete(name);
      if (caches.size === 0) this.#logged.delete(finding);
    }
  }
}

/** `planHealth` warns of the thresholds that the config alone turns off. */
function* uncheckedThresholds({ monitored, polls }: CacheState): Generator<[stat: string, reason: string]> {
  const { vitals, isAnswering } = polls.health;
  if (monitored.status !== 'REPORTED' || vitals === null || !isAnswering) return;
  // Until there is a rate, a link without carrier looks like one of unknown speed.
  const awaitsRate = vitals.maxKbps > 0 && vitals.kbpsOut === 0;
  for (const { stat } of monitored.computedThresholds) {
    if (awaitsRate && isBandwidthStat(stat)) continue;
    if (checkedStat(stat, { vitals, queryTimeMs: 0, serviceTimeMs: 0 }) === undefined)
      yield [stat, whyUnchecked(stat)];
  }
  for (const { stat } of monitored.rawThresholds) {
    if (polls.lacksStatPolls) yield [stat, "stat polls fail; see the error in the cache's details"];
    else if (polls.rawValues?.get(stat) === null)
      yield [stat, `its caches do not report a number named "${stat}"; correct or remove the parameter`];
  }
}
