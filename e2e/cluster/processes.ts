import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

/** A process. The start time guards against PID reuse. */
interface Identity {
  readonly pid: number;
  /** Clock ticks since boot. */
  readonly started: string;
}

const checkIntervalMs = 20;
const killTimeoutMs = 60_000;

/** The cluster's processes by name, stored in a file so that another program can stop them. */
export class Processes {
  readonly #file: string;
  readonly #known: Map<string, Identity>;

  constructor(file: string) {
    this.#file = file;
    const text = fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '{}';
    this.#known = new Map(Object.entries(JSON.parse(text) as Record<string, Identity>));
  }

  record(name: string, pid: number): void {
    const stat = readStat(pid);
    if (stat === null) return;
    this.#known.set(name, { pid, started: stat.started });
    fs.writeFileSync(this.#file, JSON.stringify(Object.fromEntries(this.#known), null, 2));
  }

  isRunning(name: string): boolean {
    return this.#pidOf(name) !== null;
  }

  /**
   * Returns the child of a recorded process, or null. Entering a PID namespace forks, so signals must go to
   * the child.
   */
  childOf(name: string): number | null {
    const pid = this.#pidOf(name);
    if (pid === null) return null;
    const children = readText(`/proc/${pid}/task/${pid}/children`)?.trim().split(' ')[0] ?? '';
    return children === '' ? null : Number(children);
  }

  /** Waits for the process to exit, and kills it after `graceMs`. */
  async end(name: string, graceMs: number): Promise<void> {
    if (await this.#ended(name, graceMs)) return;
    const victims = [this.childOf(name), this.#pidOf(name)];
    for (const pid of victims) if (pid !== null) kill(pid);
    if (!(await this.#ended(name, killTimeoutMs))) throw new Error(`${name} cannot be killed`);
  }

  async #ended(name: string, withinMs: number): Promise<boolean> {
    const end = performance.now() + withinMs;
    while (this.isRunning(name)) {
      if (performance.now() >= end) return false;
      await sleep(checkIntervalMs);
    }
    return true;
  }

  #pidOf(name: string): number | null {
    const known = this.#known.get(name);
    if (known === undefined) return null;
    const stat = readStat(known.pid);
    // A zombie has ended, but its parent has not read its exit status yet.
    return stat !== null && stat.started === known.started && stat.state !== 'Z' ? known.pid : null;
  }
}

/** Sends SIGKILL to a process, if it still exists. */
export function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // It has ended already.
  }
}

function readStat(pid: number): { readonly state: string; readonly started: string } | null {
  const text = readText(`/proc/${pid}/stat`);
  if (text === null) return null;
  // The name of the program is in parentheses and may contain spaces.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  return { state: fields[0] ?? '', started: fields[19] ?? '' };
}

function readText(file: string): string | null {
  try {
    return fs.readFileSync(file, 'utf8');
  } catch {
    return null;
  }
}

/** Returns the host PIDs of our programs in a pod. The kubelet puts the pod's uid into its cgroup names. */
export function podProcesses(uid: string): readonly number[] {
  return fs
    .readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
    .filter((pid) => read(pid, 'cgroup').includes(`pod${uid}`) && read(pid, 'cmdline').includes('main.ts'));
}

/** Empty if the process has ended. */
function read(pid: number, what: string): string {
  try {
    return fs.readFileSync(`/proc/${pid}/${what}`, 'utf8');
  } catch {
    return '';
  }
}
