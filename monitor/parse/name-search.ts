/** The search compares four bytes at a time. */
const BLOCK_BYTES = 4;
const HASH_BITS = 14;

const hashOf = (block: number): number => Math.imul(block, 0x9e3779b1) >>> (32 - HASH_BITS);

/** A block of a name. */
interface Place {
  readonly name: Buffer;
  readonly offset: number;
  /** The name's last block, which rules out most candidates. */
  readonly ending: number;
  /** Another place whose block has the same hash. */
  readonly next: Place | undefined;
}

/**
 * Finds a few long names in one pass that skips most bytes. It looks at blocks that are so close together that
 * every name covers one, and compares a name only where it has that block.
 */
export class NameSearch {
  readonly #stride: number;
  readonly #places: Place[] = [];
  /** The index of a place plus 1, by the hash of its block. */
  readonly #numbers = new Uint16Array(2 ** HASH_BITS);

  constructor(texts: readonly string[]) {
    const names = texts.map((text) => Buffer.from(text));
    const shortest = Math.min(...names.map(({ length }) => length));
    this.#stride = shortest - BLOCK_BYTES + 1;
    for (const name of names) {
      const ending = name.readInt32LE(name.length - BLOCK_BYTES);
      // The end of a name is rarer than its start.
      for (let offset = name.length - shortest; offset + BLOCK_BYTES <= name.length; offset++) {
        const hash = hashOf(name.readInt32LE(offset));
        const next = this.#places[(this.#numbers[hash] ?? 0) - 1];
        this.#numbers[hash] = this.#places.push({ name, offset, ending, next });
      }
    }
  }

  /** Returns the offsets at which the names start. They are in order unless names overlap. */
  findIn(body: Buffer): number[] {
    const view = new DataView(body.buffer, body.byteOffset, body.length);
    const numbers = this.#numbers;
    const stride = this.#stride;
    const last = body.length - BLOCK_BYTES;
    const starts: number[] = [];
    for (let at = 0; at <= last; at += stride) {
      const number = numbers[hashOf(view.getInt32(at, true))] ?? 0;
      if (number === 0) continue;
      for (let place = this.#places[number - 1]; place !== undefined; place = place.next) {
        const start = at - place.offset;
        const endingAt = start + place.name.length - BLOCK_BYTES;
        if (start < 0 || endingAt > last || view.getInt32(endingAt, true) !== place.ending) continue;
        if (isAt(body, start, place.name)) starts.push(start);
      }
    }
    return starts;
  }
}

function isAt(body: Buffer, start: number, name: Buffer): boolean {
  for (let index = 0; index < name.length; index++) if (body[start + index] !== name[index]) return false;
  return true;
}
