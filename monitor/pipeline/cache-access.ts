import { isIP } from 'node:net';
import type { SecureContext } from 'node:tls';
import { FileWatcher } from '../../common/file-watcher.ts';
import type { Log } from '../../common/log.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { CacheSecrets } from '../config/cache-secrets.ts';
import { CacheTls } from '../config/cache-tls.ts';
import type { Environment } from '../config/read-settings.ts';
import type { MonitorSettings } from '../config/settings.ts';
import { CacheAddresses } from './cache-addresses.ts';
import { SideFile } from './side-file.ts';

export interface CacheAccessOptions {
  readonly settings: () => MonitorSettings;
  readonly environment: Environment;
  readonly log: Log;
  /** Called when `fill` has another result. It must not throw. Without it, nothing is written to disk. */
  readonly onChange?: () => void;
}

/** Has what a monitor needs to reach the caches, beyond the snapshot: addresses, passwords and certificates. */
export class CacheAccess {
  readonly #options: CacheAccessOptions;
  readonly #tls = new CacheTls();
  readonly #secrets: CacheSecrets;
  readonly #addresses: CacheAddresses;
  readonly #addressFile: SideFile;
  readonly #watchers: readonly FileWatcher[];
  #saving = Promise.resolve();

  constructor(options: CacheAccessOptions) {
    const { settings, environment, log, onChange } = options;
    this.#options = options;
    this.#secrets = new CacheSecrets(environment, log);
    this.#addresses = new CacheAddresses({
      log,
      onChange: () => {
        this.#saveAddresses();
        onChange?.();
      },
    });
    this.#addressFile = new SideFile({
      name: 'addresses',
      backupFile: () => settings().tmConfigBackupFile,
      log,
      unread: 'caches that are listed by name wait for DNS',
      unwritten: 'they stay in use, but a restart needs DNS',
    });
    this.#watchers = [
      new FileWatcher({
        reload: async () => {
          if (await this.#tls.load(settings())) log.info('loaded the certificates for polls of caches');
        },
        onProblem: (reason) =>
          log.error(`${reason}; the last good certificates stay in use; correct the file`),
        toleratesOneFailure: true,
      }),
      new FileWatcher({
        reload: async () => {
          if (await this.#secrets.load(settings().cachePollingSecretsDir)) onChange?.();
        },
        onProblem: (reason) =>
          log.warning(
            `cannot read cache_polling_secrets_dir: ${reason}; the last passwords stay in use; check the path and the permissions`,
          ),
      }),
    ];
  }

  /** The TLS context for new connections to caches, or undefined for the default one. */
  get secureContext(): SecureContext | undefined {
    return this.#tls.context;
  }

  get certificates(): CacheTls['certificates'] {
    return this.#tls.certificates;
  }

  /** Call it before the first snapshot. */
  async start(): Promise<void> {
    const saved = await this.#addressFile.read(
      (one) => [one.string('name'), one.strings('addresses').filter(isIP)] as const,
    );
    this.#addresses.restore(new Map(saved));
    await this.reload();
    for (const watcher of this.#watchers) watcher.start();
  }

  /** Reads the files that the settings name now. */
  async reload(): Promise<void> {
    for (const watcher of this.#watchers) await watcher.reload();
  }

  /** See `CacheAddresses.follow`. */
  async follow(config: MonitoringConfig, patienceMs?: number): Promise<void> {
    await this.#addresses.follow(config, patienceMs);
    this.#saveAddresses();
  }

  /** Returns the config with addresses and passwords. Never serve the result's credentials. */
  fill(config: MonitoringConfig): MonitoringConfig {
    return this.#addresses.fill(this.#secrets.fill(config));
  }

  async stop(): Promise<void> {
    for (const watcher of this.#watchers) watcher.stop();
    this.#addresses.stop();
    await this.#saving;
  }

  #saveAddresses(): void {
    if (this.#options.onChange === undefined) return;
    const items = Array.from(this.#addresses.known, ([name, addresses]) => ({ name, addresses }));
    this.#saving = this.#saving.then(() => this.#addressFile.write(items));
  }
}
