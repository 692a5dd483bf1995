import type { CachegroupName, GroupName } from '../../../common/ids.ts';
import {
  DEPUTIES,
  Deputies,
  type DeputiesOptions,
  hasAnswerSince,
  haveMostChecksFailed,
  isFailingOn,
  silentSinceMs,
} from './deputies.ts';
import { hasPoller } from './families.ts';
import { isReliablePoll, isSlow, NEVER, type Observation, type Observer } from './observation.ts';
import type { Address } from './observed-cache.ts';
import type { Observers } from './observers.ts';
import { type Facts, isConclusive, isOvertaken } from './rule.ts';
import type { Silence } from './silence.ts';
import { firstReportMs, MAX_WAIT_MS, type VerdictRules, waitMs } from './timing.ts';

export interface WaitsOptions extends Pick<DeputiesOptions, 'placeOf'> {
  readonly observers: Observers;
  readonly ownersOf: (cachegroup: CachegroupName) => readonly GroupName[];
  readonly roundTripMs: () => number;
  /** Returns true if a group of older monitors can be asked to poll a cache. */
  readonly givesOpinions: (group: GroupName) => boolean;
  /** Returns how much longer than usual the news of other groups takes. */
  readonly newsDelayMs: () => number;
  /** As in `EventLoopStalls`. */
  readonly stretch: () => number;
}

/** A wait is prolonged in steps of this length, so that it ends soon after its reason. */
const WAIT_STEP_MS = 500;

/** Decides which caches other monitors have to check, and how long a verdict waits for them. */
export class Waits {
  readonly deputies: Deputies;
  readonly #options: WaitsOptions;
  readonly #silence: Silence;

  constructor(options: WaitsOptions, silence: Silence, cachesOf: DeputiesOptions['cachesOf']) {
    this.#options = options;
    this.#silence = silence;
    this.deputies = new Deputies({
      ...options,
      cachesOf,
      heard: () => this.#heard(),
      isOwner: ({ group }, { cachegroup }) => options.ownersOf(cachegroup).includes(group),
    });
  }

  /** Starts or ends the wait for other monitors, and decides whether they have to check the cache. */
  update(address: Address, facts: Facts, rules: VerdictRules, nowMs: number): void {
    const { observations, status } = facts;
    const standing = observations.filter((one) => isConclusive(one, facts) && !isOvertaken(one, facts));
    // A check cannot see an overload, so it must not keep the old answer of a dead monitor in force.
    const hasScheduled = standing.some(
      ({ isScheduled, observer }) => isScheduled && (!observer.isOlder || facts.isOwner(observer)),
    );
    const isHealthy = (one: Observation): boolean =>
      one.result === 'healthy' && (one.isScheduled || !hasScheduled);
    const isInDoubt =
      status === 'REPORTED' &&
      !standing.some(isHealthy) &&
      (standing.length === 0 ? observations.length > 0 : observations.some(isHealthy));
    const { row, by } = address.decision;
    // Prolonging a wait that has ended would bring the overtaken answer back.
    const isDecided = row === 'down' || (by?.result === 'unhealthy' && (standing.length > 0 || isSlow(by)));
    if (!isInDoubt) address.endDoubt();
    else if (address.doubtMs === null) address.startDoubt(this.#waitMs(address, rules), nowMs);
    else if (!isDecided) this.#adjustWait(address, address.doubtMs, rules, nowMs);
    if (nowMs < address.deadlineMs) address.reviewMs = Math.min(address.reviewMs, address.deadlineMs);

    const lacksReports = this.#reviewReports(address, rules, nowMs);
    if (!address.needsChecks) address.checksSinceMs = nowMs;
    // Pollers that cannot confirm their failures say no more than silent ones.
    const lacksProof =
      rules.groupFailoverMs > 0 &&
      (address.needsChecks || nowMs - (address.doubtMs ?? nowMs) >= address.cache.timeoutMs) &&
      !observations.some(isReliablePoll);
    address.needsChecks =
      status === 'REPORTED' &&
      (hasPoller(address) ? (facts.usesSecondOpinions || lacksProof) && !hasScheduled : lacksReports);
  }

  /** Returns true if no poller has reported a cache for too long. */
  #reviewReports(address: Address, rules: VerdictRules, nowMs: number): boolean {
    const { observers, ownersOf, stretch } = this.#options;
    if (hasPoller(address)) {
      address.wasReported = true;
      return false;
    }
    if (rules.groupFailoverMs === 0) return false;
    // Its polls have expired or its pollers are silent, which says nothing after a pause of this process.
    let usualMs = this.#silence.awakeMs + this.#silence.limitMs;
    let endMs = usualMs;
    if (!address.wasReported) {
      const starts = ownersOf(address.cache.cachegroup).map((owner) => observers.startingMs(owner));
      const sinceMs = Math.max(address.expectedMs, ...starts);
      [usualMs, endMs] = [sinceMs + firstReportMs(rules, 1), sinceMs + firstReportMs(rules, stretch())];
    } else if (address.needsChecks) return true;
    if (nowMs < endMs) address.reviewAt(usualMs, endMs, nowMs);
    return nowMs >= endMs;
  }

