import { monotonicNow } from '../../common/monotonic-clock.ts';
import { stableHash } from '../../common/stable-hash.ts';
import { systemTimers, type Timers } from '../../common/timers.ts';

export interface ScheduleOptions {
  /** ms between two turns of one member. */
  readonly intervalMs: number;
  /** Shifts all turns, so that two monitors do not poll a cache at the same moment. */
  readonly seed: string;
  /** Length of a slot in ms; absent: 10. */
  readonly slotMs?: number;
  /** How many new members may have their first turn in 10 ms; absent: none. */
  readonly welcomes?: number;
  /** Called for each member at its turn. `lateMs`: how late the turn is. */
  readonly onTurn: (id: string, lateMs: number) => void;
  /** Called after a long stall with the number of turns that were lost. */
  readonly onLost?: (turns: number) => void;
  /** Absent: those of the system, in phase with the wall clock. */
  readonly timers?: Timers;
}

/** In phase with the wall clock, so that each member keeps its time after a restart. */
const steadyTimers: Timers = { ...systemTimers, now: monotonicNow };

/** Turns within one slot are taken together, so that many polls need one timer and few system calls. */
const SLOT_MS = 10;

/**
 * Turns are taken for this long at a time, in ms, so that their answers come in portions too. This matters
 * in large slots, after a stall, and while the garbage collector slows down every allocation.
 */
const PORTION_MS = 3;

/** Turns between two looks at the clock. */
const TURNS_PER_CHECK = 16;

/** If a turn is later than this, in ms, this process was stalled. */
const STALLED_MS = 100;

/**
 * Gives every member a turn once an interval. A stable hash of the member's name decides when in the
 * interval: so turns are evenly spread, also after a start, and do not move when other members come and go. A
 * new member gets an extra turn first, as soon as there is room. One timer serves all members.
 */
export class Schedule {
  /** With long intervals there are as many as members, mostly with one each. Sets would need more memory. */
  readonly #slots: (readonly string[])[];
  readonly #slotMs: number;
  readonly #seed: number;
  readonly #welcomes: number;
  readonly #onTurn: (id: string, lateMs: number) => void;
  readonly #onLost: (turns: number) => void;
  readonly #timers: Timers;
  /** Members that wait for their first turn. */
  readonly #newcomers = new Set<string>();
  /** Members that had a turn outside their slot, and none in it since → the slot of that turn. */
  readonly #displaced = new Map<string, number>();
  /** The members that still wait for their turn in a slot that was interrupted. */
  #rest: { readonly slot: number; readonly members: readonly string[] } | null = null;
  #timer: object | null = null;
  /** The last slot whose turns were taken, counted from the epoch. */
  #taken = 0;
  /** The slot that the timer waits for, counted from the epoch. */
  #awaited = 0;

  constructor({
    intervalMs,
    seed,
    slotMs = SLOT_MS,
    welcomes = 0,
    onTurn,
    onLost = () => {},
    timers = steadyTimers,
  }: ScheduleOptions) {
    const count = Math.max(1, Math.min(Math.floor(intervalMs), Math.round(intervalMs / slotMs)));
    this.#slots = Array.from({ length: count }, () => NOBODY);
    this.#slotMs = intervalMs / count;
    this.#seed = stableHash(seed);
    this.#welcomes = Math.round((welcomes * slotMs) / SLOT_MS);
    this.#onTurn = onTurn;
    this.#onLost = onLost;
    this.#timers = timers;
  }

