import { stat } from 'node:fs/promises';
import { messageOf } from '../../../common/log.ts';
import { connectionRisk } from '../../../common/traffic-ops/session.ts';
import type { Arguments } from '../../config/arguments.ts';
import { MONITOR_KEYS } from '../../config/monitor-keys.ts';
import { parseMonitorSettings, settingsOf } from '../../config/monitor-settings.ts';
import { IGNORED, OPS_KEYS } from '../../config/ops-settings.ts';
import { type KeyWarnings, readKeys, SettingsError } from '../../config/read-keys.ts';
import {
  type Environment,
  hasSnapshot,
  readOpsSettings,
  readStartSettings,
  type SettingsRead,
  urlMissing,
} from '../../config/read-settings.ts';
import { hasSource } from '../../config/settings.ts';
import { readText } from '../../config/text-file.ts';
import { logUnknownKeys } from '../../config/unknown-key.ts';
import type { Report } from './report.ts';

/** Both files as far as they can be read: an invalid key has its default, and a file that is not JSON is null. */
export type CheckedSettings =
  | ({ readonly isValid: true } & SettingsRead)
  | {
      readonly isValid: false;
      readonly monitor: SettingsRead['monitor'] | null;
      readonly ops: SettingsRead['ops'] | null;
    };

const NO_WARNINGS: KeyWarnings = { unknownKeys: [], garbledKeys: [] };

/** Reads both files as a start does. If that fails, it also reports the problems behind the first one. */
export async function checkSettingsFiles(
  files: Arguments,
  environment: Environment,
  report: Report,
): Promise<CheckedSettings> {
  let checked: CheckedSettings;
  try {
    checked = { isValid: true, ...(await readStartSettings(files, environment)) };
    if (files.cdn === undefined) report.ok(`${files.config} and ${files.opsCfg} are valid`);
    else if (files.config !== '') report.ok(`${files.config} is valid`);
  } catch (error) {
    reportRefusal(error, report);
    checked = files.cdn
      ? { isValid: false, monitor: null, ops: null }
      : await readSeparately(files, environment, report);
  }
  const { monitor, ops } = checked;
  logUnknownKeys({ monitor: monitor ?? NO_WARNINGS, ops: ops ?? NO_WARNINGS }, report.log);
  const risk = ops && connectionRisk(ops);
  if (risk !== null) report.warn(risk);
  if (checked.isValid && !hasSource(checked.ops))
    report.warn(
      `${urlMissing(files.opsCfg, checked.ops).message}; until then the monitor gets no new snapshot`,
    );
  return checked;
}

async function readSeparately(
  files: Arguments,
  environment: Environment,
  report: Report,
): Promise<CheckedSettings> {
  const monitor = await readAgain(files.config, report, async (text) => {
    const { values, warnings } = readKeys(MONITOR_KEYS, text, files.config);
    try {
      return parseMonitorSettings(text, files.config);
    } catch (error) {
      reportRefusal(error, report);
      return { ...settingsOf(values), ...warnings };
    }
  });
  const ops = await readAgain(files.opsCfg, report, async (text) => {
    const { values, warnings, invalidKeys } = readKeys(OPS_KEYS, text, files.opsCfg, IGNORED);
    const partial = { ...values, ...warnings };
    const lacksUrl = !hasSource(values) && !invalidKeys.includes('url');
    if (lacksUrl && monitor !== null && !(await hasSnapshot(monitor)))
      reportRefusal(urlMissing(files.opsCfg, partial), report);
    return readOpsSettings(files.opsCfg, environment).catch((error: unknown) => {
      reportRefusal(error, report);
      return partial;
    });
  });
  return { isValid: false, monitor, ops };
}

async function readAgain<Value>(
  file: string,
  report: Report,
  parse: (text: string) => Promise<Value>,
): Promise<Value | null> {
  try {
    // A pipe, as in `--opsCfg <(command)`, can be read only once.
    if ((await stat(file).catch(() => null))?.isFIFO() === true) return null;
    return await parse(await readText(file));
  } catch (error) {
    const isRefusal = error instanceof SettingsError;
    reportRefusal(
      isRefusal ? error : new SettingsError(file, [`cannot be read: ${messageOf(error)}`]),
      report,
    );
    return null;
  }
}

export function reportRefusal(error: unknown, report: Report): void {
  if (!(error instanceof SettingsError)) throw error;
  for (const problem of error.problems) report.fail('files', `${error.file}: ${problem}`);
}
