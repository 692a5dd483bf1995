/**
 * The program in the Helm hooks of the chart: `apply` creates and changes the groups of a release,
 * `wait` waits for them, `uninstall` deletes them, `check` tests the rollout and the Service of the routers.
 * Exit status 1: it failed. 2: it failed, and a retry would fail too.
 */
import { readFileSync } from 'node:fs';
import { KubeApi } from '../../common/kube/api.ts';
import { KubeTransport } from '../../common/kube/transport.ts';
import { messageOf } from '../../common/log.ts';
import { handleHelpAndVersion, type Program, startedAs } from '../../common/program-info.ts';
import { translateCdnFile } from '../../common/snapshot/cdn-file/translate.ts';
import { monotonicClock } from '../../common/time.ts';
import { readVariable } from '../config/settings.ts';
import { findCluster } from '../kube/kube-config.ts';
import { decodeGroups } from './desired-groups.ts';
import { RefusedError, ReleaseGroups, type ReleaseGroupsOptions } from './release-groups.ts';
import { checkRollout, waitForGroups } from './rollout.ts';
import { checkRouterService } from './router-check.ts';
import { uninstall } from './uninstall.ts';

const usageOf = (command: string): string => `usage: ${command} apply|check|uninstall|wait`;

const RELEASE: Program = {
  command: 'traffic-monitor-release',
  module: 'operator/release/main',
  help: (command) => `${usageOf(command)}

Runs in the Helm hooks of the chart, which set its environment variables.

  apply           check the release's CDN file, if any, and create and change its groups
  wait            wait until the groups of its CDN are ready
  uninstall       delete the release's groups, unless the release is still installed
  check           test that no rollout is stuck, and the Service of the routers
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
      checkCdnFile();
      return withRelease((release) =>
        new ReleaseGroups(release).apply({
          groups: decodeGroups(readFileSync(required('GROUPS_FILE'), 'utf8')),
          hash: required('GROUP_LIST_HASH'),
          owner: required('GROUPS_OWNER') === 'helm' ? 'helm' : 'job',
        }),
      );
    case 'uninstall':
      return withRelease((release) =>
        uninstall({ ...release, shouldDeleteCrd: process.env['DELETE_CRD'] === 'true' }),
      );
    case 'wait':
      return withRelease((release) => waitForGroups({ ...release, settingsHash: required('SETTINGS_HASH') }));
    case 'check':
      return check();
    default:
      throw new Error(usageOf(startedAs(RELEASE)));
  }
}

/** Monitors refuse a bad CDN file by themselves, but Helm would report a success. */
function checkCdnFile(): void {
  const file = process.env['CDN_FILE'];
  if (file === undefined) return;
  const options = { date: 0, configuredCdn: required('CDN'), monitorName: '' };
  const translation = translateCdnFile(readFileSync(file, 'utf8'), options);
  if (!('problems' in translation)) return;
  const effect = 'Running monitors keep the last good version, and this Job has changed no group.';
  throw new RefusedError(['cdnFile.content is refused:', ...translation.problems, effect].join('\n'));
}

async function check(): Promise<void> {
  await withRelease((release) => checkRollout({ ...release, settingsHash: required('SETTINGS_HASH') }));
  // A release without the Service sets no URL.
  const url = process.env['ROUTER_URL'];
  if (url !== undefined)
    log(await checkRouterService({ url, deadlineMs: deadlineMs(), clock: monotonicClock }));
}

async function withRelease(work: (release: ReleaseGroupsOptions) => Promise<void>): Promise<void> {
  const { credentials, namespace } = await findCluster(process.env);
  const transport = new KubeTransport({ credentials, userAgent: 'traffic-monitor-chart' });
  try {
    await work({
      api: new KubeApi({ transport, limit: null }),
      namespace: process.env['NAMESPACE'] ?? namespace,
      release: required('RELEASE'),
      cdn: required('CDN'),
      labels: readVariable(process.env, 'COMMON_LABELS'),
      deadlineMs: deadlineMs(),
      clock: monotonicClock,
      log,
    });
  } finally {
    await transport.close();
  }
}

// Without a listener, this signal opens Node's debugger.
process.on('SIGUSR1', () => {});
// A container's first process ignores SIGTERM without a listener. A Job that Helm has replaced would keep
// running with its old list of groups, and delete those that a rollback has just restored.
process.on('SIGTERM', () => process.exit(143));

try {
  await main(process.argv.slice(2));
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = error instanceof RefusedError ? 2 : 1;
}
