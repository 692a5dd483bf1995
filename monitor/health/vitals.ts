/** Computes the load and bandwidth of a cache from the counters in its responses. Start at `vitalsOf`. */
import type { Sample } from '../parse/sample.ts';

/** The values that thresholds apply to. Bandwidths are summed over the monitored interfaces. */
export interface Load {
  /** The one-minute load average. */
  readonly loadAverage: number;
  readonly kbpsOut: number;
  readonly maxKbps: number;
}

/** The load of a cache according to one successful poll. */
export interface Vitals extends Load {
  /** The time of the result, in ms since the epoch. */
  readonly timeMs: number;
  /** The monitored interfaces found in the response. A short list takes less memory than a map. */
  readonly interfaces: readonly InterfaceVitals[];
  /** The readings behind the rates. The next poll modifies this object. */
  readonly traffic: TrafficWindow;
}

export interface InterfaceVitals {
  readonly name: string;
  readonly kbpsOut: number;
  readonly maxKbps: number;
  /** True if the interface has sent anything since the machine booted. */
  readonly hasSent: boolean;
}

export interface PollTiming {
  /** The time of the result, in ms since the epoch. */
  readonly timeMs: number;
  /** The end of the poll, on the monotonic clock. */
  readonly monotonicMs: number;
  readonly durationMs: number;
  /** Failed polls since the last successful one. */
  readonly missedPolls: number;
}

/** Rates are averaged over `polls` polls, or longer until the timing error is at most the fraction `error`. */
export interface Averaging {
  readonly polls: number;
  readonly error: number;
}

type Interfaces = readonly { readonly name: string }[];

/** Computes the vitals of a sample. Rates are 0 if there is no `previous` successful poll. */
export function vitalsOf(
  sample: Sample,
  timing: PollTiming,
  monitored: Interfaces,
  previous: Vitals | null,
  averaging: Averaging,
): Vitals {
  const reading = readingOf(sample, timing, monitored);
  let traffic = previous?.traffic;
  if (traffic === undefined) traffic = new TrafficWindow(monitored.map(nameOf), reading, averaging);
  else {
    // Traffic Ops lists interfaces in any order.
    if (!isSameList(traffic.interfaces, monitored)) traffic = traffic.withInterfaces(monitored.map(nameOf));
    traffic.add(reading, averaging);
  }
  let maxKbps = 0;
  // The list is copied, because `push` would make V8 reserve 17 elements.
  let interfaces: readonly InterfaceVitals[] = [];
  for (let index = 0; index < monitored.length; index++) {
    const name = monitored[index]?.name ?? '';
    const counters = sample.interfaces.get(name);
    if (counters === undefined || isDuplicate(monitored, index)) continue;
    const before = previous === null ? undefined : interfaceVitals(previous, name);
    // A Traffic Server that has just started reports only zeros, so the last known speed is kept (D142).
    const isRead = counters.speedMbps !== 0 || counters.bytesOut !== 0n;
    const speedKbps = isRead ? counters.speedMbps * 1000 : (before?.maxKbps ?? 0);
    maxKbps += speedKbps;
    const hasSent = counters.bytesOut !== 0n || before?.hasSent === true;
    const found = { name, kbpsOut: traffic.kbps(index), maxKbps: speedKbps, hasSent };
    interfaces = interfaces.length === 0 ? [found] : [...interfaces, found];
  }
  const loadAverage = sample.loadAverages[0];
  return { timeMs: timing.timeMs, loadAverage, kbpsOut: traffic.totalKbps, maxKbps, interfaces, traffic };
}

/** Returns the vitals of one interface, or undefined if it is not monitored or not in the response. */
export const interfaceVitals = ({ interfaces }: Vitals, name: string): InterfaceVitals | undefined =>
  interfaces.find((each) => each.name === name);

/** The interface counters of one response. Local times are on the monotonic clock. */
export interface Reading {
  /** Bytes sent per interface, in a fixed order. 0n means that the cache has not read the counter yet. */
  readonly bytesOut: readonly bigint[];
  readonly requestedMs: number;
  readonly arrivedMs: number;
  /** The cache's own timestamp for the counters, or null if there is none. */
  readonly stampMs: number | null;
  /** True if the cache read the counters for this request. Otherwise only `stampMs` gives their age. */
  readonly isLive: boolean;
  readonly missedPolls: number;
}

