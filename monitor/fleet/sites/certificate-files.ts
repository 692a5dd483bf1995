import { FileWatcher } from '../../../common/file-watcher.ts';
import { type Log, messageOf } from '../../../common/log.ts';
import type { SiteSettings } from '../../config/settings.ts';
import { readText } from '../../config/text-file.ts';
import { hostsProblem, SiteCertificate } from '../links/certificate.ts';
import { handshakeProblem } from '../links/handshake.ts';

export interface CertificateFilesOptions {
  /** A reload may change the paths. */
  readonly settings: () => Pick<SiteSettings, 'certFile' | 'keyFile' | 'caFile'>;
  /** Returns the hosts in this site's URLs, as far as they are known. */
  readonly hosts?: () => readonly string[];
  /** Returns ms since the epoch. Replaced in tests. */
  readonly now?: () => number;
  readonly log: Log;
  readonly onChange: (current: SiteCertificate) => void;
}

const RELOAD_INTERVAL_MS = 2000;

/** Reads a site's three files, and again every few seconds, because a renewal sends no signal. */
export class CertificateFiles {
  readonly #options: CertificateFilesOptions;
  readonly #watcher: FileWatcher;
  #current: SiteCertificate | null = null;
  #texts = '';

  constructor(options: CertificateFilesOptions) {
    this.#options = options;
    const onProblem = (reason: string): void =>
      options.log.error(`${reason}; the last good certificate stays in use until the files are usable`);
    this.#watcher = new FileWatcher({ reload: () => this.#renew(), onProblem, toleratesOneFailure: true });
  }

  /** The last usable content. Call `start` first. */
  get current(): SiteCertificate {
    if (this.#current === null) throw new Error("the site's certificate has not been read yet");
    return this.#current;
  }

  /** @throws Error if the files cannot be used. An expired certificate can: the site's own caches need none. */
  async start(): Promise<void> {
    await this.#read();
    this.#watcher.start(RELOAD_INTERVAL_MS);
  }

  stop(): void {
    this.#watcher.stop();
  }

  /** Switches to new content, unless other sites would refuse it and accept the one in use. Never rejects. */
  reload(): Promise<void> {
    return this.#watcher.reload();
  }

  async #renew(): Promise<void> {
    if (!(await this.#read())) return;
    const { expires } = this.current.status(0);
    this.#options.log.info(`this site uses its new certificate files, which are valid until ${expires}`);
    this.#options.onChange(this.current);
  }

  /** Checks the files of a reload. @throws Error if they have expired, unless they are already in use */
  async checkReload(settings: SiteSettings): Promise<void> {
    const wanted = new CertificateFiles({ ...this.#options, settings: () => settings });
    // `reload` reports unreadable files, and keeps the last good ones.
    if (!(await wanted.#read().catch(() => false))) return;
    const { expires, problem } = wanted.current.status(Date.now());
    if (Date.parse(expires) >= Date.now()) return;
    const message = `site_cert_file "${settings.certFile}": ${problem}; other sites refuse it; replace it`;
    if (wanted.#texts !== this.#texts) throw new Error(message);
    this.#options.log.warning(message);
  }

  /** @throws Error if the files cannot be used, or must not replace the certificate in use */
  async #read(): Promise<boolean> {
    const { certFile, keyFile, caFile } = this.#options.settings();
    try {
      const [cert, key, ca] = await Promise.all([readText(certFile), readText(keyFile), readText(caFile)]);
      const texts = JSON.stringify([cert, key, ca]);
      if (texts === this.#texts) return false;
      const next = new SiteCertificate({ cert, key, ca });
      const problem = this.#current && (await this.#replacementProblem(this.#current, next));
      if (problem !== null) throw new Error(`other sites would refuse it: ${problem}`);
      this.#current = next;
      this.#texts = texts;
      return true;
    } catch (error) {
      throw new Error(
        `the site's certificate cannot be loaded from ${certFile}, ${keyFile} and ${caFile}: ${messageOf(error)}`,
      );
    }
  }

  /** Returns null if `next` works, or if the certificate in use does not work either. */
  async #replacementProblem(inUse: SiteCertificate, next: SiteCertificate): Promise<string | null> {
    const { now = Date.now } = this.#options;
    const hosts = this.#options.hosts?.() ?? [];
    const problemOf = async (one: SiteCertificate): Promise<string | null> =>
      one.status(now(), hosts).problem ?? (await handshakeProblem(one.pem));
    const dropped = next.missingHosts(hosts).filter((host) => inUse.missingHosts([host]).length === 0);
    const problem = (await problemOf(next)) ?? (dropped.length > 0 ? hostsProblem(dropped) : null);
    return problem === null || (await problemOf(inUse)) !== null ? null : problem;
  }
}
