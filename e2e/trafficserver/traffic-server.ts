import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '../cluster/host-command.ts';

const program = '/usr/bin/traffic_server';
const manager = '/usr/bin/traffic_manager';
const modules = '/usr/lib/trafficserver/modules';
const defaultConfig = '/etc/trafficserver';
const plugins = ['system_stats.so', 'stats_over_http.so', 'remap_stats.so'] as const;

const startTimeoutMs = 120_000;
const stopTimeoutMs = 10_000;
const checkIntervalMs = 100;

/** Returns a message that lists the missing files, or null if all are installed. */
export function missingParts(): string | null {
  const files = [program, defaultConfig, ...plugins.map((plugin) => path.join(modules, plugin))];
  const missing = files.filter((file) => !fs.existsSync(file));
  if (missing.length === 0) return null;
  return `needs Debian's trafficserver and trafficserver-experimental-plugins; missing: ${missing.join(', ')}`;
}

interface TrafficServerOptions {
  /** Runs it under `traffic_manager`, as Debian's service does. `reload` needs that. */
  readonly isManaged?: boolean;
  readonly keepAliveSeconds?: number;
}

/** A real Apache Traffic Server on loopback, with its own run root; it never outlives this process. */
export class TrafficServer {
  readonly port: number;
  readonly #root: string;
  readonly #isManaged: boolean;
  readonly #killOnExit = (): void => this.#killAll();
  #child: ChildProcess | null = null;