function readingOf(sample: Sample, timing: PollTiming, monitored: Interfaces): Reading {
  const { interfaces, isLive, refreshMs = 0, timestampMs } = sample;
  return {
    bytesOut: monitored.map(({ name }, index) =>
      isDuplicate(monitored, index) ? 0n : (interfaces.get(name)?.bytesOut ?? 0n),
    ),
    requestedMs: timing.monotonicMs - timing.durationMs,
    arrivedMs: timing.monotonicMs,
    // The `system_stats` plugin may add its own timestamp to counters that were read later (D150).
    stampMs: isLive === true || timestampMs === null || timestampMs <= 0 ? null : timestampMs,
    isLive: refreshMs === 0,
    missedPolls: timing.missedPolls,
  };
}

const nameOf = ({ name }: Interfaces[number]): string => name;

const isDuplicate = (monitored: Interfaces, index: number): boolean =>
  index > 0 && monitored.findIndex(({ name }) => name === monitored[index]?.name) < index;

const isSameList = (names: readonly string[], monitored: Interfaces): boolean =>
  names.length === monitored.length && names.every((name, index) => name === monitored[index]?.name);

/** Every cache refreshes its counters at least this often. If they stay the same for longer, it is idle. */
const MAX_COUNTER_AGE_MS = 15_000;
/** The timing error of counters whose age is unknown. */
const MAX_ERROR_MS = MAX_COUNTER_AGE_MS / 2;
/** A gap that exceeds both limits resets the rates, because the earlier traffic is out of date. */
const OUTAGE_MS = 60_000;
const OUTAGE_POLLS = 3;
/** If the cache's clock drifts from ours by more than this between two readings, it was adjusted. */
const MAX_CLOCK_DRIFT_MS = 20_000;
/** A cache that repeated its counters is trusted as live again after they change this many times in a row. */
const CHANGES_UNTIL_LIVE = 10;
/** A window of more polls than this keeps only some of the readings. */
const MAX_ROWS = 32;
const RING_SIZE = MAX_ROWS + 3;
/** The columns of a row: time, timing error, poll number, then bytes sent per interface. */
const TIME = 0;
const ERROR = 1;
const POLL = 2;
const BYTES = 3;

/** The estimated time at which the cache read its counters, give or take `errorMs`. */
interface ReadingTime {
  readonly timeMs: number;
  readonly errorMs: number;
  readonly stampMs: number | null;
}

/**
 * A sliding window over the bytes that a cache has sent. As in the Go monitor, rates are averaged over the
 * last `history.count` polls (D29). The window starts and ends at polls with new counters, so the cache's
 * refresh interval hardly matters. While the timing error is too large, it reports the lowest rate that fits
 * the readings, so that a healthy cache never looks overloaded.
 */
export class TrafficWindow {
  readonly interfaces: readonly string[];
  readonly #width: number;
  /** A ring buffer of `#count` rows, starting at `#first`. Times and bytes exclude unmeasurable periods. */
  #rows: number[] = [];
  #first = 0;
  #count = 0;
  /** The latest counters, and when they were first seen. */
  #bytesOut: readonly bigint[];
  #seenMs: number;
  #time: ReadingTime;
  /** The time of the last request. Counters that have changed since were read after it. */
  #requestedMs = -Infinity;
  #polls = 0;
  #averaging: Averaging;
  #hasChanged = false;
  /** True once the age of the counters in the first row is known. */
  #isStartDated = false;
  #changesUntilLive = 0;

  constructor(interfaces: readonly string[], first: Reading, averaging: Averaging) {
    this.interfaces = interfaces;
    this.#averaging = averaging;
    this.#width = BYTES + interfaces.length;
    this.#bytesOut = first.bytesOut;
    this.#seenMs = first.arrivedMs;
    this.#time = this.#timeOf(first);
    this.#requestedMs = first.requestedMs;
    this.#restart();
  }

