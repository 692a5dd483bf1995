import { fairSliceMs } from '../../common/slicer.ts';
import { stableHash } from '../../common/strings.ts';
import { monotonicNow, systemTimers, type Timers } from '../../common/time.ts';

export interface ScheduleOptions {
  /** Time between two ticks of one member. */
  readonly intervalMs: number;
  /** Shifts all ticks, so that two monitors do not poll a cache at the same moment. */
  readonly seed: string;
  /** Defaults to 10. */
  readonly slotMs?: number;
  /** Maximum number of early ticks per 10 ms. Defaults to 0. */
  readonly maxEarlyTicks?: number;
  /** Called for each member at its tick, `lateMs` behind schedule. */
  readonly onTick: (id: string, lateMs: number) => void;
  /** Called after a long stall with the number of ticks that were lost. */
  readonly onLost?: (ticks: number) => void;
  /** Defaults to the system timers, aligned with the wall clock. */
  readonly timers?: Timers;
}

/** Aligned with the wall clock, so that each member keeps its slot after a restart. */
const alignedTimers: Timers = { ...systemTimers, now: monotonicNow };

/** The ticks of one slot run together, so that many polls need one timer and few system calls. */
const SLOT_MS = 10;

/**
 * Ticks run for at most this long at a time, so that their responses arrive in batches too. This matters in
 * large slots, after a stall, and while the garbage collector slows down every allocation.
 */
const BATCH_MS = 3;

/** An early tick waits for the next slot, but at most this long. */
const EARLY_MS = 30;

/** Number of ticks between two reads of the clock. */
const TICKS_PER_CHECK = 16;

/** A tick that is later than this means that the event loop was stalled. */
const STALLED_MS = 100;

/**
 * Gives every member one tick per interval, with one timer for all. A stable hash of the member's name picks
 * its slot, so ticks are evenly spread, even right after a start, and do not move when other members come and
 * go.
 */
export class Schedule {
  /** A long interval has about one slot per member. Arrays need less memory than sets. */
  readonly #slots: (readonly string[])[];
  readonly #slotMs: number;
  readonly #seed: number;
  readonly #maxEarlyPerSlot: number;
  readonly #onTick: (id: string, lateMs: number) => void;
  readonly #onLost: (ticks: number) => void;
  readonly #timers: Timers;
  /** Members that wait for an early tick. */
  readonly #early = new Set<string>();
  /** Members whose last tick was outside their own slot, mapped to the slot in which it ran. */
  readonly #displaced = new Map<string, number>();
  /** The members of an interrupted slot that still wait for their tick. */
  #rest: { readonly slot: number; readonly members: readonly string[] } | null = null;
  #timer: object | null = null;
  /** The last completed slot, counted from the epoch. */
  #completed = 0;
  /** The slot that the timer waits for, counted from the epoch. */
  #awaited = 0;
  /** The time at which the timer is due. */
  #wakesMs = 0;

  constructor({
    intervalMs,
    seed,
    slotMs = SLOT_MS,
    maxEarlyTicks = 0,
    onTick,
    onLost = () => {},
    timers = alignedTimers,
  }: ScheduleOptions) {
    const count = Math.max(1, Math.min(Math.floor(intervalMs), Math.round(intervalMs / slotMs)));
    this.#slots = Array.from({ length: count }, () => EMPTY_SLOT);
    this.#slotMs = intervalMs / count;
    this.#seed = stableHash(seed);
    this.#maxEarlyPerSlot = Math.round((maxEarlyTicks * Math.min(slotMs, EARLY_MS)) / SLOT_MS);
    this.#onTick = onTick;
    this.#onLost = onLost;
    this.#timers = timers;
  }

