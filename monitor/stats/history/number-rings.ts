/** The limit per cache. It fits 100,000 counters with 30 values each, or 2,000 with 1,000. */
export const MAX_RING_BYTES = 24 * 2 ** 20;

/** Marks a statistic that has no earlier values. */
export const NO_RING = -1;

/** The fraction by which storage grows. It is small, because thousands of caches each hold this reserve. */
const GROWTH = 1 / 8;
const MIN_GROWTH = 8;

const MAX_NARROW_SPAN = 0xffff;

/** Receives earlier values newest first, until it returns false. */
export type RingVisitor = (value: number, span: number) => boolean;

/**
 * The earlier values of one cache's numeric statistics. Each statistic that has changed gets a ring buffer
 * for its whole history. Most are counters, so a narrow ring stores the difference to the next newer value: 6
 * bytes including the span. If a value does not fit, the statistic moves to a wide ring with 12 bytes per
 * value.
 *
 * Narrow rings are numbered from 0 up, and wide rings from -2 down.
 */
export class NumberRings {
  /** The number of values per ring. */
  readonly capacity: number;
  /** True if a value was dropped because of `MAX_RING_BYTES`. */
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

  /** Reserves this many additional rings of each kind in one step, which saves copying. */
  reserve(narrow: number, wide: number): void {
    this.#narrow.reserve(narrow, MAX_RING_BYTES - this.bytes);
    this.#wide.reserve(wide, MAX_RING_BYTES - this.bytes);
  }

  /** Stores the value that `newer` replaces. Returns the statistic's ring, which may be a new one. */
  push(ring: number, value: number, span: number, newer: number): number {
    if (ring >= NO_RING && isNarrow(value, span, newer)) {
      const own = ring === NO_RING ? this.#allocate(this.#narrow) : ring;
      if (own !== NO_RING) this.#narrow.push(own, value - newer, span);
      return own;
    }
    const own = ring < NO_RING ? ring : this.#widen(ring, value);
    if (own !== NO_RING) this.#wide.push(flipWideIndex(own), value, span);
    return own;
  }

  release(ring: number): void {
    if (ring > NO_RING) this.#narrow.release(ring);
    else if (ring < NO_RING) this.#wide.release(flipWideIndex(ring));
  }

  /** @param newest the current value of the statistic */
  visit(ring: number, newest: number, visitor: RingVisitor): void {
    if (ring === NO_RING) return;
    const isWide = ring < NO_RING;
    const rings = isWide ? this.#wide : this.#narrow;
    const own = isWide ? flipWideIndex(ring) : ring;
    let value = newest;
    for (let age = 0, count = rings.count(own); age < count; age++) {
      const at = rings.indexOf(own, age);
      const stored = rings.values[at] ?? 0;
      value = isWide ? stored : value + stored;
      if (!visitor(value, rings.spans[at] ?? 0)) return;
    }
  }

  #allocate(rings: Rings): number {
    rings.reserve(1, MAX_RING_BYTES - this.bytes);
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
    return flipWideIndex(wide);
  }
}

/** Returns true if a narrow ring can hold the span, and `value` as an exact 32-bit difference to `newer`. */
export function isNarrow(value: number, span: number, newer: number): boolean {
  const difference = (value - newer) | 0;
  return span <= MAX_NARROW_SPAN && Object.is(newer + difference, value) && difference === value - newer;
}

/** Converts between the number of a wide ring and its index. */
const flipWideIndex = (number: number): number => -2 - number;

/**
 * Rings of one kind. They are interleaved, so that counters that change together are written side by side.
 */
class Rings {
  values: Int32Array | Float64Array;
  spans: Uint16Array | Uint32Array;
  readonly #capacity: number;
  readonly #Values: Int32ArrayConstructor | Float64ArrayConstructor;
  readonly #Spans: Uint16ArrayConstructor | Uint32ArrayConstructor;
  /** The position of each ring's next value, plus the capacity once the ring is full. */
  #next = new Uint16Array(0);
  #ringCount = 0;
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
    const missing = count - this.#free.length - (this.#ringCount - this.#used);
    if (missing <= 0) return;
    const ringBytes = this.#capacity * (this.#Values.BYTES_PER_ELEMENT + this.#Spans.BYTES_PER_ELEMENT);
    const wanted = Math.max(missing, MIN_GROWTH, Math.ceil(this.#ringCount * GROWTH));
    const ringCount = this.#ringCount + Math.min(wanted, Math.floor(spareBytes / ringBytes));
    if (ringCount === this.#ringCount) return;
    this.values = this.#copyInto(this.values, new this.#Values(ringCount * this.#capacity), ringCount);
    this.spans = this.#copyInto(this.spans, new this.#Spans(ringCount * this.#capacity), ringCount);
    const next = new Uint16Array(ringCount);
    next.set(this.#next);
    this.#next = next;
    this.#ringCount = ringCount;
  }

  /** Returns an empty ring, or NO_RING if there is no space. */
  allocate(): number {
    const ring = this.#free.pop() ?? (this.#used < this.#ringCount ? this.#used++ : NO_RING);
    if (ring !== NO_RING) this.#next[ring] = 0;
    return ring;
  }

  release(ring: number): void {
    this.#free.push(ring);
  }

  push(ring: number, value: number, span: number): void {
    const capacity = this.#capacity;
    const next = this.#next[ring] ?? 0;
    const at = (next < capacity ? next : next - capacity) * this.#ringCount + ring;
    this.values[at] = value;
    this.spans[at] = span;
    this.#next[ring] = next + 1 === 2 * capacity ? capacity : next + 1;
  }

  count(ring: number): number {
    return Math.min(this.#next[ring] ?? 0, this.#capacity);
  }

  /** Returns the index in `values` and `spans`. An `age` of 0 is the newest value. */
  indexOf(ring: number, age: number): number {
    return (((this.#next[ring] ?? 0) - 1 - age) % this.#capacity) * this.#ringCount + ring;
  }

  #copyInto<A extends Rings['values'] | Rings['spans']>(from: A, to: A, ringCount: number): A {
    for (let position = 0; this.#ringCount > 0 && position < this.#capacity; position++)
      to.set(
        from.subarray(position * this.#ringCount, (position + 1) * this.#ringCount),
        position * ringCount,
      );
    return to;
  }
}
