import type { CdnName } from '../../common/ids.ts';
import type { ConfigMap } from '../../common/kube/objects.ts';
import { type Log, messageOf } from '../../common/log.ts';
import { type BackupDocuments, loadBackup } from '../../common/snapshot/feed/backup-files.ts';
import { joinPieces, pieceNames, SEED_FILES } from '../../common/snapshot/feed/snapshot-seed.ts';

/** Returns the snapshot saved in these ConfigMaps, which may be in any order, or null if it is missing or unusable. */
export async function loadSavedSnapshot(
  maps: readonly ConfigMap[],
  cdn: CdnName,
  log: Log,
): Promise<BackupDocuments | null> {
  if (maps.length === 0) return null;
  const pieces = new Map(maps.flatMap(({ binaryData = {} }) => Object.entries(binaryData)));
  const read = (document: string) =>
    joinPieces(
      pieceNames(pieces.keys(), document).map((name) => Buffer.from(pieces.get(name) ?? '', 'base64')),
    );
  try {
    const saved = await loadBackup(await read(SEED_FILES.monitoring), await read(SEED_FILES.crConfig), {
      monitoring: 'the kept monitoring config',
      crConfig: 'the kept snapshot',
    });
    const other = saved.crConfig.stats.CDN_name;
    if (other !== cdn) throw new Error(`it belongs to CDN ${other}`);
    return saved;
  } catch (error) {
    log.warning(
      `the snapshot saved in ConfigMaps cannot be used: ${messageOf(error)}; waiting for a new one`,
    );
    return null;
  }
}
