import { parseDocument } from '../common/json/document.ts';
import { type Log, messageOf } from '../common/log.ts';
import { BackupFiles } from '../common/traffic-ops/backup-files.ts';
import { TrafficOpsFeed, type TrafficOpsFeedOptions } from '../common/traffic-ops/feed.ts';
import type { Snapshot } from '../common/traffic-ops/monitoring.ts';
import { seedBackupFiles } from '../common/traffic-ops/snapshot-seed.ts';
import type { Work } from '../common/work.ts';
import { type MonitorSettings, type Settings, shortHostname } from './config/settings.ts';
import { MissingAssignmentError } from './distributed/group-plan.ts';
import { scheduleGc } from './garbage-collection.ts';
import { needsSnapshot } from './health/assigned-caches.ts';
import { familiesOfHost } from './intake/host-families.ts';
import type { MonitorLogs } from './log/logs.ts';
import type { Monitoring } from './monitoring.ts';
import { planMonitoring } from './plan.ts';

export interface SnapshotsOptions {
  readonly monitoring: Monitoring;
  readonly settings: () => Settings;
  readonly userAgent: string;
  readonly logs: MonitorLogs;
  readonly onError: (component: string, message: string) => void;
}

/** The entry point of every snapshot: receives it from Traffic Ops or a backup file, plans it and applies it. */
export class Snapshots {
  readonly feed: TrafficOpsFeed;
  readonly #options: SnapshotsOptions;
  #latest: { readonly snapshot: Snapshot; readonly document: unknown } | null = null;
  #warned: ReadonlySet<string> = new Set();

  constructor(options: SnapshotsOptions) {
    this.#options = options;
    this.feed = new TrafficOpsFeed(this.#feedOptions());
  }

  /** The latest snapshot received. In distributed mode it is applied only once an assignment exists. */
  get latest(): Snapshot | null {
    return this.#latest?.snapshot ?? null;
  }

  /** Logs in to Traffic Ops again, with the current settings. */
  reconfigure(): void {
    this.feed.reconfigure(this.#feedOptions());
  }

  /** Applies the latest snapshot with the current settings and assignment. */
  async applyLatest(): Promise<void> {
    const { monitoring, onError } = this.#options;
    try {
      await monitoring.enqueue('plan', () => this.#apply());
    } catch (error) {
      if (!(error instanceof MissingAssignmentError)) throw error;
      onError('groups', `the snapshot is not applied: ${error.message}; keeping the previous state`);
    }
  }

  async #receive(snapshot: Snapshot): Promise<void> {
    const bytes = needsSnapshot(snapshot.monitoring)
      ? await snapshot.crConfig.document.decompressAsync()
      : null;
    const document = bytes === null ? null : await this.#options.monitoring.changes.run(parseDocument(bytes));
    this.#latest = { snapshot, document };
    await this.applyLatest();
  }

  *#apply(): Work {
    if (this.#latest === null) return;
    const { monitoring, settings, logs } = this.#options;
    const plan = yield* planMonitoring({
      ...this.#latest,
      settings: settings().monitor,
      self: monitoring.self,
      hostFamilies: familiesOfHost(),
      assignment: monitoring.distributed?.sources ?? null,
    });
    const warnings = [...plan.warnings, ...(yield* monitoring.apply(plan))];
    scheduleGc();
    const log = logs.for('config');
    // A warning is logged when it appears, not with every snapshot that still has the problem.
    for (const warning of warnings) if (!this.#warned.has(warning)) log.warning(warning);
    this.#warned = new Set(warnings);
    const { cdn, source } = plan.snapshot;
    const intervalMs = Math.round(plan.caches.parameters.healthIntervalMs);
    log.info(
      `applied a snapshot of CDN ${cdn} from ${source}: ${monitoring.polling.size} caches to poll every ${intervalMs} ms`,
    );
  }

  #feedOptions(): TrafficOpsFeedOptions {
    const { settings, userAgent, logs } = this.#options;
    return feedOptionsOf(settings(), {
      userAgent,
      log: logs.for('traffic-ops'),
      onSnapshot: (snapshot) => this.#receive(snapshot),
    });
  }
}

/** Returns the options of the Traffic Ops feed for these settings. */
export function feedOptionsOf(
  { monitor, ops }: Settings,
  rest: Pick<TrafficOpsFeedOptions, 'userAgent' | 'log' | 'onSnapshot'>,
): TrafficOpsFeedOptions {
  return {
    ...rest,
    connection: {
      url: ops.url,
      username: ops.username,
      password: ops.password,
      insecure: ops.insecure,
      ca: ops.ca,
    },
    configuredCdn: ops.cdnName,
    monitorName: hasRecord({ monitor, ops }) ? shortHostname({ monitor, ops }) : '',
    backupFiles: { crConfig: monitor.crConfigBackupFile, monitoring: monitor.tmConfigBackupFile },
    startsFromBackups: monitor.snapshotSeedDir !== null,
    retry: {
      minMs: monitor.trafficOpsMinRetryIntervalMs,
      maxMs: monitor.trafficOpsMaxRetryIntervalMs,
      diskAfterFailures: monitor.trafficOpsDiskRetryMax,
    },
    fallbackIntervalMs: monitor.monitorConfigPollingIntervalMs,
    shrinkHoldMs: monitor.snapshotShrinkHoldMs,
    maxBytes: monitor.trafficOpsMaxBytes,
    pollingProtocol: monitor.cachePollingProtocol,
    historyCount: monitor.crConfigHistoryCount,
  };
}

/** The operator's pods and developers' monitors have no server record in Traffic Ops. */
const hasRecord = ({ monitor, ops }: Settings): boolean =>
  ops.cdnName === '' || (monitor.assignmentConfigMap === null && monitor.developerCaches.length === 0);

/** Creates backup files from `snapshot_seed_dir` if needed. If that fails, the monitor still starts. */
export async function useSnapshotSeed(
  settings: Pick<
    MonitorSettings,
    'snapshotSeedDir' | 'crConfigBackupFile' | 'tmConfigBackupFile' | 'cachePollingProtocol'
  >,
  log: Log,
): Promise<void> {
  const { snapshotSeedDir, crConfigBackupFile: crConfig, tmConfigBackupFile: monitoring } = settings;
  if (snapshotSeedDir === null) return;
  if (crConfig === '' || monitoring === '') {
    log.warning('snapshot_seed_dir is ignored: it needs both tmconfig_backup_file and crconfig_backup_file');
    return;
  }
  try {
    const files = new BackupFiles({ crConfig, monitoring });
    const outcome = await seedBackupFiles(snapshotSeedDir, files, settings.cachePollingProtocol);
    if (outcome.kind === 'used') {
      const date = new Date(outcome.date * 1000).toISOString();
      log.info(`created backup files from the snapshot of ${date} in ${snapshotSeedDir}`);
    }
  } catch (error) {
    log.warning(`${messageOf(error)}; the backup files stay as they are`);
  }
}
