import { stat } from 'node:fs/promises';
import { isDeepStrictEqual } from 'node:util';
import { replaceFile } from '../common/files.ts';
import { messageOf } from '../common/log.ts';
import { connectionRisk } from '../common/traffic-ops/session.ts';
import { WatchedFile } from '../common/watched-file.ts';
import type { Arguments } from './config/arguments.ts';
import { SettingsError } from './config/read-keys.ts';
import {
  type Environment,
  readOpsSettings,
  readSettings,
  type SettingsRead,
  urlMissing,
} from './config/read-settings.ts';
import { hasSource } from './config/settings.ts';
import { readLimitedText } from './config/text-file.ts';
import { logUnknownKeys } from './config/unknown-key.ts';
import type { MonitorLogs } from './log/logs.ts';
import type { TrafficMonitor } from './traffic-monitor.ts';

export interface ConfigReloaderOptions {
  readonly monitor: Pick<TrafficMonitor, 'reload' | 'reopenLogs' | 'reportError'>;
  readonly logs: Pick<MonitorLogs, 'for' | 'notice'>;
  readonly files: Arguments;
  readonly environment: Environment;
  /** The settings that the monitor starts with. */
  readonly settings: SettingsRead;
}

/**
 * Applies changed settings while the monitor runs. SIGHUP reloads both files; `traffic_ops.cfg` is also
 * reloaded when it changes. If a file is invalid, the current settings stay in use.
 */
export class ConfigReloader {
  readonly #options: ConfigReloaderOptions;
  #inUse: SettingsRead;
  #watched: WatchedFile | null = null;
  /** The reason why the latest settings were refused, or null if they are in use. */
  #refusal: string | null = null;
  /** Reloads run one after the other, and none before the monitor runs. */
  #reloads: Promise<void>;

  /** @param started resolves when the monitor runs */
  constructor(options: ConfigReloaderOptions, started: Promise<void>) {
    this.#options = options;
    this.#inUse = options.settings;
    // A failed start ends the process, so no reload may run after it.
    const never = new Promise<void>(() => {});
    this.#reloads = started.then(
      () => this.#watch(),
      () => never,
    );
  }

  /** Handles SIGHUP: reloads both files and reopens all logs. */
  reload(): void {
    this.#queue(async () => {
      const { monitor, files, environment } = this.#options;
      try {
        await this.#apply(await readSettings(files, environment));
        this.#accepted('reloaded both config files');
      } catch (error) {
        this.#refusal = messageOf(error);
        monitor.reopenLogs();
        const next = error instanceof SettingsError ? ', then send SIGHUP again' : '';
        monitor.reportError(
          `SIGHUP: the new config is refused, the old one stays in force: ${this.#refusal}${next}`,
        );
      }
      await this.#writeResult();
    });
  }

  stop(): void {
    this.#watched?.stop();
  }

  /** A signal has no answer, so `systemctl reload` waits for this file. It is empty after a success. */
  async #writeResult(): Promise<void> {
    const { monitor, environment } = this.#options;
    const file = environment['RELOAD_RESULT_FILE'];
    if (!file) return;
    await replaceFile(file, Buffer.from(this.#refusal ?? '')).catch((error: unknown) =>
      monitor.reportError(`cannot write the result of the reload to ${file}: ${messageOf(error)}`),
    );
  }

  async #watch(): Promise<void> {
    const { monitor, files, settings } = this.#options;
    // The operator replaces its pods one by one when this file changes. An old pod still has the old Secret,
    // which must not be sent to a new Traffic Ops.
    if (settings.monitor.assignmentConfigMap !== null) return;
    // A pipe, as in `--opsCfg <(command)`, can be read only once.
    if (files.cdn !== undefined || !(await isFile(files.opsCfg))) return;
    this.#watched = new WatchedFile({
      path: files.opsCfg,
      read: readLimitedText,
      onContent: () => this.#queue(() => this.#reloadOps()),
      onProblem: (reason) =>
        monitor.reportError(
          `${files.opsCfg} cannot be read, its settings stay in force: ${reason}; restore the file, and let this process read it`,
        ),
    });
    await this.#watched.start();
  }

  async #reloadOps(): Promise<void> {
    const { monitor, files, environment } = this.#options;
    try {
      const ops = await readOpsSettings(files.opsCfg, environment);
      // The watcher also reports the initial content, and a SIGHUP may have applied the change already.
      if (isDeepStrictEqual(ops, this.#inUse.ops)) return;
      await this.#apply({ monitor: this.#inUse.monitor, ops });
      this.#accepted(`applied the changed ${files.opsCfg}`);
    } catch (error) {
      const refusal = messageOf(error);
      // A SIGHUP may have refused the same file already.
      if (refusal === this.#refusal) return;
      this.#refusal = refusal;
      monitor.reportError(
        `the changed ${files.opsCfg} is refused, the old settings stay in force: ${refusal}`,
      );
    }
  }

  /** Logs a successful reload. After a refusal it is logged even if the info log is off. */
  #accepted(message: string): void {
    const { logs } = this.#options;
    if (this.#refusal === null) logs.for('main').info(message);
    else logs.notice('main', message);
    this.#refusal = null;
  }

  async #apply(settings: SettingsRead): Promise<void> {
    // The monitor would never get another snapshot without Traffic Ops.
    if (!hasSource(settings.ops) && hasSource(this.#inUse.ops))
      throw urlMissing(this.#options.files.opsCfg, settings.ops);
    await this.#options.monitor.reload(settings);
    const log = this.#options.logs.for('config');
    const risk = connectionRisk(settings.ops);
    // Log rotation sends SIGHUP too, and changes nothing.
    if (risk !== null && risk !== connectionRisk(this.#inUse.ops)) log.warning(risk);
    this.#inUse = settings;
    logUnknownKeys(settings, log);
  }

  #queue(reload: () => Promise<void>): void {
    this.#reloads = this.#reloads.then(reload);
  }
}

async function isFile(path: string): Promise<boolean> {
  try {
    return (await stat(path)).isFile();
  } catch {
    // The file may come back.
    return true;
  }
}
