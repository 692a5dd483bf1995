import { cachegroupsWithoutBackup } from '../../common/assignment/without-backup.ts';
import type { CacheName, GroupName } from '../../common/ids.ts';
import { byByteOrder } from '../../common/strings.ts';
import { monotonicNow } from '../../common/time.ts';
import type { GroupMember, MonitorGroup, MonitorGroups } from '../api/operations-routes.ts';
import { isPolledLocally } from '../health/cache-state.ts';
import type { CacheView } from '../peers/cache-view.ts';
import type { GroupsView, GroupView, MemberView } from '../peers/groups-view.ts';
import type { PeerContact } from '../peers/peer-states.ts';
import { withShortError } from './failed-polls.ts';
import { rfc3339 } from './http/json-text.ts';
import { ownFacts, withFacts } from './member-facts.ts';
import type { Served } from './served.ts';

/**
 * Writes `/api/monitor-groups`: each group's cachegroups, and the source of each verdict
 * (docs/concepts/distributed-mode.md).
 */
export function monitorGroups(
  view: GroupsView,
  caches: readonly CacheView[],
  groupOf: (cache: CacheView) => GroupName | null,
  self: string,
  nowMs: number,
  isUnknown: (cache: CacheName) => boolean = () => false,
): string {
  const { refused, ...rest } = view;
  const withoutBackup = new Set([...cachegroupsWithoutBackup(view.groups).values()].flat());
  const head = JSON.stringify({
    ...rest,
    cachegroupsWithoutBackup: [...withoutBackup].sort(byByteOrder),
    refused:
      refused === null
        ? null
        : { source: refused.source, reason: refused.reason, time: rfc3339(refused.timeMs) },
  } satisfies Omit<MonitorGroups, 'groups' | 'caches'>);
  // An object would put numeric names first.
  const members = caches.map(
    (cache) =>
      `${JSON.stringify(cache.monitored.name)}:${JSON.stringify({ ...cacheEntry(cache, groupOf(cache), self, nowMs), ...(isUnknown(cache.monitored.name) && { unknown: true }) })}`,
  );
  return `${head.slice(0, -1)},"caches":{${members.join(',')}}}`;
}

function cacheEntry(state: CacheView, group: GroupName | null, self: string, nowMs: number) {
  const { monitored, source, lastPollMs } = state;
  const cachegroup = monitored.server.cachegroup;
  // The age of a received verdict counts from its arrival, because the sender's clock may differ from ours.
  const sinceMs = source?.kind === 'received' ? source.receivedMs : lastPollMs;
  return {
    cachegroup,
    group,
    from: source?.kind === 'received' ? source.from : source?.kind === 'poll' ? self : null,
    direct: isPolledLocally(state),
    ageMs: sinceMs === null ? null : Math.max(0, Math.round(nowMs - sinceMs)),
  };
}

/** Adds `since` and `error` to each group and member of `/api/monitor-groups`, and all else that is known of members. */
export function withContacts(view: GroupsView, served: Served): GroupsView {
  const { identity, peering, groups, starts } = served;
  const listed = served.snapshot()?.monitoring.monitors;
  const sinceStart: PeerContact = { since: { timeMs: identity.startedMs, isLonger: false }, error: null };
  const contactOf = (known: Partial<PeerContact> | undefined): PeerContact => ({
    since: known?.since ?? null,
    error: known?.error ?? null,
  });
  const memberOf = (member: MemberView, own: boolean): MemberView & GroupMember => {
    const known = own ? peering.states.get(member.name) : groups?.memberContact(member.name);
    const contact = member.self ? sinceStart : contactOf(known);
    const isStopped = contact.error !== null && starts.wasStopped(member.name, contact.since?.timeMs ?? 0);
    const loss = member.self ? undefined : known?.loss;
    const marks = { ...(isStopped && { isStopped }), ...(loss === 'unreadable' && { isUnreadable: true }) };
    const cachegroup = listed?.get(member.name)?.cachegroup || undefined;
    return { ...member, ...withShortError(contact), loss, ...marks, cachegroup };
  };
  const groupOf = (group: GroupView): GroupView & MonitorGroup => ({
    ...group,
    // This monitor's group may be older than this process.
    ...(group.own
      ? { since: { timeMs: identity.startedMs, isLonger: true }, error: null }
      : contactOf(groups?.states.get(group.name))),
    members: group.members.map((member) => memberOf(member, group.own)),
  });
  const site = view.site && { ...view.site, others: view.site.others.map(withShortError) };
  const source = {
    own: ownFacts(served),
    heard: served.facts,
    nowMs: Date.now(),
    monotonicMs: monotonicNow(),
  };
  return { ...view, groups: withFacts(view.groups.map(groupOf), source), ...(site && { site }) };
}
