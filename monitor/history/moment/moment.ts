/** Puts together the state of the CDN at a past moment. What the history cannot tell is unknown, and never up. */

import { cacheName } from '../../../common/ids.ts';
import { counted, plural } from '../../../common/message-text.ts';
import { STEP_ITEMS, type Work } from '../../../common/work.ts';
import { type Moment, type MomentRow, momentFields } from '../../api/moment-route.ts';
import type { Change, SubjectKind } from '../../api/web-ui-routes.ts';
import { AVAILABLE } from '../../health/status-text.ts';
import { fullPeriodsIn } from '../cachegroup-periods.ts';
import { dateText } from '../causes/texts.ts';
import type { Caches, CdnHistory } from '../cdn-history.ts';
import { withCause } from '../change.ts';
import { periodsWithoutVerdicts } from '../outages.ts';
import { CDN_STEP_MS, type Trends, WEEK_STEP_MS } from '../trends.ts';
import { type Doubt, type KnownPast, PastCaches } from './past-caches.ts';

type Coverage = Moment['coverage'];

/** Stands for the cachegroup of a removed cache that never changed. */
const NO_CACHEGROUP = '(removed)';

/** The reason in the row of a cache whose state is unknown. */
const REASONS: Readonly<Record<Doubt | Exclude<Coverage, 'recorded'>, string>> = {
  'no-verdicts': 'routers got no verdict',
  'not-recorded': 'this time is not recorded',
  'too-old': 'the history starts later',
  future: 'this time is in the future',
  'no-verdict': 'no verdict yet',
  'joined-or-left': 'joined or left the CDN around this time',
  dropped: 'the history no longer has the changes of this time',
  unconfirmed: 'unconfirmed for a part of this hour',
};

const WITHOUT_CHANGE = { up: AVAILABLE, down: 'the history no longer has the reason', out: 'out of service' };

export function* momentOf(history: CdnHistory, caches: Caches, atMs: number, nowMs: number): Work<Moment> {
  const { log, watched, hours, periods, trends } = history;
  const refusal = atMs <= nowMs ? refusalAt(history, atMs, nowMs) : null;
  const hour = atMs <= nowMs && !refusal && watched.includes(atMs) ? hours.hourAt(atMs, nowMs) : undefined;
  const historyFromMs = watched.periods[0]?.[0] ?? null;
  const head = { atMs, nowMs, historyFromMs, refusal };
  yield;
  if (hour === undefined) {
    const isTooOld = historyFromMs === null || atMs < historyFromMs;
    const coverage =
      atMs > nowMs ? 'future' : refusal ? 'no-verdicts' : isTooOld ? 'too-old' : 'not-recorded';
    const table = new Table();
    for (const [at, { monitored }] of caches.sorted.entries()) {
      table.add(monitored.name, monitored.server, unknownRow(coverage));
      if (at % STEP_ITEMS === 0) yield;
    }
    return {
      ...{ ...head, coverage, notes: [noteOn(coverage, head, history)], caches: table.counts, traffic: null },
      ...{ fullCachegroups: [], failovers: [], lostGroups: [], servicesDown: [], added: [], removed: [] },
      table: table.document,
    };
  }
  const past = new PastCaches(history, caches, hour, atMs, nowMs);
  yield;
  const { table, added, removed, doubts } = yield* tableOf(past, caches, hour.names);
  const others = log.changes.filter(({ subject, timeMs }) => subject !== 'cache' && timeMs <= atMs);
  const isCut =
    atMs < Math.max(log.fullFromMs, periods.full.completeFromMs) ||
    others.some(({ incident }) => log.omittedOf(incident) > 0);
  const notes = [
    ...[...doubts].map(
      ([doubt, count]) => `The state of ${plural(count, 'cache')} is unknown: ${REASONS[doubt]}.`,
    ),
    ...(added.length > 0 ? [`Added or back from OFFLINE since, and not shown: ${counted(added)}.`] : []),
    ...(removed.length > 0 ? [`Removed or set OFFLINE since: ${counted(removed)}.`] : []),
    ...(isCut ? [CUT_NOTE] : []),
  ];
  return {
    ...{ ...head, coverage: 'recorded', notes, caches: table.counts, traffic: trafficAt(trends, atMs) },
    fullCachegroups: fullPeriodsIn(periods.full, [atMs, atMs]).sort((a, b) => b.peakUse - a.peakUse),
    failovers: failoversAfter(others),
    lostGroups: downAfter(others, 'group'),
    servicesDown: downAfter(others, 'service'),
    ...{ added, removed, table: table.document },
  };
}

