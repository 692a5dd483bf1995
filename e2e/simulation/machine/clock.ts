/** Every simulation starts at this time. */
export const START_MS = Date.UTC(2030, 0, 1);

/** Events per iteration of the real event loop. */
const BATCH = 64;

interface Event {
  readonly ms: number;
  readonly order: number;
  readonly action: () => void;
}

const isEarlier = (a: Event, b: Event): boolean => (a.ms - b.ms || a.order - b.order) < 0;

/** The true time. It runs actions in the order of their times, without waiting. Only one clock may run at a time. */
export class SimulatedClock {
  nowMs = START_MS;
  /** Called when an event and all the work that it has started are done. */
  onIdle: (() => void) | null = null;
  /** A binary heap. Actions of the same time keep their order. */
  readonly #queue: Event[] = [];
  readonly #immediates: (() => void)[] = [];
  #order = 0;
  #failure: { readonly error: unknown } | null = null;

  after(ms: number, action: () => void): void {
    const queue = this.#queue;
    const event = { ms: this.nowMs + ms, order: this.#order++, action };
    let index = queue.length;
    for (; index > 0; index = (index - 1) >> 1) {
      const parent = queue[(index - 1) >> 1] as Event;
      if (!isEarlier(event, parent)) break;
      queue[index] = parent;
    }
    queue[index] = event;
  }

  /** Runs an action as part of the current event, once its promises have settled. */
  immediately(action: () => void): void {
    this.#immediates.push(action);
  }

  /** Makes `run` reject when the current event is done. */
  fail(error: unknown): void {
    this.#failure ??= { error };
  }

  /** Each step gets a real `setImmediate`, because Node.js runs all ticks and promises between two of them. */
  async run(ms: number): Promise<void> {
    const endMs = this.nowMs + ms;
    let isDone = false;
    const step = (): void => {
      try {
        isDone ||= !this.#step(endMs);
      } catch (error) {
        this.fail(error);
      }
    };
    while (!isDone) {
      for (let count = 0; count < BATCH; count++) setImmediate(step);
      await new Promise(setImmediate);
    }
    if (this.#failure !== null) throw this.#failure.error;
    this.nowMs = endMs;
  }

  /** Returns false if nothing is left to do. */
  #step(endMs: number): boolean {
    const immediate = this.#immediates.shift();
    if (immediate !== undefined) {
      immediate();
      return true;
    }
    const { onIdle } = this;
    this.onIdle = null;
    onIdle?.();
    // Only an event that sets `onIdle` can leave work behind.
    while (this.onIdle === null) {
      const next = this.#queue[0];
      if (next === undefined || next.ms > endMs || this.#failure !== null) return false;
      this.#removeFirst();
      this.nowMs = next.ms;
      next.action();
    }
    return true;
  }

  #removeFirst(): void {
    const queue = this.#queue;
    const last = queue.pop() as Event;
    if (queue.length === 0) return;
    let index = 0;
    for (let child = 1; child < queue.length; index = child, child = 2 * child + 1) {
      if (child + 1 < queue.length && isEarlier(queue[child + 1] as Event, queue[child] as Event)) child++;
      if (!isEarlier(queue[child] as Event, last)) break;
      queue[index] = queue[child] as Event;
    }
    queue[index] = last;
  }
}
