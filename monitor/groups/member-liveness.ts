import type { MonitorName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';

/** This many polls of a member in a row have to fail before others take over its share. */
const DEAD_AFTER_FAILURES = 3;

/** This many in a row have to succeed before a dead member gets its share back. */
const LIVE_AFTER_ANSWERS = 2;

/**
 * What a poll of a member showed: it answered; it runs but does not know its caches yet; or there was no
 * usable answer.
 */
export type MemberSign = 'answered' | 'starting' | 'failed';

export interface LivenessPatience {
  /** How long a member may take until it knows its caches for the first time, in ms. */
  readonly startPatienceMs: number;
  /** How often members are asked in turn, in ms. */
  readonly peerIntervalMs: number;
}

interface Member {
  isLive: boolean;
  /** When it was first followed: ms since the epoch. */
  readonly sinceMs: number;
  /** How many polls in a row contradict `isLive`, and when the last of them ended. */
  against: number;
  againstMs: number;
  /** Of the last answer, ms since the epoch; null: none yet. */
  lastSeenMs: number | null;
}

/**
 * Which members of the own group are alive, judged by polls of them. One failed poll moves no share, and a
 * member that comes and goes gets its share back only when it stays. A member that was not polled yet, or is
 * just starting, counts as alive: members that start together must not each poll everything.
 */
export class MemberLiveness {
  readonly #members = new Map<MonitorName, Member>();
  #patience: LivenessPatience = { startPatienceMs: 0, peerIntervalMs: 0 };

  /** Follows these members from now on; those that stay keep what is known of them. */
  follow(names: readonly MonitorName[], patience: LivenessPatience, nowMs: number): void {
    this.#patience = patience;
    const wanted = new Set(names);
    keepOnly(this.#members, wanted);
    for (const name of wanted) {
      if (!this.#members.has(name))
        this.#members.set(name, { isLive: true, sinceMs: nowMs, against: 0, againstMs: 0, lastSeenMs: null });
    }
  }

  /** Takes in a poll of a member. @returns whether it has died or come back */
  polled(name: MonitorName, sign: MemberSign, timeMs: number): boolean {
    const member = this.#members.get(name);
    if (member === undefined) return false;
    const hasAnswered = sign === 'answered';
    if (hasAnswered) member.lastSeenMs = timeMs;
    // A member that answered before but does not know its caches now was restarted: that is a failure.
    const isFirstStart = sign === 'starting' && member.lastSeenMs === null;
    if (isFirstStart && timeMs - member.sinceMs < this.#patience.startPatienceMs) return false;
    if (hasAnswered === member.isLive) {
      member.against = 0;
      return false;
    }
    // After a restart, a member is polled several times at once. Together these polls count as one.
    const sinceMs = timeMs - member.againstMs;
    if (member.against > 0 && sinceMs >= 0 && sinceMs < this.#patience.peerIntervalMs / 2) return false;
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

  /** By name. */
  get live(): readonly MonitorName[] {
    return [...this.#members]
      .filter(([, { isLive }]) => isLive)
      .map(([name]) => name)
      .sort();
  }
}
