import { type ChildProcess, spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { removeControlGroup } from '../cluster/control-groups.ts';
import { hasProgram, run } from '../cluster/host-command.ts';

const startTimeoutMs = 60_000;
const checkIntervalMs = 100;

/**
 * `$1` is a scratch folder, `$2` a cgroup. The machine sees the host's files, but changes stay in memory.
 * Read-only `/proc/sys` and `/sys` keep systemd away from the kernel and devices.
 */
const boot = `
set -e
group=$(awk '$3 == "cgroup2" { print $2; exit }' /proc/self/mounts)/$2
mkdir "$group"
echo $$ > "$group/cgroup.procs"
exec unshare --mount --uts --ipc --net --pid --cgroup --fork --kill-child bash -e -c '
  mount --make-rprivate /
  mount -t tmpfs tmpfs "$1"
  mkdir "$1/upper" "$1/work" "$1/root"
  mount -t overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" overlay "$1/root"
  cd "$1/root"
  mount -t proc proc proc
  mount --bind proc/sys proc/sys
  mount -o remount,bind,ro proc/sys
  mount -t sysfs -o ro sysfs sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  mount --rbind /dev dev
  for folder in run tmp; do mount -t tmpfs tmpfs "$folder"; done
  ip link set lo up
  exec env -i container=test PATH=/usr/sbin:/usr/bin:/sbin:/bin chroot . /lib/systemd/systemd --unit=basic.target
' bash "$1"
`;

/** Returns the reason why no machine can start here, or null if one can. */
export function whyNoMachine(): string | null {
  if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'needs Linux and root';
  if (!/ cgroup2 /.test(fs.readFileSync('/proc/self/mounts', 'utf8'))) return 'needs cgroup2';
  const absent = ['rpm', 'rpmbuild', 'systemctl', 'ip', 'curl'].filter((name) => !hasProgram(name));
  return absent.length === 0 ? null : `missing: ${absent.join(', ')}`;
}

/** A machine with systemd as PID 1 and an isolated network. */
export class Machine {
  readonly #folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-machine-'));
  readonly #group = path.basename(this.#folder);
  #child: ChildProcess | null = null;

  async boot(): Promise<void> {
    this.#child = spawn('bash', ['-c', boot, 'bash', this.#folder, this.#group], {
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    process.on('exit', this.#kill);
    const end = performance.now() + startTimeoutMs;
    for (;;) {
      try {
        await this.run('systemctl', 'is-active', 'basic.target');
        return;
      } catch (error) {
        if (performance.now() > end) throw error;
        await sleep(checkIntervalMs);
      }
    }
  }

  /** Runs a program on the machine until it ends, and returns its output. */
  run(...command: readonly string[]): Promise<string> {
    return run('nsenter', `--target=${this.#first}`, '--all', '--root', 'env', '--chdir=/', ...command);
  }

  /** Starts a program of the project that shares only the network with the machine. */
  startBeside(...args: readonly string[]): ChildProcess {
    const command = ['--net', process.execPath, ...args];
    return spawn('nsenter', [`--target=${this.#first}`, ...command], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
  }

  /** Returns the host path of a file inside the machine. */
  file(name: string): string {
    return path.join('/proc', String(this.#first), 'root', name);
  }

  /** Ends every process of the machine; that also removes its files. */
  async close(): Promise<void> {
    this.#kill();
    process.off('exit', this.#kill);
    await removeControlGroup(this.#group);
    fs.rmdirSync(this.#folder);
  }

  /** The machine's PID 1, which is the child of `unshare`. */
  get #first(): number {
    const pid = this.#child?.pid ?? 0;
    const children = fs.readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
    if (children === '') throw new Error('the machine does not run');
    return Number(children.split(' ')[0]);
  }

  readonly #kill = (): void => {
    this.#child?.kill('SIGKILL');
  };
}
