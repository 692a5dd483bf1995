/** The size and the pace of the simulated CDN on a cluster, and the time limits that follow from them. */

/** True in `npm run bench -- cluster`, which needs more than two cores and enforces the time limits. */
export const isBenchmark = process.env['CLUSTER_BENCHMARK'] === 'yes';

/** Leaves CPU for starting pods when the cluster and eight monitors share two cores. */
const forTests = {
  cdnSize: { edges: 90, cachegroups: 15 },
  intervals: { health: 3000, stat: 6000, peers: 3000, trafficOps: 3000, timeout: 2000 },
  // Each cache stays broken for 34 s, which is longer than `NEVER_FOUND_MS`.
  faultCycle: { maxBroken: 9, everyMs: 2000 },
};

const forBenchmark: typeof forTests = {
  cdnSize: { edges: 300, cachegroups: 30 },
  intervals: { health: 1000, stat: 5000, peers: 1000, trafficOps: 500, timeout: 1500 },
  faultCycle: { maxBroken: 30, everyMs: 200 },
};

/** `intervals` has the polling intervals and the poll timeout, in ms. */
export const { cdnSize, intervals, faultCycle } = isBenchmark ? forBenchmark : forTests;

/**
 * The time in which all monitors report that a cache failed or recovered: one poll interval, the poll
 * timeout, two peer intervals (within and between groups) and processing time.
 */
export const detectionMs = intervals.health + intervals.timeout + 2 * intervals.peers + 500;

/** A slow machine does not explain a broken cache that is still available after ten polls. */
const NEVER_FOUND_MS = 10 * forTests.intervals.health;

/**
 * Returns how long a broken cache may be reported available.
 * @param delayMs a known delay, such as timeouts of peers, that the benchmark allows for
 */
export const detectionLimitMs = (delayMs: number): number =>
  isBenchmark ? detectionMs + delayMs : NEVER_FOUND_MS;

/** If monitors stop, each of the two peer hops may wait for `http_timeout_ms`. */
export const PEER_TIMEOUTS_MS = 2 * 2000;
