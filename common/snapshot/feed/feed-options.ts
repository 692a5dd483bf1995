import { type CdnName, cdnName } from '../../ids.ts';
import type { Log } from '../../log.ts';
import type { Clock, Timers } from '../../time.ts';
import type { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import type { Connection } from '../../traffic-ops/session.ts';
import type { CdnFile } from '../cdn-file/cdn-file.ts';
import type { PollChanges } from '../guards/poll-changes.ts';
import type { Trial } from '../guards/poll-trials.ts';
import type { CountAnswering } from '../guards/shrink-guard.ts';
import type { Snapshot } from '../monitoring.ts';
import type { PollingProtocol } from '../polling-protocols.ts';
import type { BackupDocuments, BackupPaths } from './backup-files.ts';
import type { FeedEvent } from './feed-setbacks.ts';

export interface TrafficOpsFeedOptions {
  readonly connection: Connection;
  /** Opens a CDN file. If set, snapshots come from there, and `connection` is unused. */
  readonly cdnFile?: (() => CdnFile | Promise<CdnFile>) | undefined;
  /** The CDN to use until Traffic Ops reports the one that `monitorName` is in. May be empty. */
  readonly configuredCdn: string;
  /** This monitor's short host name in Traffic Ops. If empty, `configuredCdn` is used without a lookup. */
  readonly monitorName: string;
  /** E.g. `traffic_monitor/8.1.0`. */
  readonly userAgent: string;
  /** Leave undefined to keep no copies on disk. */
  readonly backupFiles?: BackupPaths | undefined;
  /**
   * Returns the snapshot to start with, or null. It counts as accepted now, so nothing older replaces it.
   * Called only while no snapshot is in force, so that the caller need not keep one.
   */
  readonly loadSeed?: () => BackupDocuments | null | Promise<BackupDocuments | null>;
  /**
   * The folder in which something else keeps a recent snapshot. The feed starts from that or the backup files,
   * whichever is newer, and follows it while Traffic Ops or the CDN file fails. The first snapshot from Traffic
   * Ops must be no older and must not lack many caches. Without it, the backup files are only used after a failure.
   */
  readonly seedDir?: string | undefined;
  readonly retry: {
    /** The minimum and maximum delay after a failed login. */
    readonly minMs: number;
    readonly maxMs: number;
    /** The backup files are used once more logins than this have failed, or after 3 s of waiting for each. */
    readonly diskAfterFailures: number;
  };
  /** The poll interval if Traffic Ops sets no `tm.polling.interval`. */
  readonly fallbackIntervalMs: number;
  /** The time to hold back a snapshot that drops many caches. 0 disables all checks. */
  readonly shrinkHoldMs: number;
  /** As in `GuardConditions`. */
  readonly countAnswering?: CountAnswering | undefined;
  /** Tries a snapshot that changes how many caches are polled. Without it, such a snapshot applies untried. */
  readonly trial?: Trial | undefined;
  /** Returns true if the caches answer with the new poll settings, and many no longer do with the old ones. */
  readonly needsNewSettings?: ((changes: PollChanges, signal: AbortSignal) => Promise<boolean>) | undefined;
  /** Returns true if a monitor serves the snapshot with this `snapshotId`, so that routers may have it. */
  readonly isReleased?: ((id: string) => boolean) | undefined;
  /** Decides which caches monitors can poll; default: `both`. */
  readonly pollingProtocol?: PollingProtocol;
  /** True delivers the snapshot in force again for each one that is held back, even if no status changes. */
  readonly needsHeldBackDates?: boolean;
  /** The number of entries in `history()`, at least 1. */
  readonly historyCount: number;
  readonly log: Log;
  /**
   * Called with each changed snapshot, in order. Calls are awaited and never overlap. Unchanged documents
   * keep their object identity. If it throws, the error is logged and the snapshot still counts as accepted.
   * It must not await `stop()`, which waits for it.
   * @param monitoringDocument the monitoring config as Traffic Ops sent it
   */
  readonly onSnapshot: (snapshot: Snapshot, monitoringDocument: GzippedDocument) => void | Promise<void>;
  /** Called when an outage or a rejection begins or ends, before any snapshot that follows from it. */
  readonly onEvent?: ((event: FeedEvent) => void) | undefined;
  /** Timeout of one request. Defaults to 10 s, as in the Go monitor. */
  readonly requestTimeoutMs?: number;
  /** The response size limit. Defaults to 128 MiB. */
  readonly maxBytes?: number | undefined;
  /** Replaced in tests. */
  readonly clock?: Clock;
  /** They limit the wait for the first snapshot. Replaced in tests. */
  readonly timers?: Timers;
  /** Returns a number in [0, 1). Replaced in tests. */
  readonly random?: () => number;
}

/** Returns undefined if the options name no CDN. */
export const configuredCdnOf = ({ configuredCdn }: TrafficOpsFeedOptions): CdnName | undefined =>
  configuredCdn === '' ? undefined : cdnName(configuredCdn);
