import type { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import type { CrConfigStats, Snapshot } from '../monitoring.ts';

/** The newest snapshot of Traffic Ops, while it is not in force. All times are in ms since 1970. */
export interface RejectedSnapshot {
  /** A held-back snapshot is valid, but loses many caches. A refused one is unusable. */
  readonly kind: 'held' | 'refused';
  /** Null if the documents are unreadable, or have no date. */
  readonly dateMs: number | null;
  readonly reason: string;
  /** Since when snapshots have been held back, or refused, without a break. */
  readonly sinceMs: number;
  /** When a held-back snapshot will apply by itself, or null if it will not or Traffic Ops is down. */
  readonly untilMs: number | null;
}

/** Something that explains why the snapshot in force changes, or does not. */
export type FeedEvent = { readonly timeMs: number } & (
  | { readonly kind: 'down'; readonly reason: string }
  | { readonly kind: 'up'; readonly sinceMs: number }
  /** A held-back snapshot that is `released` is applied next. */
  | { readonly kind: 'rejected' | 'released' | 'withdrawn'; readonly snapshot: RejectedSnapshot }
  /** The snapshot that was in force before this process started. It is not applied. */
  | { readonly kind: 'found'; readonly snapshot: Pick<Snapshot, 'crConfig' | 'monitoring'> }
);

/** Turns the outcomes of all attempts into one event at the start of each problem, and one at its end. */
export class Setbacks {
  readonly #onEvent: (event: FeedEvent) => void;
  #outage: { readonly sinceMs: number; failures: number } | null = null;
  #rejected: RejectedSnapshot | null = null;
  /** The monitoring config of the held-back snapshot. It can change without a new date. */
  #heldBack: GzippedDocument | null = null;

  constructor(onEvent: (event: FeedEvent) => void) {
    this.#onEvent = onEvent;
  }

  get rejected(): RejectedSnapshot | null {
    return this.#rejected;
  }

  /** True if the last attempt ended in a rejection. `rejected` also lasts through failed attempts. */
  get isRejecting(): boolean {
    return this.#rejected !== null && this.#outage === null;
  }

  /** A single failure is no outage. The second one in a row reports it, with the time of the first. */
  failed(reason: string, nowMs: number): void {
    this.#outage ??= { sinceMs: nowMs, failures: 0 };
    this.#rejected &&= { ...this.#rejected, untilMs: null };
    if (++this.#outage.failures === 2) this.#onEvent({ kind: 'down', timeMs: this.#outage.sinceMs, reason });
  }

  /** @param monitoring the snapshot's monitoring config, or null if it is unreadable */
  reject(news: Omit<RejectedSnapshot, 'sinceMs'>, monitoring: GzippedDocument | null, nowMs: number): void {
    this.#responded(nowMs);
    const before = this.#rejected;
    const continues = before?.kind === news.kind;
    if (before?.kind === 'held' && !continues)
      this.#onEvent({ kind: 'withdrawn', timeMs: nowMs, snapshot: before });
    this.#rejected = { ...news, sinceMs: continues ? before.sinceMs : nowMs };
    this.#heldBack = news.kind === 'held' ? monitoring : null;
    if (!continues || before.dateMs !== news.dateMs)
      this.#onEvent({ kind: 'rejected', timeMs: nowMs, snapshot: this.#rejected });
  }

  /** Ends a rejection. `monitoring` is null if another snapshot is only being tried. */
  accept(dateMs: number | null, monitoring: GzippedDocument | null, nowMs: number): void {
    this.#responded(nowMs);
    const before = this.#rejected;
    const isReleased =
      before?.dateMs === dateMs && monitoring !== null && this.#heldBack?.equals(monitoring) === true;
    this.#rejected = null;
    this.#heldBack = null;
    if (before !== null)
      this.#onEvent({ kind: isReleased ? 'released' : 'withdrawn', timeMs: nowMs, snapshot: before });
  }

  #responded(nowMs: number): void {
    const outage = this.#outage;
    this.#outage = null;
    if (outage !== null && outage.failures > 1)
      this.#onEvent({ kind: 'up', timeMs: nowMs, sinceMs: outage.sinceMs });
  }
}

/** Traffic Ops answered, but with a snapshot that must not replace the one in force. */
export class SnapshotRejected extends Error {
  readonly stats: CrConfigStats;
  readonly remoteAddress: string;

  constructor(problem: string, stats: CrConfigStats, remoteAddress: string) {
    super(problem);
    this.stats = stats;
    this.remoteAddress = remoteAddress;
  }
}
