import { readdir } from 'node:fs/promises';
import path from 'node:path';
import type { Log } from '../../common/log.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { fitsInHeader } from '../../common/snapshot/poll-headers.ts';
import { SECRET_PREFIX, withSecretValues } from '../../common/snapshot/profile-secrets.ts';
import { readSecretFile } from './credential-files.ts';
import type { Environment } from './read-settings.ts';

/** The values of `${TM_SECRET_NAME}`: the files in `cache_polling_secrets_dir`, or else environment variables. */
export class CacheSecrets {
  readonly #environment: Environment;
  readonly #log: Pick<Log, 'warning'>;
  /** A value stays if its file becomes empty or is removed. */
  readonly #files = new Map<string, string>();
  readonly #missing = new Set<string>();
  /** The last value of each secret that fits in a header, and the last one that has been logged as unfit. */
  readonly #inHeaders = new Map<string, string>();
  readonly #unfit = new Map<string, string>();

  constructor(environment: Environment, log: Pick<Log, 'warning'>) {
    this.#environment = environment;
    this.#log = log;
  }

  /** Reads the files, and returns true if a value has changed. @throws Error, and then no value changes */
  async load(directory: string | null): Promise<boolean> {
    if (directory === null) return false;
    const names = (await readdir(directory)).filter((name) => name.startsWith(SECRET_PREFIX));
    const found = await Promise.all(
      names.map(async (name) => [name, await readSecretFile(path.join(directory, name))] as const),
    );
    const changed = found.filter(([name, value]) => value !== '' && value !== this.#files.get(name));
    for (const [name, value] of changed) this.#files.set(name, value);
    return changed.length > 0;
  }

  /** Returns the config with the secrets in its profiles. It logs each missing secret once. */
  fill(config: MonitoringConfig): MonitoringConfig {
    const profiles = Array.from(config.profiles.values(), (profile) =>
      withSecretValues(profile, {
        inPassword: (name) => this.#valueOf(name, profile.name),
        inHeader: (name) => this.#headerValueOf(name, profile.name),
      }),
    );
    if (profiles.every((profile) => profile === config.profiles.get(profile.name))) return config;
    return { ...config, profiles: new Map(profiles.map((profile) => [profile.name, profile])) };
  }

  #headerValueOf(name: string, profile: string): string | undefined {
    // A variable from a Kubernetes Secret often ends in a newline.
    const value = this.#valueOf(name, profile)?.trim();
    if (value === undefined) return undefined;
    if (value !== '' && fitsInHeader(value)) {
      this.#inHeaders.set(name, value);
      this.#unfit.delete(name);
    } else if (this.#unfit.get(name) !== value) {
      this.#unfit.set(name, value);
      const effect = this.#inHeaders.has(name)
        ? 'its last value stays in use'
        : 'its caches will refuse the polls';
      this.#log.warning(
        `profile "${profile}": the secret ${name} cannot be sent in a header, so ${effect}; make it one line of text without control characters`,
      );
    }
    return this.#inHeaders.get(name);
  }

  #valueOf(name: string, profile: string): string | undefined {
    const value = this.#files.get(name) ?? (this.#environment[name] || undefined);
    if (value !== undefined || this.#missing.has(name)) return value;
    this.#missing.add(name);
    this.#log.warning(
      `profile "${profile}": the secret ${name} is not set, so its caches will refuse the polls; set that environment variable, or save a file of that name in cache_polling_secrets_dir`,
    );
    return undefined;
  }
}
