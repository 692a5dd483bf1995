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
}
