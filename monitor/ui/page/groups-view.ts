/** The Groups view: the state of each monitor, which group polls what, and which handovers are in progress. */

import { byId, element, replaceChanged, setText } from './dom.ts';
import { count, duration, lastingText, visible } from './format.ts';
import {
  addressOf,
  badgeOf,
  type CacheNumbers,
  canOpenMembers,
  healthOf,
  homesOf,
  lossOf,
  monitorsOf,
  pollingsOf,
  signOf,
  sortedGroups,
  stateOf,
  webUiUrl,
} from './groups.ts';
import { factsOf, isRefusing, type Monitor, monitorsSummary } from './groups-facts.ts';
import { monitorNow } from './monitor-api.ts';
import { writeState } from './page-state.ts';
import { describeOtherSite, describeSite, otherSiteOf, titleOf } from './sites.ts';
import type { GroupMember, GroupSortKey, MonitorGroup, MonitorGroups } from './types.ts';

/** A group's data counts as stale after this long. */
const STALE_MS = 5000;

/** @param document null if not loaded yet */
export function showGroups(
  document: MonitorGroups | null,
  cachegroups: ReadonlyMap<string, CacheNumbers>,
  sort: GroupSortKey = 'name',
) {
  const legacy = document === null || document.mode === 'legacy';
  const hasLinks = canOpenMembers(document, location.host);
  byId('groups-legacy').hidden = !legacy;
  byId('groups-head').hidden = legacy;
  byId('site-head').hidden = !document?.site;
  setText(byId('site-head'), document?.site ? describeSite(document.site) : '');
  replaceChanged(byId('without-backup'), withoutBackupOf(document?.cachegroupsWithoutBackup ?? []));
  if (document === null || legacy) {
    // All monitors are equal in legacy mode, so a group name would mean nothing.
    const peers = sortedGroups(document?.groups ?? [], sort).map((group) => ({
      ...group,
      name: 'This monitor and its peers',
    }));
    replaceChanged(byId('groups-list'), [
      ...summaryOf(peers),
      ...peers.map((group) => cardOf(group, '', hasLinks, cachegroups, new Map())),
    ]);
    byId('handovers').replaceChildren();
    return;
  }
  const { group, revision, source, groups, handovers } = document;
  const pollings = pollingsOf(document);
  const revisionText = revision ? ` · revision ${revision}` : '';
  setText(
    byId('groups-head'),
    `This monitor belongs to group ${group}${revisionText} · assigned by ${sourceLabel(source)}`,
  );
  const cards = sortedGroups(groups, sort).map((each) => {
    const other = otherSiteOf(document, each);
    const note = each.own
      ? 'this group'
      : each.site && each.name === (other?.name ?? each.name)
        ? 'site'
        : '';
    const site = other && describeOtherSite(document, each, other);
    const homes = [...homesOf(pollings, each.name)].map(
      ([name, home]) => [name, titleOf(document, home)] as const,
    );
    return cardOf(each, note, hasLinks, cachegroups, new Map(homes), site);
  });
  replaceChanged(byId('groups-list'), [...summaryOf(groups), ...cards]);
  byId('handovers').replaceChildren(
    ...(handovers.length === 0
      ? []
      : [
          element('h3', {}, 'Handovers in progress'),
          element(
            'ul',
            {},
            ...handovers.map(({ cachegroup, from, to }) =>
              element('li', {}, element('b', {}, cachegroup), ` ${from} → ${to}`),
            ),
          ),
        ]),
  );
}

function summaryOf(groups: readonly MonitorGroup[]): HTMLElement[] {
  // A site that lists no monitors must not drop out of "all".
  const monitors = groups.flatMap((group) =>
    group.site && !group.monitors?.length ? { name: `site ${group.name}` } : monitorsOf(group),
  );
  const { text, level } = monitorsSummary(monitors);
  return text === '' ? [] : [element('p', { id: 'monitors-summary', 'data-level': level }, visible(text))];
}

function withoutBackupOf(cachegroups: readonly string[]) {
  if (cachegroups.length === 0) return [];
  return [
    element('h3', {}, 'Cachegroups without a backup group'),
    element(
      'p',
      {},
      'No other group can reach these if their own group fails: ',
      element('b', {}, cachegroups.join(', ')),
    ),
  ];
}

function sourceLabel(source: string) {
  if (source === 'snapshot') return 'the snapshot';
  return source === 'file' ? 'the assignment file' : 'the operator';
}

/**
 * @param note shown next to its name
 * @param hasLinks true if the browser can open its members
 * @param homes the home group of each cachegroup that it has taken over
 * @param site set if the group is another site
 */
