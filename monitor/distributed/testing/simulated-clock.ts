/** Runs actions in the order of their times, without waiting. */
export class SimulatedClock {
  nowMs = 1_700_000_100_000;
  /** A binary heap. Actions of the same time keep their order. */
  readonly #queue: { readonly ms: number; readonly order: number; readonly action: () => void }[] = [];
  #order = 0;

  after(ms: number, action: () => void): void {
    const queue = this.#queue;
    let index = queue.push({ ms: this.nowMs + ms, order: this.#order++, action }) - 1;
    while (index > 0 && this.#swapIfEarlier(index, (index - 1) >> 1)) index = (index - 1) >> 1;
  }

  run(ms: number): void {
    const queue = this.#queue;
    const endMs = this.nowMs + ms;
    for (let next = queue[0]; next !== undefined && next.ms <= endMs; next = queue[0]) {
      const last = queue.pop();
      if (last !== next && last !== undefined) queue[0] = last;
      for (let index = 0, child = 1; child < queue.length; index = child, child = 2 * child + 1) {
        if (this.#isEarlier(child + 1, child)) child++;
        if (!this.#swapIfEarlier(child, index)) break;
      }
      this.nowMs = next.ms;
      next.action();
    }
    this.nowMs = endMs;
  }

  #isEarlier(one: number, other: number): boolean {
    const a = this.#queue[one];
    const b = this.#queue[other];
    return a !== undefined && b !== undefined && (a.ms - b.ms || a.order - b.order) < 0;
  }

  #swapIfEarlier(one: number, other: number): boolean {
    const a = this.#queue[one];
    const b = this.#queue[other];
    if (a === undefined || b === undefined || !this.#isEarlier(one, other)) return false;
    this.#queue[one] = b;
    this.#queue[other] = a;
    return true;
  }
}
