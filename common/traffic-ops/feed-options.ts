import type { Log } from '../log.ts';
import type { Clock } from '../time.ts';
import type { BackupDocuments, BackupPaths } from './backup-files.ts';
import type { GzippedDocument } from './gzipped-document.ts';
import type { Snapshot } from './monitoring.ts';
import type { PollingProtocol } from './polling-protocol.ts';
import type { Connection } from './session.ts';

export interface TrafficOpsFeedOptions {
  readonly connection: Connection;
  /** Used until Traffic Ops says which CDN `monitorName` is in; empty: none. */
  readonly configuredCdn: string;
  /** Short host name under which Traffic Ops knows this monitor; empty: do not ask, `configuredCdn` is right. */
  readonly monitorName: string;
  /** E.g. `traffic_monitor/8.1.0`. */
  readonly userAgent: string;
  /** undefined: keep no copies on disk. */
  readonly backupFiles?: BackupPaths | undefined;
  /**
   * Returns the snapshot to start with, or null. It counts as accepted now, so nothing older replaces it.
   * Called once, so that the caller need not keep the snapshot.
   */
  readonly takeSeed?: () => BackupDocuments | null;
  /**
   * Start with the backup files if there are any, because somebody keeps them up to date. Then the first
   * snapshot from Traffic Ops must not be older, nor lack many caches. Default: use them only when Traffic
   * Ops fails.
   */
  readonly startsFromBackups?: boolean;
  readonly retry: {
    /** Shortest and longest wait after a failed login. */
    readonly minMs: number;
    readonly maxMs: number;
    /** The backup files are used after one more failed login than this. */
    readonly diskAfterFailures: number;
  };
  /** Time between polls unless Traffic Ops says `tm.polling.interval`. */
  readonly fallbackIntervalMs: number;
  /** How long to hold back a snapshot that lacks many of the caches in force, in ms; 0: not at all. */
  readonly shrinkHoldMs: number;
  /** Decides which caches monitors can poll; default: `both`. */
  readonly pollingProtocol?: PollingProtocol;
  /** Entries of `history()`, at least 1. */
  readonly historyCount: number;
  readonly log: Log;
  /**
   * Called with each snapshot that differs from the one before, in order, and awaited: never twice at the
   * same time. Documents that did not change are the same objects as before. If it throws, the error is
   * logged and the snapshot counts as taken. It must not await `stop()`, which waits for it.
   * `monitoringDocument`: the monitoring config as Traffic Ops sent it.
   */
  readonly onSnapshot: (snapshot: Snapshot, monitoringDocument: GzippedDocument) => void | Promise<void>;
  /** Deadline of one exchange with Traffic Ops; default: 10,000, as in the contract. */
  readonly requestTimeoutMs?: number;
  /** Limit of one answer of Traffic Ops; undefined: 128 MiB. */
  readonly maxBytes?: number | undefined;
  /** For tests. */
  readonly clock?: Clock;
  /** For tests: uniform in [0, 1). */
  readonly random?: () => number;
}
