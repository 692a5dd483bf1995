import { open, readFile, realpath, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../message-of.ts';
import { crConfigProblem, decodeCrConfig, loadCrConfig } from './cr-config.ts';
import { decodeMonitoringBytes, loadMonitoring } from './decode-monitoring.ts';
import { GzippedDocument } from './gzipped-document.ts';
import type { CrConfig, MonitoringConfig } from './monitoring.ts';

/** If a path is empty, that document is not kept. */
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
  /** When they were last in force: ms since the epoch. */
  readonly inForceMs: number;
}

/** How often the time of an unchanged file is renewed: ms. */
const RENEW_MS = 60_000;

/** A disk that takes longer counts as one that does not answer, e.g. because its file server is gone. */
const PATIENCE_MS = 5_000;

/**
 * The copies on disk. A monitor starts from them while Traffic Ops is down; rules: reference 2.3, D10, D11,
 * D13.
 */
export class BackupFiles {
  readonly #paths: BackupPaths;
  readonly #patienceMs: number;
  #waitsForDisk = false;
  /** Path → what is in that file. */
  readonly #written = new Map<string, GzippedDocument>();

  constructor(paths: BackupPaths, patienceMs = PATIENCE_MS) {
    this.#paths = paths;
    this.#patienceMs = patienceMs;
  }

  /**
   * Writes both documents as Traffic Ops sent them, each in one step: a reader sees the old file or the new
   * one. Files that have the right content already are not written again, but get a new time. Call it with
   * accepted documents only, one call at a time.
   *
   * @throws Error naming the file; the other file is written nevertheless
   * @throws Error if the disk does not answer
   */
  save(documents: {
    readonly crConfig: GzippedDocument;
    readonly monitoring: GzippedDocument;
  }): Promise<void> {
    return this.#patiently(() => this.#saveBoth(documents));
  }

  async #saveBoth(documents: {
    readonly crConfig: GzippedDocument;
    readonly monitoring: GzippedDocument;
  }): Promise<void> {
    const results = await Promise.allSettled([
      this.#saveOne(this.#paths.monitoring, documents.monitoring),
      this.#saveOne(this.#paths.crConfig, documents.crConfig),
    ]);
    const problems = results.flatMap((result) =>
      result.status === 'rejected' ? [messageOf(result.reason)] : [],
    );
    if (problems.length > 0) throw new Error(problems.join('; '));
  }

  async #saveOne(file: string, document: GzippedDocument): Promise<void> {
    if (file === '') return;
    try {
      const known = this.#written.get(file);
      if (known?.equals(document) && (await isConfirmed(file, document.size))) return;
      this.#written.delete(file);
      await replaceFile(file, await document.unpackAside());
      this.#written.set(file, document);
    } catch (error) {
      throw new Error(`backup file ${file} not written: ${messageOf(error)}`, { cause: error });
    }
  }

  /**
   * Both documents, decoded and validated. The files may be ours or those of the Go Traffic Monitor.
   *
   * @throws Error naming the file and what is wrong with it, or if the disk does not answer
   */
  async load(): Promise<BackupDocuments> {
    const paths = this.#paths;
    const files = await this.#patiently(
      async () => [await read(paths.monitoring), await read(paths.crConfig)] as const,
    );
    const monitoringDocument = await GzippedDocument.of(files[0]);
    const monitoring = await loadMonitoring(monitoringDocument).catch(
      unusable(`backup file ${paths.monitoring}`),
    );
    const crConfig = await loadCrConfig(await GzippedDocument.of(files[1]))
      .then(complete)
      .catch(unusable(`backup file ${paths.crConfig}`));
    return { monitoring, monitoringDocument, crConfig };
  }

  /** As `load`, but null if the files were last in force before this time, or if they cannot be used. */
  async loadSince(sinceMs: number): Promise<DatedBackup | null> {
    try {
      const { monitoring, crConfig } = this.#paths;
      const files = await this.#patiently(() => Promise.all([stat(monitoring), stat(crConfig)]));
      const inForceMs = Math.min(...files.map(({ mtimeMs }) => mtimeMs));
      return inForceMs >= sinceMs ? { ...(await this.load()), inForceMs } : null;
    } catch {
      // A monitor needs no backup files while Traffic Ops answers.
      return null;
    }
  }

  /**
   * Limits how long a caller waits for the disk. While one call has no answer, others fail at once: each call
   * takes one of Node's few threads, which name look-ups need as well.
   */
  #patiently<Value>(work: () => Promise<Value>): Promise<Value> {
    const { crConfig, monitoring } = this.#paths;
    const silent = new Error(`the disk of the backup files ${monitoring} and ${crConfig} does not answer`);
    if (this.#waitsForDisk) return Promise.reject(silent);
    this.#waitsForDisk = true;
    const { promise, resolve, reject } = Promise.withResolvers<Value>();
    const timer = setTimeout(reject, this.#patienceMs, silent);
    const end = () => {
      clearTimeout(timer);
      this.#waitsForDisk = false;
    };
    work().finally(end).then(resolve, reject);
    return promise;
  }
}

