import { stableHash } from './stable-hash.ts';

/**
 * Deduplicates strings and lists of strings to save memory. JSON.parse allocates every string again, and
 * thousands of caches repeat the same few cachegroups, profiles and delivery services.
 */
export class StringInterner {
  readonly #texts = new Map<string, string>();
  readonly #lists = new Map<string, readonly string[]>();

  text<Text extends string | null>(text: Text): Text {
    if (text === null) return text;
    const known = this.#texts.get(text);
    if (known !== undefined) return known as Text;
    this.#texts.set(text, text);
    return text;
  }

  list<Text extends string>(texts: readonly Text[]): readonly Text[] {
    // Hash the key, because there may be thousands of lists with thousands of strings each.
    const key = `${texts.length} ${stableHash(texts.join())}`;
    const known = this.#lists.get(key);
    if (known?.every((text, index) => text === texts[index])) return known as readonly Text[];
    const list = texts.map((text) => this.text(text));
    this.#lists.set(key, list);
    return list;
  }
}
