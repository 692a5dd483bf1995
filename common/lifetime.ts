/** Ends the parts and timers of a program, in the reverse order of their creation. */
export class Lifetime extends AsyncDisposableStack {
  readonly #onFault: (error: unknown) => void;

  /** @param onFault gets the errors of ticks, so that one of them does not end the process */
  constructor(onFault: (error: unknown) => void) {
    super();
    this.#onFault = onFault;
  }

  /** Returns the part, and stops it at the end. */
  own<Part extends { stop(): void | Promise<void> }>(part: Part): Part {
    return this.adopt(part, () => part.stop());
  }

  /** Calls `tick` at this interval until the end. The timer does not keep the process running. */
  every(intervalMs: number, tick: () => void): void {
    if (this.disposed) return;
    const guarded = (): void => {
      try {
        tick();
      } catch (error) {
        this.#onFault(error);
      }
    };
    this.adopt(setInterval(guarded, intervalMs).unref(), clearInterval);
  }
}
