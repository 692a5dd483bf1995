/** Interprets `/api/monitor-groups`: which group polls what, and which members are live. */
import type { GroupMember, GroupSortKey, MonitorGroup, MonitorGroups, Since } from '../types.ts';
import { ageRank, sortedBy } from './sorting.ts';

/** Maps each cachegroup to the group that polls it, or to both during a handover. Empty in legacy mode. */
export function pollersOf(document: MonitorGroups | null): ReadonlyMap<string, string> {
  const pollers = new Map<string, string>();
  if (document?.mode !== 'distributed') return pollers;
  for (const { name, cachegroups } of document.groups) {
    for (const cachegroup of cachegroups) {
      const other = pollers.get(cachegroup);
      pollers.set(cachegroup, other === undefined ? name : `${other} + ${name}`);
    }
  }
  // A lost site still lists its cachegroups.
  for (const { cachegroup, home, standIn } of document.failovers)
    if (document.groups.some(({ name, site }) => site && name === home)) pollers.set(cachegroup, standIn);
  return pollers;
}

/**
 * Returns a member's liveness. This monitor polls all members of its own group but only one member of another
 * group at a time, so the rest may be unknown. A member whose last response was unusable is silent, even if
 * it still has its share of the polls.
 * @param own true in this monitor's group
 */
export function signOf(
  { self, live, lastSeenMs, since, error }: GroupMember,
  own: boolean,
): 'live' | 'silent' | 'unknown' {
  if (self) return 'live';
  if (error) return 'silent';
  if (since === null) return 'unknown';
  if (live) return 'live';
  return lastSeenMs === null && !own ? 'unknown' : 'silent';
}

/** The state of a member in words. */
export function stateOf(member: GroupMember, own: boolean) {
  const sign = signOf(member, own);
  if (sign !== 'silent') return sign === 'live' ? 'live' : 'not polled yet';
  if (member.error?.includes('its answer cannot be read')) return 'unreadable';
  // It responds, but not yet for long enough to get its share of the polls back.
  return member.error === null ? 'recovering' : 'lost';
}

/** Returns the other monitors in this monitor's group, whose verdicts it combines with its own. */
export const peersOf = (document: MonitorGroups | null) =>
  (document?.groups.find(({ own }) => own)?.members ?? []).filter(({ self }) => !self);

/** Peers whose verdicts are missing. */
export const lostPeersOf = (document: MonitorGroups | null) => peersOf(document).filter(({ error }) => error);

/** Sorts the groups and the members of each. */
export function sortedGroups(groups: readonly MonitorGroup[], key: GroupSortKey): MonitorGroup[] {
  const ranks = { dead: 0, silent: 0, partly: 1, unknown: 1, live: 2 };
  const sorted = <T extends { name: string; since?: Since | null }>(
    items: readonly T[],
    conditionOf: (item: T) => keyof typeof ranks,
  ) =>
    sortedBy(
      items,
      (item) =>
        key === 'name' ? item.name : key === 'condition' ? ranks[conditionOf(item)] : ageRank(item.since),
      key === 'longest',
      ({ name }) => name,
    );
  return sorted(groups, healthOf).map((group) => ({
    ...group,
    members: sorted(group.members, (member) => signOf(member, group.own)),
  }));
}

/**
 * Returns `dead` if no member is live or the group is unreachable, `partly` if a member is silent, else
 * `live`.
 */
export function healthOf({ members, reachable, own }: MonitorGroup): 'live' | 'partly' | 'dead' {
  const signs = members.map((member) => signOf(member, own));
  if (!reachable || !signs.includes('live')) return 'dead';
  return signs.includes('silent') ? 'partly' : 'live';
}

/**
 * Returns the URL of a member's web UI. Monitors of one CDN usually use the same scheme.
 * @param protocol of this page, `http:` or `https:`
 */
export function webUiUrl({ host, port }: Pick<GroupMember, 'host' | 'port'>, protocol: string) {
  const name = host.includes(':') ? `[${host}]` : host;
  return `${protocol}//${name}:${port}/`;
}

/** Live members of the groups that poll a cachegroup. Other sites have none that a browser can open. */
export const membersOf = (document: MonitorGroups | null, cachegroup: string) =>
  (document?.groups ?? [])
    .filter(({ cachegroups, site }) => !site && cachegroups.includes(cachegroup))
    .flatMap(({ members }) => members.filter(({ live }) => live));

/** Returns a few other monitors that were live at the last report, this monitor's group first. */
export const othersOf = (document: MonitorGroups | null) =>
  (document?.groups ?? [])
    .filter(({ site }) => !site)
    .sort((a, b) => Number(b.own) - Number(a.own))
    .flatMap(({ members }) => members.filter(({ self, live, error }) => live && !self && !error))
    .slice(0, 6);

/** Maps each cachegroup that `group` has taken over to its home group. */
export const homesOf = ({ failovers }: MonitorGroups, group: string): ReadonlyMap<string, string> =>
  new Map(
    failovers.filter(({ standIn }) => standIn === group).map(({ cachegroup, home }) => [cachegroup, home]),
  );
