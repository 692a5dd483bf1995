import { isAscii } from 'node:buffer';

const MAX_NAME_LENGTH = 40;

/** Looks for a text in a body that arrives in pieces, and keeps only as much as a match can span. */
export class TextSearch {
  isFound = false;
  readonly #text: Buffer;
  #tail = Buffer.alloc(0);

  constructor(text: string) {
    this.#text = Buffer.from(text);
  }

  add(piece: Buffer): void {
    if (this.isFound) return;
    const bytes = Buffer.concat([this.#tail, piece]);
    this.isFound = bytes.includes(this.#text);
    this.#tail = bytes.subarray(Math.max(0, bytes.length - this.#text.length + 1));
  }

  /** Names the encoding that hides the text in a body with these headers. Returns null if there is none. */
  hidingEncoding(contentEncoding: string, contentType: string): string | null {
    if (!/^(identity)?$/i.test(contentEncoding))
      return `Content-Encoding ${JSON.stringify(contentEncoding.slice(0, MAX_NAME_LENGTH))}`;
    const [, charset = 'utf-8'] = /;\s*charset="?([\w-]+)/i.exec(contentType) ?? [];
    // Most charsets write ASCII as UTF-8 does.
    const isSame = isAscii(this.#text) ? !/^utf-?(16|32)/i.test(charset) : /^utf-?8$/i.test(charset);
    return isSame ? null : `the charset ${charset.slice(0, MAX_NAME_LENGTH)}`;
  }
}
