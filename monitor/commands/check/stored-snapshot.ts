import { cdnName, monitorName } from '../../../common/ids.ts';
import { messageOf } from '../../../common/log.ts';
import { crConfigProblem } from '../../../common/snapshot/cr-config.ts';
import {
  type BackupDocuments,
  BackupFiles,
  decodeBackup,
} from '../../../common/snapshot/feed/backup-files.ts';
import { RECENT_BACKUP_MS, ShrinkGuard } from '../../../common/snapshot/guards/shrink-guard.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import { useSnapshotSeed } from '../../config/feed-settings.ts';
import { type Settings, shortHostname } from '../../config/settings.ts';
import type { Report } from './report.ts';

/** The backup files as a start would find them. What the seed would write stays in memory. */
class UnwrittenBackups extends BackupFiles {
  #saved: Parameters<BackupFiles['save']>[0] | null = null;

  override async save(documents: Parameters<BackupFiles['save']>[0]): Promise<void> {
    this.#saved = documents;
  }

  override async load(): Promise<BackupDocuments> {
    if (this.#saved === null) return super.load();
    const names = { monitoring: 'the snapshot seed', crConfig: 'the snapshot seed' };
    return decodeBackup(this.#saved.monitoring, this.#saved.crConfig, names);
  }
}

/** Returns the backup files after `snapshot_seed_dir` has been applied, without writing them. */
export async function storedSnapshots({ monitor }: Settings, report: Report): Promise<BackupFiles> {
  const paths = { crConfig: monitor.crConfigBackupFile, monitoring: monitor.tmConfigBackupFile };
  const backups = new UnwrittenBackups(paths);
  await useSnapshotSeed(monitor, report.log, backups);
  return backups;
}

/** Returns the snapshot that a start would use without Traffic Ops, or the reason why there is none. */
export async function fallbackSnapshot(settings: Settings, backups: BackupFiles): Promise<Snapshot | string> {
  try {
    const { monitoring, crConfig } = await backups.load();
    const cdn = cdnName(crConfig.stats.CDN_name ?? '');
    const configured = settings.ops.cdnName;
    const isOurs =
      ['', cdn].includes(configured) || monitoring.monitors.has(monitorName(shortHostname(settings)));
    if (!isOurs) return `the backup files belong to CDN ${cdn}, not to CDN ${configured}`;
    return { cdn, monitoring, crConfig, source: 'backup' };
  } catch (error) {
    return messageOf(error);
  }
}

/** Warns if a monitor that has recently used the backup files would keep them instead of this snapshot. */
export async function warnIfHeldBack(
  fresh: Snapshot,
  { monitor }: Settings,
  backups: BackupFiles,
  report: Report,
): Promise<void> {
  const nowMs = Date.now();
  const stored = await backups.loadSince(nowMs - RECENT_BACKUP_MS);
  if (stored?.crConfig.stats.CDN_name !== fresh.cdn) return;
  const previous = { cdn: fresh.cdn, stats: stored.crConfig.stats, acceptedAt: stored.inForceMs };
  const isFile = fresh.source === 'file';
  const guard = new ShrinkGuard();
  guard.record(stored, fresh, {
    isFile,
    holdBackMs: monitor.snapshotShrinkHoldMs,
    intervalMs: monitor.monitorConfigPollingIntervalMs,
    nowMs,
    pollingProtocol: monitor.cachePollingProtocol,
  });
  const problem =
    crConfigProblem(fresh.crConfig.stats, isFile ? undefined : previous, nowMs) ?? guard.heldBack?.problem;
  if (problem !== undefined)
    report.warn(`a running monitor keeps the snapshot in its backup files instead of this one: ${problem}`);
}
