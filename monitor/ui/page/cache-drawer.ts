/** The side panel with the details of one cache. */
import type {
  Cache,
  CacheDetail,
  CacheHistory,
  Change,
  GroupMember,
  HistoryPoll,
  PeerStates,
} from '../types.ts';
import { hasWarning } from './cache-table.ts';
import { conditionWords, withOutlierText, wordsOf } from './caches-view.ts';
import { byId, element, replaceChanged, setText } from './dom.ts';
import {
  ago,
  bitRate,
  count,
  dayAndTime,
  decimal,
  duration,
  interval,
  moment,
  percent,
  shareOf,
  shortReason,
} from './format.ts';
import { webUiUrl } from './groups.ts';
import { drawPolls, drawTrend } from './history-charts.ts';
import { asIncident, changeWords, incidentTexts } from './incidents.ts';
import { monitorNow, Reader, read } from './monitor-api.ts';
import { writeState } from './page-state.ts';
import { errorPercent, protectionList, protectionNotes } from './protection.ts';
import { silenceLinks } from './silence.ts';

/** A link leads to the remaining events. */
const MAX_EVENTS = 12;

interface CacheDrawerOptions {
  readonly cacheOf: (name: string) => Cache | undefined;
  readonly pollerOf: (cachegroup: string) => string;
  /** Its live pollers. */
  readonly membersOf: (cachegroup: string) => readonly GroupMember[];
  /** True if it belongs only to other sites. */
  readonly isPolledBySite: (cachegroup: string) => boolean;
  /** The routes with the verdicts of other monitors. */
  readonly peerRoutes: () => readonly string[];
  readonly onClose: () => void;
  /** Called if the panel closes while it has the focus. */
  readonly onLeave: () => void;
}

export class CacheDrawer {
  #drawer = byId('drawer');
  #name = '';
  readonly #reader;
  readonly #options;

