/**
 * The web UI: reads this monitor's routes, and connects the parts that show them. It has no framework and no
 * build, and loads nothing from other hosts; see docs/operations/web-ui.md.
 */

import { CacheDrawer } from './page/cache-drawer.ts';
import { CachegroupsView } from './page/cachegroups-view.ts';
import { CachesPanel } from './page/caches-panel.ts';
import { enterView, startCommands } from './page/commands.ts';
import {
  fillOptions,
  listenToControls,
  showControls,
  startCopyButtons,
  startCsvButtons,
  startTheme,
} from './page/controls.ts';
import {
  cacheColumns,
  cachegroupColumns,
  changeColumns,
  csvText,
  memberColumns,
  outageColumns,
  serviceColumns,
  trendColumns,
} from './page/csv.ts';
import { byId, setText } from './page/dom.ts';
import { EventsView, noEventFilters } from './page/events-view.ts';
import { showFailures } from './page/failing-routes.ts';
import { timeOfDay } from './page/format.ts';
import { othersOf, ownersOf, pollersOf, sortedGroups } from './page/groups.ts';
import { showGroups } from './page/groups-view.ts';
import { needsWeek, pointsIn, showRecentTraffic, showTrends } from './page/history-charts.ts';
import { MapView } from './page/map-view.ts';
import { failures, LiveEvents, monitorNow, Reader } from './page/monitor-api.ts';
import { OutagesView } from './page/outages-view.ts';
import { Navigation, noCacheFilters, writeState } from './page/page-state.ts';
import { groupsAt, showsMoment } from './page/past.ts';
import { PastView } from './page/past-view.ts';
import { ReachView } from './page/reach-view.ts';
import { countServices, ServicesView } from './page/services-view.ts';
import { setAlertmanager } from './page/silence.ts';
import { isSite } from './page/sites.ts';
import { StatusSigns } from './page/status.ts';
import { Summary } from './page/summary.ts';
import { aroundCause, choosePeriod } from './page/time-filter.ts';
import { TrendMarks } from './page/trend-marks.ts';
import type {
  CacheTableDocument,
  CdnPoint,
  Change,
  DeliveryService,
  MonitorGroups,
  Overview,
  PageState,
  SortKey,
  Trend,
} from './page/types.ts';
import { shownParts } from './page/unused-parts.ts';

/** Tables are refreshed this long after an event, once per burst. */
const REFRESH_DELAY_MS = 400;

/** While events are closer together than this, the regular polls are enough. */
const BURST_GAP_MS = 5000;

/** The interval at which a background tab fetches the data for its title and icon. */
const HIDDEN_MS = 30_000;

const SUGGESTED_CACHES = 20;

const navigation = new Navigation(show);
const navigate = (change: Partial<PageState>) => navigation.change(change);
const summary = new Summary();
const signs = new StatusSigns();
let groups: MonitorGroups | null = null;
let overview: Overview | null = null;
let hasCaches = false;
const knownCaches = () => (hasCaches ? caches.table.all : null);
const trends: Record<'hours' | 'week', Trend<CdnPoint> | null> = { hours: null, week: null };
const shownTrend = () => trends[needsWeek(navigation.state.range) ? 'week' : 'hours'];
let [pollers, owners] = [pollersOf(null), ownersOf(null)];
const pollerOf = (cachegroup: string) => pollers.get(cachegroup) ?? '';

const past = new PastView({
  navigate,
  onLeave: () => {
    hasCaches = false;
    caches.clear();
    cachesReader.follow(past.atMs === null, true);
    signs.setMoment(past.atMs);
    events.showUntil(past.atMs);
    followPollers();
  },
  onMoment: (moment) => {
    followPollers();
    caches.showPast(moment);
    showCaches();
    drawer.drawPast();
  },
});
const shownMs = () => past.atMs ?? monitorNow();
const shownGroups = () => (past.atMs === null ? groups : past.moment && groupsAt(groups, past.moment));

/** Returns true if another group now polls a cachegroup. */
function followPollers() {
  const [before, shown] = [JSON.stringify([...pollers]), shownGroups()];
  [pollers, owners] = [pollersOf(shown), ownersOf(shown)];
  return JSON.stringify([...pollers]) !== before;
}

const sortBy = (key: SortKey) => navigation.sort('sort', 'descending', key);

