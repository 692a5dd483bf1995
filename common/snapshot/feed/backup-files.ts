import { readFile, stat, utimes } from 'node:fs/promises';
import { DISK_TIMEOUT_MS, replaceFile, withDiskTimeout, writeProblem } from '../../files.ts';
import { messageOf } from '../../log.ts';
import { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { crConfigProblem } from '../cr-config.ts';
import type { CrConfig, MonitoringConfig } from '../monitoring.ts';
import { loadCrConfig, loadMonitoring } from './load-documents.ts';

/** An empty path disables the backup of that document. */
export interface BackupPaths {
  readonly crConfig: string;
  readonly monitoring: string;
}

export interface BackupDocuments {
  readonly monitoring: MonitoringConfig;
  readonly monitoringDocument: GzippedDocument;
  readonly crConfig: CrConfig;
}

export interface DatedBackup extends BackupDocuments {
  /** The time at which they were last in force, in ms since 1970. */
  readonly inForceMs: number;
}

/** The interval at which the mtime of an unchanged file is refreshed. */
const TOUCH_INTERVAL_MS = 60_000;

/** A backup file was not written. */
export class BackupError extends Error {
  /** As `writeProblem` describes it. */
  readonly problem: string;

  constructor(file: string, cause: unknown) {
    super(`backup file ${file} not written: ${messageOf(cause)}`, { cause });
    this.problem = writeProblem(file, cause);
  }
}

/** The snapshot's copy on disk. A monitor starts from it while Traffic Ops is down. */
export class BackupFiles {
  readonly #paths: BackupPaths;
  readonly #timeoutMs: number;
  /** The last content written, keyed by path. */
  readonly #written = new Map<string, GzippedDocument>();

  constructor(paths: BackupPaths, timeoutMs = DISK_TIMEOUT_MS) {
    this.#paths = paths;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Writes both documents as Traffic Ops sent them, each atomically. A file that is already up to date only
   * gets a new mtime. Pass only accepted documents, and do not overlap calls.
   * @throws BackupError
   */
  async save(documents: Readonly<Record<keyof BackupPaths, GzippedDocument>>): Promise<void> {
    // Only the CRConfig has a date. It goes last, so that a failure never gives old statuses a new date.
    await this.#saveOne(this.#paths.monitoring, documents.monitoring);
    await this.#saveOne(this.#paths.crConfig, documents.crConfig);
  }

  async #saveOne(file: string, document: GzippedDocument): Promise<void> {
    if (file === '') return;
    const write = async (): Promise<void> => {
      const known = this.#written.get(file);
      if (known?.equals(document) && (await touchIfPresent(file, document.size))) return;
      this.#written.delete(file);
      await document.withBytes((bytes) => replaceFile(file, bytes));
      this.#written.set(file, document);
    };
    await withDiskTimeout(file, write, this.#timeoutMs).catch((error: unknown) => {
      throw new BackupError(file, error);
    });
  }

  /**
   * Reads, decodes and validates both documents. Also reads files written by the Go monitor.
   * @throws Error naming the file and the problem
   */
  async load(): Promise<DatedBackup> {
    const { monitoring, crConfig } = this.#paths;
    const inForceMs = await this.#inForceMs();
    const read = async (file: string) => GzippedDocument.of(await this.#access(file, () => readFile(file)));
    const names = { monitoring: `backup file ${monitoring}`, crConfig: `backup file ${crConfig}` };
    return { ...(await loadBackup(await read(monitoring), await read(crConfig), names)), inForceMs };
  }

  /** Like `load`, but returns null if the files are unusable or were last in force before `sinceMs`. */
  async loadSince(sinceMs: number): Promise<DatedBackup | null> {
    try {
      return (await this.#inForceMs()) >= sinceMs ? await this.load() : null;
    } catch {
      // A monitor does not need backup files while Traffic Ops is up.
      return null;
    }
  }

  async #inForceMs(): Promise<number> {
    const mtimeOf = async (file: string) => (await this.#access(file, () => stat(file))).mtimeMs;
    return Math.min(await mtimeOf(this.#paths.monitoring), await mtimeOf(this.#paths.crConfig));
  }

  async #access<Value>(file: string, work: () => Promise<Value>): Promise<Value> {
    if (file === '') throw new Error('no backup file is configured');
    try {
      return await withDiskTimeout(file, work, this.#timeoutMs);
    } catch (error) {
      throw new Error(`backup file ${file} not read: ${messageOf(error)}`, { cause: error });
    }
  }
}

/**
 * Decodes and validates stored copies of both documents.
 * @param names their names in error messages
 * @throws Error naming the unusable document and the problem
 */
export async function loadBackup(
  monitoringDocument: GzippedDocument,
  crConfigDocument: GzippedDocument,
  names: { readonly monitoring: string; readonly crConfig: string },
): Promise<BackupDocuments> {
  const monitoring = await loadMonitoring(monitoringDocument).catch(unusable(names.monitoring));
  const crConfig = await loadCrConfig(crConfigDocument, monitoring)
    .then(validated)
    .catch(unusable(names.crConfig));
  return { monitoring, monitoringDocument, crConfig };
}

/** @throws Error if the snapshot lacks its name or date */
function validated(crConfig: CrConfig): CrConfig {
  const problem = crConfigProblem(crConfig.stats, undefined, 0);
  if (problem !== undefined) throw new Error(problem);
  return crConfig;
}

const unusable =
  (name: string) =>
  (error: unknown): never => {
    throw new Error(`${name} not usable: ${messageOf(error)}`, { cause: error });
  };

/**
 * Returns true if the file exists with this size, and refreshes its mtime, which records when the content was
 * last in force.
 */
async function touchIfPresent(file: string, size: number): Promise<boolean> {
  const found = await stat(file).catch(() => undefined);
  if (found?.size !== size) return false;
  const now = new Date();
  // Only the owner may set the mtime. A file with an old one still allows a start without Traffic Ops.
  if (now.getTime() - found.mtimeMs > TOUCH_INTERVAL_MS) await utimes(file, now, now).catch(() => {});
  return true;
}
