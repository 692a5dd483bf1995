import { access } from 'node:fs/promises';
import { messageOf } from '../../common/log.ts';
import type { Arguments } from './arguments.ts';
import { CacheTls } from './cache-tls.ts';
import { type Credentials, readClientCertificate, readCredentials } from './credential-files.ts';
import { backupFilesIn } from './data-folder.ts';
import { MONITOR_KEYS } from './monitor-keys.ts';
import { KEYS_WITH_CDN_FLAG, parseMonitorSettings } from './monitor-settings.ts';
import { parseOpsSettings } from './ops-settings.ts';
import { type Parsed, SettingsError } from './read-keys.ts';
import { hasSource, type MonitorSettings, type OpsSettings, type Settings } from './settings.ts';
import { readText } from './text-file.ts';
import { isOpsFile, nearestKeys } from './unknown-key.ts';

/** `Settings`, with the unknown keys of each file. */
export interface SettingsRead extends Settings {
  readonly monitor: Parsed<MonitorSettings>;
  readonly ops: Parsed<OpsSettings>;
}

/** These variables override `username` and `password` of `traffic_ops.cfg`: a pod gets them from a Secret. */
export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Reads both files at startup.
 *
 * @throws {SettingsError} like `readSettings`, and if there is neither a `url` nor a snapshot on disk
 */
export async function readStartSettings(
  files: Arguments,
  environment: Environment = {},
): Promise<SettingsRead> {
  const settings = await readSettings(files, environment);
  const { monitor, ops } = settings;
  if (!hasSource(ops) && !(await hasSnapshot(monitor))) throw urlMissing(files.opsCfg, ops);
  return settings;
}

/** Reads both files. @throws {SettingsError} if either is unreadable or invalid; then neither is used. */
export async function readSettings(files: Arguments, environment: Environment = {}): Promise<SettingsRead> {
  const { cdn, data } = files;
  const text = files.config === '' ? '{}' : await contentOf(files.config);
  const parsed = parseMonitorSettings(text, files.config, cdn ? KEYS_WITH_CDN_FLAG : MONITOR_KEYS);
  const monitor = data === undefined ? parsed : Object.freeze({ ...parsed, ...backupFilesIn(data) });
  // A monitor must not start without its certificates: it would report healthy caches as down.
  await new CacheTls().load(monitor).catch((error: unknown) => {
    throw new SettingsError(files.config, [messageOf(error)], { cause: error });
  });
  const ops = cdn
    ? parseOpsSettings(JSON.stringify({ cdnFile: cdn.file, httpListener: cdn.listen }), 'the arguments')
    : await readOpsSettings(files.opsCfg, environment);
  if (!hasSource(ops) && isOpsFile(text))
    throw new SettingsError(files.config, [
      'it has only keys of traffic_ops.cfg: are the files of --opsCfg and --config swapped?',
    ]);
  return Object.freeze({ monitor, ops });
}

/** Reads only `traffic_ops.cfg`, and the credentials that override it. @throws {SettingsError} */
export async function readOpsSettings(
  file: string,
  environment: Environment = {},
): Promise<Parsed<OpsSettings>> {
  const ops = parseOpsSettings(await contentOf(file), file);
  const credentials = { ...credentialsIn(environment), ...(await credentialsOf(ops)) };
  // An expired certificate must not prevent a start: the monitor can work from its backup files.
  const clientCertificate = await readClientCertificate(ops, null).catch((error: unknown) => {
    throw new SettingsError(file, [`the client certificate cannot be used: ${messageOf(error)}`], {
      cause: error,
    });
  });
  return Object.freeze({ ...ops, ...credentials, ...(clientCertificate && { clientCertificate }) });
}

/** Creates the error for a missing `url`, and names any key that looks like a misspelling of it. */
export function urlMissing(file: string, { unknownKeys }: Parsed<OpsSettings>): SettingsError {
  const misspelled = unknownKeys.filter((key) => nearestKeys(key, 'traffic_ops.cfg').includes('url'));
  return new SettingsError(file, [
    '"url" is missing or empty: must be the URL of Traffic Ops, e.g. "https://to.example.net"',
    ...misspelled.map((key) => `the key "${key}" is unknown: did you mean "url"?`),
  ]);
}

/** Returns true if there are backup files from an earlier run, or a seed to create them from. */
export async function hasSnapshot(monitor: MonitorSettings): Promise<boolean> {
  if (monitor.snapshotSeedDir !== null) return true;
  const files = [monitor.crConfigBackupFile, monitor.tmConfigBackupFile];
  const found = await Promise.allSettled(files.map((file) => access(file)));
  return found.every(({ status }) => status === 'fulfilled');
}

/** An empty variable counts as unset. */
function credentialsIn(environment: Environment): Credentials {
  const { TRAFFIC_OPS_USERNAME: username = '', TRAFFIC_OPS_PASSWORD: password = '' } = environment;
  return { ...(username === '' ? {} : { username }), ...(password === '' ? {} : { password }) };
}

const credentialsOf = ({ credentialsDir }: OpsSettings): Promise<Credentials> =>
  reading(credentialsDir, () => readCredentials(credentialsDir));

const contentOf = (file: string): Promise<string> => reading(file, () => readText(file));

async function reading<Content>(file: string, read: () => Promise<Content>): Promise<Content> {
  try {
    return await read();
  } catch (error) {
    const reason = messageOf(error);
    throw new SettingsError(file, [`cannot be read: ${reason}`], { cause: error });
  }
}