function refusalAt(history: CdnHistory, atMs: number, nowMs: number): Moment['refusal'] {
  const latest = history.unloggedRefusal;
  if (latest !== null && latest.timeMs <= atMs)
    return { monitor: latest.name, reason: latest.reason, fromMs: latest.timeMs, toMs: null };
  const periods = periodsWithoutVerdicts(history, nowMs).filter(
    ({ fromMs, toMs }) => fromMs <= atMs && (toMs === null || atMs < toMs),
  );
  // After a total outage, the history has the refusals of other monitors too.
  const own = history.log.causes.findLast(
    ({ kind, seenBy }) => kind === 'no-verdicts' && seenBy === undefined,
  );
  const found = periods.find(({ monitor }) => monitor === own?.name) ?? periods[0];
  return found
    ? { monitor: found.monitor, reason: found.reason, fromMs: found.fromMs, toMs: found.toMs }
    : null;
}

const CUT_NOTE =
  'The history has dropped entries to save memory, so failovers, lost groups, delivery services and full cachegroups may be missing or wrong.';

function noteOn(
  coverage: Exclude<Coverage, 'recorded'>,
  { atMs, nowMs, historyFromMs, refusal }: Pick<Moment, 'atMs' | 'nowMs' | 'historyFromMs' | 'refusal'>,
  { watched }: CdnHistory,
): string {
  if (coverage === 'future')
    return `This time is in the future: the monitor's clock shows ${dateText(nowMs)}.`;
  if (refusal !== null) {
    const { monitor, fromMs, toMs, reason } = refusal;
    return `Routers got no answer from ${monitor} from ${dateText(fromMs)} until ${toMs === null ? 'now' : dateText(toMs)}: ${reason.replace(/\.$/, '')}. They asked another monitor, whose history has its answer, or kept their last states.`;
  }
  if (historyFromMs === null) return 'This monitor has no history yet. Ask another one.';
  if (coverage === 'too-old') return `The history starts later, at ${dateText(historyFromMs)}.`;
  const fromMs = watched.endBefore(atMs);
  const toMs = watched.periods.find(([startMs]) => startMs > atMs)?.[0];
  return `This monitor has no record from ${dateText(fromMs)} until ${toMs === undefined ? 'now' : dateText(toMs)}, so what routers got is unknown. Another monitor may have one.`;
}

function* tableOf(past: PastCaches, caches: Caches, namesThen: readonly string[]) {
  const [table, doubts] = [new Table(), new Map<Doubt, number>()];
  const [added, removed]: [string[], string[]] = [[], []];
  const names = new Set([...namesThen, ...caches.sorted.map(({ monitored }) => monitored.name)]);
  for (const [at, name] of [...names].sort().entries()) {
    if (at % STEP_ITEMS === 0) yield;
    const [state, today] = [past.stateOf(name), caches.get(cacheName(name))?.monitored.server];
    if (state === 'absent') {
      if (today !== undefined) added.push(name);
      continue;
    }
    if (today === undefined) removed.push(name);
    const server = today ?? { cachegroup: past.cachegroupOf(name) ?? NO_CACHEGROUP, type: '' };
    if (typeof state === 'string') doubts.set(state, (doubts.get(state) ?? 0) + 1);
    const row =
      typeof state === 'string' ? unknownRow(state) : { ...knownRow(state), ...past.valuesOf(name, state) };
    table.add(name, server, row);
  }
  return { table, added, removed, doubts };
}

type StateCells = Omit<MomentRow, 'name' | 'cachegroup' | 'type'>;

class Table {
  readonly counts = { all: 0, available: 0, down: 0, outOfService: 0, unconfirmed: 0, unknown: 0 };
  readonly #cachegroups = new Map<string, number>();
  readonly #rows: (readonly unknown[])[] = [];

