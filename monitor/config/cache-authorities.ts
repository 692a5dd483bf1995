import type { SecureContext } from 'node:tls';
import { systemAuthorities, trustContext } from '../../common/http/trust.ts';
import { type Log, messageOf } from '../../common/log.ts';
import { certificatesIn } from '../../common/pem.ts';
import { WatchedFile } from '../../common/watched-file.ts';
import { readLimitedText } from './text-file.ts';

/**
 * Creates a TLS context that trusts these authorities in addition to the system's.
 *
 * @throws {Error} if `pem` has no certificate or a broken one, which Node.js would silently ignore
 */
export function contextWith(pem: string): SecureContext {
  return trustContext({ ca: [...systemAuthorities(), ...certificatesIn(pem).map(String)] });
}

/** Watches `cache_polling_ca_file`, because authorities are renewed while the monitor runs. */
export class CacheAuthorities {
  readonly #log: Log;
  #file: string | null = null;
  #watched: WatchedFile | null = null;
  #context: SecureContext | undefined;

  constructor(log: Log) {
    this.#log = log;
  }

  /** The TLS context for new connections to caches, or undefined for the default one. */
  get context(): SecureContext | undefined {
    return this.#context;
  }

  /** Switches to this file, or to none. If the file is unusable, the last good authorities stay in use. */
  async follow(file: string | null): Promise<void> {
    if (file === this.#file) return;
    this.stop();
    this.#file = file;
    if (file === null) {
      this.#context = undefined;
      return;
    }
    this.#watched = new WatchedFile({
      path: file,
      read: readLimitedText,
      onContent: (pem) => this.#use(pem, file),
      onProblem: (reason) => this.#refuse(file, reason),
    });
    await this.#watched.start();
  }

  stop(): void {
    this.#watched?.stop();
    this.#watched = null;
  }

  #use(pem: string, file: string): void {
    try {
      this.#context = contextWith(pem);
      this.#log.info(`certificates of caches may be signed by the authorities in ${file}`);
    } catch (error) {
      this.#refuse(file, messageOf(error));
    }
  }

  #refuse(file: string, reason: string): void {
    this.#log.error(
      `the certificate authorities of caches in ${file} cannot be used: ${reason}; the last good ones stay in use; correct the file`,
    );
  }
}
