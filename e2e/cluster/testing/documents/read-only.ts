import { cdnName } from '../../../../common/ids.ts';
import { until } from '../../../../common/testing/waiting.ts';
import { ask } from '../../../../monitor/testing/asking.ts';
import { freePort } from '../../../../monitor/testing/servers.ts';
import { routerServiceName } from '../../../../operator/resources/names.ts';
import { startCommand } from '../../../documents/shell.ts';
import type { CdnFixture } from '../cdn-fixture.ts';
import { restrictedPod } from '../restricted-pod.ts';
import { AdminShell, type Placeholders } from './admin-shell.ts';

/** A pod that crash-loops because its files are missing, so that some commands have a log to read. */
const crashingPod = 'troubled';
const concurrency = 3;
const commandTimeoutMs = 60_000;
const graceMs = 2000;

/** Returns real values for the placeholders in the docs. `port` is the local forwarded port. */
function placeholdersOf({ cluster, cdn }: CdnFixture, port: number): Placeholders {
  const { namespace } = cluster;
  const [cache] = cdn.world.caches;
  const monitor = `127.0.0.1:${port}`;
  return {
    names: [
      ['traffic-monitor-my-cdn', routerServiceName(cdnName(cdn.world.cdn))],
      ['traffic-control', namespace],
      ['8080:', `${port}:`],
      ['cache=NAME', `cache=${cache?.name}`],
    ],
    filling: {
      CACHE: `${cache?.fqdn}:${cache?.port}`,
      GROUP: 'emea',
      'HOST:PORT': monitor,
      MONITOR: monitor,
      NAME: 'emea',
      NAMESPACE: namespace,
      NODE: cluster.local.nodes[0]?.name ?? '',
      POD: crashingPod,
      RELEASE: 'tm',
      URL: cdn.trafficOps.url,
    },
    hosts: [`${cache?.fqdn}:${cache?.port}:${cache?.address}`],
  };
}

/** Runs commands that only read, as they are written. @returns the problems */
export async function runReadOnlyCommands(
  fixture: CdnFixture,
  commands: readonly string[],
): Promise<readonly string[]> {
  const { admin, namespace } = fixture.cluster;
  const port = await freePort();
  const adminShell = await AdminShell.open(fixture.cluster, placeholdersOf(fixture, port));
  const isForward = (command: string): boolean => command.startsWith('kubectl port-forward');
  const forward = startCommand(
    'forward',
    adminShell.resolve(commands.find(isForward) ?? ''),
    adminShell.shell,
  );
  const pods = `/api/v1/namespaces/${namespace}/pods`;
  try {
    const args = ['monitor/main.ts', '--opsCfg', '/none', '--config', '/none'];
    await admin.create(pods, restrictedPod(crashingPod, args, 'Always'));
    await until(
      'the Service on this machine',
      async () => (await ask({ port, path: '/healthz' }).catch(() => null))?.status === 200,
    );
    return await runConcurrently(
      commands.filter((command) => !isForward(command)),
      (command) => adminShell.attempt(command, commandTimeoutMs),
    );
  } finally {
    await forward.stop(graceMs);
    await admin.delete(`${pods}/${crashingPod}`, { gracePeriodSeconds: 0 });
    adminShell.close();
  }
}

/** Runs a few commands at a time. */
async function runConcurrently(
  commands: readonly string[],
  attempt: (command: string) => Promise<string | null>,
): Promise<readonly string[]> {
  const waiting = [...commands];
  const problems: string[] = [];
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const problem = await attempt(next);
      if (problem !== null) problems.push(problem);
    }
  };
  await Promise.all(Array.from({ length: concurrency }, work));
  return problems;
}