  /** Adds a member and gives it an early tick, as soon as there is room. */
  addEarly(id: string): void {
    this.#early.add(id);
    this.add(id);
    const isTooLate = this.#awaited > this.#completed + 1 || this.#wakesMs > this.#timers.now() + EARLY_MS;
    if (this.#timer !== null && isTooLate) this.#wait(this.#completed + 1);
  }

  /** Gives a member its next regular tick, however soon after an early one that is. */
  keepTick(id: string): void {
    this.#displaced.delete(id);
  }

  add(id: string): void {
    // The slots before the awaited one are empty. Mark the past ones as completed, or the new member would
    // get a tick outside its slot.
    if (this.#timer !== null && this.#currentSlot() < this.#awaited) this.#completed = this.#currentSlot();
    const index = this.#slotIndexOf(id);
    const members = this.#slot(index);
    // Uses `concat`, because V8 reserves room for 17 elements in an array made by spreading.
    if (!members.includes(id)) this.#slots[index] = members.concat(id);
    if (this.#timer === null) return;
    const count = this.#slots.length;
    const first = this.#completed + 1;
    const next = first + ((index - (first % count) + count) % count);
    if (next < this.#awaited) this.#wait(next);
  }

  remove(id: string): void {
    const index = this.#slotIndexOf(id);
    const others = this.#slot(index).filter((member) => member !== id);
    // Never changed in place, because the slot may be running right now.
    this.#slots[index] = others.length === 0 ? EMPTY_SLOT : others;
    this.#rest &&= { ...this.#rest, members: this.#rest.members.filter((member) => member !== id) };
    this.#early.delete(id);
    this.#displaced.delete(id);
  }

  start(): void {
    if (this.#timer !== null) return;
    this.#completed = this.#currentSlot();
    this.#wait(this.#nextUsed());
  }

  stop(): void {
    if (this.#timer !== null) this.#timers.clear(this.#timer);
    this.#timer = null;
  }

  /** Returns the index of the member's slot in the interval. */
  #slotIndexOf(id: string): number {
    return ((stableHash(id) ^ this.#seed) >>> 0) % this.#slots.length;
  }

  #slot(number: number): readonly string[] {
    const slot = this.#slots[number % this.#slots.length];
    if (slot === undefined) throw new RangeError(`no slot ${number}`);
    return slot;
  }

  #currentSlot(): number {
    return Math.floor(this.#timers.now() / this.#slotMs);
  }

  #run(): void {
    const now = this.#currentSlot();
    // Every member gets one tick after a long stall, not one for each tick that it missed.
    const first = Math.max(this.#completed + 1, now - this.#slots.length + 1);
    let lost = 0;
    for (let number = this.#completed + 1; number < first; number++) lost += this.#slot(number).length;
    if (lost > 0) this.#onLost(lost);
    this.#completed = Math.max(this.#completed, now);
    const startMs = this.#timers.now();
    const endMs = startMs + fairSliceMs(BATCH_MS, startMs - this.#wakesMs);
    for (let number = first; number <= now; number++) {
      if (this.#runSlot(number, now, endMs)) continue;
      this.#completed = number - 1;
      break;
    }
    this.#runEarlyTicks(now);
    if (this.#timer !== null) this.#wait(this.#nextUsed());
  }

  /** Returns false if the slot was interrupted at `endMs`. */
  #runSlot(number: number, now: number, endMs: number): boolean {
    const members = this.#rest?.slot === number ? this.#rest.members : this.#slot(number);
    this.#rest = null;
    if (members.length === 0) return true;
    const lateMs = this.#timers.now() - number * this.#slotMs;
    const isDisplaced = lateMs > STALLED_MS && now - number > this.#slots.length / 2;
    for (const [index, id] of members.entries()) {
      if (index % TICKS_PER_CHECK === 0 && this.#timers.now() > endMs) {
        this.#rest = { slot: number, members: members.slice(index) };
        return false;
      }
      if (!this.#takeTick(id, number)) continue;
      if (isDisplaced) this.#displaced.set(id, now);
      this.#onTick(id, lateMs);
    }
    return true;
  }

  /**
   * Skips a tick within half an interval of the last one, because rates over a short time are unreliable. A member that
   * waits for an early tick always takes it.
   */
  #takeTick(id: string, slot: number): boolean {
    // The usual case.
    if (this.#early.size === 0 && this.#displaced.size === 0) return true;
    const isAwaited = this.#early.delete(id);
    const displaced = this.#displaced.get(id);
    if (displaced === undefined) return true;
    this.#displaced.delete(id);
    return isAwaited || slot - displaced >= this.#slots.length / 2;
  }

  #runEarlyTicks(slot: number): void {
    let room = this.#maxEarlyPerSlot;
    for (const id of this.#early) {
      if (room-- === 0) return;
      this.#early.delete(id);
      this.#displaced.set(id, slot);
      this.#onTick(id, 0);
    }
  }

  /** Returns the next slot with members, or the last slot of the coming interval if all are empty. */
  #nextUsed(): number {
    let next = this.#completed + 1;
    if (this.#early.size > 0) return next;
    const last = this.#completed + this.#slots.length;
    while (next < last && this.#slot(next).length === 0) next++;
    return next;
  }

  #wait(slot: number): void {
    if (this.#timer !== null) this.#timers.clear(this.#timer);
    this.#awaited = slot;
    const untilSlotMs = Math.max(1, Math.ceil(slot * this.#slotMs - this.#timers.now()));
    const delayMs = this.#early.size > 0 ? Math.min(untilSlotMs, EARLY_MS) : untilSlotMs;
    this.#wakesMs = this.#timers.now() + delayMs;
    this.#timer = this.#timers.set(() => this.#run(), delayMs);
  }
}

/** Shared by all slots without members. */
const EMPTY_SLOT: readonly string[] = [];
