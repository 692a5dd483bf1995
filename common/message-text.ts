/** A warning about thousands of caches must stay readable. */
const MAX_NAMES = 5;

/** The usual end of a list that leaves items out. */
export const andMore = (count: number): string => (count > 0 ? ` and ${count} more` : '');

/** Returns a text such as `a, b, c, d, e and 995 more`. `end` replaces the count. */
export function someNames(names: readonly string[], max = MAX_NAMES, end?: string): string {
  return names.slice(0, max).join(', ') + (names.length > max ? (end ?? andMore(names.length - max)) : '');
}

/** Returns a text such as `1 cache` or `3 caches`. */
export const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

/** Returns a text such as `1000 caches (a, b, c, d, e and 995 more)`. */
export const counted = (names: readonly string[], noun = 'cache'): string =>
  `${plural(names.length, noun)} (${someNames(names)})`;

/** Cuts a longer text, and adds an ellipsis. */
export const truncated = (text: string, maxLength: number): string =>
  text.length > maxLength ? `${text.slice(0, maxLength)}…` : text;

/** Returns a time such as `2026-05-07T04:05:06Z`, with milliseconds only if it has any. */
export const timeText = (time: number | Date): string => new Date(time).toISOString().replace('.000', '');
