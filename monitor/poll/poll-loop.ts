import { isDeepStrictEqual } from 'node:util';
import { Schedule, type ScheduleOptions } from './schedule.ts';

/** Everything that differs between the pollers of caches, peers and groups. */
export interface PollLoopDriver<Target, Options, State> {
  nameOf(target: Target): string;
  /** Returns true if a target is unchanged, so that it keeps its state and its slot. */
  isSame(a: Target, b: Target): boolean;
  /** Creates the state of a new or changed target. */
  open(target: Target, options: Options): State;
  close(state: State): void;
  /** Called once per interval for each target, `lateMs` behind schedule. */
  onTick(state: State, lateMs: number): void;
  scheduleOptions(options: Options): Omit<ScheduleOptions, 'intervalMs' | 'onTick'>;
  /** Called when the loop starts or restarts. */
  onStart?(): void;
}

/** The polling loop for caches, peers and groups: keeps a state per target, and gives each a tick per interval. */
export class PollLoop<
  Target,
  Options extends { readonly intervalMs: number },
  State extends { target: Target },
> {
  readonly #driver: PollLoopDriver<Target, Options, State>;
  readonly #states = new Map<string, State>();
  #options: Options | null = null;
  #schedule: Schedule | null = null;
  #hasEarlyTicks = false;

  constructor(driver: PollLoopDriver<Target, Options, State>) {
    this.#driver = driver;
  }

  /** Keyed by target name. */
  get states(): ReadonlyMap<string, State> {
    return this.#states;
  }

  /** The options in force, or null while the loop is stopped. */
  get options(): Options | null {
    return this.#options;
  }

  /** Polls these targets from now on. Changed targets are reopened; changed options reopen all targets. */
  apply(targets: readonly Target[], options: Options): void {
    const driver = this.#driver;
    const previous = new Set(this.#states.keys());
    const wanted = new Map(targets.map((target) => [driver.nameOf(target), target]));
    const hasSameOptions = isDeepStrictEqual(this.#options, options);
    for (const [name, state] of this.#states) {
      const target = wanted.get(name);
      if (hasSameOptions && target !== undefined && driver.isSame(target, state.target))
        state.target = target;
      else this.remove(name);
    }
    const schedule = (hasSameOptions ? this.#schedule : null) ?? this.#restart(options);
    for (const [name, target] of wanted) {
      if (this.#states.has(name)) continue;
      this.#states.set(name, driver.open(target, options));
      // Only new targets get an early tick. At startup the network may not be ready, and the rates of a
      // reopened target would cover too short a time.
      if (this.#hasEarlyTicks && previous.size > 0 && !previous.has(name)) schedule.addEarly(name);
      else schedule.add(name);
    }
  }

  /** Gives a target an early tick, as soon as there is room. */
  pollSoon(name: string): void {
    if (this.#states.has(name)) this.#schedule?.addEarly(name);
  }

  /** Gives a target its next regular tick, however soon after an early one that is. */
  keepTick(name: string): void {
    this.#schedule?.keepTick(name);
  }

  stop(): void {
    this.#schedule?.stop();
    this.#schedule = null;
    this.#options = null;
    for (const state of this.#states.values()) this.#driver.close(state);
    this.#states.clear();
  }

  #restart(options: Options): Schedule {
    this.stop();
    const scheduleOptions = this.#driver.scheduleOptions(options);
    const schedule = new Schedule({
      ...scheduleOptions,
      intervalMs: options.intervalMs,
      onTick: (name, lateMs) => {
        const state = this.#states.get(name);
        if (state !== undefined) this.#driver.onTick(state, lateMs);
      },
    });
    schedule.start();
    this.#driver.onStart?.();
    this.#hasEarlyTicks = scheduleOptions.maxEarlyTicks !== undefined;
    this.#options = options;
    this.#schedule = schedule;
    return schedule;
  }

  remove(name: string): void {
    const state = this.#states.get(name);
    if (state === undefined) return;
    this.#driver.close(state);
    this.#schedule?.remove(name);
    this.#states.delete(name);
  }
}
