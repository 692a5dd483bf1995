/** The values of all caches at one time are typed arrays, in the order of a sorted list of names. */

/** The measurements of a cache. A value is null if it is unknown. */
export interface CacheValues {
  readonly kbps: number | null;
  readonly loadAverage: number | null;
}

export interface CachePoint extends CacheValues {
  readonly timeMs: number;
  /** False if the cache was unavailable at any time since the previous point. */
  readonly isAvailable: boolean;
}

export interface CacheColumns {
  readonly timeMs: number;
  /** Sorted. Neighbours share this list as long as the set of caches stays the same. */
  readonly names: readonly string[];
  readonly kbps: Float32Array;
  /** Load averages, in hundredths. */
  readonly loads: Uint16Array;
}

const NO_LOAD = 0xffff;

export function setValues({ kbps, loads }: CacheColumns, at: number, values: CacheValues): void {
  const { loadAverage } = values;
  kbps[at] = values.kbps ?? Number.NaN;
  loads[at] =
    loadAverage === null ? NO_LOAD : Math.max(0, Math.min(NO_LOAD - 1, Math.round(loadAverage * 100)));
}

export function valuesAt({ kbps, loads }: CacheColumns, at: number): CacheValues {
  const [sent = Number.NaN, load = NO_LOAD] = [kbps[at], loads[at]];
  return {
    kbps: Number.isFinite(sent) ? Math.round(sent) : null,
    loadAverage: load === NO_LOAD ? null : load / 100,
  };
}

/** Returns the previous list if it is equal. Otherwise the result shares its strings, to save memory. */
export function sharedNames(names: readonly string[], previous: readonly string[] = []): readonly string[] {
  if (previous.length === names.length && previous.every((name, at) => name === names[at])) return previous;
  return names.map((name) => previous[indexOf(previous, name)] ?? name);
}

/** Binary search. Returns -1 if the name is not found. */
export function indexOf(names: readonly string[], name: string): number {
  let [low, high] = [0, names.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((names[middle] ?? name) < name) low = middle + 1;
    else high = middle;
  }
  return names[low] === name ? low : -1;
}
