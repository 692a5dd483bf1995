import { Worker } from 'node:worker_threads';

const LOOK_EVERY_MS = 50;

/** Worker code that records its longest wait for a CPU. */
const watch = `
  const { workerData: longestMs } = require('node:worker_threads');
  let lastMs = performance.now();
  setInterval(() => {
    const nowMs = performance.now();
    longestMs[0] = Math.max(longestMs[0], nowMs - lastMs - ${LOOK_EVERY_MS});
    lastMs = nowMs;
  }, ${LOOK_EVERY_MS});
`;

/**
 * Measures how long normal processes, such as monitors, wait for a CPU on this host. The test process runs at
 * a higher priority, so it uses a worker thread, which gets the normal one.
 */
export class MachineHoldUps {
  readonly #longestMs = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT));
  readonly #worker = new Worker(watch, { eval: true, workerData: this.#longestMs });

  get longestMs(): number {
    return this.#longestMs[0] ?? 0;
  }

  async stop(): Promise<void> {
    await this.#worker.terminate();
  }
}
