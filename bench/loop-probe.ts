// Loaded into the monitor with --import. Answers each message with the longest block since the previous one.
import { monitorEventLoopDelay, PerformanceObserver } from 'node:perf_hooks';

export interface LoopStats {
  /** The longest time between two runs of a timer of 1 ms: one turn of the event loop, with all its callbacks. */
  readonly blockMs: number;
  /** The most CPU time between two runs of that timer, which excludes time spent waiting for a core. */
  readonly blockCpuMs: number;
  /** The longest pause for garbage collection. */
  readonly collectionMs: number;
}

const delays = monitorEventLoopDelay({ resolution: 1 });
delays.enable();

const threadCpuMs = (): number => {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
};
let blockCpuMs = 0;
let lastCpuMs = threadCpuMs();
setInterval(() => {
  const cpuMs = threadCpuMs();
  blockCpuMs = Math.max(blockCpuMs, cpuMs - lastCpuMs);
  lastCpuMs = cpuMs;
}, 1).unref();

let collectionMs = 0;
new PerformanceObserver((list) => {
  for (const { duration } of list.getEntries()) collectionMs = Math.max(collectionMs, duration);
}).observe({ type: 'gc' });

process.on('message', () => {
  const values: LoopStats = {
    blockMs: delays.max / 1e6,
    blockCpuMs,
    collectionMs,
  };
  process.send?.(values);
  delays.reset();
  blockCpuMs = 0;
  collectionMs = 0;
});
