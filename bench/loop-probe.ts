// Loaded into the monitor with --import. Answers each message with the longest block since the previous one.
import { monitorEventLoopDelay, PerformanceObserver } from 'node:perf_hooks';

export interface LoopFigures {
  /** The longest time between two runs of a timer of 1 ms: one turn of the event loop, with all its callbacks. */
  readonly blockMs: number;
  /** The longest pause for garbage collection. */
  readonly collectionMs: number;
  readonly heapMb: number;
}

const delays = monitorEventLoopDelay({ resolution: 1 });
delays.enable();

let collectionMs = 0;
new PerformanceObserver((list) => {
  for (const { duration } of list.getEntries()) collectionMs = Math.max(collectionMs, duration);
}).observe({ type: 'gc' });

process.on('message', () => {
  const figures: LoopFigures = {
    blockMs: delays.max / 1e6,
    collectionMs,
    heapMb: process.memoryUsage().heapUsed / 2 ** 20,
  };
  process.send?.(figures);
  delays.reset();
  collectionMs = 0;
});
