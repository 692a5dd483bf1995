import { type ChildProcess, type IOType, type SpawnOptions, spawn } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { moduleFile, projectFolder } from '../common/program-info.ts';
import type { SimulatedTrafficOps } from './traffic-ops.ts';
import type { WorldMonitor } from './world-parts.ts';

const MAX_OUTPUT_LINES = 40;
const STOP_TIMEOUT_MS = 5000;

interface LaunchOptions extends Pick<SpawnOptions, 'cwd' | 'env' | 'detached'> {
  /** Defaults to this program's own Node.js. */
  readonly node?: string;
  readonly nodeFlags?: readonly string[];
  /** A command that replaces itself with Node.js, such as `ip netns exec NAME`. */
  readonly wrapper?: readonly string[];
  /** Where stdout and stderr go. By default they are dropped. */
  readonly output?: IOType | number;
}

/** Starts the module `main` with its config files or other arguments. The process ends when this one does. */
export function spawnMonitor(
  main: string,
  given: MonitorFiles | readonly string[],
  { node = process.execPath, nodeFlags = [], wrapper = [], output = 'ignore', ...options }: LaunchOptions,
): ChildProcess {
  const guard = pathToFileURL(moduleFile('sim/end-with-parent')).href;
  const args = 'opsCfg' in given ? ['--opsCfg', given.opsCfg, '--config', given.config] : given;
  const [program = node, ...rest] = [...wrapper, node, ...nodeFlags, '--import', guard, main, ...args];
  return spawn(program, rest, {
    ...options,
    stdio: ['ignore', output, output, 'ipc'],
  });
}

/** A Traffic Monitor as a child process that never outlives this one. */
export class MonitorProcess {
  /** Resolves on exit, with a description of how it ended. */
  readonly ended: Promise<string>;
  readonly #child: ChildProcess;
  #lines: string[] = [];
  #running = true;

  /** Starts the module `main` with this program's own Node. */
  constructor(main: string, files: MonitorFiles) {
    // A separate process group keeps Ctrl-C from reaching the monitor, so that the demo can stop it cleanly.
    this.#child = spawnMonitor(main, files, { cwd: projectFolder, detached: true, output: 'pipe' });
    this.#child.stdout?.on('data', (chunk: Buffer) => this.#keep(chunk));
    this.#child.stderr?.on('data', (chunk: Buffer) => this.#keep(chunk));
    this.ended = new Promise((resolve) => {
      this.#child.once('error', (error) => this.#end(`could not be started: ${error.message}`, resolve));
      this.#child.once('close', (code, signal) => {
        this.#end(signal === null ? `ended with exit code ${code}` : `was ended by ${signal}`, resolve);
      });
    });
  }

  /** Undefined if it could not be started. */
  get pid(): number | undefined {
    return this.#child.pid;
  }

  get running(): boolean {
    return this.#running;
  }

  /** The last lines of its output. */
  get lastOutput(): string {
    return this.#lines.join('\n').trim();
  }

  /** Sends SIGTERM, then SIGKILL if it does not exit in time. Safe to call twice. */
  async stop(): Promise<void> {
    if (!this.#running) return;
    this.#child.kill('SIGTERM');
    const timer = setTimeout(() => this.kill(), STOP_TIMEOUT_MS);
    await this.ended;
    clearTimeout(timer);
  }

  /** Sends SIGKILL; works while this process is exiting. */
  kill(): void {
    if (this.#running) this.#child.kill('SIGKILL');
  }

  #end(how: string, resolve: (how: string) => void): void {
    this.#running = false;
    resolve(how);
  }

  #keep(chunk: Buffer): void {
    const [first = '', ...rest] = chunk.toString().split('\n');
    const last = this.#lines.pop() ?? '';
    this.#lines.push(last + first, ...rest);
    this.#lines = this.#lines.slice(-MAX_OUTPUT_LINES);
  }
}

export interface MonitorFiles {
  readonly opsCfg: string;
  readonly config: string;
}

/**
 * Writes `traffic_ops.cfg` and `traffic_monitor.cfg` for a Traffic Monitor of the simulated CDN. They use
 * only files in `folder` and loopback addresses.
 *
 * @param settings keys of `traffic_monitor.cfg` that replace the usual ones
 */
export async function writeMonitorFiles(
  folder: string,
  trafficOps: SimulatedTrafficOps,
  monitor: Pick<WorldMonitor, 'name' | 'ip' | 'port'>,
  settings: Readonly<Record<string, unknown>> = {},
): Promise<MonitorFiles> {
  await mkdir(folder, { recursive: true });
  const files = { opsCfg: join(folder, 'traffic_ops.cfg'), config: join(folder, 'traffic_monitor.cfg') };
  await writeJson(files.opsCfg, {
    username: trafficOps.username,
    password: trafficOps.password,
    url: trafficOps.url,
    insecure: true,
    cdnName: trafficOps.content.cdn,
    httpListener: `${monitor.ip}:${monitor.port}`,
  });
  await writeJson(files.config, {
    short_hostname_override: monitor.name,
    cache_polling_protocol: 'ipv4only',
    monitor_config_polling_interval_ms: 2000,
    health_flush_interval_ms: 20,
    stat_flush_interval_ms: 20,
    drain_ms: 0,
    crconfig_backup_file: join(folder, 'crconfig.backup'),
    tmconfig_backup_file: join(folder, 'tmconfig.backup'),
    log_location_access: 'null',
    log_location_debug: 'null',
    log_location_error: 'stderr',
    log_location_event: 'null',
    log_location_info: 'null',
    log_location_warning: 'stderr',
    ...settings,
  });
  return files;
}

async function writeJson(path: string, value: unknown): Promise<void> {
  await writeFile(path, `${JSON.stringify(value, null, 2)}\n`);
}
