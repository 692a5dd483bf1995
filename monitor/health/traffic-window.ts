import {
  DipCheck,
  FASTEST_LINK_BYTES_PER_SECOND,
  isAhead,
  LeapCheck,
  linkCeiling,
} from './impossible-steps.ts';
import { anyCounter, elapsed, MAX_STEP_MS, type Reading, type ReadingTime } from './reading.ts';
import { type Span, SteppedRates } from './stepped-rates.ts';

/** Rates are averaged over `polls` polls, or longer until the timing error is at most the fraction `error`. */
export interface Averaging {
  readonly polls: number;
  readonly error: number;
}

/** Every cache refreshes its counters at least this often. If they stay the same for longer, it is idle. */
const MAX_COUNTER_AGE_MS = 15_000;
/** The timing error of counters whose age is unknown. */
const MAX_ERROR_MS = MAX_COUNTER_AGE_MS / 2;
/** A gap that exceeds both limits resets the rates, because the earlier traffic is out of date. */
const OUTAGE_MS = 60_000;
const OUTAGE_POLLS = 3;
/** One wrong time looks like two jumps of the clock. A clock that jumps more often is not checked. */
const MAX_JUMPS_IN_A_ROW = 2;
/** The `Date` header has whole seconds. */
const DATE_STEP_MS = 1000;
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
  #dips = new DipCheck();
  #leaps = new LeapCheck();
  #jumpsInARow = 0;
  /** True if the latest counters changed by a fault instead of a refresh, so that their age is unknown. */
  #isUndated = false;
  /** The last skipped step, and the total rate before it. */
  #skipped: { readonly poll: number; readonly bytesPerMs: number } | null = null;
  /** Null unless the counters are known to move in steps. */
  #stepped: SteppedRates | null = null;
  #mayStep = false;
  /** True if the latest reading came after a leap of the counters or a jump of the clock. */
  isInterrupted = false;
  /** The most bytes per second that the interfaces can plausibly send together. */
  ceiling = FASTEST_LINK_BYTES_PER_SECOND;

  constructor(interfaces: readonly string[], first: Reading, averaging: Averaging) {
    this.interfaces = interfaces;
    this.#averaging = averaging;
    this.#width = BYTES + interfaces.length;
    this.#bytesOut = first.bytesOut;
    this.#seenMs = first.arrivedMs;
    this.#time = this.#timeOf(first.isRefreshing ? { ...first, stampMs: null, isLive: false } : first);
    this.#requestedMs = first.requestedMs;
    this.#restart();
  }

  /** Adds a reading. Counters that are not refreshed yet keep the rates (D31). An impossible step is skipped (D30). */
  add(reading: Reading, averaging: Averaging): void {
    const { bytesOut, requestedMs, arrivedMs, stampMs, missedPolls, isExtra } = reading;
    const before = this.#bytesOut;
    const hasChanged = anyCounter(bytesOut, before, (now, last) => now !== 0n && now !== last);
    this.#polls += (isExtra ? 0 : 1) + missedPolls;
    this.#averaging = averaging;
    this.isInterrupted = false;
    this.#mayStep = reading.steps === 'possible';
    if (reading.steps !== 'known') this.#stepped = null;
    else this.#stepped ??= new SteppedRates(this.interfaces.map((_, index) => this.kbps(index) / 8));
    const hasCounters = anyCounter(bytesOut, before, (now) => now !== 0n);
    // A restart may come just before a refresh, and its zeros may last as long again.
    const idleAfterMs = hasCounters || !this.hasSent ? MAX_COUNTER_AGE_MS : 2 * MAX_COUNTER_AGE_MS;
    const isPartial = reading.isRefreshing && anyCounter(bytesOut, before, (now, last) => now === last);
    // A slow response proves only that the counters had not changed when it was requested.
    if ((!hasChanged || isPartial) && requestedMs - this.#seenMs < idleAfterMs) {
      if (stampMs === null && hasCounters) this.#markNotLive();
      this.#requestedMs = requestedMs;
      return;
    }
    this.#changesUntilLive = hasChanged ? Math.max(0, this.#changesUntilLive - 1) : 0;
    const last = this.#time;
    const time = this.#timeOf(reading);
    this.#requestedMs = requestedMs;
    this.#seenMs = arrivedMs;
    this.#time = time;
    const elapsedMs = elapsed(last, time, arrivedMs - requestedMs);
    // The first counters may be stale, which would make a rate based on them far too high.
    const isBetterStart =
      this.#count === 1 &&
      (last.errorMs >= MAX_ERROR_MS
        ? time.errorMs < MAX_ERROR_MS
        : last.stampMs !== null && stampMs === null);
    const sent = hasChanged ? this.#sentSince(before, bytesOut) : before.map(() => 0);
    if (hasChanged)
      this.isInterrupted =
        this.#trackClockJump(last, time) ||
        this.#trackLeap(sent, reading, elapsedMs + this.#errorMs(last.errorMs + time.errorMs));
    const isPossible = !this.isInterrupted && (!hasChanged || sent.some((bytes) => bytes > 0));
    if (isBetterStart || this.#isAfterOutage(elapsedMs)) this.#restart();
    else if (elapsedMs > 0 && isPossible && !this.#isUndated) this.#append(elapsedMs, sent);
    else if (this.#count === 1) this.#restart();
    else this.#skipStep();
    this.#isUndated = !isPossible && stampMs === null && !this.#isFresh(reading);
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
    next.#dips = this.#dips.rearranged(indexes);
    next.#leaps = this.#leaps;
    next.#stepped = this.#stepped && new SteppedRates(indexes.map((index) => this.kbps(index) / 8));
    return next;
  }

  kbps(interfaceIndex: number): number {
    if (this.#stepped !== null) return Math.trunc((this.#stepped.bytesPerMs[interfaceIndex] ?? 0) * 8);
    return kbps(this.#growth(BYTES + interfaceIndex), this.#spanMs);
  }

  /** Returns true if there is a rate, and the interface has sent nothing in the whole window. */
  isIdle(interfaceIndex: number): boolean {
    return this.#count > 1 && this.#growth(BYTES + interfaceIndex) === 0;
  }

  /** Like `isIdle`, for the latest step alone. */
  hasStopped(interfaceIndex: number): boolean {
    const [newest, column] = [this.#count - 1, BYTES + interfaceIndex];
    return newest > 0 && this.#at(newest, column) === this.#at(newest - 1, column);
  }

  get totalKbps(): number {
    return this.#stepped ? Math.trunc(this.#stepped.total * 8) : kbps(this.#totalSent, this.#spanMs);
  }

  /** The total rate, not rounded. */
  get bytesPerSecond(): number {
    if (this.#stepped !== null) return this.#stepped.total * 1000;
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

  get hasSteps(): boolean {
    return this.#stepped !== null;
  }

  /** True if the rates are precise enough to show an overload, or will be with the next reading. */
  get isSettled(): boolean {
    if (this.interfaces.length === 0) return true;
    const errorMs = this.#errorMs(this.#at(0, ERROR) * 2) / 2;
    if (this.#count === 1) return errorMs < MAX_ERROR_MS && !this.#hasChanged;
    return this.#growth(TIME) * this.#averaging.error >= errorMs;
  }

  /** The true rates may be this many times higher. It is infinite without a rate, and 1 once they have settled. */
  get uncertainty(): number {
    if (this.#count > 1 && this.isSettled && !this.#mayStep) return 1;
    if (this.#stepped !== null) return this.#stepped.uncertainty;
    const shortestMs = this.#growth(TIME) - this.#errorSince(0) - (this.#mayStep ? MAX_STEP_MS : 0);
    return shortestMs > 0 ? this.#spanMs / shortestMs : Infinity;
  }

  /** Returns the timing error of a span, from that of its two readings. */
  #errorMs(readingsMs: number): number {
    return this.#stepped === null ? readingsMs : Math.max(readingsMs, MAX_STEP_MS);
  }

  #errorSince(row: number): number {
    return this.#errorMs(this.#at(row, ERROR) + this.#at(this.#count - 1, ERROR));
  }

  /** The length of the window, plus any timing error above the allowed one. 0 means no rate yet. */
  get #spanMs(): number {
    const elapsedMs = this.#growth(TIME);
    const longestMs = elapsedMs + Math.max(0, this.#errorSince(0) - elapsedMs * this.#averaging.error);
    const skipped = this.#skipped;
    if (skipped === null || this.#at(0, POLL) >= skipped.poll) return elapsedMs === 0 ? 0 : longestMs;
    // The error of a skipped step alone must not lower the rate, or a full cache would come back.
    return Math.max(elapsedMs, Math.min(longestMs, this.#totalSent / skipped.bytesPerMs));
  }

  get #totalSent(): number {
    let sent = 0;
    for (let index = 0; index < this.interfaces.length; index++) sent += this.#growth(BYTES + index);
    return sent;
  }

  /** Returns the difference between the newest row and an older one. */
  #growth(column: number, row = 0): number {
    return this.#at(this.#count - 1, column) - this.#at(row, column);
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
    this.#stepped &&= new SteppedRates(this.interfaces.map(() => 0));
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

  /** Returns true if the cache has read the counters for this request. */
  #isFresh({ stampMs, isLive }: Reading): boolean {
    return stampMs === null && isLive && this.#changesUntilLive === 0;
  }

  #timeOf(reading: Reading): ReadingTime {
    const { requestedMs, arrivedMs, stampMs, dateMs } = reading;
    const earliestMs = this.#isFresh(reading) ? requestedMs : arrivedMs - MAX_COUNTER_AGE_MS;
    const ageMs = Math.max(0, arrivedMs - Math.max(earliestMs, this.#requestedMs));
    if (stampMs !== null)
      return { timeMs: arrivedMs, errorMs: 0, stampMs, clock: { offsetMs: stampMs - arrivedMs, ageMs } };
    const errorMs = Math.round(ageMs / 2);
    const clock =
      dateMs === undefined
        ? null
        : { offsetMs: dateMs - arrivedMs, ageMs: arrivedMs - requestedMs + DATE_STEP_MS };
    return { timeMs: arrivedMs - errorMs, errorMs, stampMs, clock };
  }

  /** Returns the bytes that each interface has sent, or NaN if its counters do not tell. */
  #sentSince(before: readonly bigint[], bytesOut: readonly bigint[]): readonly number[] {
    return bytesOut.map((now, index) => {
      const last = before[index] ?? 0n;
      if (now === last) return 0;
      // Traffic Server reports 0 for up to 5 s after it starts. Counting from that 0 would attribute all
      // traffic since the machine booted to a single poll.
      const isDip = this.#dips.addStep(index, Number(last), Number(now));
      return isDip || last === 0n || now < last ? Number.NaN : Number(now - last);
    });
  }

  #trackClockJump({ clock: before, stampMs }: ReadingTime, { clock: now }: ReadingTime): boolean {
    if (before === null || now === null) return false;
    // A `Date` that falls behind does no harm, because only timestamps measure steps.
    const hasJumped = isAhead(now, before) || (stampMs !== null && isAhead(before, now));
    this.#jumpsInARow = hasJumped ? this.#jumpsInARow + 1 : 0;
    return hasJumped && this.#jumpsInARow <= MAX_JUMPS_IN_A_ROW;
  }

  /** Returns true for a leap. @param longestMs the longest time that the step may have taken */
  #trackLeap(sent: readonly number[], { speedsKbps }: Reading, longestMs: number): boolean {
    let excess = 0;
    this.ceiling = 0;
    for (let index = 0; index < sent.length; index++) {
      const current = this.#count > 1 ? this.#bytesPerMs(index) * 1000 : null;
      const ceiling = linkCeiling(speedsKbps?.[index] ?? 0, current);
      this.ceiling += ceiling;
      excess = Math.max(excess, ((sent[index] ?? 0) * 1000) / longestMs / ceiling || 0);
    }
    return this.#leaps.addStep(excess);
  }

  #bytesPerMs(interfaceIndex: number): number {
    return this.#growth(BYTES + interfaceIndex) / this.#growth(TIME) || 0;
  }

  /** An interface whose bytes are unknown keeps its rate. */
  #append(elapsedMs: number, sent: readonly number[]): void {
    const counted = sent.some(Number.isNaN)
      ? sent.map((bytes, index) => (Number.isNaN(bytes) ? this.#bytesPerMs(index) * elapsedMs : bytes))
      : sent;
    const last = this.#offsetOf(this.#count - 1);
    const pollsPerRow = Math.ceil(this.#averaging.polls / MAX_ROWS);
    const replacesLast =
      this.#count > 2 && this.#at(this.#count - 1, POLL) - this.#at(this.#count - 2, POLL) < pollsPerRow;
    const offset = replacesLast ? last : this.#offsetOf(this.#count++);
    const rows = this.#rows;
    rows[offset + TIME] = (rows[last + TIME] ?? 0) + elapsedMs;
    rows[offset + ERROR] = this.#time.errorMs;
    rows[offset + POLL] = this.#polls;
    for (let index = 0; index < counted.length; index++)
      rows[offset + BYTES + index] = (rows[last + BYTES + index] ?? 0) + (counted[index] ?? 0);
    while (this.#count > 2 && this.#canDropOldest) {
      this.#first = (this.#first + 1) % RING_SIZE;
      this.#count--;
    }
    this.#stepped?.fit(this.#spans(), this.isSettled);
  }

  /** Yields the spans that end now, from the whole window down to `Averaging.polls` polls. */
  *#spans(): Iterable<Span> {
    for (let row = 0; row < this.#count - 1; row++) {
      if (row > 0 && this.#growth(POLL, row) < this.#averaging.polls) return;
      const sent = this.interfaces.map((_, index) => this.#growth(BYTES + index, row));
      yield { sent, elapsedMs: this.#growth(TIME, row), errorMs: this.#errorSince(row) };
    }
  }

  /** Skips the time up to this reading. The next step starts here, so its error is added to every row. */
  #skipStep(): void {
    const bytesPerMs = this.bytesPerSecond / 1000;
    this.#skipped = bytesPerMs > 0 ? { poll: this.#polls, bytesPerMs } : null;
    for (let row = 0; row < this.#count; row++)
      this.#rows[this.#offsetOf(row) + ERROR] = this.#at(row, ERROR) + this.#time.errorMs;
  }

  get #canDropOldest(): boolean {
    if (this.#count > MAX_ROWS + 2) return true;
    const { polls, error } = this.#averaging;
    return this.#polls - this.#at(1, POLL) >= polls && this.#growth(TIME, 1) * error >= this.#errorSince(1);
  }
}

/** Rounds down like the Go monitor: first to whole kilobits, then to whole kbps. */
const kbps = (bytes: number, elapsedMs: number): number =>
  elapsedMs === 0 ? 0 : Math.trunc(Math.floor((bytes * 8) / 1000) / (elapsedMs / 1000));
