import type { MonitorName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { PolledPeer } from '../../peers/peer-states.ts';

/** This many polls of a member in a row have to fail before others take over its share. */
const DEAD_AFTER_FAILURES = 3;

/** This many in a row have to succeed before a dead member gets its share back. */
const LIVE_AFTER_ANSWERS = 2;

/** The result of polling a member. `starting` means that it runs but does not know its caches yet. */
export type MemberPollOutcome = 'answered' | 'starting' | 'failed';

export const outcomeOf = (outcome: PolledPeer<MonitorName>['outcome']): MemberPollOutcome =>
  outcome.kind === 'answer' ? 'answered' : outcome.isStarting === true ? 'starting' : 'failed';

export interface LivenessTimes {
  /** The time that a starting member gets to poll its caches for the first time. */
  readonly startTimeoutMs: number;
  /** The interval at which members poll each other. */
  readonly peerIntervalMs: number;
}

interface Member {
  isLive: boolean;
  /** The time when tracking began, in ms since the epoch. */
  readonly sinceMs: number;
  /** The number of polls in a row that contradict `isLive`, and the end of the last one. */
  against: number;
  againstMs: number;
  /** The time of the last answer in ms since the epoch, or null if there was none. */
  lastSeenMs: number | null;
}

/**
 * Tracks which members of this monitor's group are alive. A single failed poll moves no caches, and a
 * flapping member gets its share back only when it stays up. A new or starting member counts as alive,
 * because otherwise members that start together would each poll everything.
 */
export class MemberLiveness {
  readonly #members = new Map<MonitorName, Member>();
  #times: LivenessTimes = { startTimeoutMs: 0, peerIntervalMs: 0 };

  /** Tracks these members from now on. Known members keep their state. */
  track(names: readonly MonitorName[], times: LivenessTimes, nowMs: number): void {
    this.#times = times;
    const wanted = new Set(names);
    keepOnly(this.#members, wanted);
    for (const name of wanted) {
      if (!this.#members.has(name))
        this.#members.set(name, { isLive: true, sinceMs: nowMs, against: 0, againstMs: 0, lastSeenMs: null });
    }
  }

  /** Records a poll of a member. Returns true if the member has died or come back. */
  polled(name: MonitorName, outcome: MemberPollOutcome, timeMs: number): boolean {
    const member = this.#members.get(name);
    if (member === undefined) return false;
    const hasAnswered = outcome === 'answered';
    if (hasAnswered) member.lastSeenMs = timeMs;
    // A member that answered before and is starting now has been restarted, which counts as a failure.
    const isFirstStart = outcome === 'starting' && member.lastSeenMs === null;
    if (isFirstStart && timeMs - member.sinceMs < this.#times.startTimeoutMs) return false;
    if (hasAnswered === member.isLive) {
      member.against = 0;
      return false;
    }
    // A restarted member is polled several times in quick succession. These polls count as one.
    const sinceMs = timeMs - member.againstMs;
    if (member.against > 0 && sinceMs >= 0 && sinceMs < this.#times.peerIntervalMs / 2) return false;
    member.against++;
    member.againstMs = timeMs;
    if (member.against < (member.isLive ? DEAD_AFTER_FAILURES : LIVE_AFTER_ANSWERS)) return false;
    member.isLive = !member.isLive;
    member.against = 0;
    return true;
  }

  isLive(name: MonitorName): boolean {
    return this.#members.get(name)?.isLive ?? false;
  }

  lastSeenMs(name: MonitorName): number | null {
    return this.#members.get(name)?.lastSeenMs ?? null;
  }

  /** The live members, sorted by name. */
  get live(): readonly MonitorName[] {
    return [...this.#members]
      .filter(([, { isLive }]) => isLive)
      .map(([name]) => name)
      .sort();
  }
}
