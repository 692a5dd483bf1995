import { keepOnly } from '../../common/maps.ts';
import type { Work } from '../../common/work.ts';
import type { Availability, CachePoint, HourSeconds } from '../api/cache-routes.ts';
import {
  type CacheColumns,
  type CacheValues,
  indexOf,
  setValues,
  sharedNames,
  valuesAt,
} from './cache-columns.ts';
import { merged, perStep, recent, type Scale, withNewest } from './series.ts';
import { MAX_STEP_MS, type Period, WEEK_MS } from './watched-time.ts';

export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;

/** A week ends in the middle of an hour, so it touches one more. */
const SCALE: Scale = { spanMs: WEEK_MS + HOUR_MS, stepMs: HOUR_MS };

/** Two monitors count the same time with this much difference. */
const ROUNDING_MS = 2000;

/** All caches in the hour that starts at `timeMs`, in 10 bytes each. Traffic and load are the peaks. */
export interface Hour extends CacheColumns {
  readonly upSeconds: Uint16Array;
  readonly downSeconds: Uint16Array;
  /** The outages that began in this hour. */
  readonly outages: Uint16Array;
  /** Absent if all are 0. */
  readonly unknownSeconds?: Uint16Array;
  /** The time out of service. Absent if all are 0, and before version 0.4.0. */
  readonly outSeconds?: Uint16Array;
}

/** `out` counts neither for nor against a cache. */
export type Uptime = 'up' | 'down' | 'out' | 'unknown';

interface Counts extends CacheValues {
  readonly upMs: number;
  readonly downMs: number;
  readonly unknownMs: number;
  readonly outMs: number;
  readonly outages: number;
}

/** One cache in the current hour. */
class Tally implements Counts {
  state: Uptime | null = null;
  /** The last state that was not `unknown`. */
  known: Uptime | null = null;
  /** The time up to which it is counted, or null during a pause. */
  countedMs: number | null = null;
  upMs = 0;
  downMs = 0;
  unknownMs = 0;
  outMs = 0;
  outages = 0;
  kbps: number | null = null;
  loadAverage: number | null = null;

  count(timeMs: number): void {
    const elapsedMs = Math.max(0, Math.min(MAX_STEP_MS, timeMs - (this.countedMs ?? timeMs)));
    if (this.state === 'up') this.upMs += elapsedMs;
    else if (this.state === 'down') this.downMs += elapsedMs;
    else if (this.state === 'unknown') this.unknownMs += elapsedMs;
    else if (this.state === 'out') this.outMs += elapsedMs;
    this.countedMs = timeMs;
  }

  /** Returns the counts up to now, without changing this tally. */
  until(nowMs: number): Counts {
    const copy = Object.assign(new Tally(), this);
    copy.count(nowMs);
    return copy;
  }

  /** Adds the counts of another time in the same hour. */
  add(counts: Counts): void {
    for (const key of ['upMs', 'downMs', 'unknownMs', 'outMs', 'outages'] as const) this[key] += counts[key];
    this.raise(counts);
  }

  /** Takes what another monitor has counted in the same time. What it knows is no longer unknown. */
  complete(counts: Counts, isOutagePending: boolean): void {
    const totalMs = Math.max(
      ...[this, counts].map(({ upMs, downMs, unknownMs, outMs }) => upMs + downMs + unknownMs + outMs),
    );
    for (const key of ['upMs', 'downMs', 'outMs'] as const) this[key] = Math.max(this[key], counts[key]);
    const unknownMs = totalMs - this.upMs - this.downMs - this.outMs;
    this.unknownMs = unknownMs < ROUNDING_MS ? 0 : unknownMs;
    this.outages = Math.max(this.outages, counts.outages - Number(isOutagePending));
    this.raise(counts);
  }

  raise({ kbps, loadAverage }: CacheValues): void {
    if (kbps !== null) this.kbps = Math.max(this.kbps ?? 0, kbps);
    if (loadAverage !== null) this.loadAverage = Math.max(this.loadAverage ?? 0, loadAverage);
  }
}

const NOTHING: Counts = {
  upMs: 0,
  downMs: 0,
  unknownMs: 0,
  outMs: 0,
  outages: 0,
  kbps: null,
  loadAverage: null,
};

