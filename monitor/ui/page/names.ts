/** Shortens long names so that the parts in which they differ stay visible. */

/** A piece of a name. Hidden pieces are shown as an ellipsis. */
export interface NamePart {
  readonly text: string;
  readonly isHidden: boolean;
}

/** The most characters of a word that are kept on either side of a difference. */
const MAX_CONTEXT = 12;

const SEPARATOR = /[-_. +]/;

/** Names that appear side by side, such as all caches. */
export class NameSet {
  readonly #sorted;

  constructor(names: Iterable<string> = []) {
    this.#sorted = [...new Set(names)].sort();
  }

  /** Returns each position at which `name` first differs from another name. */
  differencesOf(name: string) {
    const names = this.#sorted;
    const positions: number[] = [];
    // The names from `low` to before `high` share their first `at` characters with `name`.
    let [low, high] = [0, names.length];
    for (let at = 0; at <= name.length && high - low > 1; at++) {
      const own = name.charAt(at);
      if (names[low]?.charAt(at) === own && names[high - 1]?.charAt(at) === own) continue;
      positions.push(Math.min(at, name.length - 1));
      low = firstWhere(low, high, (index) => (names[index]?.charAt(at) ?? '') >= own);
      high = firstWhere(low, high, (index) => (names[index]?.charAt(at) ?? '') > own);
    }
    return positions;
  }

  /** Keeps the words in which `name` differs from the others, then as much around the first as `fits` allows. */
  shorten(name: string, fits: (shown: string) => boolean): NamePart[] {
    if (fits(name)) return [{ text: name, isHidden: false }];
    const positions = this.differencesOf(name);
    /** Returns the ranges of the largest size that fits, or those of size 0. */
    const widest = (limit: number, rangesOf: (size: number) => Range[]) =>
      rangesOf(firstWhere(1, limit + 1, (size) => !fits(shownText(split(name, rangesOf(size))))) - 1);
    const words = widest(MAX_CONTEXT, (context) => positions.map((at) => wordAround(name, at, context)));
    const [from = 0] = words[0] ?? [];
    // The range grows to the end of the name first, then towards its start.
    const grown = (size: number): Range => [Math.min(from, name.length - size), from + size];
    return split(
      name,
      widest(name.length, (size) => [...words, grown(size)]),
    );
  }
}

export const shownText = (parts: readonly NamePart[]) =>
  parts.map(({ text, isHidden }) => (isHidden ? '…' : text)).join('');

/** Binary search from `low` to before `high`. Returns `high` if the test holds nowhere. */
function firstWhere(low: number, high: number, test: (index: number) => boolean) {
  let [from, to] = [low, high];
  while (from < to) {
    const middle = (from + to) >> 1;
    if (test(middle)) to = middle;
    else from = middle + 1;
  }
  return from;
}

type Range = readonly [from: number, to: number];

function wordAround(name: string, at: number, context: number): Range {
  let [from, to] = [at, at + 1];
  while (from > Math.max(0, at - context) && !SEPARATOR.test(name.charAt(from - 1))) from--;
  while (to < Math.min(name.length, at + 1 + context) && !SEPARATOR.test(name.charAt(to))) to++;
  return [from, to];
}

function split(name: string, kept: readonly Range[]) {
  const isKept = (at: number) => kept.some(([from, to]) => at >= from && at < to);
  const parts: { text: string; isHidden: boolean }[] = [];
  for (let at = 0; at < name.length; at++) {
    // An ellipsis in place of a single character saves nothing.
    const isHidden = !isKept(at) && !(isKept(at - 1) && isKept(at + 1));
    const last = parts.at(-1);
    if (last?.isHidden === isHidden) last.text += name.charAt(at);
    else parts.push({ text: name.charAt(at), isHidden });
  }
  return parts;
}
