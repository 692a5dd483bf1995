import { type CacheName, cacheName, type DeliveryServiceId, deliveryServiceId } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import type { Work } from '../../common/work.ts';
import type { Availability, CachePoint } from '../api/cache-routes.ts';
import type { Since } from '../api/shared-schemas.ts';
import type { Change, ChangeKind } from '../api/web-ui-routes.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import { explain } from '../health/explain.ts';
import { findingsOf } from '../health/findings.ts';
import { upFromOf } from '../peers/cache-view.ts';
import type { CombinedCache } from '../peers/combined-states.ts';
import { type PeerState, sinceAfter } from '../peers/peer-states.ts';
import { CacheHours, DAY_MS, HOUR_MS, type Hour, type Uptime } from './availability.ts';
import type { CacheValues } from './cache-columns.ts';
import {
  type CachegroupPeriod,
  CachegroupPeriods,
  FULL_PAUSE_MS,
  PERIOD_KINDS,
  type PeriodKind,
} from './cachegroup-periods.ts';
import { isDispute, isOutage, type NewChange, noLongerKept, type Reason, reasonOf } from './change.ts';
import { ChangeLog, type LogData } from './change-log.ts';
import { findChanges, NO_FILTER } from './incidents.ts';
import { InheritedStates, type KnownState } from './inherited-states.ts';
import { stateOf } from './merge-changes.ts';
import { type TrendData, Trends } from './trends.ts';
import { MAX_STEP_MS, type Period, WatchedTime, WEEK_MS, within } from './watched-time.ts';

/** The delivery services as published to routers. */
export interface PublishedServices {
  readonly sorted: readonly DeliveryServiceId[];
  isAvailable(id: DeliveryServiceId): boolean;
}

/** The past of one cache. `trend` covers six hours. `week` has the peaks of each hour. */
export interface CachePast {
  readonly trend: { readonly stepMs: number; readonly points: readonly CachePoint[] };
  readonly week: CachePast['trend'];
  readonly availability: { readonly day: Availability; readonly week: Availability };
}

/** Everything that one monitor passes on to another, or to its own next run. */
export interface HistoryData extends LogData, TrendData {
  readonly watched: readonly Period[];
  readonly states: readonly KnownState[];
  readonly hours: readonly Hour[];
  readonly periods: Readonly<Record<PeriodKind, readonly CachegroupPeriod[]>>;
}

/** Finds the caches of the CDN. */
export interface Caches {
  /** Sorted by name. */
  readonly sorted: readonly CombinedCache[];
  get(name: CacheName): CombinedCache | undefined;
}

/** A monitor may miss a short outage in its first seconds, and two monitors see a change some time apart. */
const UNSURE_MS = 3000;
const LAG_MS = 2000;

/** Another monitor's history fills a gap only if it reaches this far beyond it. */
export const OVERLAP_MS = UNSURE_MS + LAG_MS;

const UNWATCHED = 'it changed while no monitor was watching';

/** The history of the CDN in the last week. Each part bounds its own memory. */
export class CdnHistory {
  readonly log = new ChangeLog();
  readonly trends = new Trends();
  readonly hours = new CacheHours();
  readonly watched = new WatchedTime();
  readonly periods = { full: new CachegroupPeriods(FULL_PAUSE_MS), unconfirmed: new CachegroupPeriods(0) };
  /** The start of a time without verdicts, in the seconds before the log has it. */
  unloggedRefusal: NewChange | null = null;
  readonly #inherited = new InheritedStates();
  /** The last state of each cache that is not simply up. */
  readonly #notUp = new Map<CacheName, ChangeKind>();
  readonly #disputed = new Set<CacheName>();
  readonly #services = new Map<DeliveryServiceId, { readonly isAvailable: boolean; readonly since: Since }>();

