import type { CrConfigStats } from './monitoring.ts';

/** One fetch of the CDN snapshot, as shown by `/api/crconfig-history`. */
export interface SnapshotHistoryEntry {
  /** The error message, or null if accepted. The Go monitor shows `{}` instead of a message (D15). */
  readonly error: string | null;
  /** `ip:port` of Traffic Ops, `127.0.0.1` if our own copy was used, empty when unknown. */
  readonly request_address: string;
  /** RFC 3339, with milliseconds. */
  readonly request_time: string;
  readonly stats: CrConfigStats;
}

/** The last fetches, oldest first. */
export class SnapshotHistory {
  #size: number;
  #entries: SnapshotHistoryEntry[] = [];

  /** @param size the number of entries to keep, at least 1 (D6) */
  constructor(size: number) {
    this.#size = atLeastOne(size);
  }

  /**
   * Adds a fetch, unless the newest entry has the same address, date, CDN and outcome. The outcome matters
   * because a held-back snapshot may be accepted later.
   */
  add(entry: SnapshotHistoryEntry): void {
    const newest = this.#entries.at(-1);
    if (
      newest?.request_address === entry.request_address &&
      newest.stats.date === entry.stats.date &&
      newest.stats.CDN_name === entry.stats.CDN_name &&
      (newest.error === null) === (entry.error === null)
    ) {
      return;
    }
    this.#entries.push(entry);
    this.#trim();
  }

  resize(size: number): void {
    this.#size = atLeastOne(size);
    this.#trim();
  }

  entries(): readonly SnapshotHistoryEntry[] {
    return [...this.#entries];
  }

  #trim(): void {
    if (this.#entries.length > this.#size) this.#entries = this.#entries.slice(-this.#size);
  }
}

function atLeastOne(size: number): number {
  return Math.max(1, Math.trunc(size) || 1);
}
