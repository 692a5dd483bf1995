import path from 'node:path';
import { type Log, LogThrottle, messageOf } from '../../common/log.ts';
import type { OpsSettings } from './settings.ts';
import { readText, UNDECODABLE } from './text-file.ts';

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
  try {
    return (await readText(file)).replace(/[\r\n]+$/, '');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return '';
    throw error;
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
    try {
      const now = { ...before, ...(await readCredentials(before.credentialsDir)) };
      // A SIGHUP may have read them in the meantime.
      const hasChanged = (['username', 'password', 'ca'] as const).some((key) => now[key] !== before[key]);
      if (hasChanged && inUse() === before) onChange(now);
    } catch (error) {
      const reason = messageOf(error);
      if (this.#throttle.shouldLog('credentials', reason, performance.now()))
        log.error(`the credentials of Traffic Ops cannot be read again: ${reason}; the old ones stay in use`);
    }
  }
}
