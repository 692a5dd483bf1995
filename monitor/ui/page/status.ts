/**
 * The browser tab's title and icon, and the "live" indicator. They must never look healthier than the CDN is.
 */

import { FULL } from './capacity.ts';
import { usePercent } from './capacity-texts.ts';
import { byId, setAttribute, setText } from './dom.ts';
import { count, dayAndTime, plural, visible } from './format.ts';
import { healthOf, lossOf, lostPeersOf } from './groups.ts';
import { cacheCountsIn, isTotalOutage } from './overview.ts';
import { haveRoutersStopped } from './routers.ts';
import { lostSitesOf, siteProblems } from './sites.ts';
import type { MonitorGroups, Overview } from './types.ts';

/** The page is not live after this long without a response, which is two missed requests. */
const LIVE_MS = 6000;

export class StatusSigns {
  #known: { overview: Overview | null; servicesDown: number; groups: MonitorGroups | null } = {
    overview: null,
    servicesDown: 0,
    groups: null,
  };
  #failing: readonly string[] = [];
  #answeredMs = 0;
  #isPaused = false;
  #atMs: number | null = null;

  constructor() {
    setInterval(() => this.#show(), 1000);
    // A browser may freeze a background tab, and its title then goes stale.
    document.addEventListener('freeze', () => {
      this.#isPaused = true;
      this.#show();
    });
    this.#show();
  }

  update(changes: { overview?: Overview; servicesDown?: number; groups?: MonitorGroups }) {
    this.#known = { ...this.#known, ...changes };
    if (changes.overview !== undefined) [this.#answeredMs, this.#isPaused] = [Date.now(), false];
    this.#show();
  }

  /** @param atMs the past moment that the page shows, or null for the present */
  setMoment(atMs: number | null) {
    this.#atMs = atMs;
    this.#show();
  }

  /** @param routes the failing ones */
  setFailures(routes: readonly string[]) {
    this.#failing = routes;
    this.#show();
  }

  #show() {
    const { overview } = this.#known;
    // A hidden page does not request all routes, so failures of the others may be outdated.
    const hasNoOverview = this.#failing.includes('api/overview');
    const silence = hasNoOverview ? 'not answering' : this.#isPaused ? 'paused' : null;
    const { level, title } = summarizeStatus({ ...this.#known, silence, atMs: this.#atMs });
    if (document.title !== visible(title)) document.title = visible(title);
    setAttribute(byId('icon'), 'href', iconOf(level));
    setAttribute(byId('icon'), 'data-level', level);
    const isAnswering = !hasNoOverview && Date.now() - this.#answeredMs < LIVE_MS;
    const isLive =
      this.#atMs === null && isAnswering && overview?.snapshot != null && !hasNoResults(overview);
    const isWhole = this.#failing.length === 0;
    setAttribute(byId('live'), 'data-live', String(isLive && isWhole));
    setText(byId('live'), !isLive ? 'not live' : isWhole ? 'live' : 'partly live');
  }
}

type Level = 'good' | 'warn' | 'bad' | 'unknown' | 'past';

/** Returns true if the monitor responds but has had no poll result or verdict for three intervals. */
export const hasNoResults = ({ lastResultAgeMs, healthIntervalMs, pollTimeoutMs }: Overview) =>
  (lastResultAgeMs ?? 0) > 3 * healthIntervalMs + pollTimeoutMs + 5000;

interface KnownStatus {
  /** Null until the monitor has responded. */
  readonly overview: Overview | null;
  /** The reason if the page gets no data. */
  readonly silence: string | null;
  readonly servicesDown: number;
  readonly groups: MonitorGroups | null;
  /** The past moment that the page shows, if it shows one. */
  readonly atMs?: number | null;
}

export function summarizeStatus({ overview, silence, servicesDown, groups, atMs }: KnownStatus): {
  level: Level;
  title: string;
} {
  const status = (level: Level, words: readonly string[]): { level: Level; title: string } => ({
    level,
    title: [...words, overview?.cdn, 'Traffic Monitor'].filter(Boolean).join(' · '),
  });
  if (atMs != null) return status('past', [`Past: ${dayAndTime(atMs)} UTC`]);
  if (silence !== null || overview === null) return status('unknown', [silence ?? '']);
  if (overview.snapshot === null) return status('unknown', ['no configuration']);
  if (hasNoResults(overview)) return status('unknown', ['no new polls']);
  const { refusal } = overview;
  if (refusal?.code === 'not-ready')
    return status('bad', [
      isTotalOutage(overview) ? 'total outage' : overview.failedPolls ? 'all polls fail' : 'not ready',
    ]);
  const { caches, disputed, protection, usingDummyTO, trafficOpsError } = overview;
  const { unconfirmed } = cacheCountsIn(overview);
  const deadGroups = groups?.groups.filter((group) => !group.site && healthOf(group) === 'dead') ?? [];
  const lostSites = lostSitesOf(groups).length;
  const lostPeers = lostPeersOf(groups);
  const [fullest] = overview.usage?.full.first ?? [];
  const full = fullest !== undefined && `${fullest.name} at ${usePercent(fullest.use)}`;
  const isFull = (fullest?.use ?? 0) >= FULL;
  const bad = [
    refusal !== null && 'no verdicts',
    overview.uplinkProblem != null && 'cut off',
    caches.down > 0 && `${count(caches.down)} down`,
    caches.all > 0 && caches.available === 0 && 'none available',
    isFull && full,
    haveRoutersStopped(overview) && 'routers not asking',
    servicesDown > 0 && `${plural(servicesDown, 'service')} down`,
    deadGroups.length > 0 &&
      `${plural(deadGroups.length, 'group')} ${lossOf(deadGroups.flatMap(({ members }) => members))}`,
    lostSites > 0 && `${plural(lostSites, 'site')} lost`,
  ].filter((words) => words !== false);
  const warnings = [
    caches.all === 0 && 'no caches',
    !isFull && full,
    caches.unpolled > 0 && `${count(caches.unpolled)} waiting`,
    unconfirmed > 0 && `${count(unconfirmed)} unconfirmed`,
    protection.kept > 0 && `${count(protection.kept)} kept`,
    protection.outliers > 0 && `${count(protection.outliers)} with 5xx`,
    disputed > 0 && `${count(disputed)} disputed`,
    lostPeers.length > 0 && `${plural(lostPeers.length, 'peer')} ${lossOf(lostPeers)}`,
    (usingDummyTO || trafficOpsError !== null) && 'old snapshot',
    overview.heldSnapshot != null && 'snapshot held',
    overview.refusedSnapshot != null && 'snapshot refused',
    ...siteProblems(groups?.site, overview.nowMs).map(({ title }) => title),
  ].filter((words) => words !== false);
  return status(bad.length > 0 ? 'bad' : warnings.length > 0 ? 'warn' : 'good', [...bad, ...warnings]);
}

/** Each level also has its own shape, for colour-blind users. */
const icons = {
  good: ['#17743a', 'M2 9h3l1.5-5 3 8L11 9h3'],
  warn: ['#b07500', 'M8 3v6M8 12.5v.1'],
  bad: ['#c0212b', 'M4 4l8 8M12 4l-8 8'],
  unknown: ['#566171', 'M3 8h10'],
  past: ['#5b3cc4', 'M8 3v5H4'],
};

/** The icon of the browser's tab, as a URL. */
function iconOf(level: Level) {
  const [colour, path] = icons[level];
  const picture = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><rect width="16" height="16" rx="3" fill="${colour}"/><path d="${path}" fill="none" stroke="#fff" stroke-width="2" stroke-linecap="round" stroke-linejoin="round"/></svg>`;
  return `data:image/svg+xml,${encodeURIComponent(picture)}`;
}
