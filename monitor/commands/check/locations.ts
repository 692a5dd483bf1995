/** Checks the files and folders that the settings name. Nothing is opened for writing. */
import { access, constants, readlink, realpath, stat } from 'node:fs/promises';
import path from 'node:path';
import { isDiskProblem, nullIfMissing } from '../../../common/files.ts';
import { messageOf } from '../../../common/log.ts';
import { prepareDataFolder } from '../../config/data-folder.ts';
import type { MonitorSettings, OpsSettings } from '../../config/settings.ts';
import { readStaticPages } from '../../serve/http/static-pages.ts';
import type { Report } from './report.ts';

/** Checks the logs, backup files, web UI and metrics socket of `traffic_monitor.cfg`. */
export async function checkMonitorLocations(
  settings: MonitorSettings,
  report: Report,
  data?: string,
): Promise<void> {
  for (const [name, location] of Object.entries(settings.logs)) {
    if (location.to !== 'file') continue;
    await assertAppendable(path.resolve(location.path)).catch((error: unknown) => {
      const what = `"log_location_${name}" ${location.path} cannot be opened: ${messageOf(error)}`;
      if (isDiskProblem(error))
        report.warn(`${what}; the monitor runs, and writes the log once it can; make its disk writable`);
      else report.fail('files', `${what}; create its folder, and let the monitor's user write there`);
    });
  }
  if (data === undefined) await checkBackupFiles(settings, report);
  else await checkDataFolder(data, report);
  await readStaticPages(settings.staticFileDir, (message) => report.warn(message));
  const socket = settings.statsdMdmSocket;
  const problem = socket === null ? null : await problemOf(() => access(socket, constants.W_OK));
  if (problem !== null)
    report.warn(`"statsd_mdm_socket" cannot be used: ${problem}; no metrics go to mdm until it can`);
}

/** A start skips missing credential files silently, so a misspelled folder only shows as a failed login. */
export async function checkCredentialsDir({ credentialsDir }: OpsSettings, report: Report): Promise<void> {
  const problem = credentialsDir === '' ? null : await problemOf(() => access(credentialsDir));
  if (problem !== null) report.warn(`"credentialsDir" is ignored: ${problem}; correct the path`);
}

async function checkDataFolder(folder: string, report: Report): Promise<void> {
  try {
    const warning = await prepareDataFolder(folder, true);
    if (warning !== null) report.warn(warning);
  } catch (error) {
    report.fail('files', messageOf(error));
  }
}

async function checkBackupFiles(settings: MonitorSettings, report: Report): Promise<void> {
  const { crConfigBackupFile: crConfig, tmConfigBackupFile: monitoring } = settings;
  const effect = 'the monitor runs, but cannot start while Traffic Ops is down or the CDN file is bad';
  for (const [key, file] of Object.entries({ crconfig: crConfig, tmconfig: monitoring })) {
    const problem = file === '' ? null : await problemOf(() => assertReplaceable(file));
    if (problem === null) continue;
    const what = `"${key}_backup_file" ${file} cannot be written: ${problem}`;
    report.warn(`${what}; ${effect}; create its folder, and let the monitor's user write there`);
  }
  if (!['', '/dev/null'].includes(crConfig) && path.resolve(crConfig) === path.resolve(monitoring))
    report.warn(`both backup files are ${crConfig}; ${effect}; give each its own path`);
}

/** A named pipe is not opened either, because closing it again would end its reader. */
async function assertAppendable(file: string): Promise<void> {
  const found = await statIfPresent(file);
  if (found === null) {
    const link = await readlink(file).catch(() => null);
    // Opening a link to a missing file creates that file.
    if (link === null) return assertCreatable(file);
    return assertAppendable(path.resolve(await realpath(path.dirname(file)), link));
  }
  if (found.isDirectory()) throw new Error('it is a folder');
  return access(file, constants.W_OK);
}

/** Follows `replaceFile`: a file is replaced through its folder, or else overwritten in place. */
async function assertReplaceable(file: string): Promise<void> {
  const found = await statIfPresent(file);
  if (found === null) return assertCreatable(file);
  if (found.isCharacterDevice()) return access(file, constants.W_OK);
  if (!found.isFile()) throw new Error('it exists, but is not a regular file');
  return assertCreatable(await realpath(file)).catch(() => access(file, constants.W_OK));
}

const assertCreatable = (file: string): Promise<void> =>
  access(path.dirname(path.resolve(file)), constants.W_OK | constants.X_OK);

const statIfPresent = (file: string) => stat(file).catch(nullIfMissing);

const problemOf = (check: () => Promise<void>): Promise<string | null> => check().then(() => null, messageOf);
