import { spawn } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from './host-command.ts';
import type { Processes } from './processes.ts';

const startTimeoutMs = 300_000;
const checkIntervalMs = 20;

/**
 * A simulated machine with its own network, PID and mount namespaces. Killing its PID 1 kills all its
 * processes, containers included, and drops its mounts.
 */
export class Machine {
  readonly name: string;
  readonly #folder: string;
  readonly #processes: Processes;

  /** `folder` must be outside `/var/lib`, `/var/log` and `/run`, which the machine mounts over. */
  constructor(name: string, folder: string, processes: Processes) {
    this.name = name;
    this.#folder = folder;
    this.#processes = processes;
  }

  /** Starts PID 1 in an existing network namespace. */
  async boot(): Promise<void> {
    const logs = path.join(this.#folder, 'var-log');
    fs.mkdirSync(logs, { recursive: true });
    const ready = path.join(this.#folder, 'booted');
    const script = [
      'set -e',
      'hostname "$1"',
      // Containers may need mounts that are shared with the node's, and these are private by default.
      'mount --make-rshared /',
      'mount --bind "$2" /var/log',
      // tmpfs makes extracting and removing images fast.
      'mount -t tmpfs -o mode=0755 tmpfs /var/lib',
      'mount -t tmpfs -o mode=0755 tmpfs /run',
      'touch "$3"',
      // Bash reaps orphans, as PID 1 must.
      'while :; do sleep 3600; done',
    ].join('\n');
    this.#launch(this.name, this.#bootLog, [
      ...['nsenter', `--net=/var/run/netns/${this.name}`],
      ...['unshare', '--mount', '--uts', '--pid', '--fork', '--kill-child=SIGKILL', '--mount-proc'],
      ...['bash', '-c', script, 'bash', this.name, logs, ready],
    ]);
    const end = performance.now() + startTimeoutMs;
    while (!fs.existsSync(ready)) {
      if (performance.now() > end) throw new Error(`${this.name} did not boot:\n${readEnd(this.#bootLog)}`);
      await sleep(checkIntervalMs);
    }
  }

  get #bootLog(): string {
    return path.join(this.#folder, 'boot.log');
  }

  /** The log file of a program. */
  logOf(program: string): string {
    return path.join(this.#folder, `${program}.log`);
  }

  /** Starts a program in the background. Returns its PID, if it has one. */
  start(program: string, command: string, args: readonly string[]): number | undefined {
    const log = this.logOf(program);
    const died = ['setpriv', '--pdeathsig', 'KILL'];
    const line = ['nsenter', ...this.#inside(), ...died, command, ...args];
    return this.#launch(`${this.name}/${program}`, log, line);
  }

  /** Sends SIGTERM to a program, and SIGKILL if it has not ended after `graceMs`. */
  async stop(program: string, graceMs: number): Promise<void> {
    const key = `${this.name}/${program}`;
    const inner = this.#processes.childOf(key);
    if (inner !== null) {
      process.kill(inner, 'SIGCONT');
      process.kill(inner, 'SIGTERM');
    }
    await this.#processes.end(key, graceMs);
  }

  /** Sends a signal to a program: SIGSTOP pauses it. */
  signal(program: string, signal: NodeJS.Signals): void {
    const inner = this.#processes.childOf(`${this.name}/${program}`);
    if (inner === null) throw new Error(`${program} does not run on ${this.name}`);
    process.kill(inner, signal);
  }

  runs(program: string): boolean {
    return this.#processes.isRunning(`${this.name}/${program}`);
  }

  /** Runs a program on the machine and returns its output. */
  execute(command: string, ...args: readonly string[]): Promise<string> {
    return run('nsenter', ...this.#inside(), command, ...args);
  }

  logTail(program: string): string {
    return readEnd(this.logOf(program));
  }

  /** Returns the host path of a file inside the machine, such as one in `/var/lib`. */
  pathOf(file: string): string {
    return path.join('/proc', `${this.#firstProcess}`, 'root', file);
  }

  #inside(): readonly string[] {
    return [`--target=${this.#firstProcess}`, '--net', '--mount', '--uts', '--pid'];
  }

  get #firstProcess(): number {
    const first = this.#processes.childOf(this.name);
    if (first === null) throw new Error(`${this.name} is not running`);
    return first;
  }

  #launch(key: string, logFile: string, [command = '', ...args]: readonly string[]): number | undefined {
    const log = fs.openSync(logFile, 'a');
    // Detached, so that the program can outlive this process.
    const child = spawn(command, args, { stdio: ['ignore', log, log], detached: true });
    fs.closeSync(log);
    child.on('error', (error) => fs.appendFileSync(logFile, `could not be started: ${error.message}\n`));
    child.unref();
    if (child.pid !== undefined) this.#processes.record(key, child.pid);
    return child.pid;
  }
}

function readEnd(file: string): string {
  return fs.existsSync(file) ? fs.readFileSync(file, 'utf8').slice(-3000) : '';
}
