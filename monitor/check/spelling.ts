import { differenceOf } from '../config/unknown-key.ts';

const lettersOf = (name: string): string => name.toLowerCase().replace(/[^a-z\d]/g, '');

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
