import { stableHash } from './stable-hash.ts';

/**
 * Replaces equal texts, and equal lists of them, by one object, to save memory. JSON.parse creates a new text
 * each time, and thousands of caches repeat the same few cachegroups, profiles and delivery services.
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
    // The key is short, because thousands of lists may have thousands of texts each.
    const key = `${texts.length} ${stableHash(texts.join())}`;
    const known = this.#lists.get(key);
    if (known?.every((text, index) => text === texts[index])) return known as readonly Text[];
    const list = texts.map((text) => this.text(text));
    this.#lists.set(key, list);
    return list;
  }
}
