import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import path from 'node:path';
import { freePort } from '../../../sim/listening.ts';
import { installArgoCd } from '../../tools/install.ts';
import type { LocalCluster } from './local-cluster.ts';

export const ARGO_CD_API = '/apis/argoproj.io/v1alpha1/namespaces/argocd';

/**
 * Runs Argo CD's application controller, repository server and Redis on this machine.
 *
 * @param folder gets their files and logs
 * @returns a function that stops them
 */
export async function startArgoCd(cluster: LocalCluster, folder: string): Promise<() => Promise<void>> {
  const bin = path.join(await installArgoCd(), 'bin');
  await createObjects(cluster);
  const [redisPort, repoPort] = [await freePort(), await freePort()];
  const shared = `--redis=127.0.0.1:${redisPort} --metrics-port=0`;
  const commands = {
    'redis-server': `--bind 127.0.0.1 --port ${redisPort}`,
    'argocd-repo-server': `${shared} --address=127.0.0.1 --metrics-address=127.0.0.1 --port=${repoPort} --disable-tls`,
    'argocd-application-controller': `${shared} --namespace=argocd --repo-server=127.0.0.1:${repoPort} --repo-server-plaintext`,
  };
  const env = {
    PATH: `${path.dirname(cluster.local.tools.helm)}:${process.env['PATH']}`,
    ...{ HOME: folder, TMPDIR: folder, KUBECONFIG: cluster.local.kubeconfigFile },
    // The destination kubernetes.default.svc then means the cluster in KUBECONFIG.
    ARGOCD_FAKE_IN_CLUSTER: 'true',
    ARGOCD_GPG_ENABLED: 'false',
  };
  const programs = Object.entries(commands).map(([name, args]) => {
    const log = fs.openSync(path.join(folder, `${name}.log`), 'w');
    // One binary has all of Argo CD's programs.
    const child = spawn(path.join(bin, name.startsWith('argocd') ? 'argocd' : name), args.split(' '), {
      cwd: folder,
      env: { ...env, ARGOCD_BINARY_NAME: name },
      stdio: ['ignore', log, log],
    });
    fs.closeSync(log);
    return { child, ended: once(child, 'exit') };
  });
  return async () => {
    for (const { child } of programs) child.kill('SIGKILL');
    await Promise.all(programs.map(({ ended }) => ended));
  };
}

/** The package has no manifests, so these CRDs accept any field. */
async function createObjects(cluster: LocalCluster): Promise<void> {
  const { admin } = cluster;
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
  for (const kind of ['Application', 'AppProject']) {
    const plural = `${kind.toLowerCase()}s`;
    await admin.create('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: `${plural}.argoproj.io` },
      spec: {
        ...{ group: 'argoproj.io', scope: 'Namespaced', names: { kind, plural } },
        versions: [{ name: 'v1alpha1', served: true, storage: true, schema }],
      },
    });
  }
  await admin.create('/api/v1/namespaces', { metadata: { name: 'argocd' } });
  const labels = { 'app.kubernetes.io/part-of': 'argocd' };
  await admin.create('/api/v1/namespaces/argocd/configmaps', { metadata: { name: 'argocd-cm', labels } });
  await admin.create('/api/v1/namespaces/argocd/secrets', {
    metadata: { name: 'argocd-secret', labels },
    stringData: { 'server.secretkey': 'unused' },
  });
  await cluster.kubectl('wait', 'crd', '--all', '--for=condition=Established');
  await admin.create(`${ARGO_CD_API}/appprojects`, {
    ...{ apiVersion: 'argoproj.io/v1alpha1', kind: 'AppProject', metadata: { name: 'default' } },
    spec: {
      sourceRepos: ['*'],
      destinations: [{ server: '*', namespace: '*' }],
      clusterResourceWhitelist: [{ group: '*', kind: '*' }],
    },
  });
}
