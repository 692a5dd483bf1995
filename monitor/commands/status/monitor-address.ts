/** Finds the monitor to ask. */
import { statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isIPv6 } from 'node:net';
import path from 'node:path';
import { parseListenAddress } from '../../../common/listen-address.ts';
import { messageOf } from '../../../common/log.ts';
import { certificatesIn } from '../../../common/pem.ts';
import { parseOpsSettings } from '../../config/ops-settings.ts';
import { readText } from '../../config/text-file.ts';
import type { StatusOptions } from './arguments.ts';
import { CommandError, EXIT } from './exit-codes.ts';

export interface MonitorAddress {
  /** Ends with a slash, and may hold credentials. */
  readonly url: URL;
  /** The trusted certificates as PEM, or null for those of the system. */
  readonly ca: string | null;
  /** The `traffic_ops.cfg` that names the address, or null if the user gave it. */
  readonly foundIn: string | null;
}

export interface Places {
  /** The folder in `/proc` of the first process. In a container, that is the monitor. */
  readonly firstProcess: string;
  readonly files: readonly string[];
}

/** The files are those of the image, and of the `.rpm` and `.deb`. */
const USUAL_PLACES: Places = {
  firstProcess: '/proc/1',
  files: ['/etc/traffic-monitor/traffic_ops.cfg', '/opt/traffic_monitor/conf/traffic_ops.cfg'],
};

/** Returns `--url`, or the listener of the local monitor. @throws {CommandError} if it cannot find one */
export async function findMonitor(
  { url, opsCfg, caFile }: Pick<StatusOptions, 'url' | 'opsCfg' | 'caFile'>,
  places: Places = USUAL_PLACES,
): Promise<MonitorAddress> {
  const ca = caFile === null ? null : await readCertificates(caFile, '--ca');
  if (url !== null) return { url, ca, foundIn: null };
  const file = opsCfg ?? (await opsCfgOfProcess(places.firstProcess)) ?? places.files.find(mayExist);
  if (file === undefined)
    throw new CommandError(
      EXIT.usage,
      `found no local monitor: ${places.files.join(' and ')} do not exist; use --url URL or --opsCfg FILE`,
    );
  const { listener, isHttps, certFile } = await readListener(file);
  const host = LOOPBACK.get(listener.host) ?? listener.host ?? '';
  return {
    url: new URL(`${isHttps ? 'https' : 'http'}://${authorityOf(host, listener.port)}/`),
    ca: ca ?? (isHttps ? await readCertificates(certFile, `certFile of ${file}`) : null),
    foundIn: file,
  };
}

/** Returns `host:port` for a URL. */
const authorityOf = (host: string, port: number): string => `${isIPv6(host) ? `[${host}]` : host}:${port}`;

/** The address that reaches a listener on all addresses. */
const LOOPBACK: ReadonlyMap<string | undefined, string> = new Map([
  [undefined, '127.0.0.1'],
  ['0.0.0.0', '127.0.0.1'],
  ['::', '::1'],
]);

function mayExist(file: string): boolean {
  try {
    return statSync(file, { throwIfNoEntry: false }) !== undefined;
  } catch {
    // This user may not enter the folder. Reading the file reports that.
    return true;
  }
}

async function opsCfgOfProcess(folder: string): Promise<string | undefined> {
  // Other systems have no /proc, and it may be hidden from this user.
  const commandLine = await readFile(path.join(folder, 'cmdline'), 'utf8').catch(() => '');
  const file = /\0--?opsCfg[=\0]([^\0]+)/.exec(commandLine)?.[1];
  return file === undefined || path.isAbsolute(file) ? file : `${folder}/cwd/${file}`;
}

async function readListener(file: string) {
  try {
    const { httpListener, httpsListener, httpsRedirect, certFile } = parseOpsSettings(
      await readText(file),
      file,
    );
    const isHttps = httpsListener !== '' && httpsRedirect;
    const listener = parseListenAddress(isHttps ? httpsListener : httpListener);
    if (listener.port === 0) throw new Error('port 0 lets the monitor choose any port');
    return { listener, isHttps, certFile };
  } catch (error) {
    const advice =
      (error as NodeJS.ErrnoException).code === 'EACCES'
        ? 'run this with sudo, or use --url URL'
        : 'use --url URL';
    throw new CommandError(
      EXIT.usage,
      `cannot find the monitor's port in ${file}: ${messageOf(error)}; ${advice}`,
    );
  }
}

async function readCertificates(file: string, origin: string): Promise<string> {
  try {
    const pem = await readText(file);
    certificatesIn(pem);
    return pem;
  } catch (error) {
    throw new CommandError(
      EXIT.usage,
      `cannot use ${file} (${origin}): ${messageOf(error)}; give --ca a readable PEM file`,
    );
  }
}
