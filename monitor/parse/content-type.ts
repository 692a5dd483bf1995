import { quotable, Unreadable } from './unreadable.ts';

export type BodyKind = 'json' | 'csv';

const BODY_KINDS: ReadonlyMap<string, BodyKind> = new Map<string, BodyKind>([
  ['', 'json'],
  ['text/json', 'json'],
  ['text/javascript', 'json'],
  ['application/json', 'json'],
  ['text/csv', 'csv'],
]);

/**
 * Chooses JSON or CSV by the media type; case and parameters such as `charset` are ignored.
 * @param parser the parser's name in the Go monitor's error text: `astats` or `statsOverHTTP`
 */
export function bodyKind(contentType: string, parser: string): BodyKind {
  const kind = BODY_KINDS.get(contentType) ?? BODY_KINDS.get(mediaType(contentType));
  if (kind !== undefined) return kind;
  throw new Unreadable(`stats Content-Type (${quotable(contentType)}) can not be parsed by ${parser}`);
}

function mediaType(contentType: string): string {
  const end = contentType.indexOf(';');
  return (end < 0 ? contentType : contentType.slice(0, end)).trim().toLowerCase();
}