  /** Logs changes in the combined state of a cache. `peers` are the available peers. */
  cacheChanged(cache: CombinedCache, peers: readonly PeerState<string>[], timeMs: number): void {
    const { name, server } = cache.monitored;
    const log = (kind: ChangeKind, why: Reason): void =>
      this.log.add({ timeMs, subject: 'cache', name, cachegroup: server.cachegroup, kind, ...why });
    const before = this.#notUp.get(name) ?? 'up';
    // A lost path does not end because the other groups lose the cache too.
    const isStillLost = before === 'path-lost' && cache.isAvailable && isLastKnown(cache);
    const kind = isStillLost ? before : kindOf(cache);
    if (kind !== null && this.watched.isWatching) this.hours.observe(name, uptimeOf(kind), timeMs);
    if (kind !== null && kind !== before) {
      const isFirst = cache.changes === 0 && !this.#notUp.has(name);
      if (kind === 'up') this.#notUp.delete(name);
      else this.#notUp.set(name, kind);
      const reason = before === 'kept' && kind !== 'out' ? noLongerKept(reasonOf(cache)) : reasonOf(cache);
      if (!isFirst || kind !== 'out') log(isFirst && kind === 'down' ? 'already-down' : kind, reason);
    }
    if (cache.isDisputed === this.#disputed.has(name)) return;
    if (cache.isDisputed) {
      this.#disputed.add(name);
      log('disputed', { reason: disputeText(cache, peers) });
    } else {
      this.#disputed.delete(name);
      log('agreed', { reason: `all monitors see it ${cache.isAvailable ? 'available' : 'down'}` });
    }
  }

  /**
   * Logs peer and group events. Cache and delivery service events are skipped: they are only the local view.
   */
  recordEvent({ timeMs, type, name, isAvailable, description, cause }: AvailabilityEvent): void {
    if (type !== 'PEER' && type !== 'DISTRIBUTED_PEER') return;
    const subject = type === 'PEER' ? 'peer' : 'group';
    const kind = isAvailable ? 'up' : 'down';
    const why = { reason: description, cause: cause && explain(cause) };
    this.log.add({ timeMs, subject, name, cachegroup: null, kind, ...why });
  }

  /** Logs the delivery services that have changed since the last call. */
  recordServices(
    services: PublishedServices,
    downReason: (id: DeliveryServiceId) => string,
    timeMs: number,
  ): void {
    const { sorted } = services;
    for (const id of sorted) {
      const isAvailable = services.isAvailable(id);
      const known = this.#services.get(id);
      if (known?.isAvailable === isAvailable) continue;
      this.#services.set(id, { isAvailable, since: sinceAfter(known?.since ?? null, true, timeMs) });
      if (known === undefined) continue;
      const [kind, reason] = isAvailable
        ? (['up', 'available'] as const)
        : (['down', downReason(id)] as const);
      this.log.add({ timeMs, subject: 'service', name: id, cachegroup: null, kind, reason });
    }
    if (this.#services.size > sorted.length) keepOnly(this.#services, new Set(sorted));
  }

  /** Counts the uptime of all caches until now, and records their peaks. `valuesOf` is null for an unknown state. */
  recordUptime(caches: Caches, valuesOf: (cache: CombinedCache) => CacheValues | null, nowMs: number): void {
    for (const cache of caches.sorted) {
      const [{ name }, kind, values] = [cache.monitored, kindOf(cache), valuesOf(cache)];
      if (values === null && cache.monitored.status === 'REPORTED')
        this.hours.observe(name, 'unknown', nowMs);
      else if (kind === null || values === null) this.hours.pause(nowMs, name);
      else this.hours.observe(name, uptimeOf(kind), nowMs, values);
    }
    this.hours.advance(nowMs, namesOf(caches));
  }

  /** Call it while the monitor does not know the state of the CDN. */
  pause(): void {
    if (!this.watched.isWatching) return;
    this.hours.pause(this.watched.lastMs);
    for (const kind of PERIOD_KINDS) this.periods[kind].pause(this.watched.lastMs);
    this.watched.pause();
  }

  /** Returns the time from which the history is complete, or null if there is none. */
  get fromMs(): number | null {
    const fromMs = this.watched.periods[0]?.[0];
    return fromMs === undefined ? null : Math.max(fromMs, this.log.fullFromMs);
  }

  /** Returns since when a delivery service has been in the given state, or null if it is not tracked yet. */
  serviceSince(id: DeliveryServiceId, isAvailable: boolean, nowMs: number): Since | null {
    const known = this.#services.get(id);
    if (known === undefined) return null;
    const since = sinceAfter(known.since, known.isAvailable !== isAvailable, nowMs);
    return this.#sinceOf({ subject: 'service', name: id, isAvailable, since });
  }

  /** Returns since when routers get a cache's verdict or it is kept, or null if there is no verdict yet. */
  sinceOf(cache: CombinedCache | undefined): Since | null {
    return cache === undefined ? null : (this.keptSince(cache.monitored.name) ?? this.#verdictSince(cache));
  }

  ofCache(name: string, nowMs: number): CachePast {
    const { trends, hours } = this;
    const listed = findChanges(this.log, { ...NO_FILTER, only: 'down', cache: name });
    const availability = (spanMs: number): Availability => {
      const counted = hours.availability(name, spanMs, nowMs);
      // The hours miss an outage that began between two runs. The log may have lost old ones.
      const { length } = listed.filter((change) => isOutage(change, spanMs, nowMs));
      return { ...counted, outages: Math.max(counted.outages, length) };
    };
    return {
      trend: { stepMs: trends.cacheStepMs, points: trends.ofCache(name, nowMs) },
      week: { stepMs: HOUR_MS, points: hours.points(name, nowMs) },
      availability: { day: availability(DAY_MS), week: availability(WEEK_MS) },
    };
  }

  /** Returns since when a minimum has kept a cache available, or null if none does. */
  keptSince(name: CacheName): Since | null {
    if (this.#notUp.get(name) !== 'kept') return null;
    const start = this.log.ofCache(name).findLast(({ kind }) => kind === 'kept');
    return start === undefined ? null : { timeMs: start.timeMs, isLonger: false };
  }

  /**
   * Drops the caches that have left the CDN, though their changes stay in the CDN-wide log. It drops a change that is
   * older than a week, or in the future, only once a week of hours has been recorded since: the clock may be wrong.
   */
  expire(caches: Caches, nowMs: number): void {
    const names = namesOf(caches);
    keepOnly(this.#notUp, names);
    for (const name of this.#disputed) if (!names.has(name)) this.#disputed.delete(name);
    this.log.keepOnly(names);
    const [fromMs, toMs] = this.hours.span ?? [nowMs, nowMs];
    const span: Period = [Math.min(fromMs, nowMs - WEEK_MS), Math.max(toMs, nowMs) + MAX_STEP_MS];
    this.log.keepWithin(span);
    this.watched.keepWithin(span);
    for (const kind of PERIOD_KINDS) this.periods[kind].keepWithin(span);
  }

  /** Collects the history. Later changes do not affect the result. */
  *data(caches: Caches, nowMs: number): Work<HistoryData> {
    const states: KnownState[] = [];
    for (const cache of caches.sorted) {
      const [name, since] = [cache.monitored.name, this.#verdictSince(cache)];
      if (since !== null) states.push({ subject: 'cache', name, isAvailable: cache.isAvailable, since });
    }
    for (const [name, { isAvailable }] of this.#services) {
      const since = this.serviceSince(name, isAvailable, nowMs);
      if (since !== null) states.push({ subject: 'service', name, isAvailable, since });
    }
    if (this.watched.isWatching && !this.watched.hasJumped(nowMs)) {
      this.watched.watch(nowMs);
      for (const kind of PERIOD_KINDS) this.periods[kind].record(nowMs);
    }
    const { points, weekPoints, samples } = this.trends;
    const own = {
      watched: this.watched.periods,
      states,
      hours: this.hours.hours(nowMs),
      periods: { full: this.periods.full.all, unconfirmed: this.periods.unconfirmed.all },
      points,
      weekPoints,
      samples,
    };
    return { ...own, ...(yield* this.log.data()) };
  }

  /**
   * Fills the time that this monitor has not watched with the history of another one. That of its own earlier run is
   * taken whole, because the clock of either run may be wrong.
   */
  *inherit(given: HistoryData, caches: Caches, nowMs: number, isEarlierRun = false): Work {
    const data = isEarlierRun ? given : until(given, nowMs);
    const other = new WatchedTime(given.watched);
    this.trends.inherit(data);
    const justFailed = data.states.filter(
      ({ subject, isAvailable, since }) =>
        subject === 'cache' && !isAvailable && since.timeMs > nowMs - LAG_MS,
    );
    yield* this.hours.inherit(
      data.hours,
      nowMs,
      isEarlierRun ? null : new Set(justFailed.map(({ name }) => name)),
    );
    const { resumedMs } = this.watched;
    const isUnsure = (timeMs: number): boolean =>
      isEarlierRun || (timeMs >= resumedMs && timeMs < Math.min(resumedMs + UNSURE_MS, nowMs - LAG_MS));
    yield* this.log.inherit(data, { own: this.watched, other, isUnsure });
    for (const kind of PERIOD_KINDS)
      yield this.periods[kind].inherit(data.periods[kind], this.watched.periods);
    this.watched.add(data.watched);
    const untilMs = other.endBefore(nowMs);
    this.#inherited.add(data.states, untilMs);
    for (const cache of caches.sorted) yield this.#logCurrentState(cache, nowMs);
    for (const { subject, name, isAvailable } of data.states) {
      const own = subject === 'service' ? this.#services.get(deliveryServiceId(name)) : undefined;
      if (own === undefined || own.isAvailable === isAvailable || !own.since.isLonger) continue;
      const [{ timeMs }, kind] = [own.since, isAvailable ? 'already-down' : 'up'] as const;
      if (timeMs > untilMs)
        this.log.add({ timeMs, subject, name, cachegroup: null, kind, reason: UNWATCHED });
    }
    this.expire(caches, nowMs);
  }

  /** Ends the inherited outages and failovers of things that work, if their end was not recorded. */
  logRecoveries(working: readonly Pick<Change, 'subject' | 'name' | 'reason'>[], nowMs: number): void {
    const others = [...this.log.causes, ...this.log.changes].filter(
      (change) => change.subject !== 'cache' && isPast(change, nowMs),
    );
    const latest = new Map(others.map((change) => [`${change.subject} ${change.name}`, change]));
    for (const { subject, name, reason } of working) {
      const last = latest.get(`${subject} ${name}`);
      if (last?.kind !== 'down' && last?.kind !== 'failover') continue;
      const [timeMs, kind] = [
        Math.max(nowMs, last.timeMs + 1),
        last.kind === 'down' ? 'up' : 'failback',
      ] as const;
      this.log.add({ timeMs, subject, name, cachegroup: last.cachegroup, kind, reason });
    }
  }

  #verdictSince({ monitored: { name }, isAvailable, since }: CombinedCache): Since | null {
    return since && this.#sinceOf({ subject: 'cache', name, isAvailable, since });
  }

  /** A start that lies in the future was recorded by a wrong clock. */
  #sinceOf(state: KnownState): Since {
    const { isWatching, lastMs, resumedMs } = this.watched;
    const isPlausible = (since: Since): boolean => !isWatching || isPast(since, lastMs);
    const own = isPlausible(state.since) ? state.since : { timeMs: resumedMs, isLonger: true };
    const inherited = this.#inherited.since({ ...state, since: own });
    return isPlausible(inherited) ? inherited : own;
  }

  /** Adds a change if the inherited ones end in another state. */
  #logCurrentState(cache: CombinedCache, nowMs: number): void {
    const { name, server } = cache.monitored;
    const kind = this.#notUp.get(name) ?? 'up';
    const last = this.log
      .ofCache(name)
      .findLast((change) => !isDispute(change.kind) && isPast(change, nowMs));
    // This monitor may be about to see the same change.
    if (cache.since === null || (last?.seenBy !== undefined && last.timeMs > nowMs - LAG_MS)) return;
    if (last === undefined ? kind === 'up' || kind === 'out' : kind === stateOf(last)) return;
    const timeMs = Math.max(cache.since.timeMs, (last?.timeMs ?? 0) + 1);
    const isUnseen = cache.since.isLonger && !this.watched.includes(cache.since.timeMs - 1);
    this.log.add({
      timeMs,
      subject: 'cache',
      name,
      cachegroup: server.cachegroup,
      kind: isUnseen && kind === 'down' ? 'already-down' : kind,
      ...(isUnseen && kind === 'up'
        ? { reason: 'it recovered while no monitor was watching' }
        : reasonOf(cache)),
    });
  }
}

const isPast = ({ timeMs }: { readonly timeMs: number }, nowMs: number): boolean =>
  timeMs <= nowMs + MAX_STEP_MS;

/** Leaves out the periods, hours and points that lie in the future. */
function until(data: HistoryData, nowMs: number): HistoryData {
  const past = <Item extends { readonly timeMs: number }>(items: readonly Item[]) =>
    items.filter(({ timeMs }) => timeMs <= nowMs);
  const { watched, hours, points, weekPoints, samples } = data;
  return {
    ...data,
    watched: within(watched, [0, nowMs]),
    hours: past(hours),
    points: past(points),
    weekPoints: past(weekPoints),
    samples: past(samples),
  };
}

const namesOf = (caches: Caches) => ({ has: (name: string) => caches.get(cacheName(name)) !== undefined });

const uptimeOf = (kind: ChangeKind): Uptime => (kind === 'down' || kind === 'out' ? kind : 'up');

const isLastKnown = ({ served: verdict }: CombinedCache): boolean =>
  findingsOf(verdict?.cause).isLastState === true;

/** Returns null if the cache has no verdict. */
function kindOf({ served: verdict, monitored, state, kept }: CombinedCache): ChangeKind | null {
  if (verdict === null) return null;
  if (kept !== null) return 'kept';
  if (verdict.isAvailable) return upFromOf(state) === null ? 'up' : 'path-lost';
  // A cache that returns to service keeps its old verdict until the next poll.
  return monitored.status === 'REPORTED' && verdict.cause.kind !== 'out-of-service' ? 'down' : 'out';
}

function disputeText({ monitored, state }: CombinedCache, peers: readonly PeerState<string>[]): string {
  const seeing = (isAvailable: boolean): string =>
    [
      ...(state.verdict?.isAvailable === isAvailable ? ['this monitor'] : []),
      ...peers
        .filter(({ answer }) => answer.caches.get(monitored.name)?.isAvailable === isAvailable)
        .map(({ name }) => name),
    ].join(', ');
  return `down for ${seeing(false)}; available for ${seeing(true)}`;
}
