import { PerformanceObserver } from 'node:perf_hooks';
import type { ProcessStats } from '../api/go-routes.ts';
import { float64, int64, uint64 } from '../health/go-numbers.ts';
import type { CacheView } from '../peers/cache-view.ts';
import type { PeerState } from '../peers/peer-states.ts';
import type { Identity } from './identity.ts';

/** Values of the running process. */
export interface ProcessState {
  /** The end of the last garbage collection, or null before the first. */
  readonly collectedMs: number | null;
  /** The share of time spent in garbage collection, 0 to 1. */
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
/** The Go monitor's value when no peer has been polled: its longest possible duration. */
const NO_PEER_MS = 9223372036854;

/**
 * Writes `/publish/Stats` with the Go monitor's keys, order and types, but real values where it has
 * constants.
 */
export function processStats(
  identity: Identity,
  runtime: ProcessState,
  caches: readonly CacheView[],
  peers: readonly PeerState<string>[],
): string {
  const oldest = oldestPolled(peers);
  const spans: number[] = [];
  let slowest: CacheView | undefined;
  for (const state of caches) {
    const { spanMs } = state.polls.health;
    if (spanMs <= 0) continue;
    spans.push(spanMs);
    if (spanMs >= (slowest?.polls.health.spanMs ?? 0)) slowest = state;
  }
  const actual = Math.round(slowest?.polls.health.spanMs ?? 0);
  const target = Math.round(runtime.targetIntervalMs);
  // There is no percentile until a cache was polled twice. We report 0; the Go monitor drops the connection.
  const percentile = Math.round(Float64Array.from(spans).sort()[Math.floor(spans.length * 0.95)] ?? 0);
  const stats: ProcessStats = {
    'Max Memory (MB)': text(runtime.residentBytes / MB),
    'git-revision': identity.gitRevision,
    'Error Count': text(runtime.errors),
    uptime: text(runtime.uptimeSeconds),
    'Free Memory (MB)': text(runtime.freeMemoryBytes / MB),
    'Total Memory (MB)': text(runtime.heapUsedBytes / MB),
    version: identity.version,
    'deploy-dir': identity.directory,
    'Fetch Count': text(runtime.polls),
    'Query Interval Delta': text(actual - target),
    'Iteration Count': '0',
    name: identity.program,
    buildTimestamp: identity.buildTimestamp,
    'Query Interval Target': text(target),
    'Query Interval Actual': text(actual),
    'Slowest Cache': slowest?.monitored.name ?? '',
    'Last Query Interval': text(Math.max(actual, target)),
    Goroutines: runtime.activeResources,
    'Last Garbage Collection': goTime(runtime.collectedMs),
    'Memory Bytes Allocated': uint64(runtime.heapUsedBytes),
    'Total Bytes Allocated': uint64(runtime.heapTotalBytes),
    'System Bytes Allocated': uint64(runtime.residentBytes),
    'Oldest Polled Peer': oldest?.name ?? '',
    'Oldest Polled Peer Time (ms)': oldest === null ? NO_PEER_MS : uint64(runtime.nowMs - oldest.lastMs),
    'Query Interval 95th Percentile (ms)': percentile,
    'gc-cpu-fraction': float64(runtime.collectingShare),
  };
  return JSON.stringify({ stats });
}

/** Returns the peer with the oldest last poll, successful or not. */
function oldestPolled(peers: readonly PeerState<string>[]): { name: string; lastMs: number } | null {
  let oldest: { name: string; lastMs: number } | null = null;
  for (const { name, lastMs } of peers) {
    if (lastMs !== null && (oldest === null || lastMs < oldest.lastMs)) oldest = { name, lastMs };
  }
  return oldest;
}

/** Formats a time like Go. Null becomes 1970. */
const goTime = (timeMs: number | null): string =>
  new Date(timeMs ?? 0).toISOString().replace('T', ' ').replace('Z', ' +0000 UTC');

const text = (value: number): string => String(int64(value));

export interface GarbageCollection {
  /** The end of the last collection in ms since the epoch, or null before the first. */
  readonly lastMs: number | null;
  /** Total duration of all collections, in ms. */
  readonly totalMs: number;
}

/** Starts watching the garbage collector. Returns a function that reports its work so far. */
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
