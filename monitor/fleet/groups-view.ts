import type { GroupMember } from '../../common/assignment/document.ts';
import type { MonitorName } from '../../common/ids.ts';
import type { GroupsView, GroupView, MemberView } from '../peers/groups-view.ts';
import type { Assignment } from './assignment/offers.ts';
import type { AssignmentSources } from './assignment/sources.ts';
import type { CacheOwnership } from './ownership/cache-ownership.ts';
import type { GroupPeering } from './peering/group-peering.ts';
import type { KnownToOthers } from './verdicts/knowledge.ts';
import type { Roster } from './verdicts/roster.ts';

interface GroupsState {
  readonly known: Pick<KnownToOthers, 'unreachableCachegroups'> & { readonly roster: Pick<Roster, 'member'> };
  readonly peering: Pick<GroupPeering, 'isReachable'>;
  readonly ownership: Pick<CacheOwnership, 'standIns'>;
  readonly sources: Pick<AssignmentSources, 'lastRefusal'>;
}

/** Returns the groups of an assignment, and which of their members are alive. `nowMs` is in ms since the epoch. */
export function groupsView(
  { document, source }: Assignment,
  self: MonitorName,
  { known, peering, ownership, sources }: GroupsState,
  nowMs: number,
): GroupsView {
  const { cdn, group, revision, redundancy, handovers, failovers } = document;
  const memberView = ({ name, host, port }: GroupMember, isOwn: boolean): MemberView => {
    if (name === self) return { name, host, port, self: true, live: true, lastSeenMs: nowMs };
    const { isLive, failures, seenWallMs } = known.roster.member(name);
    return { name, host, port, self: false, live: isOwn ? isLive : failures === 0, lastSeenMs: seenWallMs };
  };
  const groups = document.groups.map(({ name, cachegroups, members, isSite }): GroupView => {
    const own = name === group;
    const seenMs = own ? [nowMs] : members.flatMap((one) => known.roster.member(one.name).seenWallMs ?? []);
    return {
      name,
      own,
      ...(isSite && { site: isSite }),
      cachegroups: [...cachegroups].sort(),
      members: members.map((member) => memberView(member, own)),
      reachable: own || peering.isReachable(name),
      ageMs: seenMs.length === 0 ? null : Math.max(0, nowMs - Math.max(...seenMs)),
      unreachableCachegroups: known.unreachableCachegroups(name),
    };
  });
  return {
    cdn,
    mode: 'distributed',
    group,
    revision,
    source,
    redundancy,
    refused: sources.lastRefusal,
    groups,
    handovers,
    failovers,
    takeovers: ownership.standIns,
  };
}
