/** For the past numbers of one cache: 100,000 counters with 30 values each, or 2,000 with 1,000. */
export const MOST_OLDER_BYTES = 24 * 2 ** 20;

/** The ring of a statistic without past values. */
export const NO_RING = -1;

/** Growth, as a share of the present rings. It is small because a thousand caches reserve such memory. */
const GROWTH = 1 / 8;
const LEAST_GROWTH = 8;

const LONGEST_NARROW_SPAN = 0xffff;

/** Gets one past value after the other, the newest first, until it returns false. */
export type OlderVisitor = (value: number, span: number) => boolean;

/**
 * Past values of one cache's numeric statistics. A statistic that has changed has a ring with room for its
 * whole history. Most are counters, so a narrow ring stores the difference to the next newer value: 6 bytes
 * with the span. If a value does not fit that, the statistic moves to a wide ring of 12 bytes a value.
 *
 * Narrow rings have the numbers from 0 up, wide ones from -2 down.
 */
export class OlderEntries {
  /** Values in a ring. */
  readonly capacity: number;
  /** Whether a value was dropped because of `MOST_OLDER_BYTES`. */
  isFull = false;
  readonly #narrow: Rings;
  readonly #wide: Rings;

  constructor(capacity: number) {
    this.capacity = capacity;
    this.#narrow = new Rings(capacity, Int32Array, Uint16Array);
    this.#wide = new Rings(capacity, Float64Array, Uint32Array);
  }

  get bytes(): number {
    return this.#narrow.bytes + this.#wide.bytes;
  }

  /** Makes room for this many more rings of each kind at once, which saves copying. */
  reserve(narrow: number, wide: number): void {
    this.#narrow.reserve(narrow, MOST_OLDER_BYTES - this.bytes);
    this.#wide.reserve(wide, MOST_OLDER_BYTES - this.bytes);
  }

  /**
   * Adds the value that `newer` replaces.
   *
   * @returns the ring of the statistic from now on
   */
  push(ring: number, value: number, span: number, newer: number): number {
    if (ring >= NO_RING && isNarrow(value, span, newer)) {
      const own = ring === NO_RING ? this.#allocate(this.#narrow) : ring;
      if (own !== NO_RING) this.#narrow.push(own, value - newer, span);
      return own;
    }
    const own = ring < NO_RING ? ring : this.#widen(ring, value);
    if (own !== NO_RING) this.#wide.push(otherNumber(own), value, span);
    return own;
  }

  release(ring: number): void {
    if (ring > NO_RING) this.#narrow.release(ring);
    else if (ring < NO_RING) this.#wide.release(otherNumber(ring));
  }

  /** @param newest the present value of the statistic */
  visit(ring: number, newest: number, visitor: OlderVisitor): void {
    if (ring === NO_RING) return;
    const isWide = ring < NO_RING;
    const rings = isWide ? this.#wide : this.#narrow;
    const own = isWide ? otherNumber(ring) : ring;
    let value = newest;
    for (let age = 0, count = rings.count(own); age < count; age++) {
      const at = rings.placeOf(own, age);
      const stored = rings.values[at] ?? 0;
      value = isWide ? stored : value + stored;
      if (!visitor(value, rings.spans[at] ?? 0)) return;
    }
  }

  #allocate(rings: Rings): number {
    rings.reserve(1, MOST_OLDER_BYTES - this.bytes);
    const ring = rings.allocate();
    if (ring === NO_RING) this.isFull = true;
    return ring;
  }

  /** Moves the values of a narrow ring, if there is one, to a wide ring. */
  #widen(ring: number, newest: number): number {
    const entries: (readonly [value: number, span: number])[] = [];
    this.visit(ring, newest, (value, span) => entries.push([value, span]) > 0);
    this.release(ring);
    const wide = this.#allocate(this.#wide);
    if (wide === NO_RING) return NO_RING;
    for (const [value, span] of entries.reverse()) this.#wide.push(wide, value, span);
    return otherNumber(wide);
  }
}

/** Whether adding a 32-bit difference to `newer` gives exactly `value`. */
export function isNarrow(value: number, span: number, newer: number): boolean {
  const difference = (value - newer) | 0;
  return span <= LONGEST_NARROW_SPAN && Object.is(newer + difference, value) && difference === value - newer;
}

/** Converts between the number of a wide ring and its index. */
const otherNumber = (number: number): number => -2 - number;

/** Rings of one kind, stored by position: counters that change together are written side by side. */
class Rings {
  values: Int32Array | Float64Array;
  spans: Uint16Array | Uint32Array;
  readonly #capacity: number;
  readonly #Values: Int32ArrayConstructor | Float64ArrayConstructor;
  readonly #Spans: Uint16ArrayConstructor | Uint32ArrayConstructor;
  /** For each ring, where the next value goes; plus the capacity once the ring is full. */
  #next = new Uint16Array(0);
  #room = 0;
  #used = 0;
  readonly #free: number[] = [];

  constructor(
    capacity: number,
    Values: Int32ArrayConstructor | Float64ArrayConstructor,
    Spans: Uint16ArrayConstructor | Uint32ArrayConstructor,
  ) {
    this.#capacity = capacity;
    this.#Values = Values;
    this.#Spans = Spans;
    this.values = new Values(0);
    this.spans = new Spans(0);
  }

  get bytes(): number {
    return this.values.byteLength + this.spans.byteLength;
  }

  /** Grows, by at most `spareBytes`, so that `count` more rings fit. */
  reserve(count: number, spareBytes: number): void {
    const missing = count - this.#free.length - (this.#room - this.#used);
    if (missing <= 0) return;
    const ringBytes = this.#capacity * (this.#Values.BYTES_PER_ELEMENT + this.#Spans.BYTES_PER_ELEMENT);
    const wanted = Math.max(missing, LEAST_GROWTH, Math.ceil(this.#room * GROWTH));
    const room = this.#room + Math.min(wanted, Math.floor(spareBytes / ringBytes));
    if (room === this.#room) return;
    this.values = this.#widened(this.values, new this.#Values(room * this.#capacity), room);
    this.spans = this.#widened(this.spans, new this.#Spans(room * this.#capacity), room);
    const next = new Uint16Array(room);
    next.set(this.#next);
    this.#next = next;
    this.#room = room;
  }

  /** @returns an empty ring; NO_RING: there is no room */
  allocate(): number {
    const ring = this.#free.pop() ?? (this.#used < this.#room ? this.#used++ : NO_RING);
    if (ring !== NO_RING) this.#next[ring] = 0;
    return ring;
  }

  release(ring: number): void {
    this.#free.push(ring);
  }

  push(ring: number, value: number, span: number): void {
    const capacity = this.#capacity;
    const next = this.#next[ring] ?? 0;
    const at = (next < capacity ? next : next - capacity) * this.#room + ring;
    this.values[at] = value;
    this.spans[at] = span;
    this.#next[ring] = next + 1 === 2 * capacity ? capacity : next + 1;
  }

  count(ring: number): number {
    return Math.min(this.#next[ring] ?? 0, this.#capacity);
  }

  /** Index in `values` and `spans`; `age` 0 is the newest. */
  placeOf(ring: number, age: number): number {
    return (((this.#next[ring] ?? 0) - 1 - age) % this.#capacity) * this.#room + ring;
  }

  #widened<A extends Rings['values'] | Rings['spans']>(from: A, to: A, room: number): A {
    for (let position = 0; this.#room > 0 && position < this.#capacity; position++)
      to.set(from.subarray(position * this.#room, (position + 1) * this.#room), position * room);
    return to;
  }
}
