import { getOrCreate, keepOnly } from '../../common/maps.ts';
import type { Work } from '../../common/work.ts';
import {
  type CacheColumns,
  type CachePoint,
  type CacheValues,
  indexOf,
  setValues,
  sharedNames,
  valuesAt,
} from './cache-columns.ts';
import { perStep, type Scale, withNewest } from './series.ts';
import { WEEK_MS } from './watched-time.ts';

export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;

/** A week ends in the middle of an hour, so it touches one more. */
const SCALE: Scale = { spanMs: WEEK_MS + HOUR_MS, stepMs: HOUR_MS };

/** All caches are observed more often than this. A longer pause means that the clock jumped. */
const MAX_STEP_MS = 120_000;

/** The availability of a cache in a period. Time in which it was out of service, or not watched, is left out. */
export interface Availability {
  /** The share of `watchedMs` in which it was available, from 0 to 1. Null if that time is 0. */
  readonly share: number | null;
  readonly outages: number;
  readonly downMs: number;
  readonly watchedMs: number;
}

/** All caches in the hour that starts at `timeMs`, in 10 bytes each. Traffic and load are the peaks. */
export interface Hour extends CacheColumns {
  readonly upSeconds: Uint16Array;
  readonly downSeconds: Uint16Array;
  /** The outages that began in this hour. */
  readonly outages: Uint16Array;
}

/** `out` counts neither for nor against a cache. */
export type Uptime = 'up' | 'down' | 'out';

interface Counts extends CacheValues {
  readonly upMs: number;
  readonly downMs: number;
  readonly outages: number;
}

/** One cache in the current hour. */
class Tally implements Counts {
  state: Uptime | null = null;
  /** The time up to which it is counted, or null during a pause. */
  countedMs: number | null = null;
  upMs = 0;
  downMs = 0;
  outages = 0;
  kbps: number | null = null;
  loadAverage: number | null = null;

  count(timeMs: number): void {
    const elapsedMs = Math.max(0, Math.min(MAX_STEP_MS, timeMs - (this.countedMs ?? timeMs)));
    if (this.state === 'up') this.upMs += elapsedMs;
    else if (this.state === 'down') this.downMs += elapsedMs;
    this.countedMs = timeMs;
  }

  raise({ kbps, loadAverage }: CacheValues): void {
    if (kbps !== null) this.kbps = Math.max(this.kbps ?? 0, kbps);
    if (loadAverage !== null) this.loadAverage = Math.max(this.loadAverage ?? 0, loadAverage);
  }
}

const NOTHING: Counts = { upMs: 0, downMs: 0, outages: 0, kbps: null, loadAverage: null };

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
    if (timeMs >= (this.#hourMs ?? timeMs) + HOUR_MS) this.#startHour(hourOf(timeMs));
    const tally = this.#tallyOf(name);
    tally.count(timeMs);
    if (state === 'down' && tally.state !== 'down' && tally.state !== null) tally.outages++;
    tally.state = state;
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

  /** Returns all hours including the current one, oldest first. */
  hours(nowMs: number): readonly Hour[] {
    this.#countUntil(nowMs);
    return this.#hourMs === null ? this.#past : [...this.#past, this.#current(this.#hourMs)];
  }

  /**
   * Takes each hour from the history that covers more of it.
   *
   * @param justFailed the caches whose latest outage is so new that this monitor may be about to count it
   */
  *inherit(hours: readonly Hour[], nowMs: number, justFailed: ReadonlySet<string> = new Set()): Work {
    const seconds = new Map<Hour, number>();
    const secondsOf = (hour: Hour): number =>
      getOrCreate(seconds, hour, () => sum(hour.upSeconds) + sum(hour.downSeconds));
    for (const hour of [...hours, ...this.#past]) yield void secondsOf(hour);
    this.#hourMs ??= hourOf(nowMs);
    const currentMs = this.#hourMs;
    this.#past = perStep([...this.#past, ...hours], SCALE, currentMs - 1, (own, other) =>
      secondsOf(other) > secondsOf(own) ? other : own,
    );
    this.#countUntil(nowMs);
    const current = hours.find(({ timeMs }) => timeMs === currentMs);
    current?.names.forEach((name, at) => {
      const [tally, counts] = [this.#tallyOf(name), countsAt(current, at)];
      for (const key of ['upMs', 'downMs'] as const) tally[key] = Math.max(tally[key], counts[key]);
      const pending = tally.state === 'up' && justFailed.has(name) ? 1 : 0;
      tally.outages = Math.max(tally.outages, counts.outages - pending);
      tally.raise(counts);
    });
  }

  /** Returns the availability in all hours that the last `spanMs` touch. */
  availability(name: string, spanMs: number, nowMs: number): Availability {
    let [upMs, downMs, outages] = [0, 0, 0];
    for (const hour of this.#hoursOf(name, spanMs, nowMs)) {
      upMs += hour.upMs;
      downMs += hour.downMs;
      // An outage that began before the period counts too.
      outages += outages === 0 && hour.downMs > 0 ? Math.max(1, hour.outages) : hour.outages;
    }
    const watchedMs = upMs + downMs;
    return { share: watchedMs === 0 ? null : upMs / watchedMs, outages, downMs, watchedMs };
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
    // A request counts up to now on a copy.
    const current = Object.assign(new Tally(), this.#tallies.get(name));
    current.count(nowMs);
    return [
      ...this.#past.map((hour) => ({ timeMs: hour.timeMs, ...countsAt(hour, indexOf(hour.names, name)) })),
      { timeMs: this.#hourMs ?? nowMs, ...current },
    ].filter(({ timeMs }) => timeMs + HOUR_MS > nowMs - spanMs && timeMs <= nowMs);
  }

  #startHour(hourMs: number): void {
    if (this.#hourMs !== null) {
      this.#countUntil(Math.min(hourMs, this.#hourMs + HOUR_MS));
      this.#past = withNewest(this.#past, this.#current(this.#hourMs), SCALE);
      for (const tally of this.#tallies.values()) Object.assign(tally, NOTHING);
    }
    this.#hourMs = hourMs;
  }

  #countUntil(nowMs: number): void {
    for (const tally of this.#tallies.values()) if ((tally.countedMs ?? nowMs) < nowMs) tally.count(nowMs);
  }

  #tallyOf(name: string): Tally {
    return getOrCreate(this.#tallies, name, () => new Tally());
  }

  #current(timeMs: number): Hour {
    const names = sharedNames([...this.#tallies.keys()].sort(), this.#past.at(-1)?.names);
    const column = (): Uint16Array => new Uint16Array(names.length);
    const counts = { upSeconds: column(), downSeconds: column(), outages: column() };
    const hour = { timeMs, names, ...counts, kbps: column(), loads: column() };
    names.forEach((name, at) => {
      const tally = this.#tallies.get(name) ?? NOTHING;
      hour.upSeconds[at] = Math.round(tally.upMs / 1000);
      // Even the shortest outage must remain visible.
      hour.downSeconds[at] = Math.ceil(tally.downMs / 1000);
      hour.outages[at] = tally.outages;
      setValues(hour, at, tally);
    });
    return hour;
  }
}

const hourOf = (timeMs: number): number => Math.floor(timeMs / HOUR_MS) * HOUR_MS;

const sum = (values: Uint16Array): number => values.reduce((total, value) => total + value, 0);

const countsAt = (hour: Hour, at: number): Counts => ({
  upMs: 1000 * (hour.upSeconds[at] ?? 0),
  downMs: 1000 * (hour.downSeconds[at] ?? 0),
  outages: hour.outages[at] ?? 0,
  ...valuesAt(hour, at),
});
