/** The values of all caches at one time are typed arrays, in the order of a sorted list of names. */

/** The measurements of a cache. A value is null if it is unknown. */
export interface CacheValues {
  readonly kbps: number | null;
  readonly loadAverage: number | null;
}

export interface CacheColumns {
  readonly timeMs: number;
  /** Sorted. Neighbours share this list as long as the set of caches stays the same. */
  readonly names: readonly string[];
  /** Traffic to three significant digits: 1,000 times the exponent, plus the digits. */
  readonly kbps: Uint16Array;
  /** Load averages, in hundredths. */
  readonly loads: Uint16Array;
}

const UNKNOWN = 0xffff;

export function setValues({ kbps, loads }: CacheColumns, at: number, values: CacheValues): void {
  const clamped = (code: number): number => Math.max(0, Math.min(UNKNOWN - 1, Math.round(code)));
  let [digits, exponent] = [values.kbps ?? 0, 0];
  for (; digits >= 999.5 && exponent < 60; exponent++) digits /= 10;
  kbps[at] = values.kbps === null ? UNKNOWN : clamped(1000 * exponent + digits);
  loads[at] = values.loadAverage === null ? UNKNOWN : clamped(100 * values.loadAverage);
}

export function valuesAt({ kbps, loads }: CacheColumns, at: number): CacheValues {
  const [sent = UNKNOWN, load = UNKNOWN] = [kbps[at], loads[at]];
  return {
    kbps: sent === UNKNOWN ? null : (sent % 1000) * 10 ** Math.floor(sent / 1000),
    loadAverage: load === UNKNOWN ? null : load / 100,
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
