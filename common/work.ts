/**
 * A computation that can pause at each `yield`, so that it does not block the event loop. It reads no clock:
 * a `Slicer` decides when it pauses. The code between two yields should take about a millisecond and allocate
 * little: while the garbage collector is marking, each 64 KB can cost up to 5 ms.
 */
export type Work<Result = void> = Generator<void, Result, void>;

/** Runs the work to completion without pausing. */
export function finish<Result>(work: Work<Result>): Result {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

/** Wraps a short action as `Work`. */
// biome-ignore lint/correctness/useYield: it has a single step
export function* oneStep<Result>(action: () => Result): Work<Result> {
  return action();
}

/** Like `Array.prototype.map`, with a step for each item. */
export function* mapped<Item, Result>(
  items: Iterable<Item>,
  convert: (item: Item, index: number) => Result,
): Work<Result[]> {
  const results: Result[] = [];
  for (const item of items) {
    results.push(convert(item, results.length));
    yield;
  }
  return results;
}

/** Like `Array.prototype.filter`, with a step for each item. */
export function* filtered<Item>(items: Iterable<Item>, isKept: (item: Item) => boolean): Work<Item[]> {
  const kept: Item[] = [];
  for (const item of items) {
    if (isKept(item)) kept.push(item);
    yield;
  }
  return kept;
}

/** Builds a map from the items, one step per item. */
export function* mapOf<Item, Key, Value>(
  items: Iterable<Item>,
  entryOf: (item: Item) => readonly [Key, Value],
): Work<Map<Key, Value>> {
  const map = new Map<Key, Value>();
  for (const item of items) {
    map.set(...entryOf(item));
    yield;
  }
  return map;
}

/** Builds a set from the items, one step per item. */
export function* setOf<Item, Member>(
  items: Iterable<Item>,
  memberOf: (item: Item) => Member,
): Work<Set<Member>> {
  const set = new Set<Member>();
  for (const item of items) {
    set.add(memberOf(item));
    yield;
  }
  return set;
}

/** The number of items that a cheap loop handles between two yields. */
export const STEP_ITEMS = 256;

/** Like `Array.prototype.toSorted`: a stable merge sort. */
export function* sorted<Item>(items: readonly Item[], compare: (a: Item, b: Item) => number): Work<Item[]> {
  if (items.length <= STEP_ITEMS) return items.toSorted(compare);
  const half = items.length >> 1;
  const left = yield* sorted(items.slice(0, half), compare);
  yield;
  const right = yield* sorted(items.slice(half), compare);
  const merged: Item[] = [];
  let next = 0;
  for (const item of left) {
    while (next < right.length && compare(right[next] as Item, item) < 0) merged.push(right[next++] as Item);
    if (merged.push(item) % STEP_ITEMS === 0) yield;
  }
  return merged.concat(right.slice(next));
}

const COPY_STEP_BYTES = 1 << 20;

/** Like `Buffer.concat`. */
export function* concatenated(parts: readonly Buffer[]): Work<Buffer> {
  const whole = Buffer.allocUnsafe(parts.reduce((sum, { length }) => sum + length, 0));
  let end = 0;
  for (const part of parts) {
    for (let start = 0; start < part.length; start += COPY_STEP_BYTES) {
      end += part.copy(whole, end, start, start + COPY_STEP_BYTES);
      yield;
    }
  }
  return whole;
}

/** Passes the items to `use` in batches. If there are none, it passes one empty batch. */
export function* inBatches<Item>(items: Iterable<Item>, use: (batch: readonly Item[]) => void): Work {
  let batch: Item[] = [];
  for (const item of items) {
    if (batch.length === STEP_ITEMS) {
      use(batch);
      batch = [];
      yield;
    }
    batch.push(item);
  }
  use(batch);
}