  /** `port` has to be free; requests for the hosts in `remapped` go to an origin that does not answer. */
  constructor(port: number, remapped: readonly string[], options: TrafficServerOptions = {}) {
    this.port = port;
    this.#isManaged = options.isManaged ?? false;
    this.#root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), 'tm-trafficserver-')));
    for (const name of ['run', 'log', 'cache']) fs.mkdirSync(path.join(this.#root, name));
    fs.cpSync(defaultConfig, path.join(this.#root, 'etc'), { recursive: true });
    this.#configure(remapped, options.keepAliveSeconds ?? 120);
    // Started as root, it becomes the user that Debian's package made for it.
    if (isRoot()) execFileSync('chown', ['-R', 'trafficserver', this.#root]);
    process.on('exit', this.#killOnExit);
  }

  get origin(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  /** The signal that has ended it, or null if it runs or was stopped. */
  get crash(): string | null {
    return this.#child?.signalCode ?? null;
  }

  /** Starts it and waits until it answers. */
  async start(): Promise<void> {
    const log = fs.openSync(path.join(this.#root, 'output.log'), 'a');
    const args = [this.#runRoot, '--maxRecords', '20000', ...(this.#isManaged ? ['--nosyslog'] : [])];
    fs.rmSync(this.#serverLock, { force: true });
    const child = spawn(this.#isManaged ? manager : program, args, {
      stdio: ['ignore', log, log],
    });
    fs.closeSync(log);
    this.#child = child;
    const end = performance.now() + startTimeoutMs;
    while (!(await this.#answers())) {
      if (hasEnded(child) || performance.now() > end) {
        throw new Error(`traffic_server did not start:\n${this.#logTail()}`);
      }
      await sleep(checkIntervalMs);
    }
  }

  /** Stops it and waits until it is gone; harmless when it does not run. */
  async stop(): Promise<void> {
    const child = this.#child;
    this.#child = null;
    if (child === null || hasEnded(child)) return;
    const { promise: gone, resolve } = Promise.withResolvers<void>();
    child.once('exit', () => resolve());
    child.kill('SIGTERM');
    const timer = setTimeout(() => this.#killAll(child), stopTimeoutMs);
    await gone;
    clearTimeout(timer);
  }

  /** Sends SIGKILL to all its processes, and waits until the first is gone. */
  async kill(): Promise<void> {
    const child = this.#child;
    this.#child = null;
    if (child === null || hasEnded(child)) return;
    this.#killAll(child);
    await once(child, 'exit');
  }

  /** Adds a redirect for this path to `remap.config`, and asks for a reload, which happens later. */
  async reload(redirected: string): Promise<void> {
    const rule = `redirect ${this.origin}${redirected} ${this.origin}/\n`;
    fs.appendFileSync(path.join(this.#root, 'etc/remap.config'), rule);
    await run('/usr/bin/traffic_ctl', 'config', 'reload', this.#runRoot);
  }

  /** Stops the server and removes its files. */
  async destroy(): Promise<void> {
    await this.stop();
    process.off('exit', this.#killOnExit);
    fs.rmSync(this.#root, { recursive: true, force: true });
  }

  get #runRoot(): string {
    return `--run-root=${path.join(this.#root, 'runroot.yaml')}`;
  }

  /** Holds the process ID of `traffic_server`. */
  get #serverLock(): string {
    return path.join(this.#root, 'run/server.lock');
  }

  #killAll(child = this.#child): void {
    if (child?.kill('SIGKILL') !== true || !this.#isManaged) return;
    try {
      const pid = Number.parseInt(fs.readFileSync(this.#serverLock, 'utf8'), 10);
      if (pid > 0) process.kill(pid, 'SIGKILL');
    } catch {
      // The manager has not started the server yet, or the server has ended.
    }
  }

  #configure(remapped: readonly string[], keepAliveSeconds: number): void {
    const write = (name: string, lines: readonly string[]): void =>
      fs.writeFileSync(path.join(this.#root, name), `${lines.join('\n')}\n`);
    const at = (name: string): string => path.join(this.#root, name);
    write('runroot.yaml', [
      `prefix: ${this.#root}`,
      `exec_prefix: ${this.#root}`,
      'bindir: /usr/bin',
      'sbindir: /usr/bin',
      `sysconfdir: ${at('etc')}`,
      `datadir: ${at('cache')}`,
      'includedir: /usr/include',
      'libdir: /usr/lib/trafficserver',
      `libexecdir: ${modules}`,
      `localstatedir: ${at('run')}`,
      `runtimedir: ${at('run')}`,
      `logdir: ${at('log')}`,
      `cachedir: ${at('cache')}`,
    ]);
    write('etc/plugin.config', ['system_stats.so', 'stats_over_http.so _stats', 'remap_stats.so']);
    write(
      'etc/remap.config',
      remapped.map((host) => `map http://${host}/ http://127.0.0.1:1/`),
    );
    write('etc/storage.config', [`${at('cache')} 32M`]);
    fs.appendFileSync(
      at('etc/records.config'),
      [
        '',
        `CONFIG proxy.config.http.server_ports STRING ${this.port}:ip-in=127.0.0.1`,
        `CONFIG proxy.config.admin.user_id STRING ${isRoot() ? 'trafficserver' : '#-1'}`,
        // This helper process waits for a crash, and would still run afterwards.
        'CONFIG proxy.config.crash_log_helper STRING NULL',
        'CONFIG proxy.config.exec_thread.autoconfig INT 0',
        'CONFIG proxy.config.exec_thread.limit INT 1',
        `CONFIG proxy.config.http.keep_alive_no_activity_timeout_in INT ${keepAliveSeconds}`,
        'CONFIG proxy.config.stat_api.max_stats_allowed INT 16000',
        '',
      ].join('\n'),
    );
  }

  async #answers(): Promise<boolean> {
    try {
      const response = await fetch(`${this.origin}/_stats`);
      await response.arrayBuffer();
      return response.ok;
    } catch {
      return false;
    }
  }

  #logTail(): string {
    const logs = ['output.log', 'log/diags.log'].map((name) => path.join(this.#root, name));
    const texts = logs.filter((file) => fs.existsSync(file)).map((file) => fs.readFileSync(file, 'utf8'));
    return texts.join('').trim().split('\n').slice(-20).join('\n');
  }
}

function isRoot(): boolean {
  return process.getuid?.() === 0;
}

function hasEnded(child: ChildProcess): boolean {
  return child.exitCode !== null || child.signalCode !== null;
}
