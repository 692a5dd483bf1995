import { backoffDelay } from '../../../common/backoff.ts';
import type { MonitorName } from '../../../common/ids.ts';

/** Number of ticks until a failing member is retried. It doubles with each failure, up to the maximum. */
const FIRST_PAUSE_TICKS = 1;
const MAX_PAUSE_TICKS = 16;

/** Returns `failures` of a member's row in the roster. */
export type FailuresOf = (member: MonitorName) => number;

/**
 * Chooses which members of a group to poll in each tick. Healthy members are polled round-robin. A failing
 * member is polled in addition, with backoff, until it recovers. While all members fail, all are tried
 * round-robin.
 */
export class MemberRotation {
  readonly #names: readonly MonitorName[];
  readonly #failuresOf: FailuresOf;
  readonly #running = new Set<MonitorName>();
  /** Number of ticks until each failing member is retried. */
  readonly #pauses = new Map<MonitorName, number>();
  #nextIndex: number;
  /** The member that has responded last. */
  #latest: MonitorName | undefined;

  /** @param start index of the first member to poll; differs between monitors to spread the load */
  constructor(names: readonly MonitorName[], start: number, failuresOf: FailuresOf) {
    this.#names = names;
    this.#failuresOf = failuresOf;
    this.#nextIndex = names.length === 0 ? 0 : start % names.length;
  }

  /** Returns the members to poll in this tick. They count as running until `end`. */
  next(): readonly MonitorName[] {
    const regular = this.#startNext((name) => this.isAnswering(name)) ?? this.#startNext(() => true);
    const chosen = regular === null ? [] : [regular];
    for (const name of this.#names) {
      if (this.isAnswering(name) || this.#running.has(name)) continue;
      const pause = (this.#pauses.get(name) ?? 0) - 1;
      this.#pauses.set(name, pause);
      if (pause <= 0) chosen.push(name);
    }
    for (const name of chosen) this.#running.add(name);
    return chosen;
  }

  /** Marks a member as running for an early tick: the given one, or else any healthy one. Returns null if it is busy. */
  startEarly(wanted: MonitorName | null): MonitorName | null {
    const isFree = (one: MonitorName): boolean => this.isAnswering(one) && !this.#running.has(one);
    const name = wanted !== null && !this.#running.has(wanted) ? wanted : this.#names.find(isFree);
    if (name === undefined) return null;
    this.#running.add(name);
    return name;
  }

  end(name: MonitorName): void {
    this.#running.delete(name);
  }

  /** Call it once the roster has the result. Returns the member to poll instead, immediately, or null. */
  afterResult(name: MonitorName): MonitorName | null {
    const failures = this.#failuresOf(name);
    if (failures === 0) this.#latest = name;
    else this.#pauses.set(name, backoffDelay(FIRST_PAUSE_TICKS, MAX_PAUSE_TICKS, failures - 1));
    return failures === 1 ? this.#startNext((one) => this.isAnswering(one)) : null;
  }

  /** All members, starting with the one that has responded last. The failing ones come at the end. */
  get inTurn(): readonly MonitorName[] {
    const first = this.#latest === undefined ? this.#nextIndex : this.#names.indexOf(this.#latest);
    const names = [...this.#names.slice(first), ...this.#names.slice(0, first)];
    return names.sort((a, b) => Number(this.isAnswering(b)) - Number(this.isAnswering(a)));
  }

  /** True while a request to a healthy member is running. */
  get isBusy(): boolean {
    return [...this.#running].some((name) => this.isAnswering(name));
  }

  /** True if any member is expected to respond to the next request. */
  get hasHealthyMember(): boolean {
    return this.#names.some((name) => this.isAnswering(name));
  }

  /** Returns true if this member responded to the last request, or has not been polled yet. */
  isAnswering(name: MonitorName): boolean {
    return this.#failuresOf(name) === 0;
  }

  #startNext(matches: (name: MonitorName) => boolean): MonitorName | null {
    for (let step = 0; step < this.#names.length; step++) {
      const index = (this.#nextIndex + step) % this.#names.length;
      const name = this.#names[index];
      if (name === undefined || this.#running.has(name) || !matches(name)) continue;
      this.#nextIndex = index + 1;
      this.#running.add(name);
      return name;
    }
    return null;
  }
}
