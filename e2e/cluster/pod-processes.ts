import fs from 'node:fs';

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
