import type { CachegroupName, CdnName, GroupName, MonitorName } from '../ids.ts';

/**
 * Lists who polls what in a CDN, for one monitor group. This is format version 1, defined in
 * `docs/assignment.schema.json`. The operator writes it, but it can also be written by hand.
 */
export interface AssignmentDocument {
  readonly version: 1;
  /** Starts at 1 and increases with every change. */
  readonly revision: number;
  readonly cdn: CdnName;
  /** The group that this document is for. */
  readonly group: GroupName;
  readonly redundancy: Redundancy;
  /** Every group of the CDN. */
  readonly groups: readonly AssignedGroup[];
  /** Handovers in progress. */
  readonly handovers: readonly Handover[];
  /** Cachegroups taken over from groups that are down. */
  readonly failovers: readonly Failover[];
}

/** The number of members of a group that poll each bucket of caches: all, or a number from 1 up. */
export type Redundancy = 'All' | number;

export interface AssignedGroup {
  readonly name: GroupName;
  /** The cachegroups that the group polls. During a handover, two groups list the same cachegroup. */
  readonly cachegroups: readonly CachegroupName[];
  readonly members: readonly GroupMember[];
}

export interface GroupMember {
  /** The monitor's name; in Kubernetes, the pod name. */
  readonly name: MonitorName;
  /** IP address (IPv6 without brackets) or DNS name. */
  readonly host: string;
  readonly port: number;
}

/** `to` is a new owner alongside `from`, which remains an owner until `to` polls the cachegroup. */
export interface Handover {
  readonly cachegroup: CachegroupName;
  readonly from: GroupName;
  readonly to: GroupName;
}

/** `home` is down: `standIn` polls its cachegroup until `home` is back. */
export interface Failover {
  readonly cachegroup: CachegroupName;
  readonly home: GroupName;
  readonly standIn: GroupName;
}

/** The result of comparing a new document with the current one. */
export type Succession =
  /** It has a higher revision, or is the first. */
  | 'apply'
  /** Nothing new. */
  | 'same'
  /** It has a lower revision and must be rejected. */
  | 'older'
  /** It has the same revision but different content, so a writer is wrong. It must be rejected. */
  | 'conflict';
