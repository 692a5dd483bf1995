/**
 * The program in the Helm hooks of the chart: `apply` creates and changes the groups of a release, `remove`
 * deletes them, `check` tests the Service of the routers. Exit status 1: it failed. 2: it failed, and a retry
 * would fail too.
 */
import { readFileSync } from 'node:fs';
import { KubeApi } from '../../common/kube/api.ts';
import { KubeTransport } from '../../common/kube/transport.ts';
import { messageOf } from '../../common/log.ts';
import { handleHelpAndVersion, type Program, startedAs } from '../../common/program-info.ts';
import { monotonicClock } from '../../common/time.ts';
import { findCluster } from '../kube/kube-config.ts';
import { labelsOf } from '../settings.ts';
import { decodeGroups } from './desired-groups.ts';
import { RefusedError, ReleaseGroups } from './release-groups.ts';
import { checkRouterService } from './router-check.ts';

const usageOf = (command: string): string => `usage: ${command} apply|remove|check`;

const RELEASE: Program = {
  command: 'traffic-monitor-release',
  module: 'operator/release/main',
  help: (command) => `${usageOf(command)}

Runs in the Helm hooks of the chart, which set its environment variables.

  apply           create and change the groups of the release
  remove          delete them
  check           test the Service of the routers
  --help, -h      show this text
  --version       show the version

Exit status: 0 it worked, 1 it failed, 2 it failed and a retry would fail too.`,
};

const log = (line: string): void => console.log(line);

const required = (name: string): string => {
  const value = process.env[name] ?? '';
  if (value === '') throw new Error(`${name} is not set`);
  return value;
};

const deadlineMs = (): number => {
  const seconds = Number(required('DEADLINE_SECONDS'));
  if (!(seconds > 0)) throw new Error('DEADLINE_SECONDS has to be a number above 0');
  return seconds * 1000;
};

async function main(args: readonly string[]): Promise<void> {
  if (handleHelpAndVersion(RELEASE, args)) return;
  switch (args.join(' ')) {
    case 'apply':
      return withGroups((groups) =>
        groups.apply(decodeGroups(readFileSync(required('GROUPS_FILE'), 'utf8'))),
      );
    case 'remove':
      return withGroups((groups) => groups.remove());
    case 'check':
      return log(
        await checkRouterService({
          url: required('ROUTER_URL'),
          deadlineMs: deadlineMs(),
          clock: monotonicClock,
        }),
      );
    default:
      throw new Error(usageOf(startedAs(RELEASE)));
  }
}

async function withGroups(work: (groups: ReleaseGroups) => Promise<void>): Promise<void> {
  const { credentials, namespace } = await findCluster(process.env);
  const transport = new KubeTransport({ credentials, userAgent: 'traffic-monitor-chart' });
  try {
    const groups = new ReleaseGroups({
      api: new KubeApi({ transport, limit: null }),
      namespace: process.env['NAMESPACE'] ?? namespace,
      release: required('RELEASE'),
      cdn: required('CDN'),
      labels: labelsOf(process.env['COMMON_LABELS'] ?? '{}'),
      deadlineMs: deadlineMs(),
      clock: monotonicClock,
      log,
    });
    await work(groups);
  } finally {
    await transport.close();
  }
}

// Without a listener, this signal opens Node's debugger.
process.on('SIGUSR1', () => {});

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = error instanceof RefusedError ? 2 : 1;
}