  constructor(options: CacheDrawerOptions) {
    this.#options = options;
    this.#reader = new Reader<CacheDetail>({
      route: () => `api/cache?name=${encodeURIComponent(this.#name)}`,
      everyMs: 3000,
      show: (detail) => void this.#fill(detail),
      onFailure: () => this.#fail(),
    });
    byId('drawer-close').addEventListener('click', () => options.onClose());
  }

  /** The name of the cache shown, or empty if the panel is closed. */
  get name() {
    return this.#name;
  }

  /** @param name empty to close the panel */
  show(name: string) {
    if (name === this.#name) return;
    this.#name = name;
    // Return the focus to the table of caches, not to the top of the page.
    if (name === '' && this.#drawer.contains(document.activeElement)) this.#options.onLeave();
    this.#drawer.hidden = name === '';
    document.body.classList.toggle('with-drawer', name !== '');
    if (name === '') {
      this.#reader.stop();
      return;
    }
    setText(byId('drawer-title'), name);
    byId('drawer-body').replaceChildren(element('p', { class: 'quiet' }, 'Loading…'));
    this.#drawer.scrollTop = 0;
    this.#reader.follow(true, true);
  }

  refresh() {
    this.#reader.refreshIfRunning();
  }

  #fail() {
    if (this.#name === '' || byId('drawer-body').childElementCount > 1) return;
    byId('drawer-body').replaceChildren(
      element('p', { class: 'quiet' }, `No data for "${this.#name}". The cache may not exist.`),
    );
  }

  async #fill(detail: CacheDetail) {
    const { name } = detail;
    const [history, changes, ...opinions] = await Promise.all([
      read<CacheHistory>(`api/cache-history?cache=${encodeURIComponent(name)}`).then(
        ({ document }) => document,
        () => null,
      ),
      read<{ changes: Change[] }>(
        `api/changes?only=all&limit=${MAX_EVENTS}&cache=${encodeURIComponent(name)}`,
      ).then(
        ({ document }) => document.changes,
        () => null,
      ),
      ...this.#options.peerRoutes().map((route) =>
        read<PeerStates>(`${route}?stats=${encodeURIComponent(name)}`).then(
          ({ document }) => document,
          () => ({ peers: {} }),
        ),
      ),
    ]);
    // Another cache may have been opened in the meantime.
    if (name !== this.#name) return;
    const poller = this.#options.pollerOf(detail.cachegroup);
    const kinds = ['peer', 'group'];
    const reports = opinions.map((states, index) => ({ kind: kinds[index] ?? '', states }));
    replaceChanged(byId('drawer-body'), [
      ...summaryOf(detail, this.#options.cacheOf(name)),
      section('Recent polls', ...(history === null ? noResponse() : this.#drawPolls(detail, history.polls))),
      section('Verdicts', opinionTable(listVerdicts(detail, reports), detail.keptBy !== null)),
      section('Events', ...(changes === null ? noResponse() : eventsOf(name, changes))),
      section('History', ...(history === null ? noResponse() : drawTrend(history.trend))),
      section('Interfaces', ...interfacesOf(detail)),
      section('Configuration', factsOf(detail, poller)),
      section('Polls', pollsOf(detail)),
    ]);
  }

  /** A cache's history exists only on the monitors that poll it. If those are others, this links to them. */
  #drawPolls({ name, status, cachegroup, isPolledHere }: CacheDetail, polls: readonly HistoryPoll[]) {
    if (isPolledHere) return drawPolls(polls);
    if (status !== 'REPORTED' && status !== 'ADMIN_DOWN') {
      return [element('p', { class: 'quiet' }, `${status}: it is not polled.`)];
    }
    if (this.#options.isPolledBySite(cachegroup)) {
      const text = `Site ${this.#options.pollerOf(cachegroup)} polls it. Only the monitors that poll it have its history.`;
      return [element('p', { class: 'quiet' }, text)];
    }
    const links = this.#options
      .membersOf(cachegroup)
      .map((member) =>
        element(
          'a',
          { href: `${webUiUrl(member, location.protocol)}${writeState({ cache: name })}` },
          member.name,
        ),
      );
    return [
      element(
        'p',
        { class: 'quiet' },
        `Group ${this.#options.pollerOf(cachegroup)} polls it. See its history at:`,
      ),
      element('p', { class: 'members' }, ...links.flatMap((link) => [link, ' '])),
    ];
  }
}

const section = (title: string, ...content: Node[]) =>
  element('section', {}, element('h3', {}, title), ...content);

const noResponse = () => [element('p', { class: 'quiet' }, 'The monitor did not respond.')];

function summaryOf(detail: CacheDetail, row: Cache | undefined) {
  const condition = row?.condition ?? 'waiting';
  const upFrom = row?.upFrom ?? null;
  const { sign, word } = row === undefined ? conditionWords.waiting : wordsOf(row);
  const notes = [
    ...(upFrom === null ? [] : [pathLostText(upFrom)]),
    ...protectionNotes(detail, monitorNow()),
  ];
  const reason = detail.own === null ? 'not polled by this monitor' : shortReason(detail.own.reason);
  const share = shareOf(detail.kbps, detail.capacityKbps);
  const silences =
    condition === 'down' || detail.keptBy !== null || detail.typicalErrorShare !== null
      ? [...silenceLinks('cache', detail.name), ...silenceLinks('cachegroup', detail.cachegroup)]
      : [];
  return [
    element(
      'p',
      {
        class: 'verdict',
        'data-condition': condition,
        'data-warning': String(row !== undefined && hasWarning(row)),
      },
      element('span', { class: 'badge' }, `${sign} ${word}`),
      ` ${sinceText(detail)}${detail.status}`,
    ),
    element('p', { class: 'reason' }, row?.reason ? withOutlierText(row, shortReason(row.reason)) : reason),
    ...notes.map((note) => element('p', { class: 'note' }, note)),
    ...(silences.length === 0 ? [] : [element('p', { class: 'links' }, ...silences)]),
    element(
      'dl',
      { class: 'now' },
      ...pair('Load', decimal(detail.loadAverage, 2)),
      ...pair('Sending', bitRate(detail.kbps)),
      ...pair('Use', percent(share)),
      ...pair('5xx', errorPercent(detail.errorShare)),
      ...pair('Clients', count(detail.connections)),
    ),
  ];
}

const pathLostText = (upFrom: string) =>
  `The cache stays in service while group ${upFrom} reaches it. Fix the network path from its own group.`;

function sinceText({ since }: CacheDetail) {
  if (since === null) return '';
  const now = monitorNow();
  const at = `${moment(since.timeMs, now)} UTC`;
  const lasted = duration(now - since.timeMs);
  return since.isLonger ? `since before ${at}, for more than ${lasted} · ` : `since ${at}, for ${lasted} · `;
}

const pair = (name: string, value: string | Node) => [
  element('div', {}, element('dt', {}, name), element('dd', {}, value)),
];

/** Only monitors that poll the cache know the state of its interfaces. */
function interfacesOf({ isPolledHere, interfaces }: CacheDetail) {
  return interfaces.map((each) => {
    const { name, isMonitored, status, isAvailable, kbps, speedKbps, maxBandwidthKbps, addresses } = each;
    // The part after a semicolon is the poll error, which is already shown at the top.
    const statusText = isPolledHere ? status : '';
    const limit = maxBandwidthKbps === null ? '' : ` · limit ${bitRate(maxBandwidthKbps)}`;
    const speed = speedKbps === null ? '' : ` of ${bitRate(speedKbps)}`;
    const condition = !isMonitored || !isPolledHere ? 'out' : isAvailable ? 'available' : 'down';
    return element(
      'div',
      { class: 'interface', 'data-condition': condition },
      element('b', {}, name),
      element('span', { class: 'says', title: statusText }, ...statusText.split('; ', 1)),
      element('span', {}, isMonitored && isPolledHere ? `${bitRate(kbps)}${speed}${limit}` : ''),
      element('span', { class: 'quiet' }, addresses.map(({ address }) => address).join(' · ')),
    );
  });
}

function factsOf(detail: CacheDetail, poller: string) {
  const thresholds = detail.thresholds.map(({ stat, comparator, value }) => `${stat} ${comparator} ${value}`);
  return element(
    'dl',
    { class: 'facts' },
    ...pair('Address', `${detail.fqdn}${detail.port === 0 ? '' : `:${detail.port}`}`),
    ...pair('Cachegroup', detail.cachegroup),
    ...(poller === '' ? [] : pair('Polled by', `group ${poller}`)),
    ...pair('Type, profile', `${detail.type}, ${detail.profile}`),
    ...pair('Thresholds', thresholds.join(', ') || 'none'),
    ...pair('Protection', protectionList(detail.protection).join(', ') || 'none'),
    ...pair('Serves', detail.deliveryServices.join(', ') || 'no delivery service'),
  );
}

function pollsOf({ health, stat }: CacheDetail) {
  const now = monitorNow();
  return element(
    'dl',
    { class: 'facts' },
    ...pair('Health', pollText(health, now)),
    ...pair('Statistics', pollText(stat, now)),
  );
}

function pollText({ lastMs, error, spanMs, goodDurationMs }: CacheDetail['health'], nowMs: number) {
  if (lastMs === null) return 'not polled by this monitor';
  const every = spanMs === 0 ? '' : `, every ${interval(spanMs)}`;
  return `${ago(lastMs, nowMs)}${every}: ${error ?? `answered in ${interval(goodDurationMs)}`}`;
}

/** @param changes newest first */
function eventsOf(name: string, changes: readonly Change[]) {
  if (changes.length === 0)
    return [element('p', { class: 'quiet' }, 'No changes since this monitor started.')];
  const lines = changes.map((change) => {
    const { sign, condition } = changeWords[change.kind];
    return element(
      'li',
      { 'data-condition': condition },
      element('time', {}, dayAndTime(change.timeMs)),
      element('span', { class: 'event-sign', 'aria-hidden': 'true' }, sign),
      element('span', {}, incidentTexts(asIncident(change)).what),
    );
  });
  return [
    element('ul', { class: 'events-short' }, ...lines),
    element('a', { href: writeState({ view: 'events', eventCache: name }) }, 'All events of this cache'),
  ];
}

interface OpinionRow {
  readonly who: string;
  /** Null without a verdict. */
  readonly isAvailable: boolean | null;
  readonly ipv4: boolean;
  readonly ipv6: boolean;
}

/** Lists all verdicts on one cache: what routers get, then this monitor's, then peers and groups by name. */
export function listVerdicts(
  { name, isAvailable, own }: CacheDetail,
  reports: readonly { kind: string; states: PeerStates }[],
): OpinionRow[] {
  const opinions: OpinionRow[] = [
    {
      who: own?.from == null ? 'This monitor' : `This monitor, as reported by ${own.from}`,
      isAvailable: own?.isAvailable ?? null,
      ipv4: own?.ipv4Available ?? false,
      ipv6: own?.ipv6Available ?? false,
    },
  ];
  for (const { kind, states } of reports) {
    for (const [peer, caches] of Object.entries(states.peers).sort(([a], [b]) => (a < b ? -1 : 1))) {
      // Every object inherits members such as `constructor`, and a cache may have that name.
      const verdict = Object.hasOwn(caches, name) ? caches[name]?.[0] : undefined;
      opinions.push({
        who: `${kind} ${peer}`,
        isAvailable: verdict?.value ?? null,
        ipv4: verdict?.ipv4Available ?? false,
        ipv6: verdict?.ipv6Available ?? false,
      });
    }
  }
  return [{ who: 'Reported to routers', isAvailable, ipv4: false, ipv6: false }, ...opinions];
}

function opinionTable(opinions: readonly OpinionRow[], isKept: boolean) {
  // A kept cache is reported available although the monitors see it down.
  const reported = isKept ? null : (opinions[0]?.isAvailable ?? null);
  const rows = opinions.map(({ who, isAvailable, ipv4, ipv6 }, index) => {
    const differs = index > 0 && isAvailable !== null && reported !== null && isAvailable !== reported;
    const state = isAvailable === null ? 'none' : isAvailable ? 'up' : 'down';
    return element(
      'tr',
      differs ? { class: 'differs' } : {},
      element('th', { scope: 'row' }, who),
      element(
        'td',
        { class: `says ${state}` },
        isAvailable === null ? 'no data' : isAvailable ? '✓ available' : '✕ down',
      ),
      element('td', {}, index === 0 || isAvailable === null ? '' : families(ipv4, ipv6)),
      element('td', {}, differs ? 'differs' : isKept && index === 0 ? 'kept' : ''),
    );
  });
  return element(
    'table',
    { class: 'opinions' },
    element('caption', { class: 'unseen' }, 'Verdicts on this cache'),
    element('tbody', {}, ...rows),
  );
}

const families = (ipv4: boolean, ipv6: boolean) =>
  [ipv4 ? 'IPv4' : '', ipv6 ? 'IPv6' : ''].filter(Boolean).join(', ');
