/** Interprets `/api/monitor-groups`: which group polls what, and which members are live. */

import { isRefusing, lagOf, type Monitor } from './groups-facts.ts';
import { lossWord } from './incident-texts.ts';
import { ageRank, sortedBy } from './sorting.ts';
import type { GroupMember, GroupSortKey, MonitorGroup, MonitorGroups, Since } from './types.ts';

/** Maps each cachegroup to the group that polls it, or to both during a handover. Empty in legacy mode. */
export const pollersOf = (document: MonitorGroups | null): ReadonlyMap<string, string> =>
  new Map([...pollingsOf(document)].map(([cachegroup, { groups }]) => [cachegroup, groups.join(' + ')]));

/** The same for the groups that each cachegroup is assigned to, even if another polls it in their place. */
export const ownersOf = (document: MonitorGroups | null) =>
  pollersOf(document && { ...document, failovers: [], takeovers: [] });

export interface Polling {
  /** The groups that poll the cachegroup now. */
  readonly groups: readonly string[];
  /** The group that normally polls it, if one of `groups` stands in for that. */
  readonly home: string | null;
}

/** Returns who polls each cachegroup. Empty in legacy mode. */
export function pollingsOf(document: MonitorGroups | null): ReadonlyMap<string, Polling> {
  const pollings = new Map<string, Polling>();
  if (document?.mode !== 'distributed') return pollings;
  const { groups, failovers, takeovers = [] } = document;
  for (const { name, cachegroups } of groups)
    for (const cachegroup of cachegroups)
      pollings.set(cachegroup, { groups: [...(pollings.get(cachegroup)?.groups ?? []), name], home: null });
  // The operator's failovers are in the lists already. A group that is lost otherwise still lists its cachegroups.
  for (const { cachegroup, home, standIn } of [...failovers, ...takeovers])
    pollings.set(cachegroup, { groups: [standIn], home: pollings.get(cachegroup)?.home ?? home });
  return pollings;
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
  // It responds, but not yet for long enough to get its share of the polls back.
  return member.error === null ? 'recovering' : lossOf([member]);
}

/** Returns the word for monitors whose verdicts are missing. Only silent ones are lost. */
export function lossOf(members: readonly GroupMember[]) {
  if (members.length > 0 && members.every(({ isStopped }) => isStopped)) return 'stopped';
  const words = members.map(({ loss = 'silent' }) => lossWord(loss));
  return words.includes('lost') ? 'lost' : (words[0] ?? 'lost');
}

/** Returns the other monitors in this monitor's group, whose verdicts it combines with its own. */
export const peersOf = (document: MonitorGroups | null) =>
  (document?.groups.find(({ own }) => own)?.members ?? []).filter(({ self }) => !self);

/** Peers whose verdicts are missing. */
export const lostPeersOf = (document: MonitorGroups | null) => peersOf(document).filter(({ error }) => error);

/** The members of another site are its URLs, so it lists its monitors separately. */
export const monitorsOf = ({ site, members, monitors = [] }: MonitorGroup): readonly Monitor[] =>
  site ? monitors : members;

/** Returns the names of the monitors, in all groups and sites, that are known to refuse routers now. */
export const refusingIn = (document: MonitorGroups | null): string[] =>
  (document?.groups ?? [])
    .flatMap(monitorsOf)
    .filter(isRefusing)
    .map(({ name }) => name);

/** Sorts the groups and the members of each. */
export function sortedGroups(groups: readonly MonitorGroup[], key: GroupSortKey): MonitorGroup[] {
  const ranks = { dead: 0, silent: 0, refusing: 1, partly: 2, unknown: 2, lagging: 3, live: 4 };
  const worstOf = (condition: keyof typeof ranks, monitors: readonly Monitor[]): keyof typeof ranks => {
    if (ranks[condition] > ranks.refusing && monitors.some(isRefusing)) return 'refusing';
    return condition === 'live' && monitors.some(lagOf) ? 'lagging' : condition;
  };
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
  return sorted(groups, (group) => worstOf(healthOf(group), monitorsOf(group))).map((group) => ({
    ...group,
    members: sorted(group.members, (member) => worstOf(signOf(member, group.own), [member])),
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

/** The caches of a cachegroup or a group. `available` has only confirmed ones. */
export type CacheNumbers = Readonly<Record<'all' | 'available' | 'unconfirmed' | 'down', number>>;

/**
 * Returns the worst that is known of a group, for the head of its card.
 * @param site replaces the state of the members if the group is another site
 */
export function badgeOf(
  group: MonitorGroup,
  { available, unconfirmed, down }: CacheNumbers,
  site: { badge: string; health: ReturnType<typeof healthOf> } | null = null,
): { text: string; level: 'bad' | 'warn' | 'good' } {
  const [health, monitors] = [site?.health ?? healthOf(group), monitorsOf(group)];
  const live = group.members.filter((member) => signOf(member, group.own) === 'live').length;
  const some = live === group.members.length ? 'all members' : `${live} of ${group.members.length} members`;
  const presence = site?.badge ?? (live === 0 ? 'no member live' : `${some} live`);
  const refusing = monitors.filter(isRefusing).length;
  if (refusing > 0 && refusing === monitors.length) return { text: 'refuses routers', level: 'bad' };
  if (health === 'dead') return { text: presence, level: 'bad' };
  if (refusing > 0) return { text: `${refusing} of ${monitors.length} refusing routers`, level: 'warn' };
  if (health === 'partly') return { text: presence, level: 'warn' };
  if (unconfirmed > 0) return { text: 'caches unconfirmed', level: 'warn' };
  if (available === 0 && down > 0) return { text: 'no cache available', level: 'warn' };
  const lag = monitors.map(lagOf).find(Boolean);
  return lag ? { text: `snapshot ${lag}`, level: 'warn' } : { text: presence, level: 'good' };
}

/**
 * Returns the URL of a member's web UI. Monitors of one CDN usually use the same scheme.
 * @param protocol of this page, `http:` or `https:`
 */
export const webUiUrl = (member: Pick<GroupMember, 'host' | 'port'>, protocol: string) =>
  `${protocol}//${addressOf(member)}/`;

export const addressOf = ({ host, port }: Pick<GroupMember, 'host' | 'port'>) =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`;

/**
 * Returns true if the browser can probably open the members' addresses. Those from Traffic Ops are hosts. An
 * assignment lists pods, which a page opened through an Ingress or a forwarded port cannot reach.
 * @param pageHost `location.host`
 */
export function canOpenMembers(document: MonitorGroups | null, pageHost: string) {
  if (document === null) return false;
  if (document.mode === 'legacy' || document.source === 'snapshot') return true;
  const self = document.groups.flatMap(({ members }) => members).find((member) => member.self);
  return self !== undefined && [pageHost, `${pageHost}:80`, `${pageHost}:443`].includes(addressOf(self));
}

/** Returns a few other monitors that were live at the last report, this monitor's group first. */
export const othersOf = (document: MonitorGroups | null, pageHost: string) =>
  (document?.groups ?? [])
    .filter(({ site }) => !site && canOpenMembers(document, pageHost))
    .sort((a, b) => Number(b.own) - Number(a.own))
    .flatMap(({ members }) => members.filter(({ self, live, error }) => live && !self && !error))
    .slice(0, 6);

/** Maps each cachegroup that `group` has taken over to its home group. */
export const homesOf = (pollings: ReadonlyMap<string, Polling>, group: string): ReadonlyMap<string, string> =>
  new Map(
    [...pollings].flatMap(([cachegroup, { groups, home }]) =>
      home !== null && groups.includes(group) ? [[cachegroup, home] as const] : [],
    ),
  );
