import { PerformanceObserver } from 'node:perf_hooks';
import type { CacheState } from '../health/cache-state.ts';
import type { PeerState } from '../peers/peer-states.ts';
import { float64, int64, uint64 } from '../stats/go-numbers.ts';
import type { Identity } from './identity.ts';

/** Values of the running process. */
export interface ProcessFigures {
  /** End of the newest collection; null: none yet. */
  readonly collectedMs: number | null;
  /** Share of the time that collections took, 0 to 1. */
  readonly collectingShare: number;
  /** ms since the epoch. */
  readonly nowMs: number;
  readonly uptimeSeconds: number;
  readonly heapUsedBytes: number;
  readonly heapTotalBytes: number;
  readonly residentBytes: number;
  readonly freeMemoryBytes: number;
  readonly errors: number;
  readonly polls: number;
  /** The configured interval between two health polls of a cache, in ms. */
  readonly targetIntervalMs: number;
  /** Active resources of Node.js, the closest match to goroutines. */
  readonly activeResources: number;
}

const MB = 2 ** 20;
/** The value of the Go monitor when no peer has been polled: the longest time that it can represent. */
const NO_PEER_MS = 9223372036854;

/** `/publish/Stats`: keys, order and types of reference 9.13, with real values where the Go monitor has constants (D60). */
export function processStats(
  identity: Identity,
  figures: ProcessFigures,
  caches: readonly CacheState[],
  peers: readonly PeerState<string>[],
): string {
  const oldest = oldestPolled(peers);
  const spans: number[] = [];
  let slowest: CacheState | undefined;
  for (const state of caches) {
    const { spanMs } = state.health;
    if (spanMs <= 0) continue;
    spans.push(spanMs);
    if (spanMs >= (slowest?.health.spanMs ?? 0)) slowest = state;
  }
  const actual = Math.round(slowest?.health.spanMs ?? 0);
  const target = Math.round(figures.targetIntervalMs);
  // If no cache was polled twice, there is no percentile. The Go monitor drops the connection then (D3).
  const percentile = Math.round(Float64Array.from(spans).sort()[Math.floor(spans.length * 0.95)] ?? 0);
  const stats = {
    'Max Memory (MB)': text(figures.residentBytes / MB),
    'git-revision': identity.gitRevision,
    'Error Count': text(figures.errors),
    uptime: text(figures.uptimeSeconds),
    'Free Memory (MB)': text(figures.freeMemoryBytes / MB),
    'Total Memory (MB)': text(figures.heapUsedBytes / MB),
    version: identity.version,
    'deploy-dir': identity.directory,
    'Fetch Count': text(figures.polls),
    'Query Interval Delta': text(actual - target),
    'Iteration Count': '0',
    name: identity.program,
    buildTimestamp: identity.buildTimestamp,
    'Query Interval Target': text(target),
    'Query Interval Actual': text(actual),
    'Slowest Cache': slowest?.subject.name ?? '',
    'Last Query Interval': text(Math.max(actual, target)),
    Goroutines: figures.activeResources,
    'Last Garbage Collection': goTime(figures.collectedMs),
    'Memory Bytes Allocated': uint64(figures.heapUsedBytes),
    'Total Bytes Allocated': uint64(figures.heapTotalBytes),
    'System Bytes Allocated': uint64(figures.residentBytes),
    'Oldest Polled Peer': oldest?.name ?? '',
    'Oldest Polled Peer Time (ms)': oldest === null ? NO_PEER_MS : uint64(figures.nowMs - oldest.lastMs),
    'Query Interval 95th Percentile (ms)': percentile,
    'gc-cpu-fraction': float64(figures.collectingShare),
  };
  return JSON.stringify({ stats });
}

/** The peer whose last result, good or bad, is the oldest. */
function oldestPolled(peers: readonly PeerState<string>[]): { name: string; lastMs: number } | null {
  let oldest: { name: string; lastMs: number } | null = null;
  for (const { name, lastMs } of peers) {
    if (lastMs !== null && (oldest === null || lastMs < oldest.lastMs)) oldest = { name, lastMs };
  }
  return oldest;
}

/** As Go prints a time; the unset one is 1970. */
const goTime = (timeMs: number | null): string =>
  new Date(timeMs ?? 0).toISOString().replace('T', ' ').replace('Z', ' +0000 UTC');

const text = (value: number): string => String(int64(value));

export interface GarbageCollection {
  /** ms since the epoch; null: none yet. */
  readonly lastMs: number | null;
  /** Total duration of all collections, in ms. */
  readonly totalMs: number;
}

/** Starts to watch the garbage collector. @returns a function that reports its work since then */
export function watchGarbageCollection(): () => GarbageCollection {
  let lastMs: number | null = null;
  let totalMs = 0;
  const observer = new PerformanceObserver((list) => {
    for (const { startTime, duration } of list.getEntries()) {
      lastMs = performance.timeOrigin + startTime + duration;
      totalMs += duration;
    }
  });
  observer.observe({ entryTypes: ['gc'] });
  return () => ({ lastMs, totalMs });
}