  add(name: string, server: { readonly cachegroup: string; readonly type: string }, cells: StateCells): void {
    const cachegroup = this.#cachegroups.getOrInsertComputed(server.cachegroup, () => this.#cachegroups.size);
    const row: MomentRow = { name, cachegroup, type: server.type, ...cells };
    this.#rows.push(momentFields.map((field) => row[field]));
    const { status, state, isUnconfirmed } = cells;
    this.counts.all++;
    if (status !== 'REPORTED') this.counts.outOfService++;
    else this.counts[isUnconfirmed && state === 'available' ? 'unconfirmed' : state]++;
  }

  get document(): Moment['table'] {
    return { fields: momentFields, cachegroups: [...this.#cachegroups.keys()], rows: this.#rows };
  }
}

const unknownRow = (why: keyof typeof REASONS): StateCells => ({
  status: 'REPORTED',
  state: 'unknown',
  sinceMs: null,
  isLonger: false,
  reason: REASONS[why],
  cause: { summary: REASONS[why] },
  isUnconfirmed: false,
  upFrom: null,
  keptBy: null,
  kbps: null,
  loadAverage: null,
});

function knownRow({
  state,
  since,
  change,
  isUnconfirmed,
}: KnownPast): Omit<StateCells, 'kbps' | 'loadAverage'> {
  // The reason of a recovery is about that moment, and not about the time after it.
  const told = change?.kind === 'up' ? null : change;
  const reason = told?.reason ?? WITHOUT_CHANGE[state];
  const cause = reason === AVAILABLE ? null : ((told && withCause(told).cause) ?? { summary: reason });
  const reached = cause?.sightings?.find(({ problem }) => problem === null);
  return {
    status: state === 'out' ? 'ADMIN_DOWN' : 'REPORTED',
    state: state === 'up' ? 'available' : 'down',
    sinceMs: since?.timeMs ?? null,
    isLonger: since?.isLonger ?? false,
    reason,
    cause,
    isUnconfirmed,
    upFrom: told?.kind === 'path-lost' ? (reached?.by ?? 'another group') : null,
    keptBy: told?.kind === 'kept' ? (/\bCDN\b/.test(cause?.keptBecause ?? '') ? 'cdn' : 'cachegroup') : null,
  };
}

/** A point of the week has the time of its last value, and covers the step of the clock that this is in. */
function trafficAt({ points, weekPoints }: Trends, atMs: number): Moment['traffic'] {
  const recent = points.findLast(({ timeMs }) => timeMs <= atMs && atMs - timeMs <= 2 * CDN_STEP_MS);
  if (recent !== undefined) return { ...recent, stepMs: CDN_STEP_MS };
  const stepOf = (timeMs: number): number => Math.floor(timeMs / WEEK_STEP_MS);
  const coarse = weekPoints.find(({ timeMs }) => stepOf(timeMs) === stepOf(atMs));
  return coarse === undefined ? null : { ...coarse, stepMs: WEEK_STEP_MS };
}

/** Returns the names whose last change took them down. */
function downAfter(changes: readonly Change[], subject: SubjectKind): string[] {
  const last = new Map(
    changes.filter((one) => one.subject === subject).map(({ name, kind }) => [name, kind]),
  );
  return [...last].flatMap(([name, kind]) => (kind === 'down' || kind === 'already-down' ? name : [])).sort();
}

/** Every release writes the reason of a failover like this. */
const MOVE = /^from (.+?) to (.+?): /;

/** Returns the failovers that these changes leave in force. */
function failoversAfter(changes: readonly Change[]): Moment['failovers'] {
  const inForce = new Map<string, Moment['failovers'][number]>();
  for (const { subject, name, kind, reason, timeMs } of changes) {
    if (subject !== 'cachegroup') continue;
    const [, from, standIn] = (kind === 'failover' && MOVE.exec(reason)) || [];
    if (from === undefined || standIn === undefined) {
      inForce.delete(name);
      continue;
    }
    // A stand-in may be replaced by another one.
    const earlier = inForce.get(name);
    const home = earlier?.standIn === from ? earlier.home : from;
    inForce.set(name, { cachegroup: name, home, standIn, sinceMs: timeMs });
  }
  return [...inForce.values()];
}
