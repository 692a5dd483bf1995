import { type Log, messageOf } from '../../common/log.ts';
import { type BackupDocuments, BackupFiles } from '../../common/snapshot/feed/backup-files.ts';
import type { TrafficOpsFeedOptions } from '../../common/snapshot/feed/feed.ts';
import { seedBackupFiles } from '../../common/snapshot/feed/snapshot-seed.ts';
import { openCdnFile } from './open-cdn-file.ts';
import { cdnFileName, type MonitorSettings, type Settings, shortHostname } from './settings.ts';

export type TrialOptions = Pick<TrafficOpsFeedOptions, 'trial' | 'needsNewSettings' | 'isReleased'>;

/** Returns the options of the Traffic Ops feed for these settings. */
export function buildFeedOptions(
  { monitor, ops }: Settings,
  rest: Pick<TrafficOpsFeedOptions, 'userAgent' | 'log' | 'onSnapshot' | 'onEvent'> & TrialOptions,
): TrafficOpsFeedOptions {
  return {
    ...rest,
    connection: {
      url: ops.url,
      username: ops.username,
      password: ops.password,
      insecure: ops.insecure,
      ca: ops.ca,
      clientCertificate: ops.clientCertificate,
    },
    cdnFile: cdnFileName(ops) === null ? undefined : () => openCdnFile({ monitor, ops }, rest),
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
    needsHeldBackDates: monitor.distributedPolling,
    historyCount: monitor.crConfigHistoryCount,
  };
}

/** The operator's pods and developers' monitors have no server record in Traffic Ops. */
const hasRecord = ({ monitor, ops }: Settings): boolean =>
  ops.cdnName === '' || (monitor.assignmentConfigMap === null && monitor.developerCaches.length === 0);

/**
 * Creates backup files from `snapshot_seed_dir` if needed. If that fails, the monitor still starts.
 *
 * @param backups replaces the backup files of the settings
 * @returns the seed if it is needed but cannot be written, otherwise null
 */
export async function useSnapshotSeed(
  settings: Pick<
    MonitorSettings,
    'snapshotSeedDir' | 'crConfigBackupFile' | 'tmConfigBackupFile' | 'cachePollingProtocol'
  >,
  log: Log,
  backups?: BackupFiles,
): Promise<BackupDocuments | null> {
  const { snapshotSeedDir, crConfigBackupFile: crConfig, tmConfigBackupFile: monitoring } = settings;
  if (snapshotSeedDir === null) return null;
  if (crConfig === '' || monitoring === '') {
    log.warning('snapshot_seed_dir is ignored: it needs both tmconfig_backup_file and crconfig_backup_file');
    return null;
  }
  try {
    const files = backups ?? new BackupFiles({ crConfig, monitoring });
    const outcome = await seedBackupFiles(snapshotSeedDir, files, settings.cachePollingProtocol);
    if (outcome.kind === 'unwritten') return outcome.seed;
    if (outcome.kind === 'used') {
      const date = new Date(outcome.date * 1000).toISOString();
      log.info(`created backup files from the snapshot of ${date} in ${snapshotSeedDir}`);
    }
  } catch (error) {
    log.warning(`${messageOf(error)}; the backup files stay as they are`);
  }
  return null;
}
