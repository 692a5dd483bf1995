import type { CacheName } from '../../common/ids.ts';
import type { Work } from '../../common/work.ts';
import type { PayloadStats } from './payload-stats.ts';
import type { ShapeMemory } from './shape-memory.ts';

export type { PayloadStats, StatValue } from './payload-stats.ts';

/** The content of one response of a cache, independent of its format. */
export interface Sample {
  /** Load averages over one, five and fifteen minutes; the last two are NaN if they are unknown. */
  readonly loadAverages: readonly [number, number, number];
  /** Every interface in the payload, in payload order. */
  readonly interfaces: ReadonlyMap<string, InterfaceCounters>;
  /** The cache has taken itself out of service (`system.notAvailable`). */
  readonly notAvailable: boolean;
  /** `plugin.system_stats.timestamp_ms` in ms since the epoch, or null if it is missing or invalid. */
  readonly timestampMs: number | null;
  /**
   * The interface counters were read for this response. `timestampMs` then does not date them: it comes from the
   * `system_stats` plugin, which may be loaded beside astats.
   */
  readonly isLive?: true;
  /**
   * The refresh interval of the interface counters, and so their maximum age. If it is absent or 0, they were
   * read for this response or at `timestampMs`.
   */
  readonly refreshMs?: number;
  /** The statistics were read for this response, so `timestampMs` dates only the interface counters. */
  readonly hasLiveStats?: true;
  /** The cache was reading its interface counters, so some of them may be older than `timestampMs`. */
  readonly isRefreshing?: boolean;
  /** All other statistics, under their raw names (without the `ats.` prefix). */
  readonly stats: PayloadStats;
}

export interface InterfaceCounters {
  /** Whole Mbit/s as reported, or -1 if it is missing. `speedKbpsOf` knows which values mean "unknown". */
  readonly speedMbps: number;
  /** An exact, cumulative 64-bit counter. */
  readonly bytesIn: bigint;
  readonly bytesOut: bigint;
}

export interface Payload {
  readonly cache: CacheName;
  /** The decompressed body. It is freed when the monitor has recorded the sample. */
  readonly body: Buffer;
  /** The Content-Type header as received, empty if there was none. */
  readonly contentType: string;
  /** Known payload shapes. They speed up parsing and never change the result. */
  readonly shapes?: ShapeMemory;
  /** The sample needs no statistics but those of `HEALTH_STATS`. */
  readonly isHealthPoll?: boolean;
}

export type ParseOutcome =
  | { readonly kind: 'sample'; readonly sample: Sample }
  /** The reason is published in the cache's status. It is the Go monitor's text if there is one. */
  | { readonly kind: 'error'; readonly reason: string; readonly isTooLarge?: true };

/** One payload format. Parsing never throws: unreadable input gives an error outcome. */
export interface PayloadFormat {
  /** The value of `health.polling.format`. */
  readonly name: string;
  parse(payload: Payload): ParseOutcome;
  /** Like `parse`, but it can pause, so that a large body does not block the event loop. */
  read?(payload: Payload): Work<ParseOutcome>;
}
