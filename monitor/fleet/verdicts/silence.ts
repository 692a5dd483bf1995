import { NEVER, type Observer } from './observation.ts';
import type { Observers } from './observers.ts';
import { missedMemberMs, missedReportsMs, type VerdictRules } from './timing.ts';

/** Finds the monitors whose reports have stopped. Their polls no longer count, so deputies poll their caches. */
export class Silence {
  /** The time without news after which a group is silent. */
  limitMs = 0;
  /** The end of this process's last pause, during which it read no reports. */
  awakeMs = NEVER;
  readonly #observers: Observers;
  #tickedMs = NEVER;
  /** A group, or a single monitor, is silent unless it has been heard since this time. */
  #since = { groupMs: NEVER, monitorMs: NEVER };
  #silent: ReadonlySet<Observer> = new Set();

  constructor(observers: Observers) {
    this.#observers = observers;
  }

  /** Returns the monitors that have fallen silent since the last call. */
  tick(rules: VerdictRules, roundTripMs: number, stretch: number, nowMs: number): readonly Observer[] {
    this.limitMs = missedReportsMs(rules, roundTripMs, stretch);
    if (nowMs - this.#tickedMs > (this.limitMs - rules.peerIntervalMs) / 2) this.awakeMs = nowMs;
    this.#tickedMs = nowMs;
    const [groupMs, monitorMs] = [nowMs - this.limitMs, nowMs - missedMemberMs(this.limitMs)];
    if (groupMs >= this.awakeMs) this.#since = { groupMs, monitorMs };
    const before = this.#silent;
    const silent = this.#observers.heardSince(NEVER).filter((one) => this.has(one));
    this.#silent = new Set(silent);
    return silent.filter((one) => !before.has(one));
  }

  /** Returns the monitors that are not silent, including this one. */
  heard(): readonly Observer[] {
    return this.#observers.heardSince(this.#since.monitorMs).filter((one) => !this.has(one));
  }

  has({ heardMs, group }: Observer): boolean {
    const { groupMs, monitorMs } = this.#since;
    if (heardMs >= groupMs) return false;
    if (heardMs < monitorMs) return true;
    const isStarting = this.#observers.startingMs(group) >= groupMs;
    return !isStarting && !this.#observers.heardSince(groupMs).some((one) => one.group === group);
  }
}
