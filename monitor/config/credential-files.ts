import path from 'node:path';
import type { Log } from '../../common/log.ts';
import { LogThrottle } from '../../common/log-throttle.ts';
import { messageOf } from '../../common/message-of.ts';
import { readText, UNDECODABLE } from './file-text.ts';
import type { OpsSettings } from './settings.ts';

/** The credentials that the files of `credentialsDir` hold. */
export type Credentials = Partial<Pick<OpsSettings, 'username' | 'password' | 'ca'>>;

/** How often to check whether the files were replaced: ms. */
const LOOK_EVERY_MS = 5000;

/**
 * Reads the credentials of Traffic Ops from a directory, as Kubernetes mounts a Secret. A credential is left
 * out if its file is missing or empty.
 *
 * @param directory empty: there is no such directory
 * @throws {Error} if a file exists but cannot be read, or a user or password is not UTF-8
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
  /** The settings in force. */
  readonly inUse: () => OpsSettings;
  /** Gets the settings in force, with the new credentials. */
  readonly onChange: (settings: OpsSettings) => void;
  readonly log: Log;
  readonly lookEveryMs?: number;
}

/** Watches for credentials that are replaced while the monitor runs: a change of a Secret sends no signal. */
export class CredentialFiles {
  readonly #options: CredentialFilesOptions;
  readonly #notices = new LogThrottle();
  #timer: NodeJS.Timeout | null = null;

  constructor(options: CredentialFilesOptions) {
    this.#options = options;
  }

  start(): void {
    this.#timer = setInterval(() => void this.#look(), this.#options.lookEveryMs ?? LOOK_EVERY_MS);
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
  }

  async #look(): Promise<void> {
    const { inUse, onChange, log } = this.#options;
    const before = inUse();
    try {
      const now = { ...before, ...(await readCredentials(before.credentialsDir)) };
      // A SIGHUP may have read them in the meantime.
      const isNews = (['username', 'password', 'ca'] as const).some((key) => now[key] !== before[key]);
      if (isNews && inUse() === before) onChange(now);
    } catch (error) {
      const reason = messageOf(error);
      if (this.#notices.shouldLog('credentials', reason, performance.now()))
        log.error(`the credentials of Traffic Ops cannot be read again: ${reason}; the old ones stay in use`);
    }
  }
}
