import { differenceOf } from '../../../common/spelling.ts';

const MAX_SUGGESTIONS = 5;

/** More different letters than this make another name. */
const MAX_DIFFERENCE = 3;

/** Returns `did you mean a, b?` with the names that are closest to `given`, or `otherwise` if none is close. */
export function suggest(given: string, names: readonly string[], otherwise: string): string {
  const wanted = given.toLowerCase();
  const distanceOf = (name: string): number => {
    if (wanted.startsWith(`${name}.`)) return 0;
    return name.includes(wanted) ? 1 : differenceOf(name, wanted);
  };
  const ranked = names.map((name) => ({ name, distance: distanceOf(name.toLowerCase()) }));
  const least = ranked.reduce((min, { distance }) => Math.min(min, distance), MAX_DIFFERENCE);
  const closest = ranked.filter(({ distance }) => distance === least).map(({ name }) => name);
  if (closest.length === 0) return otherwise;
  const more = closest.length > MAX_SUGGESTIONS ? ` or one of ${closest.length - MAX_SUGGESTIONS} more` : '';
  return `did you mean ${closest.slice(0, MAX_SUGGESTIONS).join(', ')}${more}?`;
}
