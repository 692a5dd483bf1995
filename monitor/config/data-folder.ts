/** `--data FOLDER`: one place for all that a monitor keeps across a restart. */
import { access, constants, mkdir } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../../common/log.ts';
import type { MonitorSettings } from './settings.ts';

/** The history, the holds and the addresses of caches are saved beside these files. */
export const backupFilesIn = (
  folder: string,
): Pick<MonitorSettings, 'crConfigBackupFile' | 'tmConfigBackupFile'> => ({
  crConfigBackupFile: path.join(folder, 'crconfig.backup'),
  tmConfigBackupFile: path.join(folder, 'tmconfig.backup'),
});

export const dataFolderProblem = (folder: string, cause: string): string =>
  `--data ${folder} cannot be used: ${cause}; name a folder in which the monitor's user may write`;

/** Only its owner may enter a new folder, because the backup files may have passwords. @throws Error */
export async function createDataFolder(folder: string): Promise<void> {
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 });
    await access(folder, constants.W_OK | constants.X_OK);
  } catch (error) {
    throw new Error(dataFolderProblem(folder, messageOf(error)), { cause: error });
  }
}
