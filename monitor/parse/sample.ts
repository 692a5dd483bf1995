import type { CacheName } from '../../common/ids.ts';
import type { Work } from '../../common/work.ts';
import type { PayloadStats } from './payload-stats.ts';
import type { ShapeMemory } from './shape-memory.ts';

/** The content of one answer of a cache, independent of its format. */
export interface Sample {
  /** Load averages over one, five and fifteen minutes; only the first one is always known. */
  readonly loadAverages: readonly [number, number, number];
  /** Every interface that the payload names, in its order. */
  readonly interfaces: ReadonlyMap<string, InterfaceCounters>;
  /** The cache asks not to be used (`system.notAvailable`). */
  readonly notAvailable: boolean;
  /** `plugin.system_stats.timestamp_ms`, whole ms since the epoch; null if it is missing or odd. */
  readonly timestampMs: number | null;
  /**
   * The counters of interfaces were read for this answer. Then `timestampMs` is not their time: it comes from
   * the plugin `system_stats`, which may be loaded together with astats (D150).
   */
  readonly isLive?: true;
  /**
   * How often the counters of interfaces are refreshed, in ms: they may be this old. Absent or 0: they were
   * read for this answer, or at `timestampMs`.
   */
  readonly refreshMs?: number;
  /** Everything else that the payload holds, by raw name (no `ats.` prefix). */
  readonly stats: PayloadStats;
}

export interface InterfaceCounters {
  /** Whole Mbit/s, as the cache reports it; 0: it has not read it yet; -1: not known. */
  readonly speedMbps: number;
  /** Cumulative, 64 bits, exact. */
  readonly bytesIn: bigint;
  readonly bytesOut: bigint;
}

export interface Payload {
  readonly cache: CacheName;
  /** Decompressed. */
  readonly body: Buffer;
  /** The Content-Type header as received, empty if there was none. */
  readonly contentType: string;
  /** Known shapes of payloads. They only save time. */
  readonly shapes?: ShapeMemory;
}

export type ParseOutcome =
  | { readonly kind: 'sample'; readonly sample: Sample }
  /** The reason is published in the cache's status: the Go monitor's text where reference section 4 gives one. */
  | { readonly kind: 'error'; readonly reason: string };

/** One payload format. Parsers never throw on any input: what cannot be read is an error outcome. */
export interface PayloadFormat {
  /** Value of `health.polling.format`. */
  readonly name: string;
  parse(payload: Payload): ParseOutcome;
  /** The same in steps, for large bodies. */
  parseInSteps(payload: Payload): Work<ParseOutcome>;
}
