/** What a monitor reaches. Its Lease passes this to the operator, which compares new monitors with old ones. */
import type { TriedSettings } from '../snapshot/guards/poll-trials.ts';
import type { Family } from '../snapshot/polling-protocols.ts';

export interface Reach {
  /** Why the last request gave no new snapshot, or null if it gave one. */
  readonly trafficOpsProblem: string | null;
  /** True if Traffic Ops answers, and the problem is its snapshot. */
  readonly isSnapshotRejected: boolean;
  /** Null until the monitor has a snapshot. */
  readonly triedSettings: TriedSettings | null;
  /** The `snapshotId` of its snapshot. Absent until it has one. */
  readonly snapshotId?: string | undefined;
  /** The IP family over which none of its available caches is available, or null. */
  readonly lostFamily: Family | null;
  readonly caches: CacheReach;
}

/** About the REPORTED caches that the monitor polls itself. */
export interface CacheReach {
  /** The caches that answer now. */
  readonly answering: number;
  /** The caches that have not answered in time since its start, over one IP family or both. */
  readonly unanswered: number;
  /** Those of them that are healthy for another monitor. */
  readonly missed: number;
  /** Those monitors, as `reachKey` names them. */
  readonly missedBy: readonly string[];
  /** The cachegroups of the missed caches, if none of their caches has answered. */
  readonly missedCachegroups: readonly string[];
  /** One of the missed or else of the unanswered caches, with its error. Empty if there is none. */
  readonly example: string;
  /** True if it knows of no answer from any cache to any monitor. */
  readonly isBlind: boolean;
}

/** Names a monitor. Those of other sites may have the same name. An empty name stands for a group of older monitors. */
export const reachKey = (group: string, monitor: string): string => `${group}/${monitor}`;
