import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { findControlGroups, removeControlGroup } from './control-groups.ts';
import { attempt, hasProgram, run } from './host-command.ts';
import { hasOwnAddress, hostInterface, machineNames } from './layout.ts';
import { existingNamespaces } from './network.ts';
import { kill } from './processes.ts';

/** The cluster's files. The folder is on disk, outside the folders that are private to each machine. */
export const clusterFolder = '/var/tmp/tmo-cluster';

const killTimeoutMs = 60_000;

/** Stops the cluster in any state and removes all of it. Names are fixed, so no records are needed. */
export async function cleanUp(): Promise<void> {
  const namespaces = existingNamespaces(machineNames);
  await Promise.all(namespaces.map(endProcesses));
  for (const name of namespaces) await run('ip', 'netns', 'delete', name);
  // The link disappears with its peer, but not immediately.
  await attempt('ip', 'link', 'delete', hostInterface);
  await removeNamespaceFolder();
  for (const name of machineNames) await removeControlGroup(name);
  fs.rmSync(clusterFolder, { recursive: true, force: true });
}

/** The first network namespace on a host creates and mounts this folder, and nothing else removes it. */
async function removeNamespaceFolder(): Promise<void> {
  const folder = '/run/netns';
  if (!fs.existsSync(folder) || fs.readdirSync(folder).length > 0) return;
  await attempt('umount', folder);
  await attempt('rmdir', folder);
}

/** Killing a machine's PID 1 makes the kernel kill its other processes and drop its mounts. */
async function endProcesses(namespace: string): Promise<void> {
  const end = performance.now() + killTimeoutMs;
  for (;;) {
    const pids = (await run('ip', 'netns', 'pids', namespace)).split('\n').filter((line) => line !== '');
    if (pids.length === 0) return;
    if (performance.now() > end)
      throw new Error(`processes of ${namespace} cannot be killed: ${pids.join(' ')}`);
    for (const pid of pids) kill(Number(pid));
    await sleep(20);
  }
}

/** Lists what is left of a cluster, such as `namespace tmo-node-1`. Ignores everything else on the host. */
export async function findTraces(): Promise<readonly string[]> {
  const linesOf = async (...command: readonly [string, ...string[]]): Promise<readonly string[]> =>
    (await run(...command)).split('\n');
  const links = await linesOf('ip', '-o', 'link');
  const routes = await linesOf('ip', '-4', 'route', 'show', 'table', 'all');
  // A host without iptables never ran a cluster.
  const rules = hasProgram('iptables-save') ? await linesOf('iptables-save') : [];
  const mounts = fs.readFileSync('/proc/mounts', 'utf8').split('\n');
  return [
    ...existingNamespaces(machineNames).map((name) => `namespace ${name}`),
    ...links.filter((line) => line.includes(`${hostInterface}@`)).map(() => `interface ${hostInterface}`),
    ...routes.filter(hasOwnAddress).map((line) => `route ${line}`),
    ...rules.filter(hasOwnAddress).map((line) => `iptables rule ${line}`),
    ...(await findControlGroups(machineNames)).map((folder) => `control group ${folder}`),
    ...mounts.filter((line) => isOwnMount(line)).map((line) => `mount ${line}`),
    ...processesOf(clusterFolder).map((line) => `process ${line}`),
    ...(fs.existsSync(clusterFolder) ? [`folder ${clusterFolder}`] : []),
  ];
}

const isOwnMount = (line: string): boolean =>
  line.includes(clusterFolder) || machineNames.some((name) => line.includes(`/${name}`));

/** Lists the processes that have the folder in their command line or their mounts. */
function processesOf(folder: string): readonly string[] {
  return fs
    .readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .flatMap((pid) => {
      const [line, mounts] = [`/proc/${pid}/cmdline`, `/proc/${pid}/mounts`].map(readText);
      const ours = [line, mounts].some((text) => text?.includes(folder));
      return ours ? [`${pid} ${line?.replaceAll('\0', ' ').slice(0, 200)}`] : [];
    });
}

function readText(file: string): string | null {
  try {
    return fs.readFileSync(file, 'utf8');
  } catch {
    return null;
  }
}
