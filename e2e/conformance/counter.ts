/** A counter as a scenario defines it. */
export interface CounterSpec {
  readonly start?: number;
  readonly perSec?: number;
}

/**
 * A number that grows linearly with time. It records every value served, so that a check can verify that the
 * monitor reports one of them.
 */
export class Counter {
  readonly served: number[] = [];
  #base: number;
  #perSecond: number;
  #since = performance.now();

  constructor({ start = 0, perSec = 0 }: CounterSpec) {
    this.#base = start;
    this.#perSecond = perSec;
  }

  /** Returns the current value and records it as served. */
  serve(): number {
    const value = Math.floor(this.#now());
    this.served.push(value);
    return value;
  }

  /** Continues from the present value at another rate. */
  setRate(perSecond: number): void {
    this.#rebase(this.#now());
    this.#perSecond = perSecond;
  }

  /** Continues from another value at the same rate. */
  setValue(value: number): void {
    this.#rebase(value);
  }

  #now(): number {
    return this.#base + (this.#perSecond * (performance.now() - this.#since)) / 1000;
  }

  #rebase(value: number): void {
    this.#base = value;
    this.#since = performance.now();
  }
}
