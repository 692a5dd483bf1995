import { isDeepStrictEqual, promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { CdnName } from '../../common/ids.ts';
import { type Log, LogThrottle, messageOf } from '../../common/log.ts';
import { checkReplacement } from '../../common/pem.ts';
import type { BackupDocuments } from '../../common/snapshot/feed/backup-files.ts';
import {
  TrafficOpsFeed,
  type TrafficOpsFeedOptions,
  type TrafficOpsStatus,
} from '../../common/snapshot/feed/feed.ts';
import { LastingProblem } from '../../common/snapshot/feed/feed-state.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import { type Clock, monotonicClock } from '../../common/time.ts';
import { certificateSummary, validityProblem } from '../../common/traffic-ops/client-certificate.ts';
import type { GzippedDocument } from '../../common/traffic-ops/gzipped-document.ts';
import type { Connection } from '../../common/traffic-ops/session.ts';
import { withoutCredentials } from '../../common/url-credentials.ts';

export interface TrafficOpsFacts {
  /** True if a CDN file replaces Traffic Ops. `url` then names its ConfigMap, and so does `problem`. */
  readonly isFile?: boolean;
  /** True if that ConfigMap or its key does not exist. */
  readonly isMissing?: boolean;
  readonly url: string;
  /** Null until this operator's first attempt has ended. */
  readonly reachable: boolean | null;
  /** Null if no snapshot was ever accepted. */
  readonly acceptedAt: string | null;
  /** The problem with Traffic Ops or with its last snapshot, or null. */
  readonly problem: string | null;
  /** The operator's own access problem, as monitors report theirs: `TrafficOpsStatus.lastingProblem`. */
  readonly lastingProblem: string | null;
  /** The newest snapshot lacks many caches. That may be a mistake, so it is held back for a while. */
  readonly isHeldBack: boolean;
}

const gzipAsync = promisify(gzip);
const gzipTightly = (bytes: Buffer): Promise<Buffer> => gzipAsync(bytes, { level: 9 });

export interface KeeperOptions {
  readonly cdn: CdnName;
  /** The URL of Traffic Ops, or the name of the CDN file. */
  readonly url: string;
  readonly cdnFile?: TrafficOpsFeedOptions['cdnFile'];
  /** Reads the credentials each time. */
  readonly connect: (signal: AbortSignal) => Promise<Connection>;
  readonly userAgent: string;
  /** The time to hold back a snapshot that drops many caches. 0 disables the check. */
  readonly shrinkHoldMs: number;
  /** Decides about a snapshot that changes how caches are polled. */
  readonly trial?: TrafficOpsFeedOptions['trial'];
  readonly countAnswering?: TrafficOpsFeedOptions['countAnswering'];
  readonly isReleased?: TrafficOpsFeedOptions['isReleased'];
  /** Maximum size of a Traffic Ops response, or undefined for the default. */
  readonly maxBytes?: number | undefined;
  /** The snapshot to start with, from `loadSavedSnapshot`. */
  readonly saved: BackupDocuments | null;
  readonly log: Log;
  /** Called if there is a new snapshot, or the state of Traffic Ops has changed. */
  readonly onChange: () => void;
  /** Gets the state of Traffic Ops about once a second. */
  readonly onStatus: (status: TrafficOpsStatus) => void;
  /** Paces the status reports and the rereading of the credentials. Replaced in tests. */
  readonly clock?: Clock;
}

export interface GzippedSnapshot {
  readonly monitoring: Uint8Array;
  readonly crConfig: Uint8Array;
}

/** The interval for reporting the state of Traffic Ops and checking for missing credentials. */
const STATUS_EVERY_MS = 1000;

/** The interval for rereading a client certificate, or a password while Traffic Ops is unusable or rejects it. */
const RECONNECT_EVERY_MS = 15_000;

/** Follows the snapshots of one CDN. It keeps the last good one, even across an operator restart. */
export class SnapshotKeeper {
  readonly #options: Omit<KeeperOptions, 'saved'>;
  readonly #clock: Clock;
  readonly #stop = new AbortController();
  /** The saved snapshot that the feed starts from, or null once the feed has it or if there was none. */
  #seed: BackupDocuments | null = null;
  #feed: TrafficOpsFeed | null = null;
  #snapshot: Snapshot | null = null;
  #gzipped: GzippedSnapshot | null = null;
  /** The error from reading the credentials, or null. */
  #connectProblem: string | null = null;
  /** The error from rereading the client certificate while the last good one works. */
  readonly #renewalProblem = new LastingProblem();
  readonly #throttle = new LogThrottle();
  /** The monotonic time when the credentials may be read next. */
  #reconnectMs = 0;
  #connection: Connection | null = null;
  #facts: TrafficOpsFacts;
  #factsRevision = 0;
  #running: Promise<void> = Promise.resolve();

  constructor({ saved, ...options }: KeeperOptions) {
    this.#options = options;
    this.#clock = options.clock ?? monotonicClock;
    // The saved snapshot is used immediately: planning must not wait for Traffic Ops, which may be down for
    // long.
    if (saved !== null) {
      const { monitoring, monitoringDocument, crConfig } = saved;
      this.#seed = saved;
      this.#snapshot = { cdn: options.cdn, monitoring, crConfig, source: 'backup' };
      this.#gzipped = { monitoring: monitoringDocument.gzipped, crConfig: crConfig.document.gzipped };
    }
    this.#facts = this.#readFacts();
  }

  start(): void {
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
    await this.#feed?.stop();
  }

  /** The current snapshot, or null if there never was one. */
  get snapshot(): Snapshot | null {
    return this.#snapshot;
  }

  /** The current snapshot, compressed for ConfigMaps, or null if there is none yet. */
  get gzipped(): GzippedSnapshot | null {
    return this.#gzipped;
  }

  get status(): TrafficOpsStatus | null {
    return this.#feed?.status ?? null;
  }

  /** They change only together with a call of `onChange`, so that no reader keeps a state that has passed. */
  get facts(): TrafficOpsFacts {
    return this.#facts;
  }

  /** Increases whenever `facts` change, even if they change back. */
  get factsRevision(): number {
    return this.#factsRevision;
  }

  #readFacts(): TrafficOpsFacts {
    const { url, cdnFile } = this.#options;
    const date = this.#snapshot?.crConfig.stats.date;
    // Reports the snapshot's own date, which users compare. The time of acceptance changes with every poll.
    const snapshotDate = date === undefined ? 'unknown date' : new Date(date * 1000).toISOString();
    const acceptedAt = this.#snapshot === null ? null : snapshotDate;
    const lastingProblem = this.status?.lastingProblem ?? this.#renewalProblem.text;
    const common = {
      url: withoutCredentials(url),
      acceptedAt,
      lastingProblem,
      ...(cdnFile && { isFile: true }),
      ...(this.status?.isFileMissing && { isMissing: true }),
    };
    if (this.#connectProblem !== null)
      return { ...common, reachable: false, problem: this.#connectProblem, isHeldBack: false };
    const { trafficOpsReachable = false, lastError = null, heldBackCaches = 0 } = this.status ?? {};
    // The first attempt delivers its snapshot before it ends. Until then, nothing is known.
    const firstAttempt = this.#snapshot === null || this.#snapshot.source === 'backup' ? null : true;
    return {
      ...common,
      reachable: trafficOpsReachable || (lastError === null ? firstAttempt : false),
      problem: lastError,
      isHeldBack: heldBackCaches > 0,
    };
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    while (!signal.aborted) {
      const { trafficOpsReachable, lastingProblem } = this.status ?? {};
      const isLoggedIn = trafficOpsReachable === true && lastingProblem === null;
      // Traffic Ops accepts the known credentials, so an earlier failure to read them does not matter.
      if (isLoggedIn) this.#connectProblem = null;
      // A certificate is replaced before it stops working.
      const mayHaveChanged = !isLoggedIn || this.#connection?.clientCertificate !== undefined;
      if (mayHaveChanged && this.#clock.now() >= this.#reconnectMs) await this.#connect(isLoggedIn, signal);
      this.#reportStatus();
      await this.#clock.sleep(STATUS_EVERY_MS, signal);
    }
  }

  async #connect(isLoggedIn: boolean, signal: AbortSignal): Promise<void> {
    this.#reconnectMs = this.#clock.now() + RECONNECT_EVERY_MS;
    try {
      const connection = await this.#options.connect(signal);
      const [inUse, wanted] = [this.#connection?.clientCertificate, connection.clientCertificate];
      checkReplacement(inUse, wanted, validityProblem);
      if (wanted !== undefined && wanted.cert !== inUse?.cert)
        this.#options.log.info(`loaded ${certificateSummary(wanted)}`);
      this.#connectProblem = null;
      this.#renewalProblem.observe(null, this.#clock.now());
      if (this.#feed === null) {
        this.#feed = new TrafficOpsFeed(this.#feedOptions(connection));
        this.#feed.start();
      } else if (!isDeepStrictEqual(connection, this.#connection)) {
        this.#feed.reconfigure(this.#feedOptions(connection));
      }
      this.#connection = connection;
    } catch (error) {
      if (signal.aborted) return;
      if (isLoggedIn) return this.#renewalFailed(messageOf(error));
      this.#connectProblem = messageOf(error);
      this.#reconnectMs = 0;
    }
  }

  #renewalFailed(reason: string): void {
    const problem = `cannot reload the client certificate: ${reason}; the last good one stays in use`;
    this.#renewalProblem.observe(problem, this.#clock.now());
    if (this.#throttle.admit('renewal', problem, this.#clock.now())) this.#options.log.error(problem);
  }

  #feedOptions(connection: Connection): TrafficOpsFeedOptions {
    const { cdn, userAgent, log } = this.#options;
    return {
      connection,
      cdnFile: this.#options.cdnFile,
      configuredCdn: cdn,
      monitorName: '',
      userAgent,
      retry: { minMs: 500, maxMs: 10_000, diskAfterFailures: 1 },
      fallbackIntervalMs: 5000,
      shrinkHoldMs: this.#options.shrinkHoldMs,
      trial: this.#options.trial,
      countAnswering: this.#options.countAnswering,
      isReleased: this.#options.isReleased,
      maxBytes: this.#options.maxBytes,
      historyCount: 1,
      log,
      loadSeed: () => {
        const seed = this.#seed;
        this.#seed = null;
        return seed;
      },
      onSnapshot: (snapshot, monitoringDocument) => this.#applySnapshot(snapshot, monitoringDocument),
    };
  }

  async #applySnapshot(snapshot: Snapshot, monitoringDocument: GzippedDocument): Promise<void> {
    const before = this.#snapshot;
    this.#snapshot = snapshot;
    this.#reportStatus();
    this.#options.onChange();
    const isUnchanged = before?.monitoring === snapshot.monitoring && before.crConfig === snapshot.crConfig;
    if (this.#gzipped !== null && isUnchanged) return;
    // Keeps the documents as Traffic Ops sent them: monitors start from these while Traffic Ops is down.
    const monitoring = await monitoringDocument.withBytes(gzipTightly);
    const crConfig = await snapshot.crConfig.document.withBytes(gzipTightly);
    this.#gzipped = { monitoring, crConfig };
    this.#options.onChange();
  }

  #reportStatus(): void {
    const { status } = this;
    if (status !== null) this.#options.onStatus(status);
    const facts = this.#readFacts();
    if (isDeepStrictEqual(facts, this.#facts)) return;
    this.#facts = facts;
    this.#factsRevision++;
    this.#options.onChange();
  }
}