  /**
   * Adds a reading. Repeated counters keep the rates, because the cache has only not refreshed them (D31).
   * Counters that went down mean a reboot, so the time since the previous reading is skipped (D30).
   */
  add(reading: Reading, averaging: Averaging): void {
    const { bytesOut, requestedMs, arrivedMs, stampMs, missedPolls } = reading;
    const before = this.#bytesOut;
    const hasChanged = anyCounter(bytesOut, before, (now, last) => now !== 0n && now !== last);
    this.#polls += 1 + missedPolls;
    this.#averaging = averaging;
    if (!hasChanged && arrivedMs - this.#seenMs < MAX_COUNTER_AGE_MS) {
      if (stampMs === null && anyCounter(bytesOut, before, (now) => now !== 0n)) this.#markNotLive();
      this.#requestedMs = requestedMs;
      return;
    }
    this.#changesUntilLive = hasChanged ? Math.max(0, this.#changesUntilLive - 1) : 0;
    const last = this.#time;
    const time = this.#timeOf(reading);
    this.#requestedMs = requestedMs;
    this.#seenMs = arrivedMs;
    this.#time = time;
    const elapsedMs = elapsed(last, time);
    // The first counters may be stale, which would make a rate based on them far too high.
    const isBetterStart =
      this.#count === 1 &&
      (last.errorMs >= MAX_ERROR_MS
        ? time.errorMs < MAX_ERROR_MS
        : last.stampMs !== null && stampMs === null);
    if (isBetterStart || this.#isAfterOutage(elapsedMs)) this.#restart();
    else if (elapsedMs > 0 && (!hasChanged || anyCounter(bytesOut, before, (now, last) => now > last)))
      this.#append(elapsedMs, hasChanged ? bytesOut : before);
    else this.#skipStep();
    if (hasChanged) this.#bytesOut = bytesOut;
    this.#hasChanged ||= hasChanged;
    this.#isStartDated = true;
  }

  /** Returns a copy for another list of interfaces. New interfaces start at 0. */
  withInterfaces(interfaces: readonly string[]): TrafficWindow {
    const indexes = interfaces.map((name) => this.interfaces.indexOf(name));
    const bytesOut = indexes.map((index) => this.#bytesOut[index] ?? 0n);
    const first = { bytesOut, requestedMs: this.#requestedMs, arrivedMs: this.#seenMs, missedPolls: 0 };
    const next = new TrafficWindow(interfaces, { ...first, stampMs: null, isLive: true }, this.#averaging);
    next.#count = this.#count;
    next.#rows = Array.from({ length: this.#count }).flatMap((_, row) => [
      ...[TIME, ERROR, POLL].map((column) => this.#at(row, column)),
      ...indexes.map((index) => (index < 0 ? 0 : this.#at(row, BYTES + index))),
    ]);
    next.#time = this.#time;
    next.#polls = this.#polls;
    next.#hasChanged = this.#hasChanged;
    next.#isStartDated = this.#isStartDated;
    next.#changesUntilLive = this.#changesUntilLive;
    return next;
  }

  kbps(interfaceIndex: number): number {
    return kbps(this.#growth(BYTES + interfaceIndex), this.#spanMs);
  }

  get totalKbps(): number {
    return kbps(this.#totalSent, this.#spanMs);
  }

  /** The total rate, not rounded. */
  get bytesPerSecond(): number {
    return this.#spanMs === 0 ? 0 : (this.#totalSent * 1000) / this.#spanMs;
  }

  /** True if any interface has sent anything since the machine booted. */
  get hasSent(): boolean {
    return this.#bytesOut.some((bytes) => bytes !== 0n);
  }

  /** True if the counters have changed since the first reading. */
  get hasChanged(): boolean {
    return this.#hasChanged;
  }

  /** True if the rates are precise enough to show an overload, or will be with the next reading. */
  get isSettled(): boolean {
    if (this.interfaces.length === 0) return true;
    const errorMs = this.#at(0, ERROR);
    if (this.#count === 1) return errorMs < MAX_ERROR_MS && !this.#hasChanged;
    return this.#growth(TIME) * this.#averaging.error >= errorMs;
  }

  /** The length of the window, plus any timing error above the allowed one. 0 means no rate yet. */
  get #spanMs(): number {
    const elapsedMs = this.#growth(TIME);
    const errorMs = this.#at(0, ERROR) + this.#at(this.#count - 1, ERROR);
    return elapsedMs === 0 ? 0 : elapsedMs + Math.max(0, errorMs - elapsedMs * this.#averaging.error);
  }

  get #totalSent(): number {
    let sent = 0;
    for (let index = 0; index < this.interfaces.length; index++) sent += this.#growth(BYTES + index);
    return sent;
  }

  /** Returns the difference between the newest and the oldest row. */
  #growth(column: number): number {
    return this.#at(this.#count - 1, column) - this.#at(0, column);
  }

  #at(row: number, column: number): number {
    return this.#rows[this.#offsetOf(row) + column] ?? 0;
  }

  #offsetOf(row: number): number {
    return ((this.#first + row) % RING_SIZE) * this.#width;
  }

  /** Drops all readings but the latest. */
  #restart(): void {
    this.#rows = [0, this.#time.errorMs, this.#polls, ...this.interfaces.map(() => 0)];
    this.#first = 0;
    this.#count = 1;
  }

  /** The same counters came twice, so the cache does not read them for each request. */
  #markNotLive(): void {
    this.#changesUntilLive = CHANGES_UNTIL_LIVE;
    if (this.#isStartDated || this.#time.errorMs === MAX_ERROR_MS) return;
    this.#time = { ...this.#time, errorMs: MAX_ERROR_MS };
    this.#restart();
  }

  #isAfterOutage(elapsedMs: number): boolean {
    return elapsedMs >= OUTAGE_MS && elapsedMs > OUTAGE_POLLS * (this.#growth(TIME) / this.#growth(POLL));
  }

  #timeOf({ requestedMs, arrivedMs, stampMs, isLive }: Reading): ReadingTime {
    if (stampMs !== null) return { timeMs: arrivedMs, errorMs: 0, stampMs };
    const earliestMs = isLive && this.#changesUntilLive === 0 ? requestedMs : arrivedMs - MAX_COUNTER_AGE_MS;
    const errorMs = Math.max(0, Math.round((arrivedMs - Math.max(earliestMs, this.#requestedMs)) / 2));
    return { timeMs: arrivedMs - errorMs, errorMs, stampMs };
  }

  #append(elapsedMs: number, bytesOut: readonly bigint[]): void {
    const last = this.#offsetOf(this.#count - 1);
    const pollsPerRow = Math.ceil(this.#averaging.polls / MAX_ROWS);
    const replacesLast = this.#count > 2 && this.#polls - this.#at(this.#count - 2, POLL) <= pollsPerRow;
    const offset = replacesLast ? last : this.#offsetOf(this.#count++);
    const rows = this.#rows;
    rows[offset + TIME] = (rows[last + TIME] ?? 0) + elapsedMs;
    rows[offset + ERROR] = this.#time.errorMs;
    rows[offset + POLL] = this.#polls;
    for (let index = 0; index < bytesOut.length; index++) {
      // Traffic Server reports 0 for up to 5 s after it starts. Counting from that 0 would attribute all
      // traffic since the machine booted to a single poll.
      const before = this.#bytesOut[index] ?? 0n;
      const now = bytesOut[index] ?? 0n;
      const sent = before !== 0n && now > before ? Number(now - before) : 0;
      rows[offset + BYTES + index] = (rows[last + BYTES + index] ?? 0) + sent;
    }
    while (this.#count > 2 && this.#canDropOldest) {
      this.#first = (this.#first + 1) % RING_SIZE;
      this.#count--;
    }
  }

  /** Skips the time up to this reading. The next step starts here, so its error is added to every row. */
  #skipStep(): void {
    for (let row = 0; row < this.#count; row++)
      this.#rows[this.#offsetOf(row) + ERROR] = this.#at(row, ERROR) + this.#time.errorMs;
  }

  get #canDropOldest(): boolean {
    if (this.#count > MAX_ROWS + 2) return true;
    const newest = this.#count - 1;
    const { polls, error } = this.#averaging;
    return (
      this.#polls - this.#at(1, POLL) >= polls &&
      (this.#at(newest, TIME) - this.#at(1, TIME)) * error >= this.#at(1, ERROR) + this.#at(newest, ERROR)
    );
  }
}

type CounterTest = (now: bigint, before: bigint) => boolean;

function anyCounter(now: readonly bigint[], before: readonly bigint[], test: CounterTest): boolean {
  for (let at = 0; at < now.length; at++) if (test(now[at] ?? 0n, before[at] ?? 0n)) return true;
  return false;
}

/** Returns the ms between two readings, by the cache's clock if that is plausible. */
function elapsed(before: ReadingTime, now: ReadingTime): number {
  const localMs = now.timeMs - before.timeMs;
  if (before.stampMs === null || now.stampMs === null) return localMs;
  const cacheMs = now.stampMs - before.stampMs;
  return cacheMs > localMs / 2 && Math.abs(cacheMs - localMs) <= MAX_CLOCK_DRIFT_MS ? cacheMs : localMs;
}

/** Rounds down like the Go monitor: first to whole kilobits, then to whole kbps. */
const kbps = (bytes: number, elapsedMs: number): number =>
  elapsedMs === 0 ? 0 : Math.trunc(Math.floor((bytes * 8) / 1000) / (elapsedMs / 1000));
