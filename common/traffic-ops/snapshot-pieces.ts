/**
 * Returns the files of a document in order, or none if it is missing. A document is stored whole as `NAME`
 * or, where object size is limited, in pieces as `NAME.0`, `NAME.1`, …
 */
export function pieceNames(names: Iterable<string>, document: string): string[] {
  const pieces: { readonly name: string; readonly number: number }[] = [];
  for (const name of names) {
    if (name === document) return [name];
    const number = name.startsWith(`${document}.`) ? name.slice(document.length + 1) : '';
    if (/^\d+$/.test(number)) pieces.push({ name, number: Number(number) });
  }
  return pieces.sort((a, b) => a.number - b.number).map(({ name }) => name);
}
