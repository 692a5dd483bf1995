import { isTimeStat } from '../../common/snapshot/parameters.ts';
import type { Family, PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import type { Cause, PollCause } from './cause.ts';
import { type Hold, isActive, isEjected, nextHold, remainingHold } from './hold.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import {
  despiteOverload,
  FAILED,
  hasSameFamilies,
  heldCause,
  isOverload,
  isUnmeasured,
  type Level,
  levelOver,
  OVERLOADED,
  PASSED,
  withOverload,
} from './overload.ts';
import type { Protection } from './protection.ts';
import { Streak } from './streak.ts';
import { isGood, type Verdict, verdictAfter } from './verdict.ts';

export type ProtectedCache = MonitoredCache & { readonly protection: Protection };

/** Returns true if a cache is in service and has any protection. */
export const isProtected = (cache: MonitoredCache): cache is ProtectedCache =>
  cache.protection !== undefined && cache.status === 'REPORTED';

/** What one poll found, and the verdict before it. */
export interface Finding {
  readonly cache: ProtectedCache;
  readonly family: Family;
  readonly cause: PollCause;
  readonly before: Verdict | null;
}

/** A change that needs `polls` polls in a row over one family: `fall` on the way down, and `rise` on the way back. */
export interface Undecided {
  readonly family: Family;
  readonly polls: number;
}

export const levelOf = (cause: PollCause): Level =>
  isGood(cause) ? PASSED : isOverload(cause) ? OVERLOADED : FAILED;

/** Slows down the changes of one cache's verdict: it waits for `fall` or `rise` polls, and keeps holds. */
export class Damping {
  /** The latest hold. It stays after its end, so that a repeat is held for longer. */
  hold: Hold | null;
  #ipv4 = new FamilyPolls();
  #ipv6 = new FamilyPolls();

  constructor(hold: Hold | null) {
    this.hold = hold;
  }

  /** Null unless the latest poll over a family was too little to change the verdict. */
  get undecided(): Undecided | null {
    return this.#ipv4.undecided ?? this.#ipv6.undecided;
  }

  /**
   * Counts a poll, and returns true if it may change the verdict.
   *
   * @param isStarting true while the verdict is not served yet. An overload then counts immediately, because
   *   the first poll has no rate and always passes.
   * @param isFailureEnough true if the verdict is that of another address or port, or other monitors have the cache down
   */
  countPoll(
    { cache, family, cause, before }: Finding,
    isStarting: boolean,
    isFailureEnough = false,
  ): boolean {
    const polls = this.#pollsOver(family);
    const [from, to] = [levelOver(before, family, cache), levelOf(cause)];
    // The cache asks for this itself, so neither its start nor its end waits.
    const isRequest = cause.kind === 'not-available';
    const isAnswer = to !== FAILED && cause.kind !== 'poll-failed';
    const isFirstAnswer = isAnswer && (isStarting || (!polls.hasDecided && to > from));
    const [wasUndecided, level] = [polls.undecided !== null, polls.level(from)];
    const isEnough = polls.counts(level, to, cache.protection);
    const decides = isEnough || isRequest || isFirstAnswer || (isFailureEnough && to === FAILED);
    polls.undecided = decides ? null : { family, polls: cache.protection[to < level ? 'fall' : 'rise'] };
    // A cache that has just lost one family need not fail `fall` more polls over the other.
    if (wasUndecided && decides && to < level)
      this.#pollsOver(family === 'ipv4' ? 'ipv6' : 'ipv4').continueFrom(polls);
    if (decides) polls.hasDecided = !isRequest;
    return decides;
  }

  /** Forgets the polls over families that are no longer polled, which would stay undecided. */
  keepOnly(isPolled: (family: Family) => boolean): void {
    if (!isPolled('ipv4')) this.#ipv4 = new FamilyPolls();
    if (!isPolled('ipv6')) this.#ipv6 = new FamilyPolls();
  }

  /** Returns true if the next poll over a family may fail without changing the verdict. */
  toleratesFailure(cache: ProtectedCache, family: Family, verdict: Verdict | null): boolean {
    const polls = this.#pollsOver(family);
    return polls.toleratesFailure(polls.level(levelOver(verdict, family, cache)), cache.protection);
  }

  /** Returns the verdict after a poll that decides, and starts or prolongs the hold after an overload. */
  judge(finding: Finding, protocol: PollingProtocol, nowMs: number): Verdict {
    const { cache, cause } = finding;
    const level = levelOf(cause);
    this.hold &&= remainingHold(this.hold, cache.protection, nowMs);
    // A slow poll says more about one network path than about the cache.
    const isSlow = cause.kind === 'threshold' && isTimeStat(cause.violation.stat);
    const isFull = level === OVERLOADED && !isSlow && !isUnmeasured(cause);
    if (isFull && cache.protection.maxHoldMs > 0 && !isEjected(this.hold, nowMs))
      this.hold = nextHold(this.hold, null, cache, nowMs);
    return protectedVerdict(finding, this.hold, protocol, nowMs);
  }

  #pollsOver(family: Family): FamilyPolls {
    return family === 'ipv4' ? this.#ipv4 : this.#ipv6;
  }
}

class FamilyPolls extends Streak {
  /** False until a poll has decided. Until then one answer is enough to come up, but it takes `fall` failures. */
  hasDecided = false;
  undecided: Undecided | null = null;

  /** Returns the level that the next poll is compared with. */
  level(served: Level): Level {
    return this.hasDecided || served !== FAILED ? served : PASSED;
  }
}

/** Like `judge`, but it keeps a held cache down, and says over which families a cache is merely overloaded. */
export function protectedVerdict(
  finding: Finding,
  hold: Hold | null,
  protocol: PollingProtocol,
  nowMs: number,
): Verdict {
  const { cause } = finding;
  const level = levelOf(cause);
  if (!isActive(hold, nowMs) || (level === FAILED && hold.errors === null))
    return verdictAt(level, finding, cause, protocol);
  const held = heldCause(hold, level === PASSED ? null : cause, nowMs);
  return verdictAt(hold.errors === null ? OVERLOADED : FAILED, finding, held, protocol);
}

function verdictAt(
  level: Level,
  { cache, family, before }: Omit<Finding, 'cause'>,
  cause: Cause,
  protocol: PollingProtocol,
): Verdict {
  const verdict = verdictAfter(cache, family, level === PASSED, cause, before, protocol);
  const usableBefore = before && despiteOverload(before, cache);
  if (level !== OVERLOADED && usableBefore === before) return verdict;
  const usable = verdictAfter(cache, family, level !== FAILED, cause, usableBefore, protocol);
  if (hasSameFamilies(usable, verdict)) return verdict;
  return withOverload(verdict, level === OVERLOADED ? cause : (before?.cause ?? cause), usable, cache);
}
