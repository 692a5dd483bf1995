import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { messageOf } from '../message-of.ts';
import type { BackupDocuments, BackupFiles } from './backup-files.ts';
import { crConfigProblem, decodeCrConfig } from './cr-config.ts';
import { decodeMonitoringBytes } from './decode-monitoring.ts';
import { GzippedDocument } from './gzipped-document.ts';
import type { PollingProtocol } from './polling-protocol.ts';
import { lostPolls, RECENT_MS } from './shrink-guard.ts';
import { pieceNames } from './snapshot-pieces.ts';

/** The snapshot that the operator keeps for monitors. Each document is a gzip file, whole or in pieces. */
export const SEED_FILES = { monitoring: 'tmconfig.json.gz', crConfig: 'crconfig.json.gz' } as const;

/** What happened to a seed. */
export type SeedOutcome =
  /** It is in the backup files now. @param date of the snapshot, seconds since 1970 */
  | { readonly kind: 'used'; readonly date: number }
  /** The backup files are equally new or newer. */
  | { readonly kind: 'not needed' }
  | { readonly kind: 'none' };

const unpack = promisify(gunzip);
/** The operator has checked the size of what it stores; this only stops a damaged file. */
const MAX_UNPACKED_BYTES = 512 * 1024 * 1024;

/**
 * Writes the snapshot in a directory to the backup files, if these are missing, not readable, or older. So a
 * monitor with an empty disk can start while Traffic Ops is down. Call it before anything else uses the
 * files. A seed with which this monitor could not poll many caches does not replace recent backup files.
 *
 * @throws Error naming the file and what is wrong with it; the backup files stay as they are
 */
export async function seedBackupFiles(
  directory: string,
  backups: BackupFiles,
  protocol: PollingProtocol = 'both',
): Promise<SeedOutcome> {
  const crConfig = await unpacked(directory, SEED_FILES.crConfig);
  const monitoring = await unpacked(directory, SEED_FILES.monitoring);
  if (crConfig === null && monitoring === null) return { kind: 'none' };
  if (crConfig === null || monitoring === null) {
    const missing = crConfig === null ? SEED_FILES.crConfig : SEED_FILES.monitoring;
    throw new Error(
      `snapshot seed ${path.join(directory, missing)} is missing, but the other document is there`,
    );
  }
  const seed = decodedSeed(directory, crConfig, monitoring);
  const date = seed.crConfig.stats.date ?? 0;
  const backup = await backups.load().catch(() => null);
  if (backup !== null && (backup.crConfig.stats.date ?? 0) >= date) return { kind: 'not needed' };
  const recent = await backups.loadSince(Date.now() - RECENT_MS);
  if (recent !== null && lostPolls(recent, seed, protocol) !== undefined) return { kind: 'not needed' };
  await backups.save({ crConfig, monitoring });
  return { kind: 'used', date };
}

/** @throws Error if one of the documents could not be used as a backup file */
function decodedSeed(
  directory: string,
  crConfigFile: GzippedDocument,
  monitoringFile: GzippedDocument,
): Pick<BackupDocuments, 'monitoring' | 'crConfig'> {
  let file: string = SEED_FILES.monitoring;
  try {
    const monitoring = decodeMonitoringBytes(monitoringFile.unpack());
    file = SEED_FILES.crConfig;
    const crConfig = decodeCrConfig(crConfigFile);
    const problem = crConfigProblem(crConfig.stats, undefined, 0);
    if (problem !== undefined) throw new Error(problem);
    return { monitoring, crConfig };
  } catch (error) {
    throw new Error(`snapshot seed ${path.join(directory, file)} not usable: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

/** null: there is no such document. If the pieces are of two snapshots, the checksum of gzip fails. */
async function unpacked(directory: string, document: string): Promise<GzippedDocument | null> {
  try {
    const names = pieceNames(await namesIn(directory), document);
    if (names.length === 0) return null;
    const pieces = await Promise.all(names.map((name) => readFile(path.join(directory, name))));
    const packed = Buffer.concat(pieces);
    return new GzippedDocument(await unpack(packed, { maxOutputLength: MAX_UNPACKED_BYTES }), packed);
  } catch (error) {
    throw new Error(`snapshot seed ${path.join(directory, document)} not read: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

async function namesIn(directory: string): Promise<string[]> {
  try {
    return await readdir(directory);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return [];
    throw error;
  }
}
