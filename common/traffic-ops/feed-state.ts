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
  /** When Traffic Ops last confirmed it, except for statuses of caches; milliseconds since 1970. */
  readonly acceptedAt: number;
}

/** What the feed knows about itself and Traffic Ops. */
export interface TrafficOpsStatus {
  /** The CDN whose documents are fetched; undefined while unknown. */
  readonly cdn: CdnName | undefined;
  /** The monitor runs without a login to Traffic Ops; ConfigDoc shows this. */
  readonly usingDummyTo: boolean;
  /** The error of the last attempt; null: it succeeded. */
  readonly lastError: string | null;
  /**
   * Why Traffic Ops cannot be used, or the login fails while the session of the previous credentials still works. Set
   * once that has lasted for a minute, and changes at most once a minute.
   */
  readonly lastingProblem: string | null;
  /** The last attempt got answers, acceptable or not. */
  readonly trafficOpsReachable: boolean;
  /** When the snapshot in force was last accepted, also unchanged; milliseconds since 1970. */
  readonly acceptedAt: number | null;
  /** `ip:port` of Traffic Ops in its last good answer, empty if there was none. */
  readonly remoteAddress: string;
  /** How many caches are lost in the snapshot that is held back for this reason; 0: none is held back. */
  readonly heldBackCaches: number;
}

/** The state that stays when the configuration changes. */
export class FeedState {
  readonly history: SnapshotHistory;
  readonly shrinkGuard = new ShrinkGuard();
  accepted: Accepted | undefined;
  /** The CDN of this monitor, as Traffic Ops said. */
  confirmedCdn: CdnName | undefined;
  /** The client that is logged in, perhaps with the previous credentials; undefined: none. */
  client: TrafficOpsClient | undefined;
  /** Why the login with the credentials in force fails; null: it succeeded. */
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
   * The CDN whose documents to fetch: the one that Traffic Ops said, otherwise the configured one, otherwise
   * that of the snapshot in force.
   */
  cdn(configured: CdnName | undefined): CdnName | undefined {
    return this.confirmedCdn ?? configured ?? this.accepted?.snapshot.cdn;
  }

  /** The snapshot in force, if it is of this CDN: a new one must not be older. */
  previousOf(cdn: CdnName): PreviousCrConfig | undefined {
    if (this.accepted?.snapshot.cdn !== cdn) return undefined;
    return { cdn, stats: this.accepted.snapshot.crConfig.stats, acceptedAt: this.accepted.acceptedAt };
  }

  /** Call it after each login and poll. @param pollError why the poll got nothing usable; null: it did, or was none */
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

/** Whether nothing changed. Unchanged documents stay the same objects, so comparing identities is enough. */
export function isSameSnapshot(old: Snapshot | undefined, fresh: Snapshot): boolean {
  return (
    old !== undefined &&
    old.cdn === fresh.cdn &&
    old.source === fresh.source &&
    old.monitoring === fresh.monitoring &&
    old.crConfig === fresh.crConfig
  );
}
