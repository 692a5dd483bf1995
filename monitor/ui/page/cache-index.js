/**
 * Finds caches by what the table does not show: full host name, address and delivery service. Pure.
 * @import { CacheIndexDocument } from '../types.ts'
 */

export class CacheIndex {
  #document;

  /** @param {CacheIndexDocument} document */
  constructor(document = { caches: [], serviceLists: [] }) {
    this.#document = document;
  }

  /** The caches of a delivery service. @param {string} xmlId */
  ofService(xmlId) {
    return this.#serving((id) => id === xmlId);
  }

  /** The caches that have this word in an address or their full host name, or as a delivery service.
   * @param {string} word in lower case */
  matching(word) {
    const names = this.#serving((id) => id.toLowerCase() === word);
    // Other words would find every cache through its domain, or through digits of its address.
    if (!/[.:]/.test(word)) return names;
    for (const { name, fqdn, addresses } of this.#document.caches) {
      if ([fqdn, ...addresses].some((text) => text.toLowerCase().includes(word))) names.add(name);
    }
    return names;
  }

  /** The caches of all delivery services that have this word in their name. @param {string} word */
  ofServicesLike(word) {
    return this.#serving((id) => id.toLowerCase().includes(word));
  }

  /** @param {(xmlId: string) => boolean} isWanted */
  #serving(isWanted) {
    const { caches, serviceLists } = this.#document;
    const wanted = serviceLists.map((list) => list.some(isWanted));
    return new Set(caches.filter(({ services }) => wanted[services]).map(({ name }) => name));
  }
}
