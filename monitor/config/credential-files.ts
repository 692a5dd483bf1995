import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { FileWatcher } from '../../common/file-watcher.ts';
import { nullIfMissing } from '../../common/files.ts';
import { type Log, messageOf } from '../../common/log.ts';
import { checkReplacement } from '../../common/pem.ts';
import { UNDECODABLE } from '../../common/text-encoding.ts';
import {
  type ClientCertificate,
  certificateSummary,
  type PemSource,
  parseClientCertificate,
  validityProblem,
} from '../../common/traffic-ops/client-certificate.ts';
import type { OpsSettings } from './settings.ts';
import { readText } from './text-file.ts';

/** The credentials that the files of `credentialsDir` hold. */
export type Credentials = Partial<Pick<OpsSettings, 'username' | 'password' | 'ca'>>;

/**
 * Reads the Traffic Ops credentials from a directory such as a mounted Secret. Missing and empty files are
 * skipped, and so is an empty directory name.
 *
 * @throws {Error} if a file exists but cannot be read, or the user or password is not UTF-8
 */
export async function readCredentials(directory: string): Promise<Credentials> {
  if (directory === '') return {};
  const [username, password, ca] = await Promise.all(
    ['username', 'password', 'ca.crt'].map((name) => readSecretFile(path.join(directory, name))),
  );
  for (const [name, text = ''] of Object.entries({ username, password }))
    if (text.includes(UNDECODABLE))
      throw new Error(`${path.join(directory, name)} is not UTF-8: save it as UTF-8`);
  return { ...(username && { username }), ...(password && { password }), ...(ca && { ca }) };
}

/** Removes the line end that editors and `--from-file` add. Spaces stay: a password may end with one. */
export async function readSecretFile(file: string): Promise<string> {
  return (await readText(file).catch(nullIfMissing))?.replace(/[\r\n]+$/, '') ?? '';
}

/**
 * Reads and validates the client certificate for Traffic Ops and its key. Returns undefined if none is configured.
 *
 * @param validAtMs the time at which it must be valid, or null to accept any dates
 * @throws {Error} that says what is wrong and what to do
 */
export async function readClientCertificate(
  { clientCertFile, clientKeyFile }: Pick<OpsSettings, 'clientCertFile' | 'clientKeyFile'>,
  validAtMs: number | null = Date.now(),
): Promise<ClientCertificate | undefined> {
  if (clientCertFile === '') return undefined;
  const cert = await pemFile(clientCertFile);
  if (clientKeyFile === '' && !cert.text.includes('PRIVATE KEY'))
    throw new Error(`${clientCertFile} has no private key: set "clientKeyFile"`);
  const certificate = parseClientCertificate(
    cert,
    clientKeyFile === '' ? cert : await pemFile(clientKeyFile),
  );
  const problem = validAtMs === null ? null : validityProblem(certificate, validAtMs);
  if (problem !== null) throw new Error(problem);
  return certificate;
}

async function pemFile(name: string): Promise<PemSource> {
  try {
    return { name, text: await readText(name) };
  } catch (error) {
    throw new Error(`${name} cannot be read (${messageOf(error)}): check the path and the permissions`);
  }
}

export interface CredentialFilesOptions {
  /** Returns the current settings. */
  readonly inUse: () => OpsSettings;
  /** Receives the current settings with the new credentials. */
  readonly onChange: (settings: OpsSettings) => void;
  readonly log: Log;
}

/** Watches the files with the credentials and the client certificate. */
export class CredentialFiles extends FileWatcher {
  constructor(options: CredentialFilesOptions) {
    const onProblem = (reason: string): void => options.log.error(reason);
    super({ reload: () => reloadCredentials(options), onProblem, toleratesOneFailure: true });
  }
}

/** Applies what is usable, and then throws the problems of the rest. */
async function reloadCredentials({ inUse, onChange, log }: CredentialFilesOptions): Promise<void> {
  const before = inUse();
  const problems: string[] = [];
  const certificate = await renewedCertificate(before).catch((error: unknown): undefined => {
    problems.push(
      `cannot reload the client certificate for Traffic Ops: ${messageOf(error)}; the last good one stays in use`,
    );
  });
  const credentials = await readCredentials(before.credentialsDir).catch((error: unknown): undefined => {
    problems.push(
      `the credentials of Traffic Ops cannot be read again: ${messageOf(error)}; the old ones stay in use`,
    );
  });
  const now = { ...before, ...credentials, ...(certificate && { clientCertificate: certificate }) };
  // A SIGHUP may have read them in the meantime.
  if (!isDeepStrictEqual(now, before) && inUse() === before) {
    if (certificate !== undefined) log.info(`loaded ${certificateSummary(certificate)}`);
    onChange(now);
  }
  if (problems.length > 0) throw new Error(problems.join('; '));
}

/** Returns undefined if the files have the pair in use. @throws Error if they must not replace it */
async function renewedCertificate(inUse: OpsSettings): Promise<ClientCertificate | undefined> {
  const found = await readClientCertificate(inUse, null);
  checkReplacement(inUse.clientCertificate, found, validityProblem);
  return isDeepStrictEqual(found, inUse.clientCertificate) ? undefined : found;
}
