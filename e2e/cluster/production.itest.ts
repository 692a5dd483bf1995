import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import https from 'node:https';
import { after, before, describe, test } from 'node:test';
import { issueCertificate } from '../../common/testing/issue-certificate.ts';
import type { Change } from '../../monitor/api/web-ui-routes.ts';
import { ask } from '../../monitor/testing/asking.ts';
import { whyNoCluster } from './requirements.ts';
import { watchFailingCaches } from './testing/faults/router-view.ts';
import type { GuardedCdn } from './testing/guarded-cdn.ts';
import { guardedRelease } from './testing/guarded-release.ts';
import type { LocalCluster } from './testing/local-cluster.ts';
import { createVolumes } from './testing/volumes.ts';

const title = 'the values for production:';
const skip = whyNoCluster() ?? false;
const [clusterIP, servername] = ['198.19.0.12', 'monitor.test'];

describe(title, { skip, timeout: 3_000_000 }, () => {
  const release = guardedRelease();
  const { kubectl, until, monitors, untilDown } = release;
  const authority = issueCertificate({ subject: '/CN=root', isAuthority: true });
  const routerService = { clusterIP, https: { tlsSecret: 'router-tls' } };
  const groups = { one: { replicas: 3 } };
  let cluster: LocalCluster;
  let guarded: GuardedCdn;

  const get = (path: string, timeoutMs: number) => ask({ host: clusterIP, port: 80, path, timeoutMs });
  const claims = () => monitors('spec.volumes[*].persistentVolumeClaim.claimName');

  async function upgradeWithoutLoss(hasVolumes: boolean): Promise<void> {
    const { view, restore } = watchFailingCaches(guarded.cdn, get);
    try {
      await release.upgrade(groups, {
        routerService,
        persistence: { enabled: hasVolumes, storageClass: 'local' },
      });
    } finally {
      await restore();
      await view.stop();
    }
    const { samples, refusals, falseDownExamples } = view.observations();
    console.log(`volumes ${hasVolumes ? 'on' : 'off'}: ${samples} requests`);
    assert.deepEqual([refusals, falseDownExamples], [[], []]);
  }

  /** Puts a new certificate into the Secret, and returns its serial number. */
  async function renew(): Promise<string> {
    const { cert, key } = issueCertificate({
      subject: '/CN=tm',
      names: `DNS:${servername}`,
      issuer: authority,
    });
    await cluster.admin.apply('/api/v1/namespaces/cdn/secrets/router-tls', {
      ...{ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'router-tls' } },
      data: { 'tls.crt': btoa(cert), 'tls.key': btoa(key) },
    });
    return new X509Certificate(cert).serialNumber;
  }

  async function servedSerial(host: string, port: number): Promise<string> {
    const options = { host, port, servername, ca: authority.cert, agent: false, path: '/publish/CrStates' };
    const [response] = await once(https.get(options), 'response');
    assert.equal(response.resume().statusCode, 200);
    return response.socket.getPeerCertificate().serialNumber;
  }

  before(async () => {
    ({ cluster, guarded } = await release.open());
    await createVolumes(cluster, 3);
    await release.upgrade(groups, { routerService: { clusterIP } });
    await untilDown();
  });
  after(release.close);

  test('turning volumes and HTTPS on loses no request at the fixed address', async () => {
    const serial = await renew();
    await upgradeWithoutLoss(true);
    assert.equal(await claims(), 'state-tm-one-0 state-tm-one-1 state-tm-one-2');
    assert.equal(await servedSerial(clusterIP, 443), serial);
  });

  test('a renewed certificate needs no restart', async () => {
    const containers = () => monitors('status.containerStatuses[0].containerID');
    const [running, serial] = [await containers(), await renew()];
    for (const host of (await monitors('status.podIP')).split(' '))
      await until(`the new certificate at ${host}`, async () => (await servedSerial(host, 8444)) === serial);
    assert.equal(await containers(), running);
  });

  test('the history survives the loss of all pods', async () => {
    const failedCaches = async () => {
      const changes: Change[] = JSON.parse((await get('/api/changes?limit=1000', 10_000)).text).changes;
      return new Set(
        changes.filter(({ kind, subject }) => subject === 'cache' && kind === 'down').map(({ name }) => name),
      );
    };
    const failed = await failedCaches();
    assert.ok(failed.size > 0);
    await cluster.deletePods('tm-one-0', 'tm-one-1', 'tm-one-2');
    await until(
      'new pods',
      async () => (await monitors('status.containerStatuses[0].ready')) === 'true true true',
    );
    await untilDown();
    assert.deepEqual(await failedCaches(), failed);
  });

  test('turning volumes off loses no request, and keeps the claims', async () => {
    await upgradeWithoutLoss(false);
    assert.equal(await claims(), '');
    assert.equal(await kubectl('get pvc --output=jsonpath={.items[*].status.phase}'), 'Bound Bound Bound');
  });
});
