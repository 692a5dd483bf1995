/**
 * Finds the state of each cache at a past moment. The changes give it exactly, but old ones may have been dropped, and
 * a cache's first state is not logged. The seconds that each cache spent in each state in that hour settle the rest.
 */

import { cacheName } from '../../../common/ids.ts';
import type { Since } from '../../api/shared-schemas.ts';
import type { Change } from '../../api/web-ui-routes.ts';
import { HOUR_MS, type Hour } from '../availability.ts';
import { type CacheValues, indexOf, valuesAt } from '../cache-columns.ts';
import type { Caches, CdnHistory } from '../cdn-history.ts';
import { isDispute } from '../change.ts';
import { MAX_CHANGES_PER_CACHE } from '../change-log.ts';
import { type CacheSample, CDN_STEP_MS } from '../trends.ts';
import { MAX_STEP_MS, type Period, within } from '../watched-time.ts';

const STATES = ['up', 'down', 'out'] as const;
type State = (typeof STATES)[number];
type Seconds = Record<State | 'unknown', number>;

/** Why the history cannot tell the state of a cache. */
export type Doubt = 'no-verdict' | 'joined-or-left' | 'dropped' | 'unconfirmed';

export interface KnownPast {
  readonly state: State;
  readonly since: Since | null;
  /** The change that began the state, if it is on record. */
  readonly change: Change | null;
  readonly isUnconfirmed: boolean;
}

/** `absent`: the cache was not in the CDN. */
export type PastState = KnownPast | Doubt | 'absent';

/** The seconds of each state are rounded separately. */
const ROUNDING_S = 3;

const stateAfter = ({ kind }: Change): State =>
  kind === 'down' || kind === 'already-down' ? 'down' : kind === 'out' ? 'out' : 'up';

const secondsAt = (hour: Hour, at: number): Seconds => ({
  up: hour.upSeconds[at] ?? 0,
  down: hour.downSeconds[at] ?? 0,
  out: hour.outSeconds?.[at] ?? 0,
  unknown: hour.unknownSeconds?.[at] ?? 0,
});

const totalOf = ({ up, down, out, unknown }: Seconds): number => up + down + out + unknown;

/** The caches at a moment that the history has watched. */
export class PastCaches {
  readonly #history: CdnHistory;
  readonly #caches: Caches;
  readonly #atMs: number;
  readonly #hour: Hour;
  /** The part of the hour that has passed. */
  readonly #span: Period;
  readonly #namesAfterHour: readonly string[];
  /** The seconds that a cache has if it was in the CDN for the whole hour. */
  readonly #wholeSeconds: number;
  readonly #unwatchedSeconds: number;
  /** False if no cache can have joined or left in this hour while a monitor was watching. */
  readonly #mayHaveEdits: boolean;
  /** The start of the time in this hour that was watched without a break until the moment. */
  readonly #watchedFromMs: number;
  readonly #samples: Readonly<Record<'before' | 'after', CacheSample | undefined>>;
  readonly #listed: ReadonlyMap<string, readonly Change[]>;
  /** The cachegroups that had unconfirmed caches. */
  readonly #unconfirmed: Readonly<Record<'atMoment' | 'inHour', ReadonlySet<string>>>;

