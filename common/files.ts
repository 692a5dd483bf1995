import { open, realpath, rename, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { codeOf, messageOf } from './log.ts';

/** For `catch`: returns null if the file or its folder does not exist, and throws any other error. */
export function nullIfMissing(error: unknown): null {
  if (codeOf(error) === 'ENOENT') return null;
  throw error;
}

/** Returns true if the disk is read-only, full or broken. That can pass, unlike a mistake in a path. */
export const isDiskProblem = (error: unknown): boolean => /^(EROFS|ENOSPC|EDQUOT|EIO)$/.test(codeOf(error));

/** The pause before a failed write is tried again. */
export const WRITE_RETRY_MS = 5000;

const CAUSES: Readonly<Record<string, string>> = {
  ENOSPC: 'the disk is full',
  EDQUOT: 'the disk quota is used up',
  EROFS: 'the disk is read-only',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  ENOENT: 'the folder does not exist',
};

/** Describes a failed write in words that stay the same. Node's own message may name a temporary file. */
export function writeProblem(target: string, error: unknown): string {
  const code = codeOf(error);
  const cause = code === '' ? messageOf(error) : `${CAUSES[code] ?? 'file system error'} (${code})`;
  return `cannot write ${target}: ${cause}`;
}

/** A slower disk counts as unresponsive, for example because its file server is down. */
export const DISK_TIMEOUT_MS = 5000;

/** The calls that have timed out and are still running. Like Node's thread pool, they belong to the process. */
const hanging = new Set<{ readonly folder: string }>();

/**
 * Limits how long a caller waits for `work` on a file. While one call hangs, others in that folder fail
 * immediately: each would occupy one of Node's few pool threads, which DNS lookups and gzip also need.
 */
export function withDiskTimeout<Value>(
  file: string,
  work: () => Promise<Value>,
  timeoutMs = DISK_TIMEOUT_MS,
): Promise<Value> {
  const call = { folder: path.dirname(file) };
  const { promise, resolve, reject } = Promise.withResolvers<Value>();
  const unresponsive = () => new Error('the disk does not answer');
  if ([...hanging].some(({ folder }) => folder === call.folder)) return Promise.reject(unresponsive());
  const timer = setTimeout(() => {
    hanging.add(call);
    reject(unresponsive());
  }, timeoutMs);
  const end = () => {
    clearTimeout(timer);
    hanging.delete(call);
  };
  work().finally(end).then(resolve, reject);
  return promise;
}

/** Lets `write` create `temporary`, and renames that to `file`. A failure leaves no temporary file. */
export async function writeAtomically(
  file: string,
  temporary: string,
  write: () => Promise<void>,
): Promise<void> {
  try {
    await write();
    await rename(temporary, file);
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => {});
    throw error;
  }
}

/** Replaces a file in one step where that is possible, so that a crash leaves the old or the new content. */
export async function replaceFile(file: string, content: Buffer): Promise<void> {
  // Replace the target of a symbolic link, not the link.
  const target = await realpath(file).catch(() => file);
  const found = await stat(target).catch(() => undefined);
  // Renaming onto a device like /dev/null would replace the device.
  if (found?.isCharacterDevice()) return writeFile(target, content);
  if (found !== undefined && !found.isFile()) throw new Error('it exists, but is not a regular file');
  const temporary = path.join(path.dirname(target), `.${path.basename(target)}.${process.pid}.tmp`);
  try {
    await writeAtomically(target, temporary, () => writeDurably(temporary, content));
  } catch (error) {
    if (found === undefined || !isFixedInPlace(error)) throw error;
    await overwrite(target, content);
  }
}

/**
 * Returns true if the file cannot be replaced, because its folder is read-only or it is mounted into a
 * container. It is then overwritten in place, as the Go monitor does.
 */
const isFixedInPlace = (error: unknown): boolean => /^(EACCES|EPERM|EROFS|EBUSY)$/.test(codeOf(error));

/** Writes first and truncates afterwards, so that the file keeps its space on the disk. */
async function overwrite(file: string, content: Buffer): Promise<void> {
  await using handle = await open(file, 'r+');
  await handle.writeFile(content);
  await handle.truncate(content.length);
  await handle.sync();
}

async function writeDurably(file: string, content: Buffer): Promise<void> {
  await using handle = await open(file, 'w', 0o644);
  // Other programs read these files, so the umask must not apply.
  await handle.chmod(0o644);
  await handle.writeFile(content);
  await handle.sync();
}
