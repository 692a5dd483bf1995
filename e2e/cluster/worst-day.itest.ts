import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import { after, before, describe, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { ask } from '../../monitor/testing/asking.ts';
import { freePort } from '../../monitor/testing/servers.ts';
import { nginx } from '../other-caches/cache-programs.ts';
import { missingNginx } from '../trafficserver/reloadable-nginx.ts';
import { whyNoCluster } from './requirements.ts';
import type { GuardedCdn } from './testing/guarded-cdn.ts';
import { guardedRelease } from './testing/guarded-release.ts';
import type { LocalCluster } from './testing/local-cluster.ts';
import { createVolumes } from './testing/volumes.ts';
import { untilWebUi } from './testing/web-ui.ts';

const title = 'the worst day:';
const skip = whyNoCluster() ?? missingNginx ?? false;
const PODS = ['tm-one-0', 'tm-one-1', 'tm-one-2', 'tm-two-0'];

describe(title, { skip, timeout: 3_000_000 }, () => {
  const release = guardedRelease();
  const { kubectl, until, monitors, untilDown, untilReason, cacheAt } = release;
  let cluster: LocalCluster;
  let guarded: GuardedCdn;
  let volumes: readonly string[];

  const areReady = (value: boolean) => async (): Promise<boolean> =>
    (await monitors('status.containerStatuses[0].ready')) === PODS.map(() => value).join(' ');
  const askAll = async (path: string) =>
    Promise.all(
      (await monitors('status.podIP'))
        .split(' ')
        .map((host) => ask({ host, port: 8080, path, timeoutMs: 10_000 })),
    );
  const downAtEach = async (): Promise<readonly string[]> =>
    (await askAll('/publish/CrStates')).map(({ text }) => {
      const { caches } = JSON.parse(text);
      return Object.keys(caches)
        .filter((name) => !caches[name].isAvailable)
        .join();
    });

  async function replaceAllPods(): Promise<void> {
    await cluster.deletePods(...PODS);
    await until('all new pods to be ready', areReady(true));
  }

  /** Only one group polls the cache, so every monitor must hear of that group. */
  async function assertVerdictsSpread(): Promise<void> {
    for (const index of [0, 1, 2]) {
      await guarded.cdn.farm.update(cacheAt(index), { httpStatus: 500 });
      await until(`all to see cache ${index} down`, async () =>
        (await downAtEach()).every((down) => down === cacheAt(index)),
      );
      await guarded.cdn.farm.update(cacheAt(index), { httpStatus: 200 });
    }
    await untilDown();
  }

  before(async () => {
    ({ cluster, guarded } = await release.open());
    volumes = await createVolumes(cluster, PODS.length, 'hostPath');
    for (const folder of volumes) fs.chmodSync(folder, 0o777);
    // Without each other, these monitors do not answer routers.
    const groups = {
      one: { replicas: 3, peerOptimisticQuorumMin: 1, groupFailoverMs: 0 },
      two: { replicas: 1, groupFailoverMs: 0 },
    };
    await release.upgrade(groups, {
      persistence: { enabled: true, storageClass: 'local' },
      webUi: { host: 'monitor.test', ingress: { enabled: true } },
    });
    await untilDown();
  });
  after(release.close);

  test('new pods find each other without the operator, and stay in touch when DNS fails too', async (t) => {
    await release.withoutOperator(async () => {
      const old = (await monitors('status.podIP')).split(' ');
      await replaceAllPods();
      assert.ok((await monitors('status.podIP')).split(' ').every((address) => !old.includes(address)));
      await assertVerdictsSpread();
      t.after(() => cluster.local.startDns());
      await cluster.local.stopDns();
      await assertVerdictsSpread();
    });
  });

  test('new pods find each other without DNS', async (t) => {
    t.after(() => cluster.local.startDns());
    await cluster.local.stopDns();
    await replaceAllPods();
    await assertVerdictsSpread();
  });

  test('the web UI works behind nginx in a total outage', async (t) => {
    const { farm, world } = guarded.cdn;
    const [port, folder] = [await freePort(), fs.mkdtempSync(`${os.tmpdir()}/tm-nginx-`)];
    for (const { name } of world.caches) await farm.update(name, { behaviour: { kind: 'hang' } });
    await until('no monitor to be ready', areReady(false));
    await until('no endpoint for routers', async () => {
      const slices = 'get endpointslices --selector=kubernetes.io/service-name=traffic-monitor-my-cdn';
      return !(await kubectl(`${slices} --output=jsonpath={..conditions.ready}`)).includes('true');
    });
    const backend = await untilWebUi(cluster);
    const proxy = nginx(
      folder,
      port,
      '127.0.0.1',
      `location / { proxy_pass http://${backend.host}:${backend.port}; }`,
    );
    proxy.start();
    t.after(async () => {
      await proxy.stop(1000);
      fs.rmSync(folder, { recursive: true });
    });
    await until('nginx', async () => (await ask({ port })).status === 200);
    for (const path of ['/script.js', '/api/overview', '/api/caches', '/runbooks/TrafficMonitorsDown.md'])
      assert.equal((await ask({ port, path })).status, 200, path);
    for (const path of ['/metrics', '/metrics/%2e%2e/map', '/api/snapshot-state/..%2F..%2Fmap'])
      assert.equal((await ask({ port, path })).status, 404, path);
    for (const { name } of world.caches) await farm.update(name, { behaviour: { kind: 'healthy' } });
    await until('all monitors to be ready', areReady(true));
    await untilDown();
  });

  test('unwritable volumes are reported, and a restart without Traffic Ops keeps a cache drained', async () => {
    await untilReason('one', 'VolumesUsable', 'AllUsable');
    for (const [index, folder] of volumes.entries()) {
      fs.chmodSync(folder, 0o555);
      // The other half keeps its outdated backup files.
      if (index % 2 === 0) for (const file of fs.readdirSync(folder)) fs.rmSync(`${folder}/${file}`);
    }
    assert.match(
      await untilReason('one', 'VolumesUsable', 'DiskProblem'),
      /state-tm-one-\d.*permission denied/,
    );
    guarded.publish((monitoring) => ({
      ...monitoring,
      trafficServers: monitoring.trafficServers.map((server) =>
        server.hostname === cacheAt(1) ? { ...server, status: 'ADMIN_DOWN' } : server,
      ),
    }));
    await until("the drain in the operator's snapshot", async () => {
      const map = await cluster.admin.get(
        '/api/v1/namespaces/cdn/configmaps/traffic-monitor-my-cdn-snapshot-0',
      );
      const gzipped = Buffer.from(Object(map?.['binaryData'])['tmconfig.json.gz.0'], 'base64');
      return gunzipSync(gzipped).includes('ADMIN_DOWN');
    });
    await guarded.cdn.trafficOps.setMode('refuse');
    await replaceAllPods();
    assert.deepEqual(
      await downAtEach(),
      PODS.map(() => cacheAt(1)),
    );
    for (const { text } of await askAll('/metrics')) assert.match(text, /^tm_disk_write_failing\S* 1$/m);
    for (const folder of volumes) fs.chmodSync(folder, 0o777);
    await untilReason('one', 'VolumesUsable', 'AllUsable');
  });
});
