/** The side panel with the details of one cache: reads them, and puts their parts together. */

import { drawAvailability } from './cache-availability.ts';
import { drawConfiguration, drawInterfaces, drawLastPolls } from './cache-facts.ts';
import { drawPolls } from './cache-polls.ts';
import { currentRow, drawPastSummary, drawSummary } from './cache-summary.ts';
import { drawVerdicts, listVerdicts, type Reports } from './cache-verdicts.ts';
import { drawDay } from './day-bar.ts';
import type { Day } from './day-texts.ts';
import { dayIn } from './days.ts';
import { byId, element, replaceChanged, setText } from './dom.ts';
import { dateAndTime, dayAndTime } from './format.ts';
import { drawTrend } from './history-charts.ts';
import { asIncident, changeWords, incidentTexts } from './incident-texts.ts';
import { monitorNow, Reader, read } from './monitor-api.ts';
import { writeState } from './page-state.ts';
import { isPolledBySite } from './sites.ts';
import type {
  Cache,
  CacheDetail,
  CacheHistory,
  Change,
  HourlyAvailability,
  MonitorGroups,
  PeerStates,
} from './types.ts';

/** A link leads to the remaining events. */
const MAX_EVENTS = 12;

interface CacheDrawerOptions {
  readonly cacheOf: (name: string) => Cache | undefined;
  readonly pollerOf: (cachegroup: string) => string;
  /** Returns false until the table of the chosen time has arrived. */
  readonly hasCaches: () => boolean;
  readonly groups: () => MonitorGroups | null;
  readonly onClose: () => void;
  /** Called if the panel closes while it has the focus. */
  readonly onLeave: () => void;
}

/** The responses of the other routes. Null stands for one that failed. */
interface Background {
  readonly history: CacheHistory | null;
  readonly day: Day | null;
  readonly changes: readonly Change[] | null;
  readonly reports: Reports;
}

export class CacheDrawer {
  #drawer = byId('drawer');
  #name = '';
  #atMs: number | null = null;
  /** The changes before the past moment. Undefined while they are loading, and null if that failed. */
  #pastChanges: readonly Change[] | null | undefined;
  #detail: CacheDetail | null = null;
  #background: Background | null = null;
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

