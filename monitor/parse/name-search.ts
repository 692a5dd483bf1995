/** The search compares four bytes at a time, by their hash. */
const BLOCK_BYTES = 4;
const HASH_BITS = 12;

const hashOf = (block: number): number => Math.imul(block, 0x9e3779b1) >>> (32 - HASH_BITS);

/** A place in a name at which a block occurs. */
interface Place {
  readonly name: Buffer;
  readonly offset: number;
}

/**
 * Finds several long names in one pass that skips most bytes. It looks at blocks that are so close together
 * that every name covers one, and compares a name only where it has that block.
 */
export class NameSearch {
  readonly #stride: number;
  /** By the hash of the block. */
  readonly #places = new Array<Place[] | null>(2 ** HASH_BITS).fill(null);

  constructor(texts: readonly string[]) {
    const names = texts.map((text) => Buffer.from(text));
    const shortest = Math.min(...names.map(({ length }) => length));
    this.#stride = shortest - BLOCK_BYTES + 1;
    for (const name of names) {
      // The end of a name is rarer than its start.
      for (let offset = name.length - shortest; offset + BLOCK_BYTES <= name.length; offset++) {
        const hash = hashOf(name.readInt32LE(offset));
        this.#places[hash] = [...(this.#places[hash] ?? []), { name, offset }];
      }
    }
  }

  /** Returns the offsets at which the names start. They are in order unless names overlap. */
  findIn(body: Buffer): number[] {
    const view = new DataView(body.buffer, body.byteOffset, body.length);
    const [places, stride, last] = [this.#places, this.#stride, body.length - BLOCK_BYTES];
    const starts: number[] = [];
    for (let at = 0; at <= last; at += stride) {
      const found = places[hashOf(view.getInt32(at, true))];
      if (!found) continue;
      for (const { name, offset } of found) if (isAt(body, at - offset, name)) starts.push(at - offset);
    }
    return starts;
  }
}

function isAt(body: Buffer, start: number, name: Buffer): boolean {
  if (start < 0 || start + name.length > body.length) return false;
  for (let index = name.length - 1; index >= 0; index--)
    if (body[start + index] !== name[index]) return false;
  return true;
}
