import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { Worker } from 'node:worker_threads';

/**
 * Gives this process real-time priority if permitted. It simulates all caches, so they all go silent while it
 * waits for a CPU. Children keep the normal priority, or Helm would starve the monitors.
 */
export function raisePriority(): void {
  // Without the program or without root, it keeps the normal priority.
  spawnSync('chrt', ['--all-tasks', '--rr', '--reset-on-fork', '--pid', '1', `${process.pid}`]);
}

/**
 * Gives a detached process the CPU share of a node's pods. It simulates another machine, and would otherwise
 * starve while pods start.
 */
export function matchPodPriority(pid: number): void {
  try {
    fs.writeFileSync(`/proc/${pid}/autogroup`, '-10');
  } catch {
    // No root rights, or the kernel schedules by process.
  }
}

const CHECK_INTERVAL_MS = 50;

/** Worker code that records its longest wait for a CPU. */
const watch = `
  const { workerData: longestMs } = require('node:worker_threads');
  let lastMs = performance.now();
  setInterval(() => {
    const nowMs = performance.now();
    longestMs[0] = Math.max(longestMs[0], nowMs - lastMs - ${CHECK_INTERVAL_MS});
    lastMs = nowMs;
  }, ${CHECK_INTERVAL_MS});
`;

/**
 * Measures how long normal processes, such as monitors, wait for a CPU on this host. The test process runs at
 * a higher priority, so it uses a worker thread, which gets the normal one.
 */
export class CpuWaitMeter {
  readonly #longestMs = new Float64Array(new SharedArrayBuffer(Float64Array.BYTES_PER_ELEMENT));
  readonly #worker = new Worker(watch, { eval: true, workerData: this.#longestMs });

  get longestMs(): number {
    return this.#longestMs[0] ?? 0;
  }

  async stop(): Promise<void> {
    await this.#worker.terminate();
  }
}
