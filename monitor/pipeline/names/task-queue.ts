/** Runs a task for each item in turn: several at a time, but never two for the same item. */
export class TaskQueue<Item> {
  readonly #waiting = new Set<Item>();
  readonly #running = new Set<Item>();
  /** These were added while their task ran, so it runs once more. */
  readonly #again = new Set<Item>();
  readonly #limit: number;
  readonly #task: (item: Item) => Promise<void>;
  readonly #onIdle: () => void;

  constructor(limit: number, task: (item: Item) => Promise<void>, onIdle: () => void) {
    this.#limit = limit;
    this.#task = task;
    this.#onIdle = onIdle;
  }

  get isIdle(): boolean {
    return this.#running.size === 0;
  }

  get hasBacklog(): boolean {
    return this.#waiting.size > 0;
  }

  has(item: Item): boolean {
    return this.#waiting.has(item) || this.#running.has(item);
  }

  add(item: Item): void {
    (this.#running.has(item) ? this.#again : this.#waiting).add(item);
    this.#start();
  }

  /** Drops the tasks that have not started. */
  clear(): void {
    this.#waiting.clear();
    this.#again.clear();
  }

  #start(): void {
    if (this.#running.size >= this.#limit) return;
    const [item] = this.#waiting;
    if (item === undefined) return;
    this.#waiting.delete(item);
    this.#running.add(item);
    void this.#task(item).finally(() => {
      this.#running.delete(item);
      if (this.#again.delete(item)) this.#waiting.add(item);
      this.#start();
      if (this.isIdle) this.#onIdle();
    });
  }
}
