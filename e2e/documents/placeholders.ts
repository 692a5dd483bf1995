/** The placeholders that inline commands may use. */
const placeholders = [
  'CACHE',
  'GROUP',
  'HOST:PORT',
  'MONITOR',
  'NAME',
  'NAMESPACE',
  'NODE',
  'POD',
  'RELEASE',
  'URL',
] as const;
type Placeholder = (typeof placeholders)[number];

/** Values, keyed by placeholder. */
export type Filling = Readonly<Partial<Record<Placeholder, string>>>;

/** Replaces the placeholders of a command by their values. @throws {Error} when one has no value */
export function fillIn(command: string, filling: Filling): string {
  return command.replace(/\b(HOST:PORT|[A-Z]{3,})\b/g, (word) => {
    const value = filling[word as Placeholder];
    if (value === undefined)
      throw new Error(`unknown placeholder ${word} in "${command}"; known: ${Object.keys(filling)}`);
    return value;
  });
}

/** Maps each placeholder to itself, so that `fillIn` only checks that it is known. */
export const asWritten: Filling = Object.fromEntries(placeholders.map((word) => [word, word]));
