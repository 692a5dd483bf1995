/** Splits a line at separators into at most `max` non-empty fields. The rest of the line is not read. */
export function splitFields(text: string, isSeparator: (code: number) => boolean, max = Infinity): string[] {
  const fields: string[] = [];
  let start = 0;
  for (let at = 0; at <= text.length && fields.length < max; at++) {
    if (at < text.length && !isSeparator(text.charCodeAt(at))) continue;
    if (at > start) fields.push(text.slice(start, at));
    start = at + 1;
  }
  return fields;
}
