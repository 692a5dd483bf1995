export const lettersOf = (name: string): string => name.toLowerCase().replace(/[^a-z\d]/g, '');

/** Returns the known name that `typed` is probably a typo of, or null if none is close. */
export function closestName(typed: string, known: Iterable<string>): string | null {
  const letters = lettersOf(typed);
  let best: string | null = null;
  let limit = Math.min(2, letters.length / 3);
  for (const name of known) {
    const difference = differenceOf(lettersOf(name), letters);
    if (name === typed || difference > limit) continue;
    best = name;
    limit = difference - 1;
  }
  return best;
}

/** Counts the letters between the common prefix and the common suffix, in the longer string. */
export function differenceOf(a: string, b: string): number {
  const longer = Math.max(a.length, b.length);
  let start = 0;
  while (start < longer && a[start] === b[start]) start++;
  let end = 0;
  while (end < Math.min(a.length, b.length) - start && a.at(-1 - end) === b.at(-1 - end)) end++;
  return longer - start - end;
}