function cardOf(
  group: MonitorGroup,
  note: string,
  hasLinks: boolean,
  counts: ReadonlyMap<string, CacheNumbers>,
  homes: ReadonlyMap<string, string>,
  site: ReturnType<typeof describeOtherSite> | null = null,
) {
  const health = site?.health ?? healthOf(group);
  const unreachable = group.unreachableCachegroups ?? [];
  const lasting =
    group.since == null
      ? ''
      : `${group.reachable ? 'reachable' : lossOf(group.members)} for ${lastingText(group.since, monitorNow())}`;
  const polled = [...new Set([...group.cachegroups, ...homes.keys()])];
  const sum = (key: keyof CacheNumbers): number =>
    polled.reduce((total, name) => total + (counts.get(name)?.[key] ?? 0), 0);
  const [all, available, unconfirmed] = [sum('all'), sum('available'), sum('unconfirmed')];
  const badge = badgeOf(group, { all, available, unconfirmed, down: sum('down') }, site);
  // A small age is normal, and showing it would make the text flicker.
  const age =
    group.own || !group.ageMs || group.ageMs < STALE_MS ? '' : `last report ${duration(group.ageMs)} ago`;
  return element(
    'article',
    { class: 'card', 'data-health': health, 'data-level': badge.level },
    element(
      'header',
      {},
      element('h3', {}, group.name, ...(note === '' ? [] : [element('span', { class: 'own' }, note)])),
      element('span', { class: 'badge' }, badge.text),
    ),
    element(
      'p',
      { class: 'quiet' },
      [
        lasting,
        polled.length === 0
          ? 'polls nothing now'
          : all > 0 && `${count(available)} of ${count(all)} caches available`,
        unconfirmed > 0 && `${count(unconfirmed)} unconfirmed`,
        age,
      ]
        .filter(Boolean)
        .join(' · '),
    ),
    ...(site?.notes ?? []).map((text) => element('p', { class: 'site-note' }, text)),
    element(
      'ul',
      { class: 'members' },
      ...group.members.map((member) => memberOf(member, group, hasLinks)),
      ...(group.monitors ?? []).map((monitor) =>
        element('li', { class: 'site-monitor' }, element('span', {}, monitor.name), factsListOf(monitor)),
      ),
    ),
    element(
      'p',
      { class: 'chips' },
      ...polled.map((name) => {
        const { down = 0, unconfirmed: unsure = 0 } = counts.get(name) ?? {};
        const chip = element('a', { class: 'chip', href: writeState({ cachegroup: name }) }, name);
        const home = homes.get(name);
        if (home !== undefined) chip.append(visible(` for ${home}`));
        if (down > 0) chip.append(element('b', {}, ` ${down} down`));
        if (unsure > 0) chip.append(element('i', {}, ` ${unsure} unconfirmed`));
        chip.dataset['level'] = down > 0 ? 'some' : 'none';
        return chip;
      }),
    ),
    ...(unreachable.length === 0
      ? []
      : [element('p', { class: 'unreachable' }, `Cannot reach ${unreachable.join(', ')}`)]),
  );
}

function memberOf(member: GroupMember, { own, site }: MonitorGroup, hasLinks: boolean) {
  const { name, host, self, since, error } = member;
  const sign = signOf(member, own);
  const lasting = since == null ? '' : ` for ${lastingText(since, monitorNow())}`;
  return element(
    'li',
    { 'data-sign': sign, 'data-refusing': isRefusing(member) },
    element('span', { class: 'dot', 'aria-hidden': 'true' }, sign === 'live' ? '●' : '○'),
    // A monitor that Traffic Ops does not list has no address, and a site's port needs a client certificate.
    hasLinks && host !== '' && !site
      ? element('a', { href: webUiUrl(member, location.protocol) }, name)
      : element('span', { title: host !== '' && addressOf(member) }, name),
    element(
      'span',
      { class: 'member-state' },
      `${self ? 'this monitor, ' : ''}${stateOf(member, own)}${lasting}`,
    ),
    ...(error ? [element('span', { class: 'member-error' }, member.shortError ?? error)] : []),
    ...(site ? [] : [factsListOf(member)]),
  );
}

const factsListOf = (monitor: Monitor): HTMLElement =>
  element(
    'dl',
    { class: 'member-facts' },
    ...factsOf(monitor, monitorNow()).flatMap(({ label, text, level }) => [
      element('dt', {}, label),
      element('dd', { 'data-level': level }, text),
    ]),
  );
