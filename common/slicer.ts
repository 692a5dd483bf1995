import { inNextTurn } from './next-turn.ts';
import type { Work } from './work.ts';

/** How long one slicer may work in one turn of the event loop. */
export const SLICE_MS = 4;

/** Adds up the CPU time of a piece of work. */
export interface CpuMeter {
  cpuMs: number;
}

export interface SlicerOptions {
  /** Finish each piece of work before the next one starts. By default they take turns. */
  readonly isSerial?: boolean;
  /** A monotonic clock in ms; for tests. */
  readonly now?: () => number;
}

interface Job {
  readonly work: Work<unknown>;
  readonly meter: CpuMeter | undefined;
  readonly resolve: (result: never) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Runs long computations in slices, with timers and I/O in between. All work of one slicer shares one slice
 * per turn of the event loop, so any amount of it delays polls, and the work of other slicers, only by that.
 */
export class Slicer {
  readonly #isSerial: boolean;
  readonly #now: () => number;
  readonly #jobs: Job[] = [];
  #spentMs = 0;
  #isWorking = false;
  #isTurnPlanned = false;

  constructor({ isSerial = false, now = () => performance.now() }: SlicerOptions = {}) {
    this.#isSerial = isSerial;
    this.#now = now;
  }

  /** Pieces of work that have not finished. */
  get size(): number {
    return this.#jobs.length;
  }

  /** Starts before it returns if this turn's slice has time left, so short work causes no delay. */
  run<Result>(work: Work<Result>, meter?: CpuMeter): Promise<Result> {
    return new Promise<Result>((resolve, reject) => {
      this.#jobs.push({ work, meter, resolve, reject });
      if (!this.#isWorking) this.#work();
    });
  }

  #work(): void {
    const startMs = this.#now();
    const endMs = startMs + SLICE_MS - this.#spentMs;
    this.#isWorking = true;
    for (let job = this.#jobs[0]; job !== undefined && this.#now() < endMs; job = this.#jobs[0]) {
      const isDone = this.#advance(job, endMs);
      if (isDone || !this.#isSerial) this.#jobs.shift();
      if (!isDone && !this.#isSerial) this.#jobs.push(job);
    }
    this.#isWorking = false;
    this.#spentMs += this.#now() - startMs;
    if (this.#isTurnPlanned) return;
    this.#isTurnPlanned = true;
    inNextTurn(() => {
      this.#isTurnPlanned = false;
      this.#spentMs = 0;
      if (this.#jobs.length > 0) this.#work();
    });
  }

  /** @returns whether the job has ended */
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

/** Unlike the clock, this stands still while the process is stopped or waits for a processor. */
function threadCpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}
