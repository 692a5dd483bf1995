import { oneStep, type Work } from './work.ts';

/** The usual time budget of one slicer per event loop iteration. */
export const SLICE_MS = 4;

/** However busy the event loop is, a router waits at most this long for one slice. */
const MAX_FAIR_SLICE_MS = 1000;

/**
 * Returns the slice for polls that were interrupted and have waited this long. It grows with the wait, because
 * a fixed one would leave them less time the more other work there is.
 */
export const fairSliceMs = (usualMs: number, waitedMs: number): number =>
  Math.min(MAX_FAIR_SLICE_MS, Math.max(usualMs, waitedMs / 2));

/** Accumulates the CPU time of a piece of work. */
export interface CpuMeter {
  cpuMs: number;
}

export interface SlicerOptions {
  /** Finish each piece of work before the next one starts. By default they alternate. */
  readonly isSerial?: boolean;
  /** The time budget per event loop iteration. Default: `SLICE_MS`. */
  readonly sliceMs?: number;
  /** After a step that overruns its slice, skip slices to make up for at most this long. Default: 0. */
  readonly maxOverrunMs?: number;
  /** A monotonic clock in ms, for tests. */
  readonly now?: () => number;
}

interface Job {
  readonly work: Work<unknown>;
  readonly meter: CpuMeter | undefined;
  readonly resolve: (result: never) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Runs long computations in slices, with timers and I/O in between. All jobs of a slicer share one slice per
 * event loop iteration, so however many there are, they delay polls and other slicers by only that slice.
 */
export class Slicer {
  readonly #isSerial: boolean;
  readonly #sliceMs: number;
  readonly #maxOverrunMs: number;
  readonly #now: () => number;
  readonly #jobs: Job[] = [];
  #spentMs = 0;
  #isWorking = false;
  #isSliceScheduled = false;

  constructor({
    isSerial = false,
    sliceMs = SLICE_MS,
    maxOverrunMs = 0,
    now = () => performance.now(),
  }: SlicerOptions = {}) {
    this.#isSerial = isSerial;
    this.#sliceMs = sliceMs;
    this.#maxOverrunMs = maxOverrunMs;
    this.#now = now;
  }

  /** The number of unfinished jobs. */
  get size(): number {
    return this.#jobs.length;
  }

  /** Starts synchronously if the current slice has time left, so short work is not delayed. */
  run<Result>(work: Work<Result>, meter?: CpuMeter): Promise<Result> {
    return new Promise<Result>((resolve, reject) => {
      this.#jobs.push({ work, meter, resolve, reject });
      if (!this.#isWorking) this.#work();
    });
  }

  #work(): void {
    const startMs = this.#now();
    const endMs = startMs + this.#sliceMs - this.#spentMs;
    this.#isWorking = true;
    for (let job = this.#jobs[0]; job !== undefined && this.#now() < endMs; job = this.#jobs[0]) {
      const isDone = this.#advance(job, endMs);
      if (isDone || !this.#isSerial) this.#jobs.shift();
      if (!isDone && !this.#isSerial) this.#jobs.push(job);
    }
    this.#isWorking = false;
    this.#spentMs += this.#now() - startMs;
    if (this.#isSliceScheduled) return;
    this.#isSliceScheduled = true;
    inNextIteration(() => {
      this.#isSliceScheduled = false;
      this.#spentMs = Math.min(this.#maxOverrunMs, Math.max(0, this.#spentMs - this.#sliceMs));
      if (this.#jobs.length > 0 || this.#spentMs > 0) this.#work();
    });
  }

  /** Runs a job until `endMs`. Returns true if it has finished. */
  #advance({ work, meter, resolve, reject }: Job, endMs: number): boolean {
    const beforeMs = meter === undefined ? 0 : threadCpuMs();
    try {
      let step = work.next();
      while (step.done !== true && this.#now() < endMs) step = work.next();
      if (step.done === true) resolve(step.value as never);
      return step.done === true;
    } catch (error) {
      reject(error);
      return true;
    } finally {
      if (meter !== undefined) meter.cpuMs += threadCpuMs() - beforeMs;
    }
  }
}

/** Unlike the clock, CPU time does not advance while the process is stopped or waiting for a CPU. */
function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/**
 * Work yields to new connections until it has waited this long and let this many in, so that a flood of them cannot
 * starve it. On a full machine, one iteration alone takes longer. It never waits beyond `maxMs`, because retries by
 * other monitors would keep it waiting.
 */
const YIELD = { ms: 25, connections: 8, maxMs: 400 };

/** No further action starts in an event loop iteration after this long. */
const ITERATION_MS = 6;

let connections = 0;
let isScheduled = false;
let waiting: (() => void)[] = [];

/** Servers call this for each connection that they accept. */
export function countConnection(): void {
  connections++;
}

/**
 * Like `setImmediate`, for work that would otherwise fill every event loop iteration. Actions run in order.
 * Node.js accepts one connection per listening socket and iteration, so a router queued behind hundreds of others
 * would wait for many busy iterations. The work therefore skips iterations while connections are arriving.
 */
export function inNextIteration(action: () => void, now: () => number = () => performance.now()): void {
  waiting.push(action);
  scheduleWaiting(now);
}

function scheduleWaiting(now: () => number): void {
  if (isScheduled || waiting.length === 0) return;
  isScheduled = true;
  const enough = connections + YIELD.connections;
  const check = (before: number, sinceMs: number = now()): void => {
    const limitMs = connections < enough ? YIELD.maxMs : YIELD.ms;
    if (connections !== before && now() - sinceMs < limitMs) setImmediate(check, connections, sinceMs);
    else runWaiting(now);
  };
  setImmediate(check, connections);
}

function runWaiting(now: () => number): void {
  const endMs = now() + ITERATION_MS;
  let started = 0;
  try {
    for (const action of waiting.slice()) {
      started++;
      action();
      if (now() >= endMs) break;
    }
  } finally {
    waiting = waiting.slice(started);
    isScheduled = false;
    scheduleWaiting(now);
  }
}

/**
 * Builds all large responses. Some steps go through all caches and take tens of ms; it makes up for those, so
 * that a flood of requests cannot starve polls.
 */
export const responseSlicer = new Slicer({ maxOverrunMs: 100 });

/** Yields the same pieces, and lets the event loop run between them. */
export async function* withPauses(
  pieces: Iterable<string> | AsyncIterable<string | Buffer>,
): AsyncGenerator<string | Buffer, void> {
  const iterator = Symbol.iterator in pieces ? pieces[Symbol.iterator]() : pieces[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await responseSlicer.run(oneStep(() => iterator.next()));
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    await iterator.return?.();
  }
}
