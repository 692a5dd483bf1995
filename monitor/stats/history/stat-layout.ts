import { STEP_ITEMS, type Work } from '../../../common/work.ts';
import { detached } from './entries.ts';

/** Returns the approximate memory that a name takes in a layout. */
export const nameBytes = (name: string): number => 40 + name.length;

/**
 * The names of a payload's statistics, in order. It is immutable, so caches with the same statistics share
 * it.
 */
export class StatLayout {
  /** Indexed by slot. */
  readonly names: readonly string[];
  /** The approximate memory of the names. */
  readonly bytes: number;
  #sorted: Uint32Array | null = null;

  constructor(names: readonly string[]) {
    this.names = names;
    this.bytes = names.reduce((sum, name) => sum + nameBytes(name), 0);
  }

  /** Returns the slots sorted by name. */
  *sorted(): Work<Uint32Array> {
    this.#sorted ??= Uint32Array.from(yield* this.sortedWhere(() => true));
    return this.#sorted;
  }

  /** Like `sorted`, for matching names only. This is faster if few names match. */
  *sortedWhere(matches: (name: string) => boolean): Work<number[]> {
    const { names } = this;
    const slots: number[] = [];
    for (let slot = 0; slot < names.length; slot++) {
      if (matches(names[slot] ?? '')) slots.push(slot);
      // `matches` may test the name against 200 wildcards.
      if (slot % 256 === 255) yield;
    }
    return slots.sort((a, b) => ((names[a] ?? '') < (names[b] ?? '') ? -1 : 1));
  }
}

export const EMPTY_LAYOUT = new StatLayout([]);

/** The maximum number of layouts remembered for sharing. A CDN has only a few. */
const MAX_SHARED_LAYOUTS = 1000;

/** Shares layouts between caches, without keeping unused ones in memory. */
export class StatLayouts {
  readonly #byShape = new Map<string, WeakRef<StatLayout>>();

  *of(names: readonly string[]): Work<StatLayout> {
    const shape = JSON.stringify([names.length, names[0]?.slice(0, 200), names.at(-1)?.slice(0, 200)]);
    const known = this.#byShape.get(shape)?.deref();
    if (known !== undefined && sameNames(known.names, names)) return known;
    const copies: string[] = [];
    for (let first = 0; first < names.length; first += STEP_ITEMS) {
      yield;
      copies.push(...interned(names.slice(first, first + STEP_ITEMS)));
    }
    const layout = new StatLayout(copies);
    if (this.#byShape.size >= MAX_SHARED_LAYOUTS) this.#byShape.clear();
    this.#byShape.set(shape, new WeakRef(layout));
    return layout;
  }
}

export function sameNames(a: readonly string[], b: readonly string[]): boolean {
  return a === b || (a.length === b.length && a.every((name, slot) => name === b[slot]));
}

/**
 * Returns copies of the names that V8 has interned as property keys, so that comparing them with the next
 * payload's names is cheap. Like `detached` strings, they do not keep a payload in memory.
 */
export function interned(names: readonly string[]): readonly string[] {
  const members = names.map((name) => `${JSON.stringify(name)}:0`);
  const keys = Object.keys(JSON.parse(`{${members.join(',')}}`));
  // Integer and duplicate names change the order of keys. That is rare, and only makes comparisons slower.
  return keys.length === names.length && keys.every((key, index) => key === names[index])
    ? keys
    : names.map(detached);
}