  constructor(history: CdnHistory, caches: Caches, hour: Hour, atMs: number, nowMs: number) {
    [this.#history, this.#caches, this.#hour, this.#atMs] = [history, caches, hour, atMs];
    const [fromMs, toMs] = [hour.timeMs, Math.min(nowMs, hour.timeMs + HOUR_MS)];
    this.#span = [fromMs, toMs];
    this.#namesAfterHour = history.hours.hourAt(fromMs + HOUR_MS, nowMs)?.names ?? [];
    const watched = within(history.watched.periods, this.#span);
    const watchedMs = watched.reduce((sum, [start, end]) => sum + end - start, 0);
    // The median, because the seconds of a cache that flaps add up to more once monitors have merged them.
    const totals = Uint32Array.from(hour.names, (_, at) => totalOf(secondsAt(hour, at))).sort();
    this.#wholeSeconds = Math.max(totals[totals.length >> 1] ?? 0, (watchedMs - MAX_STEP_MS) / 1000);
    this.#mayHaveEdits = history.log.mayHaveSnapshotIn(this.#span);
    this.#unwatchedSeconds = (toMs - fromMs - watchedMs) / 1000;
    this.#watchedFromMs = watched.findLast(([start]) => start <= atMs)?.[0] ?? fromMs;
    const { samples, cacheStepMs } = history.trends;
    const near = samples.filter(({ timeMs }) => Math.abs(timeMs - atMs) <= 1.5 * cacheStepMs);
    this.#samples = {
      before: near.findLast(({ timeMs }) => timeMs <= atMs),
      after: near.find(({ timeMs }) => timeMs > atMs),
    };
    const changes = history.log.changes.filter(({ subject }) => subject === 'cache');
    this.#listed = Map.groupBy(changes, ({ name }) => name);
    const unconfirmedIn = (span: Period): ReadonlySet<string> =>
      new Set(history.periods.unconfirmed.within(span).map(({ cachegroup }) => cachegroup));
    this.#unconfirmed = { atMoment: unconfirmedIn([atMs, atMs]), inHour: unconfirmedIn(this.#span) };
  }

  /** Returns null for a removed cache that never changed. */
  cachegroupOf(name: string): string | null {
    const today = this.#caches.get(cacheName(name))?.monitored.server.cachegroup;
    return today ?? this.#listed.get(name)?.at(-1)?.cachegroup ?? null;
  }

  /** A sample from before the state began would show a dead cache with its last traffic. */
  valuesOf(name: string, { since }: KnownPast): CacheValues {
    const { before } = this.#samples;
    if (before === undefined || (since?.isLonger === false && before.timeMs < since.timeMs))
      return { kbps: null, loadAverage: null };
    return valuesAt(before, indexOf(before.names, name));
  }

  stateOf(name: string): PastState {
    const at = indexOf(this.#hour.names, name);
    if (at === -1) return 'absent';
    const seconds = secondsAt(this.#hour, at);
    const since = this.#history.sinceOf(this.#caches.get(cacheName(name)));
    const presence = this.#presenceOf(name, totalOf(seconds), since);
    if (presence !== 'present') return presence;
    const known = this.#knownState(name, seconds, since);
    if (known === null) return 'dropped';
    if (seconds.unknown === 0 || known.state === 'out') return { ...known, isUnconfirmed: false };
    // Releases before 0.5.0 recorded only for how long a cache was unconfirmed, and not when.
    const cachegroup = this.cachegroupOf(name) ?? '';
    const unexplained = seconds.unknown - this.#unwatchedSeconds - (2 * CDN_STEP_MS) / 1000;
    if (unexplained > 0 && !this.#unconfirmed.inHour.has(cachegroup)) return 'unconfirmed';
    return { ...known, isUnconfirmed: this.#unconfirmed.atMoment.has(cachegroup) };
  }

  /** @param since the start of the cache's present state */
  #presenceOf(name: string, seconds: number, since: Since | null): 'present' | 'absent' | Doubt {
    if (since !== null && since.timeMs <= this.#atMs) return 'present';
    if (seconds === 0) return 'no-verdict';
    // A state that is older than the history was found when the cache joined, or after a long gap.
    const foundMs = since?.isLonger ? since.timeMs : Number.POSITIVE_INFINITY;
    if (seconds <= (this.#span[1] - foundMs) / 1000 + ROUNDING_S) return 'absent';
    // The seconds of a cache keep counting for a while after it has left.
    const hasStayed = since !== null || indexOf(this.#namesAfterHour, name) !== -1;
    if (hasStayed && !this.#mayHaveEdits) return 'present';
    if (foundMs - this.#atMs < MAX_STEP_MS) return 'joined-or-left';
    if (hasStayed && seconds >= this.#wholeSeconds - ROUNDING_S) return 'present';
    const [before, after] = [this.#samples.before, this.#samples.after].map(
      (sample) => sample && Boolean(sample.states[indexOf(sample.names, name)]),
    );
    if (before === undefined || before !== after) return 'joined-or-left';
    return before ? 'present' : 'absent';
  }

  #knownState(name: string, seconds: Seconds, since: Since | null): Omit<KnownPast, 'isUnconfirmed'> | null {
    const held = since !== null && since.timeMs <= this.#atMs ? since : null;
    const cache = held && this.#caches.get(cacheName(name));
    const isPossible = (state: State): boolean => !cache || cache.isAvailable === (state === 'up');
    const { last, later } = this.#changesAround(name);
    if (last !== undefined) {
      const state = stateAfter(last);
      // A cache that left the CDN and came back starts without a change.
      const isRefuted = last.timeMs < this.#hour.timeMs && seconds[state] + seconds.unknown === 0;
      const start = { timeMs: last.timeMs, isLonger: last.kind === 'already-down' };
      if (isPossible(state) && !isRefuted) return { state, since: start, change: last };
    }
    const state = cache?.isAvailable ? 'up' : this.#stateBySeconds(STATES.filter(isPossible), seconds, later);
    if (state === null) return null;
    const isSteady = seconds[state] >= this.#wholeSeconds - ROUNDING_S;
    const start = isSteady ? { timeMs: this.#watchedFromMs, isLonger: true } : null;
    return { state, since: held ?? start, change: null };
  }

  /** Returns the last change before the moment and those after it. Both are undefined if some may have been dropped. */
  #changesAround(name: string): { last: Change | undefined; later: readonly Change[] | undefined } {
    const { log } = this.#history;
    const isBefore = ({ timeMs }: Change): boolean => timeMs <= this.#atMs;
    const own = log.ofCache(name).filter(({ kind }) => !isDispute(kind));
    const isOwnEnough = own.some(isBefore) || (own.length > 0 && own.length < MAX_CHANGES_PER_CACHE);
    const changes = isOwnEnough ? own : (this.#listed.get(name) ?? []);
    const last = changes.findLast(isBefore);
    if (!isOwnEnough && (last?.timeMs ?? 0) < log.intactFromMs) return { last: undefined, later: undefined };
    return { last, later: changes.filter((change) => !isBefore(change)) };
  }

  /** Returns the only state that the cache had in the hour, or the only one that its later changes do not explain. */
  #stateBySeconds(possible: readonly State[], seconds: Seconds, later?: readonly Change[]): State | null {
    const endMs = this.#span[1];
    const rest = { ...seconds };
    for (const [at, change] of later?.entries() ?? []) {
      const untilMs = Math.min(endMs, later?.[at + 1]?.timeMs ?? endMs);
      rest[stateAfter(change)] -= Math.max(0, untilMs - change.timeMs) / 1000;
    }
    const seen = possible.filter((state) => seconds[state] > 0 && state !== later?.[0]?.kind);
    const [only, other] = seen.length > 1 && later ? seen.filter((state) => rest[state] > ROUNDING_S) : seen;
    return other === undefined ? (only ?? null) : null;
  }
}
