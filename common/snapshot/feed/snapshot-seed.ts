import { readdir, readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { nullIfMissing } from '../../files.ts';
import { messageOf } from '../../log.ts';
import { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { type DatedBackup, loadBackup } from './backup-files.ts';

/** The snapshot that the operator keeps for monitors. Each document is a gzip file, whole or in pieces. */
export const SEED_FILES = { monitoring: 'tmconfig.json.gz', crConfig: 'crconfig.json.gz' } as const;

/** The operator checks the size of what it stores; this limit only guards against a damaged file. */
const MAX_DOCUMENT_BYTES = 512 * 1024 * 1024;

/** Returns the time at which the seed in `directory` was last written, or null if there is none. */
export async function seedWrittenMs(directory: string): Promise<number | null> {
  try {
    const all = (await readdir(directory).catch(nullIfMissing)) ?? [];
    const names = Object.values(SEED_FILES).flatMap((document) => pieceNames(all, document));
    const files = await Promise.all(names.map((name) => stat(path.join(directory, name))));
    return files.length === 0 ? null : Math.max(...files.map(({ mtimeMs }) => mtimeMs));
  } catch (error) {
    throw new Error(`snapshot seed ${directory} not read: ${messageOf(error)}`, { cause: error });
  }
}

/**
 * Returns the snapshot in `directory`, or null if there is none.
 * @throws Error naming the file and the problem
 */
export async function readSeed(directory: string): Promise<DatedBackup | null> {
  const inForceMs = await seedWrittenMs(directory);
  if (inForceMs === null) return null;
  const crConfig = await readDocument(directory, SEED_FILES.crConfig);
  const monitoring = await readDocument(directory, SEED_FILES.monitoring);
  if (crConfig === null || monitoring === null) {
    const missing = crConfig === null ? SEED_FILES.crConfig : SEED_FILES.monitoring;
    throw new Error(
      `snapshot seed ${path.join(directory, missing)} is missing, but the other document is there`,
    );
  }
  const seed = await loadBackup(monitoring, crConfig, {
    monitoring: `snapshot seed ${path.join(directory, SEED_FILES.monitoring)}`,
    crConfig: `snapshot seed ${path.join(directory, SEED_FILES.crConfig)}`,
  });
  return { ...seed, inForceMs };
}

/** @throws Error if the pieces are damaged. Pieces from two different snapshots fail the gzip checksum. */
export const joinPieces = (pieces: readonly Buffer[]): Promise<GzippedDocument> =>
  GzippedDocument.fromGzip(Buffer.concat(pieces), MAX_DOCUMENT_BYTES);

/** Returns null if the document is missing. */
async function readDocument(directory: string, document: string): Promise<GzippedDocument | null> {
  try {
    const names = pieceNames((await readdir(directory).catch(nullIfMissing)) ?? [], document);
    if (names.length === 0) return null;
    const pieces = await Promise.all(names.map((name) => readFile(path.join(directory, name))));
    return await joinPieces(pieces);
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