/** Counts the uptime and the outages of each cache, hour by hour, so that flapping takes no more memory. */
export class CacheHours {
  #past: readonly Hour[] = [];
  readonly #tallies = new Map<string, Tally>();
  /** The start of the hour that the tallies count, or null before the first. */
  #hourMs: number | null = null;
  /** The hour of the last `advance`. */
  #advancedMs: number | null = null;

  /** Records the state of a cache. Call it at each change, and regularly with its measurements. */
  observe(name: string, state: Uptime, timeMs: number, values?: CacheValues): void {
    // Monitors inherit each other's hours, so all must count an outage in the same one.
    this.#catchUp(timeMs);
    const tally = this.#tallyOf(name);
    tally.count(timeMs);
    if (state === 'down' && tally.known !== 'down' && tally.known !== null) tally.outages++;
    tally.state = state;
    if (state !== 'unknown') tally.known = state;
    if (values !== undefined) tally.raise(values);
  }

  /** Stops counting a cache, or all of them, until the next `observe`. */
  pause(timeMs: number, name?: string): void {
    for (const tally of name === undefined ? this.#tallies.values() : [this.#tallyOf(name)]) {
      tally.count(timeMs);
      tally.countedMs = null;
    }
  }

  /** Starts a new hour if it is time. Then it forgets the caches that have left the CDN. */
  advance(nowMs: number, caches: { has(name: string): boolean }): void {
    const hourMs = hourOf(nowMs);
    if (this.#hourMs !== hourMs) this.#startHour(hourMs);
    if ((this.#advancedMs ?? hourMs) !== hourMs) keepOnly(this.#tallies, caches);
    this.#advancedMs = hourMs;
  }

  /** Returns the time from the earliest hour to the latest, or null if there is none. */
  get span(): Period | null {
    const starts = [
      ...this.#past.map(({ timeMs }) => timeMs),
      ...(this.#hourMs === null ? [] : [this.#hourMs]),
    ];
    return starts.length === 0 ? null : [Math.min(...starts), Math.max(...starts) + HOUR_MS];
  }

  /** Returns all hours in the order in which they were recorded, including the current one. */
  hours(nowMs: number): readonly Hour[] {
    return this.#hourMs === null ? this.#past : [...this.#past, this.#current(this.#hourMs, nowMs)];
  }

  /** Returns the hour that includes a time, if it is recorded. */
  hourAt(timeMs: number, nowMs: number): Hour | undefined {
    this.#catchUp(nowMs);
    const hourMs = hourOf(timeMs);
    if (hourMs === this.#hourMs) return this.#current(hourMs, nowMs);
    return this.#past.find((hour) => hour.timeMs === hourMs);
  }

  /**
   * Takes each hour from the history that covers more of it.
   *
   * @param justFailed the caches whose latest outage is so new that this monitor may be about to count it. Null
   * if the hours are of an earlier run, which has counted other times than this one.
   */
  *inherit(hours: readonly Hour[], nowMs: number, justFailed: ReadonlySet<string> | null): Work {
    const seconds = new Map<Hour, number>();
    const secondsOf = (hour: Hour): number =>
      seconds.getOrInsertComputed(hour, () => sum(hour.upSeconds) + sum(hour.downSeconds));
    for (const hour of [...hours, ...this.#past]) yield void secondsOf(hour);
    this.#hourMs ??= hourOf(nowMs);
    this.#catchUp(nowMs);
    const currentMs = this.#hourMs;
    const others = hours.filter(({ timeMs }) => timeMs !== currentMs);
    this.#past = perStep(merged(this.#past, others), SCALE, (own, other) =>
      secondsOf(other) > secondsOf(own) ? other : own,
    );
    this.#countUntil(nowMs);
    const current = hours.find(({ timeMs }) => timeMs === currentMs);
    current?.names.forEach((name, at) => {
      const [tally, counts] = [this.#tallyOf(name), countsAt(current, at)];
      if (justFailed === null) tally.add(counts);
      else tally.complete(counts, tally.state === 'up' && justFailed.has(name));
    });
  }

  /** Returns the availability in all hours that the last `spanMs` touch. */
  availability(name: string, spanMs: number, nowMs: number): Availability {
    let [upMs, downMs, unknownMs, outages] = [0, 0, 0, 0];
    for (const hour of this.#hoursOf(name, spanMs, nowMs)) {
      upMs += hour.upMs;
      downMs += hour.downMs;
      unknownMs += hour.unknownMs;
      // An outage that began before the period counts too.
      outages += outages === 0 && hour.downMs > 0 ? Math.max(1, hour.outages) : hour.outages;
    }
    const watchedMs = upMs + downMs;
    return { share: watchedMs === 0 ? null : upMs / watchedMs, outages, downMs, watchedMs, unknownMs };
  }

  /** Sums up the downtime, and the outages that began, of each cache that was down in the last `spanMs`. */
  failures(spanMs: number, nowMs: number): ReadonlyMap<string, Pick<Counts, 'outages' | 'downMs'>> {
    const totals = new Map<string, { outages: number; downMs: number }>();
    const add = (name: string, outages: number, downMs: number): void => {
      if (outages + downMs === 0) return;
      const total = totals.getOrInsertComputed(name, () => ({ outages: 0, downMs: 0 }));
      total.outages += outages;
      total.downMs += downMs;
    };
    // Most hours share their names, so their columns are added without looking any name up.
    for (const [names, hours] of Map.groupBy(touched(this.#past, spanMs, nowMs), (hour) => hour.names)) {
      const [outages, seconds] = [columnSums(hours, 'outages'), columnSums(hours, 'downSeconds')];
      for (const [at, name] of names.entries()) add(name, outages[at] ?? 0, 1000 * (seconds[at] ?? 0));
    }
    for (const [name, tally] of this.#tallies)
      add(name, tally.outages, (tally.state === 'down' ? tally.until(nowMs) : tally).downMs);
    return totals;
  }

  /** Sums up the unknown time of each cache that has some in the last `spanMs`. */
  unknownTimes(spanMs: number, nowMs: number): ReadonlyMap<string, number> {
    const totals = new Map<string, number>();
    const add = (name: string, ms: number): void => {
      if (ms > 0) totals.set(name, ms + (totals.get(name) ?? 0));
    };
    const past = touched(this.#past, spanMs, nowMs).filter((hour) => hour.unknownSeconds !== undefined);
    for (const [names, hours] of Map.groupBy(past, (hour) => hour.names)) {
      const seconds = columnSums(hours, 'unknownSeconds');
      for (const [at, name] of names.entries()) add(name, 1000 * (seconds[at] ?? 0));
    }
    for (const [name, tally] of this.#tallies)
      add(name, (tally.state === 'unknown' ? tally.until(nowMs) : tally).unknownMs);
    return totals;
  }

  /** Returns the time in each state, for each hour from `firstHourOfDay` until now. */
  day(name: string, nowMs: number): readonly HourSeconds[] {
    const recorded = new Map(this.#hoursOf(name, DAY_MS, nowMs).map((hour) => [hour.timeMs, hour]));
    return Array.from({ length: DAY_MS / HOUR_MS + 1 }, (_, at) =>
      secondsIn(recorded.get(firstHourOfDay(nowMs) + at * HOUR_MS) ?? NOTHING),
    );
  }

  /** Returns a point at the end of each hour of the week in which the cache was watched. */
  points(name: string, nowMs: number): readonly CachePoint[] {
    return this.#hoursOf(name, WEEK_MS, nowMs)
      .filter(({ upMs, downMs }) => upMs + downMs > 0)
      .map(({ timeMs, downMs, kbps, loadAverage }) => ({
        timeMs: Math.min(nowMs, timeMs + HOUR_MS),
        isAvailable: downMs === 0,
        kbps: kbps && Math.round(kbps),
        loadAverage,
      }));
  }

  #hoursOf(name: string, spanMs: number, nowMs: number): readonly (Counts & { readonly timeMs: number })[] {
    const current = this.#tallies.get(name)?.until(nowMs) ?? NOTHING;
    const hours = [
      ...touched(this.#past, spanMs, nowMs).map((hour) => ({
        timeMs: hour.timeMs,
        ...countsAt(hour, indexOf(hour.names, name)),
      })),
      { timeMs: this.#hourMs ?? nowMs, ...current },
    ];
    return touched(hours, spanMs, nowMs);
  }

  #catchUp(nowMs: number): void {
    if (nowMs >= (this.#hourMs ?? nowMs) + HOUR_MS) this.#startHour(hourOf(nowMs));
  }

  /** After a jump of the clock, the hour may have been counted before. It then goes on from there. */
  #startHour(hourMs: number): void {
    const counted = this.#past.find(({ timeMs }) => timeMs === hourMs);
    if (this.#hourMs !== null) {
      const endMs = Math.min(hourMs, this.#hourMs + HOUR_MS);
      this.#countUntil(endMs);
      const others = this.#past.filter((hour) => hour !== counted);
      this.#past = withNewest(others, this.#current(this.#hourMs, endMs), SCALE);
      for (const tally of this.#tallies.values()) Object.assign(tally, NOTHING);
    }
    this.#hourMs = hourMs;
    if (counted === undefined) return;
    for (const [at, name] of counted.names.entries()) this.#tallyOf(name).add(countsAt(counted, at));
  }

  #countUntil(nowMs: number): void {
    for (const tally of this.#tallies.values()) if ((tally.countedMs ?? nowMs) < nowMs) tally.count(nowMs);
  }

  #tallyOf(name: string): Tally {
    return this.#tallies.getOrInsertComputed(name, () => new Tally());
  }

  #current(timeMs: number, nowMs: number): Hour {
    const names = sharedNames([...this.#tallies.keys()].sort(), this.#past.at(-1)?.names);
    const column = (): Uint16Array => new Uint16Array(names.length);
    const counts = { upSeconds: column(), downSeconds: column(), outages: column() };
    const hour = { timeMs, names, ...counts, kbps: column(), loads: column() };
    const [unknownSeconds, outSeconds] = [column(), column()];
    names.forEach((name, at) => {
      const tally = this.#tallies.get(name)?.until(nowMs) ?? NOTHING;
      [hour.upSeconds[at], hour.downSeconds[at], outSeconds[at], unknownSeconds[at]] = secondsIn(tally);
      hour.outages[at] = tally.outages;
      setValues(hour, at, tally);
    });
    return {
      ...hour,
      ...(unknownSeconds.some(Boolean) && { unknownSeconds }),
      ...(outSeconds.some(Boolean) && { outSeconds }),
    };
  }
}

/** Downtime is rounded up, because even the shortest outage must remain visible. */
const secondsIn = ({ upMs, downMs, outMs, unknownMs }: Counts): HourSeconds => [
  Math.round(upMs / 1000),
  Math.ceil(downMs / 1000),
  Math.round(outMs / 1000),
  Math.round(unknownMs / 1000),
];

/** Returns the start of the first hour that the last day touches. */
export const firstHourOfDay = (nowMs: number): number => hourOf(nowMs) - DAY_MS;

const hourOf = (timeMs: number): number => Math.floor(timeMs / HOUR_MS) * HOUR_MS;

/** Returns the hours that the last `spanMs` touch, oldest first. */
const touched = <Item extends { readonly timeMs: number }>(
  hours: readonly Item[],
  spanMs: number,
  nowMs: number,
) => recent(hours, { spanMs: spanMs + HOUR_MS }, nowMs);

/** The hours must have the same names. */
function columnSums(
  hours: readonly Hour[],
  column: 'outages' | 'downSeconds' | 'unknownSeconds',
): Uint32Array {
  const sums = new Uint32Array(hours[0]?.names.length ?? 0);
  for (const { [column]: values = [] } of hours)
    for (let at = 0; at < sums.length; at++) sums[at] = (sums[at] ?? 0) + (values[at] ?? 0);
  return sums;
}

const sum = (values: Uint16Array): number => values.reduce((total, value) => total + value, 0);

const countsAt = (hour: Hour, at: number): Counts => ({
  upMs: 1000 * (hour.upSeconds[at] ?? 0),
  downMs: 1000 * (hour.downSeconds[at] ?? 0),
  unknownMs: 1000 * (hour.unknownSeconds?.[at] ?? 0),
  outMs: 1000 * (hour.outSeconds?.[at] ?? 0),
  outages: hour.outages[at] ?? 0,
  ...valuesAt(hour, at),
});
