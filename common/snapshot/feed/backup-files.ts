import { readFile, stat, utimes } from 'node:fs/promises';
import { replaceFile } from '../../files.ts';
import { messageOf } from '../../log.ts';
import { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { crConfigProblem, decodeCrConfig } from '../cr-config.ts';
import { decodeMonitoringBytes } from '../decode-monitoring.ts';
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

/** A slower disk counts as unresponsive, for example because its file server is down. */
const DISK_TIMEOUT_MS = 5_000;

/** The snapshot's copy on disk. A monitor starts from it while Traffic Ops is down. */
export class BackupFiles {
  readonly #paths: BackupPaths;
  readonly #timeoutMs: number;
  #waitsForDisk = false;
  /** The last content written, keyed by path. */
  readonly #written = new Map<string, GzippedDocument>();

  constructor(paths: BackupPaths, timeoutMs = DISK_TIMEOUT_MS) {
    this.#paths = paths;
    this.#timeoutMs = timeoutMs;
  }

  /**
   * Writes both documents as Traffic Ops sent them, each atomically. A file that is already up to date only
   * gets a new mtime. Pass only accepted documents, and do not overlap calls.
   * @throws Error naming the file; the other file is still written
   * @throws Error if the disk is unresponsive
   */
  save(documents: Readonly<Record<keyof BackupPaths, GzippedDocument>>): Promise<void> {
    return this.#withTimeout(async () => {
      const results = await Promise.allSettled([
        this.#saveOne(this.#paths.monitoring, documents.monitoring),
        this.#saveOne(this.#paths.crConfig, documents.crConfig),
      ]);
      const problems = results.flatMap((result) =>
        result.status === 'rejected' ? [messageOf(result.reason)] : [],
      );
      if (problems.length > 0) throw new Error(problems.join('; '));
    });
  }

  async #saveOne(file: string, document: GzippedDocument): Promise<void> {
    if (file === '') return;
    try {
      const known = this.#written.get(file);
      if (known?.equals(document) && (await touchIfPresent(file, document.size))) return;
      this.#written.delete(file);
      await replaceFile(file, await document.decompressAsync());
      this.#written.set(file, document);
    } catch (error) {
      throw new Error(`backup file ${file} not written: ${messageOf(error)}`, { cause: error });
    }
  }

  /**
   * Reads, decodes and validates both documents. Also reads files written by the Go monitor.
   * @throws Error naming the file and the problem, or if the disk is unresponsive
   */
  async load(): Promise<BackupDocuments> {
    const paths = this.#paths;
    const files = await this.#withTimeout(
      async () => [await read(paths.monitoring), await read(paths.crConfig)] as const,
    );
    const monitoringDocument = await GzippedDocument.of(files[0]);
    const monitoring = await loadMonitoring(monitoringDocument).catch(
      unusable(`backup file ${paths.monitoring}`),
    );
    const crConfig = await loadCrConfig(await GzippedDocument.of(files[1]))
      .then(validated)
      .catch(unusable(`backup file ${paths.crConfig}`));
    return { monitoring, monitoringDocument, crConfig };
  }

  /** Like `load`, but returns null if the files are unusable or were last in force before `sinceMs`. */
  async loadSince(sinceMs: number): Promise<DatedBackup | null> {
    try {
      const { monitoring, crConfig } = this.#paths;
      const files = await this.#withTimeout(() => Promise.all([stat(monitoring), stat(crConfig)]));
      const inForceMs = Math.min(...files.map(({ mtimeMs }) => mtimeMs));
      return inForceMs >= sinceMs ? { ...(await this.load()), inForceMs } : null;
    } catch {
      // A monitor does not need backup files while Traffic Ops is up.
      return null;
    }
  }

  /**
   * Limits how long a caller waits for the disk. While one call hangs, others fail immediately: each would
   * occupy one of Node's few pool threads, which DNS lookups also need.
   */
  #withTimeout<Value>(work: () => Promise<Value>): Promise<Value> {
    const { crConfig, monitoring } = this.#paths;
    const unresponsive = new Error(
      `the disk of the backup files ${monitoring} and ${crConfig} does not answer`,
    );
    if (this.#waitsForDisk) return Promise.reject(unresponsive);
    this.#waitsForDisk = true;
    const { promise, resolve, reject } = Promise.withResolvers<Value>();
    const timer = setTimeout(reject, this.#timeoutMs, unresponsive);
    const end = () => {
      clearTimeout(timer);
      this.#waitsForDisk = false;
    };
    work().finally(end).then(resolve, reject);
    return promise;
  }
}

/**
 * Decodes and validates stored copies of both documents.
 * @param names their names in error messages
 * @throws Error naming the unusable document and the problem
 */
export function decodeBackup(
  monitoringDocument: GzippedDocument,
  crConfigDocument: GzippedDocument,
  names: { readonly monitoring: string; readonly crConfig: string },
): BackupDocuments {
  const monitoring = decodeNamed(names.monitoring, () =>
    decodeMonitoringBytes(monitoringDocument.decompress()),
  );
  const crConfig = decodeNamed(names.crConfig, () =>
    validated({ document: crConfigDocument, ...decodeCrConfig(crConfigDocument.decompress()) }),
  );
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

async function read(file: string): Promise<Buffer> {
  if (file === '') throw new Error('no backup file is configured');
  try {
    return await readFile(file);
  } catch (error) {
    throw new Error(`backup file ${file} not read: ${messageOf(error)}`, { cause: error });
  }
}

function decodeNamed<Value>(name: string, decode: () => Value): Value {
  try {
    return decode();
  } catch (error) {
    return unusable(name)(error);
  }
}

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
