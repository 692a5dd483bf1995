import type { GroupsView, GroupView, MemberView } from '../groups/groups-view.ts';
import type { PeerContact } from '../peers/since.ts';
import type { Served } from './served.ts';

/** Adds `since` and `error` to each group and member of `/api/monitor-groups`. */
export function withContacts(
  view: GroupsView,
  { identity, peering, groups }: Pick<Served, 'identity' | 'peering' | 'groups'>,
): GroupsView {
  const sinceStart: PeerContact = { since: { timeMs: identity.startedMs, isLonger: false }, error: null };
  const contactOf = (known: Partial<PeerContact> | undefined): PeerContact => ({
    since: known?.since ?? null,
    error: known?.error ?? null,
  });
  const memberOf = (member: MemberView, own: boolean): MemberView & PeerContact => {
    const known = own ? peering.states.get(member.name) : groups?.memberContact(member.name);
    return { ...member, ...(member.self ? sinceStart : contactOf(known)) };
  };
  const groupOf = (group: GroupView): GroupView & PeerContact => ({
    ...group,
    // The own group may have been there before this monitor.
    ...(group.own
      ? { since: { timeMs: identity.startedMs, isLonger: true }, error: null }
      : contactOf(groups?.states.get(group.name))),
    members: group.members.map((member) => memberOf(member, group.own)),
  });
  return { ...view, groups: view.groups.map(groupOf) };
}
