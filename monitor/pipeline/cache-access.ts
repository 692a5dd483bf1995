import type { SecureContext } from 'node:tls';
import { FileWatcher } from '../../common/file-watcher.ts';
import type { Log } from '../../common/log.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { CacheSecrets } from '../config/cache-secrets.ts';
import { CacheTls } from '../config/cache-tls.ts';
import type { Environment } from '../config/read-settings.ts';
import type { MonitorSettings } from '../config/settings.ts';
import { planTarget } from '../poll/poll-targets.ts';
import { FollowedNames, type FollowedNamesOptions } from './followed-names.ts';
import { askService } from './names/service-answer.ts';
import { TrialPolls } from './trial-polls.ts';

export interface CacheAccessOptions extends Pick<FollowedNamesOptions, 'testerOf'> {
  readonly userAgent: string;
  readonly settings: () => MonitorSettings;
  readonly environment: Environment;
  readonly log: Log;
  /** Called when `fill` has another result. It must not throw. Without it, nothing is written to disk. */
  readonly onChange?: () => void;
}

/** Has what a monitor needs to reach the caches, beyond the snapshot: addresses, passwords and certificates. */
export class CacheAccess {
  readonly names: FollowedNames;
  readonly #tls = new CacheTls();
  readonly #secrets: CacheSecrets;
  readonly #watchers: readonly FileWatcher[];
  readonly #end = new AbortController();

  constructor({ settings, environment, userAgent, log, testerOf, onChange }: CacheAccessOptions) {
    this.#secrets = new CacheSecrets(environment, log);
    const [secureContext, { signal }] = [() => this.secureContext, this.#end];
    const trials = new TrialPolls({ userAgent, settings, secureContext }, signal);
    this.names = new FollowedNames({
      ...{ log, testerOf, onChange },
      backupFile: () => settings().tmConfigBackupFile,
      requests: {
        passes: async (cache, config) =>
          [...(await trials.poll(cache, this.#secrets.fill(config))).values()].includes(null),
        ask: async (cache, config) => {
          const server = config.caches.get(cache);
          const target =
            server && planTarget(server, this.#secrets.fill(config), settings().cachePollingProtocol);
          return typeof target === 'object' ? askService(target, { userAgent, secureContext, signal }) : null;
        },
      },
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
            `cannot read cache_polling_secrets_dir: ${reason}; the last secrets stay in use; check the path and the permissions`,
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
    await this.names.start();
    await this.reload();
    for (const watcher of this.#watchers) watcher.start();
  }

  /** Reads the files that the settings name now. */
  async reload(): Promise<void> {
    for (const watcher of this.#watchers) await watcher.reload();
  }

  /** Returns the config with addresses and passwords. Never serve the result's credentials. */
  fill(config: MonitoringConfig): MonitoringConfig {
    return this.names.fill(this.#secrets.fill(config));
  }

  async stop(): Promise<void> {
    for (const watcher of this.#watchers) watcher.stop();
    this.#end.abort();
    await this.names.stop();
  }
}
