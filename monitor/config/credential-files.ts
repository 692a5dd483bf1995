import path from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { nullIfMissing } from '../../common/files.ts';
import { type Log, LogThrottle, messageOf } from '../../common/log.ts';
import { UNDECODABLE } from '../../common/text-encoding.ts';
import {
  type ClientCertificate,
  certificateSummary,
  checkReplacement,
  type PemSource,
  parseClientCertificate,
  validityProblem,
} from '../../common/traffic-ops/client-certificate.ts';
import type { OpsSettings } from './settings.ts';
import { readText } from './text-file.ts';

/** The credentials that the files of `credentialsDir` hold. */
export type Credentials = Partial<Pick<OpsSettings, 'username' | 'password' | 'ca'>>;

const CHECK_INTERVAL_MS = 5000;

/**
 * Reads the Traffic Ops credentials from a directory such as a mounted Secret. Missing and empty files are
 * skipped, and so is an empty directory name.
 *
 * @throws {Error} if a file exists but cannot be read, or the user or password is not UTF-8
 */
export async function readCredentials(directory: string): Promise<Credentials> {
  if (directory === '') return {};
  const [username, password, ca] = await Promise.all(
    ['username', 'password', 'ca.crt'].map((name) => textOf(path.join(directory, name))),
  );
  for (const [name, text = ''] of Object.entries({ username, password }))
    if (text.includes(UNDECODABLE))
      throw new Error(`${path.join(directory, name)} is not UTF-8: save it as UTF-8`);
  return { ...(username && { username }), ...(password && { password }), ...(ca && { ca }) };
}

/** Removes the line end that editors and `--from-file` add. Spaces stay: a password may end with one. */
async function textOf(file: string): Promise<string> {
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
  readonly checkIntervalMs?: number;
}

/** Polls the credential files, because a changed Secret sends no signal. */
export class CredentialFiles {
  readonly #options: CredentialFilesOptions;
  readonly #throttle = new LogThrottle();
  #certificateFailed = false;
  #timer: NodeJS.Timeout | null = null;

  constructor(options: CredentialFilesOptions) {
    this.#options = options;
  }

  start(): void {
    this.#timer = setInterval(() => void this.#check(), this.#options.checkIntervalMs ?? CHECK_INTERVAL_MS);
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
  }

  async #check(): Promise<void> {
    const { inUse, onChange, log } = this.#options;
    const before = inUse();
    const certificate = await this.#renewedCertificate(before);
    const now = {
      ...before,
      ...(await this.#credentials(before)),
      ...(certificate && { clientCertificate: certificate }),
    };
    // A SIGHUP may have read them in the meantime.
    if (isDeepStrictEqual(now, before) || inUse() !== before) return;
    if (certificate !== undefined) log.info(`loaded ${certificateSummary(certificate)}`);
    onChange(now);
  }

  async #credentials({ credentialsDir }: OpsSettings): Promise<Credentials> {
    try {
      return await readCredentials(credentialsDir);
    } catch (error) {
      this.#report(
        `the credentials of Traffic Ops cannot be read again: ${messageOf(error)}; the old ones stay in use`,
      );
      return {};
    }
  }

  /** Returns undefined unless the files hold a new, usable pair. */
  async #renewedCertificate(inUse: OpsSettings): Promise<ClientCertificate | undefined> {
    try {
      const found = await readClientCertificate(inUse, null);
      checkReplacement(inUse.clientCertificate, found, Date.now());
      this.#certificateFailed = false;
      return isDeepStrictEqual(found, inUse.clientCertificate) ? undefined : found;
    } catch (error) {
      // The first failure may only mean that one file is new and the other not yet.
      if (this.#certificateFailed)
        this.#report(
          `cannot reload the client certificate for Traffic Ops: ${messageOf(error)}; the last good one stays in use`,
        );
      this.#certificateFailed = true;
      return undefined;
    }
  }

  #report(message: string): void {
    if (this.#throttle.shouldLog('credentials', message, performance.now())) this.#options.log.error(message);
  }
}
