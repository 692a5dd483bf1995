/** `--data FOLDER`: one place for all that a monitor keeps across a restart. */
import { access, constants, mkdir, stat } from 'node:fs/promises';
import path from 'node:path';
import { isDiskProblem, nullIfMissing, WRITE_RETRY_MS } from '../../common/files.ts';
import { codeOf, messageOf } from '../../common/log.ts';
import type { MonitorSettings } from './settings.ts';

/** The history, the holds and the addresses from DNS are saved beside these files. */
export const backupFilesIn = (
  folder: string,
): Pick<MonitorSettings, 'crConfigBackupFile' | 'tmConfigBackupFile'> => ({
  crConfigBackupFile: path.join(folder, 'crconfig.backup'),
  tmConfigBackupFile: path.join(folder, 'tmconfig.backup'),
});

/**
 * Creates the folder, or with `isTrial` only checks that it could. Returns a warning if the monitor has to run
 * without writing there, otherwise null.
 *
 * @throws Error if the path is a mistake
 */
export async function prepareDataFolder(folder: string, isTrial = false): Promise<string | null> {
  try {
    await prepare(path.resolve(folder), isTrial);
    return null;
  } catch (error) {
    // A folder with a backup file was writable once, so its path is right.
    const wasUsed = await access(backupFilesIn(folder).tmConfigBackupFile).then(
      () => true,
      () => false,
    );
    if (wasUsed || isDiskProblem(error))
      return `--data ${folder} cannot be written: ${messageOf(error)}; the monitor runs, and saves its files once it can; make the folder writable, or free space there`;
    throw new Error(
      `--data ${folder} cannot be used: ${messageOf(error)}; name a folder in which the monitor's user may write`,
      { cause: error },
    );
  }
}

/** Creates the folder as soon as the disk allows it. Call it after a warning from `prepareDataFolder`. */
export function createDataFolderLater(folder: string): void {
  const retry = () => prepare(path.resolve(folder), false).catch(() => createDataFolderLater(folder));
  setTimeout(retry, WRITE_RETRY_MS).unref();
}

/** Goes level by level, because a recursive `mkdir` reports a read-only disk as a missing file. */
async function prepare(folder: string, isTrial: boolean): Promise<void> {
  const found = await stat(folder).catch(nullIfMissing);
  if (found === null) {
    await prepare(path.dirname(folder), isTrial);
    if (isTrial) return;
    // Only its owner may enter it, because the backup files may have passwords.
    await mkdir(folder, { mode: 0o700 }).catch((error: unknown) => {
      // Another monitor may have created it in the meantime.
      if (codeOf(error) !== 'EEXIST') throw error;
    });
  } else if (!found.isDirectory()) throw new Error('it is not a folder');
  await access(folder, constants.W_OK | constants.X_OK);
}
