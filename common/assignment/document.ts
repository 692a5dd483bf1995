import type { CachegroupName, CdnName, GroupName, MonitorName } from '../ids.ts';
import { byByteOrder } from '../strings.ts';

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
  /** Set on the groups that a monitor adds for other sites, whose members are URLs. It is never stored. */
  readonly isSite?: true;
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

/**
 * Serializes an assignment document. Equal documents give equal bytes, whatever the order of their lists.
 * Each group is one line, which is easy to diff and stays small with thousands of cachegroups.
 */
export function encodeAssignment(document: AssignmentDocument): string {
  const { version, revision, cdn, group, redundancy } = document;
  const head = Object.entries({ version, revision, cdn, group, redundancy });
  const members = head.map(([key, value]) => `  ${JSON.stringify(key)}: ${JSON.stringify(value)}`);
  members.push(groupsText(document.groups));
  const handovers = sortedBy('cachegroup', document.handovers).map(({ cachegroup, from, to }) =>
    JSON.stringify({ cachegroup, from, to }),
  );
  if (handovers.length > 0) members.push(list('handovers', handovers));
  const failovers = sortedBy('cachegroup', document.failovers).map(({ cachegroup, home, standIn }) =>
    JSON.stringify({ cachegroup, home, standIn }),
  );
  if (failovers.length > 0) members.push(list('failovers', failovers));
  return `{\n${members.join(',\n')}\n}\n`;
}

/** Decides what to do with `next`. `current` is null if no document is in force. */
export function succession(current: AssignmentDocument | null, next: AssignmentDocument): Succession {
  if (current === null || next.revision > current.revision) return 'apply';
  if (next.revision < current.revision) return 'older';
  return encodeAssignment(next) === encodeAssignment(current) ? 'same' : 'conflict';
}

/**
 * Returns true if two documents differ at most in their revision. Otherwise the next one needs a higher
 * revision.
 */
export function sameContent(a: AssignmentDocument, b: AssignmentDocument): boolean {
  return encodeAssignment({ ...a, revision: 1 }) === encodeAssignment({ ...b, revision: 1 });
}

/**
 * Caches serialized groups. All documents of a revision share their groups, and there may be 200 documents of
 * 100 KB.
 */
const knownGroups = new WeakMap<readonly AssignedGroup[], string>();

function groupsText(groups: readonly AssignedGroup[]): string {
  return knownGroups.getOrInsertComputed(groups, () =>
    list('groups', sortedBy('name', groups).map(groupLine)),
  );
}

function groupLine({ name, cachegroups, members }: AssignedGroup): string {
  return JSON.stringify({
    name,
    cachegroups: [...cachegroups].sort(byByteOrder),
    members: sortedBy('name', members).map(({ name, host, port }) => ({ name, host, port })),
  });
}

function list(key: string, lines: readonly string[]): string {
  if (lines.length === 0) return `  ${JSON.stringify(key)}: []`;
  return `  ${JSON.stringify(key)}: [\n${lines.map((line) => `    ${line}`).join(',\n')}\n  ]`;
}

function sortedBy<Key extends string, Item extends Readonly<Record<Key, string>>>(
  key: Key,
  items: readonly Item[],
): Item[] {
  return [...items].sort((a, b) => byByteOrder(a[key], b[key]));
}
