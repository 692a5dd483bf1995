import { backoffDelay } from '../../../common/backoff.ts';

/** Number of ticks until a failing member is retried. It doubles with each failure, up to the maximum. */
const FIRST_PAUSE_TICKS = 1;
const MAX_PAUSE_TICKS = 16;

interface MemberState {
  /** Number of consecutive failed polls. */
  failures: number;
  /** Number of ticks until a failing member is retried. */
  pause: number;
  isRunning: boolean;
}

/**
 * Chooses which members of a group to poll in each tick. Healthy members are polled round-robin. A failing
 * member is polled in addition, with backoff, until it recovers. While all members fail, all are tried
 * round-robin.
 */
export class MemberRotation {
  readonly #states: ReadonlyMap<string, MemberState>;
  readonly #names: readonly string[];
  #nextIndex: number;
  /** The member that has responded last. */
  #latest: string | undefined;

  /** @param start index of the first member to poll; differs between monitors to spread the load */
  constructor(names: readonly string[], start: number) {
    this.#names = names;
    this.#nextIndex = names.length === 0 ? 0 : start % names.length;
    this.#states = new Map(names.map((name) => [name, { failures: 0, pause: 0, isRunning: false }]));
  }

  /** Returns the members to poll in this tick. They count as running until `succeeded` or `failed`. */
  next(): readonly string[] {
    const regular =
      this.#takeNext(({ failures, isRunning }) => failures === 0 && !isRunning) ??
      this.#takeNext(({ isRunning }) => !isRunning);
    const chosen = regular === null ? [] : [regular];
    for (const [name, state] of this.#states) {
      if (state.failures === 0 || state.isRunning || chosen.includes(name)) continue;
      if (--state.pause <= 0) chosen.push(name);
    }
    for (const name of chosen) this.#stateOf(name).isRunning = true;
    return chosen;
  }

  /** Marks a member as running for an early tick: the given one, or else any healthy one. Returns null if it is busy. */
  startEarly(wanted: string | null): string | null {
    const isFree = (one: string): boolean => this.isAnswering(one) && !this.#stateOf(one).isRunning;
    const name = wanted !== null && !this.#stateOf(wanted).isRunning ? wanted : this.#names.find(isFree);
    if (name === undefined) return null;
    this.#stateOf(name).isRunning = true;
    return name;
  }

  succeeded(name: string): void {
    const state = this.#stateOf(name);
    state.isRunning = false;
    state.failures = 0;
    this.#latest = name;
  }

  /** Ends a request whose result no longer matters. */
  abandoned(name: string): void {
    this.#stateOf(name).isRunning = false;
  }

  /** Returns the member to poll instead, immediately, or null if no other member is healthy and idle. */
  failed(name: string): string | null {
    const state = this.#stateOf(name);
    const wasRegular = state.failures === 0;
    state.isRunning = false;
    state.pause = backoffDelay(FIRST_PAUSE_TICKS, MAX_PAUSE_TICKS, state.failures++);
    if (!wasRegular) return null;
    const other = this.#takeNext(({ failures, isRunning }) => failures === 0 && !isRunning);
    if (other !== null) this.#stateOf(other).isRunning = true;
    return other;
  }

  /** All members, starting with the one that has responded last. The failing ones come at the end. */
  get inTurn(): readonly string[] {
    const first = this.#latest === undefined ? this.#nextIndex : this.#names.indexOf(this.#latest);
    const names = [...this.#names.slice(first), ...this.#names.slice(0, first)];
    return names.sort((a, b) => Number(this.isAnswering(b)) - Number(this.isAnswering(a)));
  }

  /** True while a request to a healthy member is running. */
  get isBusy(): boolean {
    return [...this.#states.values()].some(({ failures, isRunning }) => failures === 0 && isRunning);
  }

  /** True if any member is expected to respond to the next request. */
  get hasHealthyMember(): boolean {
    return [...this.#states.values()].some(({ failures }) => failures === 0);
  }

  /** Returns true if this member responded to the last request, or has not been polled yet. */
  isAnswering(name: string): boolean {
    return this.#states.get(name)?.failures === 0;
  }

  #takeNext(matches: (state: MemberState) => boolean): string | null {
    for (let step = 0; step < this.#names.length; step++) {
      const index = (this.#nextIndex + step) % this.#names.length;
      const name = this.#names[index];
      if (name === undefined || !matches(this.#stateOf(name))) continue;
      this.#nextIndex = index + 1;
      return name;
    }
    return null;
  }

  #stateOf(name: string): MemberState {
    const state = this.#states.get(name);
    if (state === undefined) throw new RangeError(`no member ${name}`);
    return state;
  }
}
