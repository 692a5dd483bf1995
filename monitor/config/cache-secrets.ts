import { readdir } from 'node:fs/promises';
import path from 'node:path';
import type { Log } from '../../common/log.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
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
      withSecretValues(profile, (name) => this.#valueOf(name, profile.name)),
    );
    if (profiles.every((profile) => profile === config.profiles.get(profile.name))) return config;
    return { ...config, profiles: new Map(profiles.map((profile) => [profile.name, profile])) };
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
