/** Finds the monitor to ask. */
import { statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { connect, isIPv6 } from 'node:net';
import path from 'node:path';
import { hostOf } from '../../../common/http/host-names.ts';
import { parseListenAddress } from '../../../common/listen-address.ts';
import { messageOf } from '../../../common/log.ts';
import { certificatesIn } from '../../../common/pem.ts';
import { DEFAULT_LISTEN } from '../../config/arguments.ts';
import { parseOpsSettings } from '../../config/ops-settings.ts';
import { readText } from '../../config/text-file.ts';
import type { StatusOptions } from './arguments.ts';
import { CommandError, EXIT } from './exit-codes.ts';

export interface MonitorAddress {
  /** Ends with a slash, and may hold credentials. */
  readonly url: URL;
  /** The trusted certificates as PEM, or null for those of the system. */
  readonly ca: string | null;
  /** Where the address of a local monitor is from, such as its `traffic_ops.cfg`. Null if the user gave it. */
  readonly foundIn: string | null;
}

export interface Places {
  /** The folder in `/proc` of the first process. In a container, that is the monitor. */
  readonly firstProcess: string;
  readonly files: readonly string[];
  /** The default of `--listen`. */
  readonly listen: string;
}

/** The files are those of the image, and of the `.rpm` and `.deb`. */
const USUAL_PLACES: Places = {
  firstProcess: '/proc/1',
  files: ['/etc/traffic-monitor/traffic_ops.cfg', '/opt/traffic_monitor/conf/traffic_ops.cfg'],
  listen: DEFAULT_LISTEN,
};

/** Returns `--url`, or the listener of the local monitor. @throws {CommandError} if it cannot find one */
export async function findMonitor(
  { url, opsCfg, caFile }: Pick<StatusOptions, 'url' | 'opsCfg' | 'caFile'>,
  places: Places = USUAL_PLACES,
): Promise<MonitorAddress> {
  const ca = caFile === null ? null : await readCertificates(caFile, '--ca');
  if (url !== null) return { url, ca, foundIn: null };
  if (opsCfg !== null) return addressIn(opsCfg, ca);
  // Other systems have no /proc, and it may be hidden from this user.
  const commandLine = await readFile(path.join(places.firstProcess, 'cmdline'), 'utf8').catch(() => '');
  const flag = (name: string) => new RegExp(`\\0--?${name}[=\\0]([^\\0]+)`).exec(commandLine)?.[1];
  const named = flag('opsCfg');
  if (named !== undefined)
    return addressIn(path.isAbsolute(named) ? named : `${places.firstProcess}/cwd/${named}`, ca);
  const listen = flag('cdn') && flag('listen');
  const byFlags = {
    url: urlOf(parseListenAddress(listen || places.listen), false),
    ca,
    foundIn: listen ? '--listen' : 'the default of --listen',
  };
  const file = flag('cdn') ? undefined : places.files.find(mayExist);
  if (file === undefined) return byFlags;
  // The packages install this file even if the monitor runs with --cdn.
  const byFile = addressIn(file, ca);
  const isInUse = await byFile.then(
    ({ url }) => isListening(url),
    () => false,
  );
  return !isInUse && (await isListening(byFlags.url)) ? byFlags : byFile;
}

async function addressIn(file: string, ca: string | null): Promise<MonitorAddress> {
  const { listener, isHttps, certFile } = await readListener(file);
  return {
    url: urlOf(listener, isHttps),
    ca: ca ?? (isHttps ? await readCertificates(certFile, `certFile of ${file}`) : null),
    foundIn: file,
  };
}

const urlOf = ({ host, port }: ReturnType<typeof parseListenAddress>, isHttps: boolean): URL =>
  new URL(`${isHttps ? 'https' : 'http'}://${authorityOf(LOOPBACK.get(host) ?? host ?? '', port)}/`);

/** A local port accepts or refuses immediately, unless its monitor is overloaded. That counts as listening. */
function isListening({ href, port, protocol }: URL): Promise<boolean> {
  const socket = connect(Number(port || (protocol === 'https:' ? 443 : 80)), hostOf(href));
  return new Promise<boolean>((resolve) => {
    socket.setTimeout(1000, () => resolve(true));
    socket.on('connect', () => resolve(true)).on('error', () => resolve(false));
  }).finally(() => socket.destroy());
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