  #waitMs({ cache, path }: Address, rules: VerdictRules, delayMs = this.#options.newsDelayMs()): number {
    const probeMs = Math.max(0, ...this.#heard().map(({ paths }) => paths.get(path)?.probeMs ?? 0));
    return waitMs(rules, cache.timeoutMs, this.#options.roundTripMs() + delayMs, probeMs);
  }

  /**
   * Prolongs a wait while news is slow, or a deputy that reaches the cachegroup may not have got to its check yet.
   * The last deputy gets only the usual time, or one busy monitor would delay every verdict.
   */
  #adjustWait(address: Address, sinceMs: number, rules: VerdictRules, nowMs: number): void {
    const { observations, path, deadlineMs } = address;
    if (haveMostChecksFailed(address) || this.#haveMostProbesFailed(address)) {
      address.deadlineMs = Math.min(deadlineMs, sinceMs + this.#waitMs(address, rules, 0));
      return;
    }
    if (nowMs < deadlineMs) return;
    const pending = this.deputies
      .of(address)
      .filter((one) => !isFailingOn(one, path) && !observations.some(({ observer }) => observer === one));
    const busyMs = Math.max(
      this.#options.newsDelayMs() > 0 ? sinceMs : NEVER,
      ...pending.map((one) => one.busyMs),
    );
    const untilMs = Math.min(busyMs + this.#waitMs(address, rules), sinceMs + MAX_WAIT_MS);
    if (untilMs > nowMs) address.deadlineMs = Math.min(untilMs, nowMs + WAIT_STEP_MS);
  }

  /** Returns true if a whole cachegroup fails its pollers and the probes of a few witnesses, and no probe has passed. */
  #haveMostProbesFailed(address: Address): boolean {
    const { path } = address;
    const silentMs = silentSinceMs(address);
    if (silentMs === null) return false;
    const others = this.deputies.candidates(address);
    const failed = others.filter(
      (one) => isFailingOn(one, path) && this.#options.observers.isWitness(one, path),
    );
    return failed.length >= DEPUTIES - 1 && !others.some((one) => hasAnswerSince(one, path, silentMs));
  }

  /** Returns the monitors that this one hears, including itself, and the older groups that give opinions. */
  #heard(): readonly Observer[] {
    const { givesOpinions } = this.#options;
    return this.#silence
      .heard()
      .filter(({ isOlder, name, group }) => !isOlder || (name === '' && givesOpinions(group)));
  }

  /** As in `Facts`. */
  awaited(address: Address): readonly Observer[] {
    const [deputies, candidates] = [this.deputies.of(address), this.deputies.candidates(address)];
    const isSilent = silentSinceMs(address) !== null;
    return this.#heard().filter((one) => {
      if (!candidates.includes(one)) return true;
      if (!isSilent) return deputies.includes(one);
      // A busy deputy lets its probe stand for the whole cachegroup.
      return (
        !isFailingOn(one, address.path) || (deputies.includes(one) && one.busyMs < (address.doubtMs ?? 0))
      );
    });
  }
}
