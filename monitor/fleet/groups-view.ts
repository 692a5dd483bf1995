import type { AssignedGroup, GroupMember } from '../../common/assignment/document.ts';
import type { CachegroupName, GroupName, MonitorName } from '../../common/ids.ts';
import type { GroupsView, GroupView, MemberView, Refusal } from '../peers/groups-view.ts';
import type { Assignment } from './assignment/offers.ts';

/** The state of the other monitors. Times are ms since the epoch, or null if there was no answer yet. */
export interface MonitorStatus {
  isLive(member: MonitorName): boolean;
  lastSeenMs(member: MonitorName): number | null;
  isReachable(group: GroupName): boolean;
  lastAnswerMs(group: GroupName): number | null;
  unreachableCachegroups(group: GroupName): readonly CachegroupName[];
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
  { name, cachegroups, members, isSite }: AssignedGroup,
  own: boolean,
  self: MonitorName,
  status: MonitorStatus,
  nowMs: number,
): GroupView {
  const lastAnswerMs = own ? nowMs : status.lastAnswerMs(name);
  return {
    name,
    own,
    ...(isSite && { site: isSite }),
    cachegroups: [...cachegroups].sort(),
    members: members.map((member) => memberView(member, self, status, nowMs)),
    reachable: own || status.isReachable(name),
    ageMs: lastAnswerMs === null ? null : Math.max(0, nowMs - lastAnswerMs),
    unreachableCachegroups: status.unreachableCachegroups(name),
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
