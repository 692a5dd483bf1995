import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { gunzip } from 'node:zlib';
import { nullIfMissing } from '../../files.ts';
import { messageOf } from '../../log.ts';
import { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { pollChanges } from '../guards/poll-changes.ts';
import { lostPolls, RECENT_BACKUP_MS } from '../guards/shrink-guard.ts';
import type { PollingProtocol } from '../polling-protocols.ts';
import { type BackupDocuments, type BackupFiles, decodeBackup } from './backup-files.ts';

/** The snapshot that the operator keeps for monitors. Each document is a gzip file, whole or in pieces. */
export const SEED_FILES = { monitoring: 'tmconfig.json.gz', crConfig: 'crconfig.json.gz' } as const;

export type SeedOutcome =
  /** The seed was written to the backup files. `date` is the snapshot's, in seconds since 1970. */
  | { readonly kind: 'used'; readonly date: number }
  /** The seed is needed, but the backup files cannot be written. */
  | { readonly kind: 'unwritten'; readonly seed: BackupDocuments }
  /** The backup files are equally new or newer. */
  | { readonly kind: 'not needed' }
  | { readonly kind: 'none' };

const gunzipAsync = promisify(gunzip);
/** The operator checks the size of what it stores; this limit only guards against a damaged file. */
const MAX_DOCUMENT_BYTES = 512 * 1024 * 1024;

/**
 * Copies the snapshot in `directory` to the backup files if those are missing, unreadable or older, so that a
 * monitor with an empty disk can start while Traffic Ops is down. Call it before anything else uses the
 * files. A seed that changes how many caches are polled does not replace recent backup files.
 * @throws Error naming the file and the problem; the backup files are left unchanged
 */
export async function seedBackupFiles(
  directory: string,
  backups: BackupFiles,
  protocol: PollingProtocol = 'both',
): Promise<SeedOutcome> {
  const crConfig = await readDocument(directory, SEED_FILES.crConfig);
  const monitoring = await readDocument(directory, SEED_FILES.monitoring);
  if (crConfig === null && monitoring === null) return { kind: 'none' };
  if (crConfig === null || monitoring === null) {
    const missing = crConfig === null ? SEED_FILES.crConfig : SEED_FILES.monitoring;
    throw new Error(
      `snapshot seed ${path.join(directory, missing)} is missing, but the other document is there`,
    );
  }
  const seed = decodeBackup(monitoring, crConfig, {
    monitoring: `snapshot seed ${path.join(directory, SEED_FILES.monitoring)}`,
    crConfig: `snapshot seed ${path.join(directory, SEED_FILES.crConfig)}`,
  });
  const date = seed.crConfig.stats.date ?? 0;
  const backup = await backups.load().catch(() => null);
  // A volume can outlast its group, and a group of another CDN can then take the name.
  const isOurs = backup !== null && backup.crConfig.stats.CDN_name === seed.crConfig.stats.CDN_name;
  if (isOurs && (backup.crConfig.stats.date ?? 0) >= date) return { kind: 'not needed' };
  const recent = isOurs ? await backups.loadSince(Date.now() - RECENT_BACKUP_MS) : null;
  const isUntried =
    recent !== null && (lostPolls(recent, seed, protocol) ?? pollChanges(recent, seed)) !== null;
  if (isUntried) return { kind: 'not needed' };
  return backups.save({ crConfig, monitoring }).then(
    () => ({ kind: 'used', date }),
    // The feed starts from this seed, tries the write again, and logs the error.
    () => ({ kind: 'unwritten', seed }),
  );
}

/** Returns null if the document is missing. Pieces from two different snapshots fail the gzip checksum. */
async function readDocument(directory: string, document: string): Promise<GzippedDocument | null> {
  try {
    const names = pieceNames((await readdir(directory).catch(nullIfMissing)) ?? [], document);
    if (names.length === 0) return null;
    const pieces = await Promise.all(names.map((name) => readFile(path.join(directory, name))));
    const gzipped = Buffer.concat(pieces);
    return new GzippedDocument(await gunzipAsync(gzipped, { maxOutputLength: MAX_DOCUMENT_BYTES }), gzipped);
  } catch (error) {
    throw new Error(`snapshot seed ${path.join(directory, document)} not read: ${messageOf(error)}`, {
      cause: error,
    });
  }
}

/**
 * Returns the files of a document in order, or none if it is missing. A document is stored whole as `NAME`
 * or, where object size is limited, in pieces as `NAME.0`, `NAME.1`, …
 */
export function pieceNames(names: Iterable<string>, document: string): string[] {
  const pieces: { readonly name: string; readonly number: number }[] = [];
  for (const name of names) {
    if (name === document) return [name];
    const number = name.startsWith(`${document}.`) ? name.slice(document.length + 1) : '';
    if (/^\d+$/.test(number)) pieces.push({ name, number: Number(number) });
  }
  return pieces.sort((a, b) => a.number - b.number).map(({ name }) => name);
}
