import { STEP_ITEMS, sorted, type Work } from '../../common/work.ts';
import { interned } from './history-value.ts';

/** Approximate memory of a name in a layout. */
export const nameBytes = (name: string): number => 40 + name.length;

/** The statistics of a payload, in its order. Never changes, so caches with the same statistics share it. */
export class StatLayout {
  /** By slot. */
  readonly names: readonly string[];
  /** Approximate. */
  readonly bytes: number;
  #sorted: Uint32Array | null = null;

  constructor(names: readonly string[]) {
    this.names = names;
    this.bytes = names.reduce((sum, name) => sum + nameBytes(name), 0);
  }

  /** Slots in the order of their names. */
  *sorted(): Work<Uint32Array> {
    this.#sorted ??= Uint32Array.from(yield* this.sortedWhere(() => true));
    return this.#sorted;
  }

  /** The same for the names that fit. If they are few, this is faster than to sort all. */
  *sortedWhere(fits: (name: string) => boolean): Work<number[]> {
    const { names } = this;
    const slots: number[] = [];
    for (let slot = 0; slot < names.length; slot++) {
      if (fits(names[slot] ?? '')) slots.push(slot);
      // `fits` may compare the name with 200 wildcards.
      if (slot % 256 === 255) yield;
    }
    return yield* sorted(slots, (a, b) => ((names[a] ?? '') < (names[b] ?? '') ? -1 : 1));
  }
}

export const EMPTY_LAYOUT = new StatLayout([]);

/** Most layouts to remember for sharing. A CDN has a few. */
const MOST_SHAPES = 1000;

/** Finds the layout that another cache already has. Does not keep unused layouts in memory. */
export class StatLayouts {
  readonly #byShape = new Map<string, WeakRef<StatLayout>>();

  *of(names: readonly string[]): Work<StatLayout> {
    const shape = JSON.stringify([names.length, names[0]?.slice(0, 200), names.at(-1)?.slice(0, 200)]);
    const known = this.#byShape.get(shape)?.deref();
    if (known !== undefined && sameNames(known.names, names)) return known;
    const own: string[] = [];
    for (let first = 0; first < names.length; first += STEP_ITEMS) {
      yield;
      own.push(...interned(names.slice(first, first + STEP_ITEMS)));
    }
    const layout = new StatLayout(own);
    if (this.#byShape.size >= MOST_SHAPES) this.#byShape.clear();
    this.#byShape.set(shape, new WeakRef(layout));
    return layout;
  }
}

export function sameNames(a: readonly string[], b: readonly string[]): boolean {
  return a === b || (a.length === b.length && a.every((name, slot) => name === b[slot]));
}
