/**
 * The size and the pace of the simulated CDN on a cluster, and the time limits that follow from them. They leave CPU for
 * starting pods when the cluster and eight monitors share two cores.
 */

export const cdnSize = { edges: 90, cachegroups: 15 };

/** The polling intervals and the poll timeout, in ms. */
export const intervals = { health: 3000, stat: 6000, peers: 3000, trafficOps: 3000, timeout: 2000 };

/** Each cache stays broken for 34 s, which is longer than `NEVER_FOUND_MS`. */
export const faultCycle = { maxBroken: 9, everyMs: 2000 };

/**
 * The time in which all monitors report that a cache failed or recovered: one poll interval, the poll
 * timeout, two peer intervals (within and between groups) and processing time.
 */
export const detectionMs = intervals.health + intervals.timeout + 2 * intervals.peers + 500;

/** A slow machine does not explain a broken cache that is still available after ten polls. */
export const NEVER_FOUND_MS = 10 * intervals.health;
