/**
 * Compares strings by their UTF-8 bytes, as Go does. JavaScript compares UTF-16 units, which gives a
 * different order beyond U+FFFF.
 */
export function byByteOrder(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const left = a.charCodeAt(i);
    const right = b.charCodeAt(i);
    if (left !== right) return rank(left) - rank(right);
  }
  return a.length - b.length;
}

/** Puts surrogates (U+10000 and up) after all other units. */
function rank(unit: number): number {
  if (unit < 0xd800) return unit;
  return unit < 0xe000 ? unit + 0x2000 : unit - 0x800;
}

/** 32-bit FNV-1a. The result is the same across restarts and machines. */
export function stableHash(text: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) {
    hash ^= text.charCodeAt(i);
    hash = Math.imul(hash, 0x01000193);
  }
  // FNV gives similar names similar high bits; this last step of murmur3 spreads them.
  hash ^= hash >>> 16;
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  hash = Math.imul(hash, 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/**
 * Deduplicates strings and lists of strings to save memory. JSON.parse allocates every string again, and
 * thousands of caches repeat the same few cachegroups, profiles and delivery services.
 */
export class StringInterner {
  readonly #texts = new Map<string, string>();
  readonly #lists = new Map<string, readonly string[]>();
  /** The result for each list that was passed in, so that a list that is already shared is not read again. */
  readonly #results = new WeakMap<readonly string[], readonly string[]>();

  text<Text extends string | null>(text: Text): Text {
    if (text === null) return text;
    const known = this.#texts.get(text);
    if (known !== undefined) return known as Text;
    this.#texts.set(text, text);
    return text;
  }

  list<Text extends string>(texts: readonly Text[]): readonly Text[] {
    return this.#results.getOrInsertComputed(texts, () => this.#sharedList(texts)) as readonly Text[];
  }

  #sharedList(texts: readonly string[]): readonly string[] {
    // Hash the key, because there may be thousands of lists with thousands of strings each.
    const key = `${texts.length} ${stableHash(texts.join())}`;
    const known = this.#lists.get(key);
    if (known?.every((text, index) => text === texts[index])) return known;
    const list = texts.map((text) => this.text(text));
    this.#lists.set(key, list);
    return list;
  }
}
