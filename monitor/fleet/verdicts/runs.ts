/** Sets of caches in the `Layout`. A set is written as pairs of numbers: how many caches to skip, and how many to take. */

export type Runs = readonly number[];

export function toRuns(indexes: Iterable<number>): number[] {
  const runs: number[] = [];
  let end = 0;
  for (const index of Uint32Array.from(indexes).sort()) {
    if (index === end && runs.length > 0) runs.push((runs.pop() ?? 0) + 1);
    else runs.push(index - end, 1);
    end = index + 1;
  }
  return runs;
}

export const union = (a: Runs, b: Runs): Runs => combine(a, b, (inA, inB) => inA || inB);

export const without = (a: Runs, b: Runs): Runs => (a === b ? [] : combine(a, b, (inA, inB) => inA && !inB));

/** It takes one step per run, however long the runs are. */
function combine(a: Runs, b: Runs, keeps: (inA: boolean, inB: boolean) => boolean): Runs {
  if (a.length === 0) return keeps(false, true) ? b : a;
  if (b.length === 0) return a;
  const runs: number[] = [];
  const nextEdge = (of: Runs, at: number, edge: number): number =>
    at < of.length - (of.length % 2) ? edge + (of[at] ?? 0) : Infinity;
  let [atA, atB, written] = [0, 0, 0];
  let [edgeA, edgeB] = [nextEdge(a, 0, 0), nextEdge(b, 0, 0)];
  for (let edge = Math.min(edgeA, edgeB); edge < Infinity; edge = Math.min(edgeA, edgeB)) {
    while (edgeA === edge) edgeA = nextEdge(a, ++atA, edge);
    while (edgeB === edge) edgeB = nextEdge(b, ++atB, edge);
    if (keeps(atA % 2 === 1, atB % 2 === 1) === (runs.length % 2 === 1)) continue;
    runs.push(edge - written);
    written = edge;
  }
  return runs;
}

const sizes = new WeakMap<Runs, number>();

/** Returns the number of caches. A list is counted only once. */
export function sizeOf(runs: Runs): number {
  return sizes.getOrInsertComputed(runs, () =>
    runs.reduce((sum, count, at) => (at % 2 === 1 ? sum + count : sum), 0),
  );
}

/** A set whose `runs` stay the same object while it has the same members, even if they have left and come back. */
export class RunSet {
  size = 0;
  #runs: Runs = [];
  /** The indexes that have joined or left since `#runs` was written. */
  readonly #flipped = new Set<number>();

  /** The index must not be a member. */
  add(index: number): void {
    this.size++;
    this.#flip(index);
  }

  /** The index must be a member. */
  delete(index: number): void {
    this.size--;
    this.#flip(index);
  }

  get runs(): Runs {
    if (this.#flipped.size === 0) return this.#runs;
    this.#runs = combine(this.#runs, toRuns(this.#flipped), (was, isFlipped) => was !== isFlipped);
    this.#flipped.clear();
    return this.#runs;
  }

  /** Returns the indexes that only this set has, and those that only `other` has. Equal runs are compared only once. */
  compare(other: Runs): readonly [onlyHere: Runs, onlyThere: Runs] {
    const [onlyHere, onlyThere] = [without(this.runs, other), without(other, this.runs)];
    if (onlyHere.length + onlyThere.length === 0) this.#runs = other;
    return [onlyHere, onlyThere];
  }

  #flip(index: number): void {
    if (!this.#flipped.delete(index)) this.#flipped.add(index);
  }
}
