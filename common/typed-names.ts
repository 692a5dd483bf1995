/** Splits a user's list of names at commas and spaces. No name contains either. */
export const typedNames = (text: string): readonly string[] =>
  text.split(/[\s,]+/).filter((name) => name !== '');

/**
 * Returns a function that looks up a user's spelling in `names`, ignoring case unless two names differ only in
 * case. It returns null if there is no match or the match is ambiguous.
 */
export function nameFinder<Name extends string>(names: Iterable<Name>): (typed: string) => Name | null {
  const exact = new Map<string, Name>();
  const byLowerCase = new Map<string, Name | null>();
  for (const name of new Set(names)) {
    const lowerCase = name.toLowerCase();
    exact.set(name, name);
    byLowerCase.set(lowerCase, byLowerCase.has(lowerCase) ? null : name);
  }
  return (typed) => exact.get(typed) ?? byLowerCase.get(typed.toLowerCase()) ?? null;
}