const services = new ServicesView((key) => navigation.sort('serviceSort', 'serviceDescending', key));
const cachegroups = new CachegroupsView({
  caches: knownCaches,
  pollerOf,
  onSort: (key) => navigation.sort('cachegroupSort', 'cachegroupDescending', key),
});
const map = new MapView({ caches: knownCaches, groups: shownGroups });
const reach = new ReachView(() => groups);
const outages = new OutagesView();
const trendMarks = new TrendMarks(drawTrends);
const caches = new CachesPanel({
  navigate,
  onSort: sortBy,
  pollerOf,
  ownerOf: (cachegroup) => owners.get(cachegroup) ?? '',
  serviceOf: (id) => services.all.find(({ xmlId }) => xmlId === id),
  shownMs,
});
const events = new EventsView({
  navigate,
  cachegroupOf: (name) => caches.table.get(name)?.cachegroup ?? null,
  isSite: (name) => isSite(groups, name),
  onOpen: openChange,
});

/** Shows the subject of a change. For a snapshot or Traffic Ops, it shows the events that followed. */
function openChange({ subject, name, timeMs, incident }: Change) {
  if (subject === 'cache') navigate({ cache: name });
  else if (subject === 'service') navigate({ ...noCacheFilters, view: 'caches', ds: name });
  else if (subject === 'cachegroup') navigate({ ...noCacheFilters, view: 'caches', cachegroup: name });
  else if (subject !== 'snapshot' && subject !== 'traffic-ops') navigate({ view: 'groups' });
  else navigation.visit({ ...noEventFilters, ...aroundCause(timeMs), view: 'events', incident });
}

const drawer = new CacheDrawer({
  cacheOf: (name) => caches.table.get(name),
  pollerOf,
  hasCaches: () => hasCaches,
  groups: () => groups,
  onClose: () => navigate({ cache: '' }),
  onLeave: () => enterView(navigation.state.view),
});
const help = byId('help') as HTMLDialogElement;

/** Renders the page state: the view, the filters and the open details. */
function show() {
  const { state } = navigation;
  past.follow(state);
  showLists();
  for (const link of document.querySelectorAll('#notice-silent a, #notice-failing a')) {
    if (link instanceof HTMLAnchorElement) link.hash = writeState(state);
  }
  caches.filter(state);
  services.filter(state);
  cachegroups.filter(state);
  events.filter(state);
  outages.filter(state);
  map.follow(state.view === 'map');
  reach.filter(state);
  drawGroups();
  if (state.view === 'trends') trendsReader.refreshIfRunning();
  weekReader.follow(state.view === 'trends' && needsWeek(state.range));
  drawTrends();
  drawer.show(state.cache, past.atMs);
  if (state.help && !help.open) help.showModal();
  else if (!state.help) help.close();
}

/**
 * Fills the filter lists with the CDN's current names. A selected name stays even if the CDN does not have
 * it.
 */
function showLists() {
  const { state } = navigation;
  const offered = (names: Iterable<string>, chosen: string): string[] =>
    [...new Set([...names, chosen])].filter(Boolean).sort();
  const names = offered(caches.counts.cachegroups.keys(), state.cachegroup);
  fillOptions('filter-group', names);
  fillOptions('filter-type', offered(caches.counts.types, state.type));
  if (state.view === 'events') {
    fillOptions('events-group', names);
    const like = caches.table.all.filter(({ name }) => name.includes(state.eventCache));
    fillOptions(
      'cache-names',
      like.slice(0, SUGGESTED_CACHES).map(({ name }) => name),
    );
  }
  showControls(state);
  hideUnused();
}

/** A tab or filter that a link has chosen stays, even if the CDN has no use for it. */
function hideUnused() {
  const { view, type, condition } = navigation.state;
  const chosen = [`tab-${view}`, `show-${condition}`, type && 'filter-type'];
  const [types, { disputed }] = [caches.counts.types.length, caches.counts.numbers];
  const facts = { overview, groups, services: services.all.length, types, disputed };
  for (const [id, isShown] of Object.entries(shownParts(facts)))
    byId(id).hidden = !isShown && !chosen.includes(id);
  past.draw();
}

/** Draws everything that depends on the table of caches, once that has arrived. */
function showCaches() {
  hasCaches = true;
  cachegroups.draw();
  map.draw();
  showLists();
  drawGroups();
}

function drawGroups() {
  const { view, groupSort } = navigation.state;
  if (view === 'groups') showGroups(groups, caches.counts.cachegroups, groupSort);
}

function drawTrends() {
  if (navigation.state.view === 'trends') showTrends(shownTrend(), navigation.state.range, trendMarks);
  else trendMarks.stop();
}

