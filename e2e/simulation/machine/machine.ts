import type { Random } from '../../../sim/seeded-random.ts';
import type { SimulatedClock } from './clock.ts';
import type { Accept, Connection, Endpoint } from './connection.ts';

export interface DiskFile {
  readonly bytes: Buffer;
  readonly mtimeMs: number;
}

export interface MachineOptions {
  readonly clock: SimulatedClock;
  readonly random: Random;
  /** Its clock is this far ahead of the true time. */
  readonly offsetMs: number;
  /** Keyed by path. */
  readonly files: Map<string, DiskFile>;
  /** Returns the code with which the host fails to connect to an address, or null if it can send. */
  readonly hostError: (address: string) => string | null;
  /** It sees every timer and every packet this late, as on a busy host. */
  readonly delayMs: number;
  /** True if a CPU limit stops it for the rest of some periods. */
  readonly isThrottled: boolean;
  readonly connect: (host: string, port: number, client: Endpoint) => Connection;
  /** Called after each event of the process. */
  readonly onIdle: () => void;
}

/** The period of a CPU limit, and the share of the periods in which the quota runs out. */
const THROTTLING = { periodMs: 100, share: 0.4 };

let running: Machine | null = null;

/** Returns the machine whose code is running. */
export function currentMachine(): Machine {
  if (running === null) throw new Error('code of a simulated monitor runs outside of its machine');
  return running;
}

/** One run of a process, with its clock, disk and sockets. Its work takes no time. */
export class Machine {
  readonly options: MachineOptions;
  /** Keyed by port. */
  readonly listeners = new Map<number, Accept>();
  readonly connections = new Set<Connection>();
  /** They are called when `writeFile` changes a file. */
  readonly watchers = new Set<() => void>();
  isAlive = true;
  /** The process does nothing until this true time, but its ports stay open. */
  stalledUntilMs = 0;
  /** The same for its CPU limit. The judge allows nothing for that. */
  #throttledUntilMs = 0;

  constructor(options: MachineOptions) {
    this.options = options;
    if (options.isThrottled) this.#beginPeriod();
  }

  get nowMs(): number {
    return this.options.clock.nowMs + this.options.offsetMs;
  }

  /** Runs an action as an event of this process. */
  after(ms: number, action: () => void): void {
    this.#run(ms + this.options.delayMs, action);
  }

  /** Like `after`, for input. After a stall, Node.js runs the timers first. */
  deliver(action: () => void): void {
    this.after(Math.max(0, this.#stoppedUntilMs + 1 - this.options.clock.nowMs), action);
  }

  /** Runs a query of the process's state on its clock. */
  read<Value>(query: () => Value): Value {
    const before = running;
    running = this;
    try {
      return query();
    } finally {
      running = before;
    }
  }

  /** Writes a file as another process would. */
  writeFile(path: string, text: string): void {
    this.options.files.set(path, { bytes: Buffer.from(text), mtimeMs: this.nowMs });
    for (const watcher of this.watchers) this.deliver(watcher);
  }

  get #stoppedUntilMs(): number {
    return Math.max(this.stalledUntilMs, this.#throttledUntilMs);
  }

  #run(ms: number, action: () => void): void {
    const { clock } = this.options;
    clock.after(ms, () => {
      if (!this.isAlive) return;
      if (clock.nowMs < this.#stoppedUntilMs) return this.#run(this.#stoppedUntilMs - clock.nowMs, action);
      running = this;
      clock.onIdle = this.#onIdle;
      action();
    });
  }

  #beginPeriod(): void {
    const { clock, random } = this.options;
    const endMs = clock.nowMs + THROTTLING.periodMs;
    if (random() < THROTTLING.share)
      clock.after(Math.round(20 + 60 * random()), () => {
        this.#throttledUntilMs = endMs;
      });
    if (this.isAlive) clock.after(THROTTLING.periodMs, () => this.#beginPeriod());
  }

  readonly #onIdle = (): void => {
    running = null;
    this.options.onIdle();
  };
}