  /**
   * @param name empty to close the panel
   * @param atMs a past moment, or null for the present
   */
  show(name: string, atMs: number | null) {
    if (name === this.#name && atMs === this.#atMs) return;
    [this.#name, this.#atMs, this.#detail, this.#background] = [name, atMs, null, null];
    // Return the focus to the table of caches, not to the top of the page.
    if (name === '' && this.#drawer.contains(document.activeElement)) this.#options.onLeave();
    this.#drawer.hidden = name === '';
    document.body.classList.toggle('with-drawer', name !== '');
    if (name === '') {
      this.#reader.stop();
      return;
    }
    setText(byId('drawer-title'), name);
    byId('drawer-body').replaceChildren(quiet('Loading…'));
    this.#drawer.scrollTop = 0;
    this.#reader.follow(atMs === null, true);
    if (atMs !== null) void this.#fillPast(name, atMs);
  }

  /** Draws the cache at the past moment, if the panel shows one. */
  drawPast() {
    const [name, atMs] = [this.#name, this.#atMs];
    if (name === '' || atMs === null) return;
    const row = this.#options.cacheOf(name);
    const missing = this.#options.hasCaches()
      ? `The history has no cache "${name}" at that time.`
      : 'Loading…';
    replaceChanged(byId('drawer-body'), [
      element('p', { class: 'past-label' }, `Past: ${dateAndTime(atMs)}`),
      row === undefined ? quiet(missing) : drawPastSummary(row, atMs),
      section('Events until then', this.#pastChanges, (known) => eventsOf(name, known)),
      section('Polls, limits and verdicts', name, () => [
        quiet('The history does not have them.'),
        element('a', { href: writeState({ at: '', cache: name }) }, 'Show this cache now'),
      ]),
    ]);
  }

  async #fillPast(name: string, atMs: number) {
    this.#pastChanges = undefined;
    this.drawPast();
    const route = `api/changes?only=all&limit=${MAX_EVENTS}&to=${atMs}&cache=${encodeURIComponent(name)}`;
    const answer = await read<{ changes: Change[] }>(route).catch(() => null);
    if (name !== this.#name || atMs !== this.#atMs) return;
    this.#pastChanges = answer?.document.changes ?? null;
    this.drawPast();
  }

  refresh() {
    this.#reader.refreshIfRunning();
  }

  #fail() {
    if (this.#name === '' || this.#atMs !== null) return;
    if (this.#detail !== null) this.#draw('The monitor did not respond, so these details are out of date.');
    else
      byId('drawer-body').replaceChildren(
        quiet(`No data for "${this.#name}". The cache may not exist, or the monitor did not respond.`),
      );
  }

  /** Shows the state immediately, because the history may have to come from another continent. */
  async #fill(detail: CacheDetail) {
    if (this.#atMs !== null) return;
    this.#detail = detail;
    this.#draw();
    const background = await readBackground(detail.name);
    // Another cache may have been opened in the meantime.
    if (detail.name !== this.#name) return;
    this.#background = background;
    this.#draw();
  }

  #draw(warning = '') {
    const detail = this.#detail;
    if (detail === null) return;
    const nowMs = monitorNow();
    const row = currentRow(detail, this.#options.cacheOf(detail.name));
    const groups = this.#options.groups();
    const owner = this.#options.pollerOf(detail.cachegroup);
    const poller = owner && `${isPolledBySite(groups, detail.cachegroup) ? 'site' : 'group'} ${owner}`;
    const { history, day, changes, reports } = this.#background ?? {};
    const isPolled = detail.status === 'REPORTED' || detail.status === 'ADMIN_DOWN';
    const isKept = detail.keptBy !== null;
    replaceChanged(byId('drawer-body'), [
      element('p', { class: 'note', hidden: warning === '' }, warning),
      drawSummary(detail, row, nowMs),
      section('Availability', history, ({ availability }) => [
        drawAvailability(availability, row.condition === 'down'),
        ...(day ? [drawDay(day)] : []),
      ]),
      section('Recent polls', history, (known) =>
        isPolled ? drawPolls(known, poller, nowMs) : [quiet(`${detail.status}: it is not polled.`)],
      ),
      section('Verdicts', reports, (known) => [drawVerdicts(listVerdicts(detail, known, groups), isKept)]),
      section('Events', changes, (known) => eventsOf(detail.name, known)),
      section('Last 6 hours', history, ({ trend }) =>
        drawTrend(untilNow(trend, detail, nowMs), detail.isAvailable),
      ),
      section('Last 7 days, hourly peaks', history, ({ week }) =>
        week.points.length < 2 ? [quiet('Not enough history yet.')] : drawTrend(week, detail.isAvailable),
      ),
      section('Interfaces', detail, drawInterfaces),
      section('Configuration', detail, () => [drawConfiguration(detail, poller)]),
      section('Last polls', detail, () => [drawLastPolls(detail, nowMs)]),
    ]);
  }
}

async function readBackground(name: string): Promise<Background> {
  const orNull = <Body>(route: string) =>
    read<Body>(route + encodeURIComponent(name)).then(
      ({ document }) => document,
      () => null,
    );
  const [history, hours, events, peers, groups] = await Promise.all([
    orNull<CacheHistory>('api/cache-history?cache='),
    orNull<HourlyAvailability>('api/availability?cache='),
    orNull<{ changes: Change[] }>(`api/changes?only=all&limit=${MAX_EVENTS}&cache=`),
    orNull<PeerStates>('publish/PeerStates?stats='),
    orNull<PeerStates>('publish/DistributedPeerStates?stats='),
  ]);
  const reports = { peers: peers ?? { peers: {} }, groups: groups ?? { peers: {} } };
  return { history, day: hours && dayIn(hours, 0), changes: events?.changes ?? null, reports };
}

const quiet = (text: string) => element('p', { class: 'quiet' }, text);

/** @param data undefined while it is loading, and null if that failed */
function section<Data>(title: string, data: Data | null | undefined, draw: (data: Data) => readonly Node[]) {
  const content =
    data == null ? [quiet(data === null ? 'The monitor did not respond.' : 'Loading…')] : draw(data);
  return element('section', {}, element('h3', {}, title), ...content);
}

/** Adds the current values, because the last point can be minutes old. */
function untilNow(
  trend: CacheHistory['trend'],
  { isAvailable, since, keptBy, kbps, loadAverage }: CacheDetail,
  timeMs: number,
) {
  const last = trend.points.at(-1);
  if (isAvailable === null || last === undefined || last.timeMs >= timeMs) return trend;
  const hasChanged = since !== null && !since.isLonger && since.timeMs > last.timeMs;
  // The start of being kept available also counts as a change, but is no outage.
  const wasUp = isAvailable && (!hasChanged || keptBy !== null);
  return { ...trend, points: [...trend.points, { timeMs, isAvailable: wasUp, kbps, loadAverage }] };
}

/** @param changes newest first */
function eventsOf(name: string, changes: readonly Change[]) {
  if (changes.length === 0) return [quiet('No changes in the history.')];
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
