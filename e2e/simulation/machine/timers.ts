/** The clocks and timers of Node.js, on the current machine. */
import { START_MS } from './clock.ts';
import { currentMachine } from './machine.ts';

type Callback = (...args: unknown[]) => void;

/** A `NodeJS.Timeout`. */
export class Timer {
  readonly #machine = currentMachine();
  readonly #ms: number;
  readonly #isRepeated: boolean;
  #action: (() => void) | null;
  #dueMs = 0;
  #isQueued = false;

  constructor(action: () => void, ms: number, isRepeated = false) {
    this.#action = action;
    this.#ms = ms >= 1 && ms < 2 ** 31 ? Math.trunc(ms) : 1;
    this.#isRepeated = isRepeated;
    this.refresh();
  }

  refresh(): this {
    this.#dueMs = this.#machine.nowMs + this.#ms;
    if (!this.#isQueued) this.#wait();
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  close(): void {
    this.#action = null;
  }

  #wait(): void {
    this.#isQueued = true;
    this.#machine.after(this.#dueMs - this.#machine.nowMs, () => {
      this.#isQueued = false;
      if (this.#action === null) return;
      if (this.#machine.nowMs < this.#dueMs) return this.#wait();
      if (this.#isRepeated) this.refresh();
      this.#action();
    });
  }
}

function immediate(action: Callback, ...args: unknown[]): Pick<Timer, 'close'> {
  let isClosed = false;
  currentMachine().options.clock.immediately(() => isClosed || action(...args));
  return {
    close: () => {
      isClosed = true;
    },
  };
}

const clear = (timer?: Pick<Timer, 'close'> | null): void => timer?.close();

class MachineDate extends Date {
  constructor(...args: unknown[]) {
    super(...((args.length === 0 ? [MachineDate.now()] : args) as [number]));
  }

  static override now(): number {
    return currentMachine().nowMs;
  }
}

const followers = new WeakMap<AbortSignal, AbortController[]>();

function follow(signal: AbortSignal): AbortController[] {
  const controllers: AbortController[] = [];
  signal.addEventListener('abort', () => {
    for (const controller of controllers) controller.abort(signal.reason);
  });
  return controllers;
}

/** Node.js keeps its own combined signals in memory while they have listeners, and with them every ended simulation. */
function anySignal(signals: readonly AbortSignal[]): AbortSignal {
  const controller = new AbortController();
  for (const signal of signals) {
    if (signal.aborted) controller.abort(signal.reason);
    else followers.getOrInsertComputed(signal, follow).push(controller);
  }
  return controller.signal;
}

/** It lies before the clock of any machine. */
const timeOrigin = START_MS - 30 * 86_400_000;

export const timeGlobals = {
  Date: MachineDate,
  performance: { timeOrigin, now: (): number => currentMachine().nowMs - timeOrigin },
  setTimeout: (action: Callback, ms: number, ...args: unknown[]) => new Timer(() => action(...args), ms),
  setInterval: (action: Callback, ms: number, ...args: unknown[]) =>
    new Timer(() => action(...args), ms, true),
  setImmediate: immediate,
  clearTimeout: clear,
  clearInterval: clear,
  clearImmediate: clear,
  'AbortSignal.timeout': (ms: number): AbortSignal => {
    const controller = new AbortController();
    new Timer(() => controller.abort(new DOMException('The operation timed out', 'TimeoutError')), ms);
    return controller.signal;
  },
  'AbortSignal.any': anySignal,
  'process.threadCpuUsage': (): NodeJS.CpuUsage => ({ user: 0, system: 0 }),
};

/** `node:timers/promises`. */
export const timerPromises = {
  setImmediate: (): Promise<unknown> => new Promise((resolve) => immediate(resolve)),
  setTimeout: (ms: number, value?: unknown, { signal }: { signal?: AbortSignal } = {}): Promise<unknown> =>
    new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const abort = (): void => reject(signal?.reason);
      signal?.addEventListener('abort', abort);
      new Timer(() => {
        signal?.removeEventListener('abort', abort);
        resolve(value);
      }, ms);
    }),
};
