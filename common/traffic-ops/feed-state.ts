import type { CdnName } from '../ids.ts';
import type { TrafficOpsClient } from './client.ts';
import type { PreviousCrConfig } from './cr-config.ts';
import type { GzippedDocument } from './gzipped-document.ts';
import { LastingProblem } from './lasting-problem.ts';
import type { Snapshot } from './monitoring.ts';
import { ShrinkGuard } from './shrink-guard.ts';
import { SnapshotHistory } from './snapshot-history.ts';

/** The snapshot in force. */
export interface Accepted {
  readonly snapshot: Snapshot;
  readonly monitoringDocument: GzippedDocument;
  /** The time Traffic Ops last confirmed it, in ms since 1970. Status-only updates do not count. */
  readonly acceptedAt: number;
}

/** The state of the feed and of its connection to Traffic Ops. */
export interface TrafficOpsStatus {
  /** The CDN whose documents are fetched; undefined while unknown. */
  readonly cdn: CdnName | undefined;
  /** True while the monitor runs without a Traffic Ops login. Shown in ConfigDoc. */
  readonly usingDummyTo: boolean;
  /** The error of the last attempt, or null if it succeeded. */
  readonly lastError: string | null;
  /**
   * The reason why Traffic Ops is unusable, or why the login fails while the old session still works. Set
   * once the problem has lasted a minute, and updated at most once a minute.
   */
  readonly lastingProblem: string | null;
  /** True if the last attempt got responses, acceptable or not. */
  readonly trafficOpsReachable: boolean;
  /** The time the current snapshot was last accepted, even if unchanged, in ms since 1970. */
  readonly acceptedAt: number | null;
  /** `ip:port` of Traffic Ops in its last good response, or empty if there was none. */
  readonly remoteAddress: string;
  /** The number of caches that the held-back snapshot would drop, or 0 if none is held back. */
  readonly heldBackCaches: number;
}

/** The state that survives a configuration change. */
export class FeedState {
  readonly history: SnapshotHistory;
  readonly shrinkGuard = new ShrinkGuard();
  accepted: Accepted | undefined;
  /** This monitor's CDN according to Traffic Ops. */
  confirmedCdn: CdnName | undefined;
  /** The logged-in client, if any. It may still use the previous credentials. */
  client: TrafficOpsClient | undefined;
  /** The error of the login with the current credentials, or null if it succeeded. */
  loginError: string | null = null;
  readonly lastingProblem = new LastingProblem();
  usingDummyTo = false;
  lastError: string | null = null;
  reachable = false;
  remoteAddress = '';

  constructor(historyCount: number) {
    this.history = new SnapshotHistory(historyCount);
  }

  /**
   * Returns the CDN to fetch: the one Traffic Ops reported, else the configured one, else the current
   * snapshot's.
   */
  cdn(configured: CdnName | undefined): CdnName | undefined {
    return this.confirmedCdn ?? configured ?? this.accepted?.snapshot.cdn;
  }

  /** Returns the current snapshot if it belongs to this CDN. A new one must not be older. */
  previousOf(cdn: CdnName): PreviousCrConfig | undefined {
    if (this.accepted?.snapshot.cdn !== cdn) return undefined;
    return { cdn, stats: this.accepted.snapshot.crConfig.stats, acceptedAt: this.accepted.acceptedAt };
  }

  /** Call after each login and poll. `pollError` is null if the poll succeeded or there was none. */
  observe(pollError: string | null, nowMs: number): void {
    const { client, loginError } = this;
    const problem =
      client === undefined || loginError === null
        ? (loginError ?? pollError)
        : `cannot log in with the current credentials, the old session still works: ${loginError}`;
    this.lastingProblem.observe(problem, nowMs);
  }

  status(configured: CdnName | undefined): TrafficOpsStatus {
    return {
      cdn: this.cdn(configured),
      usingDummyTo: this.usingDummyTo,
      lastError: this.lastError,
      lastingProblem: this.lastingProblem.text,
      trafficOpsReachable: this.reachable,
      acceptedAt: this.accepted?.acceptedAt ?? null,
      remoteAddress: this.remoteAddress,
      heldBackCaches: this.shrinkGuard.lost,
    };
  }
}

/** Returns true if nothing changed. Unchanged documents keep their identity, so `===` is enough. */
export function isSameSnapshot(old: Snapshot | undefined, fresh: Snapshot): boolean {
  return (
    old !== undefined &&
    old.cdn === fresh.cdn &&
    old.source === fresh.source &&
    old.monitoring === fresh.monitoring &&
    old.crConfig === fresh.crConfig
  );
}
