import { IP_FAMILIES, type IpFamily, ofFamily } from './addresses.ts';

/** An IP family ends once DNS has had no record of it for this long. */
export const FAMILY_END_MS = 300_000;

/** A replaced address is remembered for this long, which covers the usual TTL of weighted records. */
export const MEMORY_MS = 600_000;

/** One return to earlier addresses is an undone move, however many they are. */
const RETURNS_OF_ALTERNATION = 2;

const MAX_REPLACED = 16;

/** What DNS has said of one name lately. */
export class RecentAnswers {
  latest: readonly string[] = [];
  /** The earlier addresses, and when each was replaced. Most names never need this map. */
  #replaced: Map<string, number> | null = null;
  #returns = 0;
  #answeredMs = 0;
  readonly #missingSinceMs: Record<IpFamily, number | null> = { 4: null, 6: null };

  /** True if the name keeps returning to earlier addresses, as with weighted records. */
  get alternates(): boolean {
    return this.#returns >= RETURNS_OF_ALTERNATION;
  }

  /** The addresses that the name has: those of the latest answer, and those that it alternates with. */
  get all(): readonly string[] {
    return this.alternates ? [...this.latest, ...(this.#replaced?.keys() ?? [])] : this.latest;
  }

  /** @param failed the IP family whose lookup has failed, and which keeps its addresses */
  add(found: readonly string[], nowMs: number, failed?: IpFamily): void {
    const addresses = failed === undefined ? found : [...found, ...ofFamily(this.latest, failed)];
    const added = addresses.filter((one) => !this.latest.includes(one));
    const returned = added.filter((one) => this.#replaced?.delete(one));
    if (added.length > 0) this.#returns = returned.length === added.length ? this.#returns + 1 : 0;
    for (const old of this.latest.filter((one) => !addresses.includes(one))) {
      this.#replaced ??= new Map();
      this.#replaced.set(old, nowMs);
    }
    for (const [old, timeMs] of this.#replaced ?? [])
      if (nowMs - timeMs > MEMORY_MS || (this.#replaced?.size ?? 0) > MAX_REPLACED)
        this.#replaced?.delete(old);
    if (this.#replaced?.size === 0) this.forget();
    for (const family of IP_FAMILIES) {
      const isMissing = ofFamily(addresses, family).length === 0;
      this.#missingSinceMs[family] = isMissing ? (this.#missingSinceMs[family] ?? nowMs) : null;
    }
    this.latest = addresses;
    this.#answeredMs = nowMs;
  }

  /** Forgets all but the latest answer. */
  forget(): void {
    this.#replaced = null;
    this.#returns = 0;
  }

  hasEnded(family: IpFamily): boolean {
    return this.#answeredMs - (this.#missingSinceMs[family] ?? this.#answeredMs) >= FAMILY_END_MS;
  }
}
