/** Replaces bytes that are not valid UTF-8. */
export const UNDECODABLE = '\uFFFD';

/** Decodes a file's bytes. Invalid UTF-8, such as an umlaut in Latin-1, becomes `UNDECODABLE`. */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

/** Our files start with an ASCII character, so in UTF-16 one of the first two bytes is 0. */
function encodingOf([first, second]: Uint8Array): string {
  if (first === undefined || second === undefined) return 'utf-8';
  if ((first === 0xff && second === 0xfe) || second === 0) return 'utf-16le';
  if ((first === 0xfe && second === 0xff) || first === 0) return 'utf-16be';
  return 'utf-8';
}
