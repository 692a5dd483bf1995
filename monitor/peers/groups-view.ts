import type {
  AssignedGroup,
  Failover,
  GroupMember,
  Handover,
  Redundancy,
} from '../../common/assignment/document.ts';
import {
  type CachegroupName,
  type CdnName,
  type GroupName,
  groupName,
  type MonitorName,
} from '../../common/ids.ts';
import type { MonitoringConfig } from '../../common/traffic-ops/monitoring.ts';
import { COMPUTED_REVISION } from '../distributed/assignment/from-snapshot.ts';
import type { Assignment, AssignmentSource, Refusal } from '../distributed/assignment/offers.ts';
import type { PeerStates } from './peer-states.ts';

/** The groups and what they poll, as `/api/monitor-groups` shows them. */
export interface GroupsView {
  readonly cdn: CdnName | null;
  readonly mode: 'legacy' | 'distributed';
  /** This monitor's group, or null if it has none yet. */
  readonly group: GroupName | null;
  readonly revision: number;
  readonly source: AssignmentSource;
  readonly redundancy: Redundancy;
  /** The last refused document, until the same source delivers a good one. */
  readonly refused: Refusal | null;
  readonly groups: readonly GroupView[];
  readonly handovers: readonly Handover[];
  readonly failovers: readonly Failover[];
}

export interface GroupView {
  readonly name: GroupName;
  readonly own: boolean;
  readonly cachegroups: readonly CachegroupName[];
  readonly members: readonly MemberView[];
  /** True if the group answered the last requests. This monitor's group is always reachable. */
  readonly reachable: boolean;
  /** The time since its last answer, or null if it has never answered. */
  readonly ageMs: number | null;
}

export interface MemberView extends GroupMember {
  readonly self: boolean;
  readonly live: boolean;
  /** The time of its last answer in ms since the epoch, or null if it has never answered. */
  readonly lastSeenMs: number | null;
}

/** The state of the other monitors. Times are ms since the epoch, or null if there was no answer yet. */
export interface MonitorStatus {
  isLive(member: MonitorName): boolean;
  lastSeenMs(member: MonitorName): number | null;
  isReachable(group: GroupName): boolean;
  lastAnswerMs(group: GroupName): number | null;
}

/** Returns the groups of an assignment, and which of their members are alive. */
export function groupsView(
  { document, source }: Assignment,
  self: MonitorName,
  status: MonitorStatus,
  refused: Refusal | null,
  nowMs: number,
): GroupsView {
  const { cdn, group, revision, redundancy, handovers, failovers } = document;
  const groups = document.groups.map((one) => groupView(one, one.name === group, self, status, nowMs));
  return {
    cdn,
    mode: 'distributed',
    group,
    revision,
    source,
    redundancy,
    refused,
    groups,
    handovers,
    failovers,
  };
}

function groupView(
  { name, cachegroups, members }: AssignedGroup,
  own: boolean,
  self: MonitorName,
  status: MonitorStatus,
  nowMs: number,
): GroupView {
  const lastAnswerMs = own ? nowMs : status.lastAnswerMs(name);
  return {
    name,
    own,
    cachegroups: [...cachegroups].sort(),
    members: members.map((member) => memberView(member, self, status, nowMs)),
    reachable: own || status.isReachable(name),
    ageMs: lastAnswerMs === null ? null : Math.max(0, nowMs - lastAnswerMs),
  };
}

function memberView(
  member: GroupMember,
  self: MonitorName,
  status: MonitorStatus,
  nowMs: number,
): MemberView {
  const { name, host, port } = member;
  const seen =
    name === self
      ? { self: true, live: true, lastSeenMs: nowMs }
      : { self: false, live: status.isLive(name), lastSeenMs: status.lastSeenMs(name) };
  return { name, host, port, ...seen };
}

/** Returns the view of legacy mode, where this monitor and its peers are one group that polls everything. */
export function legacyView(
  cdn: CdnName | null,
  config: MonitoringConfig | null,
  self: MonitorName,
  peers: PeerStates<MonitorName>,
  nowMs: number,
): GroupsView {
  const own = config?.monitors.get(self);
  const name = groupName(own?.cachegroup ?? '');
  const cachegroups = config === null ? [] : cachegroupsOf(config);
  const members: MemberView[] = [
    {
      name: self,
      host: own?.fqdn ?? '',
      port: own?.port ?? 0,
      self: true,
      live: true,
      lastSeenMs: nowMs,
    },
  ];
  for (const { name: peer, isAvailable, lastSuccessMs } of peers.sorted) {
    const monitor = config?.monitors.get(peer);
    members.push({
      name: peer,
      host: monitor?.fqdn ?? '',
      port: monitor?.port ?? 0,
      self: false,
      live: isAvailable,
      lastSeenMs: lastSuccessMs,
    });
  }
  return {
    cdn,
    mode: 'legacy',
    group: name,
    revision: COMPUTED_REVISION,
    source: 'snapshot',
    redundancy: 'All',
    refused: null,
    groups: [{ name, own: true, cachegroups, members, reachable: true, ageMs: 0 }],
    handovers: [],
    failovers: [],
  };
}

const known = new WeakMap<MonitoringConfig, readonly CachegroupName[]>();

/** Returns the sorted cachegroups. They are cached, because the web UI requests the view every second. */
function cachegroupsOf(config: MonitoringConfig): readonly CachegroupName[] {
  const names =
    known.get(config) ?? [...new Set([...config.caches.values()].map(({ cachegroup }) => cachegroup))].sort();
  known.set(config, names);
  return names;
}