/**
 * Kept copies of both documents, decoded and validated.
 *
 * @param names what they are, for messages
 * @throws Error naming the one that cannot be used, and what is wrong with it
 */
export function decodeBackup(
  monitoringDocument: GzippedDocument,
  crConfigDocument: GzippedDocument,
  names: { readonly monitoring: string; readonly crConfig: string },
): BackupDocuments {
  const monitoring = naming(names.monitoring, () => decodeMonitoringBytes(monitoringDocument.unpack()));
  const crConfig = naming(names.crConfig, () => complete(decodeCrConfig(crConfigDocument)));
  return { monitoring, monitoringDocument, crConfig };
}

/** @throws Error if the snapshot lacks its name or date */
function complete(crConfig: CrConfig): CrConfig {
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

function naming<Value>(name: string, decode: () => Value): Value {
  try {
    return decode();
  } catch (error) {
    return unusable(name)(error);
  }
}

/**
 * Whether a file exists with this size. If so, its time is renewed, because that says when its content was
 * last in force.
 */
async function isConfirmed(file: string, size: number): Promise<boolean> {
  const found = await stat(file).catch(() => undefined);
  if (found?.size !== size) return false;
  const now = new Date();
  // Only the owner may set the time. With an old time, the file is still good for a start without Traffic Ops.
  if (now.getTime() - found.mtimeMs > RENEW_MS) await utimes(file, now, now).catch(() => {});
  return true;
}

async function replaceFile(file: string, content: Buffer): Promise<void> {
  // A symbolic link stays: the file that it points to is replaced.
  const target = await realpath(file).catch(() => file);
  const found = await stat(target).catch(() => undefined);
  // Renaming onto a device like /dev/null would replace the device.
  if (found?.isCharacterDevice()) return writeFile(target, content);
  if (found !== undefined && !found.isFile()) throw new Error('it exists, but is not a regular file');
  const temporary = path.join(path.dirname(target), `.${path.basename(target)}.${process.pid}.tmp`);
  try {
    await writeDurably(temporary, content);
    await rename(temporary, target);
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => {});
    if (found === undefined || !isFixedInPlace(error)) throw error;
    await overwrite(target, content);
  }
}

/**
 * We may not write to its folder, or the file itself is mounted into a container. Then it is overwritten in
 * place, as by the Go monitor.
 */
const isFixedInPlace = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && /^(EACCES|EPERM|EROFS|EBUSY)$/.test(String(error.code));

/** Writes first and truncates afterwards, so that the file keeps its space on the disk. */
async function overwrite(file: string, content: Buffer): Promise<void> {
  const handle = await open(file, 'r+');
  try {
    await handle.writeFile(content);
    await handle.truncate(content.length);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

async function writeDurably(file: string, content: Buffer): Promise<void> {
  const handle = await open(file, 'w', 0o644);
  try {
    // Other programs read these files, so the umask must not apply.
    await handle.chmod(0o644);
    await handle.writeFile(content);
    await handle.sync();
  } finally {
    await handle.close();
  }
}