  /** Adds a new member that gets its first turn soon, before its regular slot. */
  welcome(id: string): void {
    this.#newcomers.add(id);
    this.add(id);
    if (this.#timer !== null && this.#awaited > this.#taken + 1) this.#wait(this.#taken + 1);
  }

  add(id: string): void {
    // The slots before the awaited one are empty. Those in the past count as taken: otherwise the new member
    // would get a turn outside its slot.
    if (this.#timer !== null && this.#now() < this.#awaited) this.#taken = this.#now();
    const place = this.#placeOf(id);
    const members = this.#slot(place);
    // `concat`, because V8 reserves room for 17 elements in an array made by spreading.
    if (!members.includes(id)) this.#slots[place] = members.concat(id);
    if (this.#timer === null) return;
    const count = this.#slots.length;
    const first = this.#taken + 1;
    const next = first + ((place - (first % count) + count) % count);
    if (next < this.#awaited) this.#wait(next);
  }

  remove(id: string): void {
    const place = this.#placeOf(id);
    const others = this.#slot(place).filter((member) => member !== id);
    // Never changed in place: the members of this slot may be having their turns just now.
    this.#slots[place] = others.length === 0 ? NOBODY : others;
    this.#rest &&= { ...this.#rest, members: this.#rest.members.filter((member) => member !== id) };
    this.#newcomers.delete(id);
    this.#displaced.delete(id);
  }

  start(): void {
    if (this.#timer !== null) return;
    this.#taken = this.#now();
    this.#wait(this.#nextUsed());
  }

  stop(): void {
    if (this.#timer !== null) this.#timers.clear(this.#timer);
    this.#timer = null;
  }

  /** Number of the member's slot in the interval. */
  #placeOf(id: string): number {
    return ((stableHash(id) ^ this.#seed) >>> 0) % this.#slots.length;
  }

  #slot(number: number): readonly string[] {
    const slot = this.#slots[number % this.#slots.length];
    if (slot === undefined) throw new RangeError(`no slot ${number}`);
    return slot;
  }

  #now(): number {
    return Math.floor(this.#timers.now() / this.#slotMs);
  }

  #take(): void {
    const now = this.#now();
    // After a long stall every member gets one turn, not one for each turn that it missed.
    const first = Math.max(this.#taken + 1, now - this.#slots.length + 1);
    let lost = 0;
    for (let number = this.#taken + 1; number < first; number++) lost += this.#slot(number).length;
    if (lost > 0) this.#onLost(lost);
    this.#taken = Math.max(this.#taken, now);
    const endMs = this.#timers.now() + PORTION_MS;
    for (let number = first; number <= now; number++) {
      if (this.#takeSlot(number, now, endMs)) continue;
      this.#taken = number - 1;
      break;
    }
    this.#takeNewcomers(now);
    if (this.#timer !== null) this.#wait(this.#nextUsed());
  }

  /** @returns whether all members of the slot had their turn by `endMs` */
  #takeSlot(number: number, now: number, endMs: number): boolean {
    const members = this.#rest?.slot === number ? this.#rest.members : this.#slot(number);
    this.#rest = null;
    if (members.length === 0) return true;
    const lateMs = this.#timers.now() - number * this.#slotMs;
    const isDisplaced = lateMs > STALLED_MS && now - number > this.#slots.length / 2;
    for (const [index, id] of members.entries()) {
      if (index % TURNS_PER_CHECK === 0 && this.#timers.now() > endMs) {
        this.#rest = { slot: number, members: members.slice(index) };
        return false;
      }
      if (!this.#isDue(id, number)) continue;
      if (isDisplaced) this.#displaced.set(id, now);
      this.#onTurn(id, lateMs);
    }
    return true;
  }

  /** No turn if the last one was less than half an interval ago: rates over a short time say little. */
  #isDue(id: string, slot: number): boolean {
    // The usual case.
    if (this.#newcomers.size === 0 && this.#displaced.size === 0) return true;
    this.#newcomers.delete(id);
    const displaced = this.#displaced.get(id);
    if (displaced === undefined) return true;
    this.#displaced.delete(id);
    return slot - displaced >= this.#slots.length / 2;
  }

  #takeNewcomers(slot: number): void {
    let room = this.#welcomes;
    for (const id of this.#newcomers) {
      if (room-- === 0) return;
      this.#newcomers.delete(id);
      this.#displaced.set(id, slot);
      this.#onTurn(id, 0);
    }
  }

  /** The next slot with members; if there is none, the last slot of the coming interval. */
  #nextUsed(): number {
    let next = this.#taken + 1;
    if (this.#newcomers.size > 0) return next;
    const last = this.#taken + this.#slots.length;
    while (next < last && this.#slot(next).length === 0) next++;
    return next;
  }

  #wait(slot: number): void {
    if (this.#timer !== null) this.#timers.clear(this.#timer);
    this.#awaited = slot;
    const delayMs = Math.max(1, Math.ceil(slot * this.#slotMs - this.#timers.now()));
    this.#timer = this.#timers.set(() => this.#take(), delayMs);
  }
}

/** Shared by all slots without members. */
const NOBODY: readonly string[] = [];
