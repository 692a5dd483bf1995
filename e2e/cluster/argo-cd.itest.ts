import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { dump, load } from 'js-yaml';
import { projectRoot, readProjectFile } from '../../scripts/project-files.ts';
import { chartFolder, type Values } from '../chart/helm.ts';
import { run } from './host-command.ts';
import { whyNoCluster } from './requirements.ts';
import { ARGO_CD_API, startArgoCd } from './testing/argo-cd.ts';
import { guardedRelease, NO_IMAGE, REFUSED } from './testing/guarded-release.ts';
import type { LocalCluster } from './testing/local-cluster.ts';

const title = 'the Application of docs/get-started/install-with-helm.md, with the real Argo CD:';
const skip = whyNoCluster() ?? false;

describe(title, { skip, timeout: 3_000_000 }, () => {
  const release = guardedRelease();
  const { until, monitors, groups, untilReason, untilDown } = release;
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-argo-cd-'));
  const repository = path.join(folder, 'repository');
  let cluster: LocalCluster;
  let stopArgoCd: () => Promise<void>;

  const argo = (line: string) => cluster.kubectl(...line.split(' '), '--namespace=argocd');
  const git = (line: string) =>
    run(
      'git',
      '-C',
      repository,
      '-c',
      'user.name=test',
      '-c',
      'user.email=test@example.net',
      ...line.split(' '),
    );

  /** Returns the example with this cluster's addresses and these groups. */
  function application(specs: Values) {
    const [example = ''] =
      /^apiVersion: argoproj[^`]+/m.exec(readProjectFile('docs/get-started/install-with-helm.md')) ?? [];
    const app = Object(load(example));
    const { source, destination } = app.spec;
    source.repoURL = `file://${repository}`;
    source.helm.values = dump({ ...Object(load(source.helm.values)), ...release.values(), groups: specs });
    destination.namespace = cluster.namespace;
    return app;
  }

  /** Does what the webhook of a Git server does. */
  const notify = () => argo('annotate application root argocd.argoproj.io/refresh=hard --overwrite');

  async function commit(specs: Values): Promise<void> {
    fs.writeFileSync(path.join(repository, 'my-cdn.yaml'), dump(application(specs)));
    await git('add --all');
    await git('commit --message=change');
  }

  const untilState = (expected: RegExp) =>
    until(`the Application to be ${expected}`, async () => {
      const { status } = JSON.parse(await argo('get application my-cdn --output=json'));
      const { sync, health, operationState, conditions } = status;
      const state = `${health.status} ${sync.status} ${operationState?.phase}`;
      assert.match(state, expected, `${state}: ${operationState?.message} ${JSON.stringify(conditions)}`);
      return true;
    });

  before(async () => {
    ({ cluster } = await release.open());
    fs.cpSync(chartFolder, path.join(repository, 'helm/traffic-monitor'), { recursive: true });
    await git('init --initial-branch=main');
    await commit({ one: {} });
    stopArgoCd = await startArgoCd(cluster, folder);
    const healthCheck = path.join(projectRoot, 'crds/argocd/health-check.yaml');
    await cluster.kubectl('patch', 'configmap/argocd-cm', '--namespace=argocd', '--patch-file', healthCheck);
    // This Application applies the example from Git.
    const root = { ...application({}), metadata: { name: 'root' } };
    root.spec.source = { repoURL: root.spec.source.repoURL, path: '.' };
    await cluster.admin.create(`${ARGO_CD_API}/applications`, root);
    await untilState(/^Healthy Synced Succeeded/);
  });

  after(async () => {
    await stopArgoCd?.();
    await release.close();
    fs.rmSync(folder, { recursive: true });
  });

  for (const [mistake, spec, stalled, reason] of [
    ['nodes that the caches refuse', REFUSED, 'one', 'SuccessorReachesLess'],
    ['a missing image', NO_IMAGE, 'two', 'PodCannotStart'],
  ] as const)
    test(`a rename with ${mistake} is reverted in Git, and the old monitors stay`, async () => {
      const pods = await monitors('metadata.uid');
      await commit({ two: spec });
      await notify();
      await untilReason(stalled, 'Stalled', reason);
      await untilState(/^Degraded/);
      await untilDown();
      await git('revert --no-edit HEAD');
      await notify();
      await untilState(/^Healthy Synced Succeeded/);
      await until(
        'two to go',
        async () => (await groups()) === 'one' && (await monitors('metadata.uid')) === pods,
      );
      await untilDown();
    });

  test('a good rename ends the old group', async () => {
    await commit({ three: {} });
    await notify();
    await until('one to go', async () => (await groups()) === 'three');
    await untilState(/^Healthy Synced Succeeded/);
    await untilDown();
  });
});
