import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from './host-command.ts';

const root = '/sys/fs/cgroup';
const timeoutMs = 60_000;
/**
 * The CPU weight of eight normal processes, for cgroup v1 and v2. Otherwise all pods of a node together would
 * get the share of one process.
 */
const processorTime = [
  ['cpu.shares', '8192'],
  ['cpu.weight', '800'],
] as const;

/** Lists the cgroup mounts: one per controller in v1, a single one in v2. A host can have both. */
function hierarchies(...types: readonly ('cgroup' | 'cgroup2')[]): readonly string[] {
  return fs
    .readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
    .filter(([, place = '', type]) => place.startsWith(root) && types.some((one) => one === type))
    .map(([, place = '']) => place);
}

/** Creates the cgroup for all pods of a node, in every hierarchy. */
export function createControlGroup(name: string): void {
  const first = hierarchies('cgroup');
  for (const hierarchy of first.length > 0 ? first : hierarchies('cgroup2')) {
    const folder = path.join(hierarchy, name);
    fs.mkdirSync(folder, { recursive: true });
    // A new cpuset has no CPUs and no memory nodes, so no process could join it.
    for (const file of ['cpuset.cpus', 'cpuset.mems']) {
      const from = path.join(hierarchy, file);
      if (fs.existsSync(from)) fs.writeFileSync(path.join(folder, file), fs.readFileSync(from));
    }
    for (const [name, weight] of processorTime) {
      const file = path.join(folder, name);
      if (fs.existsSync(file)) fs.writeFileSync(file, weight);
    }
  }
}

/** Removes a cgroup and its children. Their processes must have exited or be exiting. */
export async function removeControlGroup(name: string): Promise<void> {
  const end = performance.now() + timeoutMs;
  // If both versions exist, runc creates groups in version 2 as well.
  for (const hierarchy of hierarchies('cgroup', 'cgroup2')) {
    const folder = path.join(hierarchy, name);
    while (fs.existsSync(folder)) {
      try {
        removeTree(folder);
      } catch (error) {
        if (performance.now() > end) throw error;
        await sleep(50);
      }
    }
  }
}

/** Returns the folders of all cgroups with these names, at any depth. */
export async function findControlGroups(names: readonly string[]): Promise<readonly string[]> {
  const named = names.flatMap((name) => ['-o', '-name', name]).slice(1);
  // Other programs may remove their groups meanwhile.
  const found = await run('find', root, '-ignore_readdir_race', '-type', 'd', '(', ...named, ')');
  return found.split('\n').filter((folder) => folder !== '');
}

/** The files of a cgroup cannot be deleted. rmdir works as soon as it has no child groups. */
function removeTree(folder: string): void {
  for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) removeTree(path.join(folder, entry.name));
  }
  fs.rmdirSync(folder);
}