failures.onChange = (routes, sinceMs) => {
  showFailures(routes, sinceMs, othersOf(groups, location.host));
  signs.setFailures(routes);
  // A second route shows whether the monitor is silent, or only one route fails.
  if (routes.includes('api/overview')) servicesReader.refreshIfRunning();
};

const cachesReader = new Reader<CacheTableDocument>({
  route: 'api/caches',
  everyMs: 3000,
  show: (document) => {
    // The request may have started before a past moment was chosen.
    if (past.atMs !== null) return;
    caches.update(document);
    showCaches();
  },
});
const overviewReader = new Reader<Overview>({
  route: 'api/overview',
  everyMs: 2500,
  hiddenMs: HIDDEN_MS,
  show: (document) => {
    overview = document;
    summary.show(overview, caches.table.names.cachegroups);
    hideUnused();
    setAlertmanager(overview);
    signs.update({ overview });
    // State ages grow even if no table changes.
    caches.view.list.refresh();
    services.filter(navigation.state);
    drawTrends();
  },
});
const servicesReader = new Reader<{ deliveryServices: DeliveryService[] }>({
  route: 'api/delivery-services',
  everyMs: 5000,
  hiddenMs: HIDDEN_MS,
  show: (document) => {
    services.show(document);
    hideUnused();
    const counts = countServices(services.all);
    summary.showServices(counts);
    signs.update({ servicesDown: counts.down });
    if (navigation.state.ds !== '') caches.draw();
  },
});
const groupsReader = new Reader<MonitorGroups>({
  route: 'api/monitor-groups?brief',
  everyMs: 5000,
  hiddenMs: HIDDEN_MS,
  show: (document) => {
    groups = document;
    const hasMoved = followPollers();
    summary.showGroups(groups);
    signs.update({ groups: document });
    hideUnused();
    drawGroups();
    map.draw();
    if (!hasMoved) return;
    caches.draw();
    cachegroups.draw();
  },
});
const trendsReader = new Reader<Trend<CdnPoint>>({
  route: 'api/trends',
  everyMs: 15_000,
  show: (document) => {
    trends.hours = document;
    showRecentTraffic(document);
    drawTrends();
  },
});
const weekReader = new Reader<Trend<CdnPoint>>({
  route: 'api/trends?range=7d',
  everyMs: 60_000,
  show: (document) => {
    trends.week = document;
    drawTrends();
  },
});

let lastEventMs = Number.NEGATIVE_INFINITY;
const live = new LiveEvents({
  // The monitor may have stopped or come back; the next response shows which.
  onState: () => overviewReader.refreshIfRunning(),
  onEvents: (incoming, isOtherProcess) => {
    events.add(incoming, isOtherProcess);
    const wasQuiet = performance.now() - lastEventMs > BURST_GAP_MS;
    lastEventMs = performance.now();
    if (!wasQuiet) return;
    setTimeout(() => {
      for (const reader of [cachesReader, overviewReader, servicesReader]) reader.refreshIfRunning();
      events.refresh();
      drawer.refresh();
    }, REFRESH_DELAY_MS);
  },
});

/** Builds the CSV text of each table, with its current filters and order. */
const tables = {
  caches: () => csvText(cacheColumns(pollerOf), caches.view.list.items),
  services: () => csvText(serviceColumns, services.picked),
  groups: () =>
    csvText(
      memberColumns,
      sortedGroups(groups?.groups ?? [], navigation.state.groupSort).flatMap((group) =>
        group.members.map((member) => ({ group, member })),
      ),
    ),
  cachegroups: () => csvText(cachegroupColumns, cachegroups.picked),
  events: async () => csvText(changeColumns, await events.changes()),
  outages: () => csvText(outageColumns, outages.picked),
  trends: () => csvText(trendColumns, pointsIn(shownTrend(), navigation.state.range)),
};
startCsvButtons(tables, () => (showsMoment(navigation.state.view) ? shownMs() : monitorNow()));

startCommands({ navigation, caches: caches.view, map, past });
listenToControls(({ period, ...change }) =>
  navigate(period === undefined ? change : choosePeriod(period, navigation.state, monitorNow())),
);
byId('clear-filters').addEventListener('click', () => navigate(noCacheFilters));
startCopyButtons();
startTheme();
show();
for (const reader of [overviewReader, servicesReader, groupsReader, trendsReader, events]) reader.start();
cachesReader.follow(past.atMs === null);
live.open();
setInterval(() => setText(byId('clock'), `${timeOfDay(monitorNow())} UTC`), 1000);
