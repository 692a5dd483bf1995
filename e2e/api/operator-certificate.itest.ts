import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import type { V1StatefulSetSpec } from '@kubernetes/client-node';
import { makeChain } from '../../common/testing/certificate-chain.ts';
import { SimulatedTrafficOps } from '../../sim/traffic-ops.ts';
import { describeOnGround } from './on-ground.ts';

describeOnGround('a group with a client certificate for Traffic Ops and one for polls', (at) => {
  test('mounts them in its pods, which a renewal does not replace', async (t) => {
    const chain = makeChain(t, 'IP:127.0.0.1');
    const { plane, ground } = at();
    const tls = { ...chain.server, clientCa: chain.root };
    const trafficOps = await SimulatedTrafficOps.start(ground.world, { tls });
    t.after(() => trafficOps.close());
    const { url, certificateLogins } = trafficOps;
    const [first, renewed] = [chain.client(), chain.client()];
    await ground.addSecret('client', { 'tls.crt': first.cert, 'tls.key': first.key, url });
    // The operator gets no right to read this one.
    await ground.admin.create(ground.path('v1', 'secrets'), {
      metadata: { name: 'cache-client' },
      stringData: { 'tls.crt': first.cert, 'tls.key': first.key },
    });
    const ca = { metadata: { name: 'ca' }, data: { 'ca.crt': chain.root } };
    await ground.admin.create(ground.path('v1', 'configmaps'), ca);
    await ground.startOperator();
    await ground.applyGroup('emea', {
      trafficOps: { url, clientCertificateSecretRef: { name: 'client' }, caConfigMapRef: { name: 'ca' } },
      cachePollingCertificateSecretRef: { name: 'cache-client' },
      logFormat: 'json',
    });
    await ground.untilSettled('emea');
    await ground.untilReason('emea', 'TrafficOpsReachable', 'Answers');
    assert.equal(certificateLogins[0], first.serialNumber);

    const template = async () => {
      const set = await ground.object('apps/v1', 'statefulsets', 'tm-emea');
      return (set?.['spec'] as V1StatefulSetSpec | undefined)?.template;
    };
    // Simulated members need no pods, so the group can be settled before it has a StatefulSet.
    await plane.until('the StatefulSet', async () => (await template()) !== undefined);
    const before = await template();
    const cfg = JSON.parse(before?.metadata?.annotations?.['trafficcontrol.cdn/traffic-ops-cfg'] ?? '');
    const mount = before?.spec?.containers[0]?.volumeMounts?.find(({ name }) => name === 'traffic-ops');
    const [source] =
      before?.spec?.volumes?.find(({ name }) => name === 'traffic-ops')?.projected?.sources ?? [];
    assert.deepEqual([source?.secret?.name, mount?.subPath], ['client', undefined]);
    assert.deepEqual(
      source?.secret?.items?.map((item) => `${mount?.mountPath}/${item.path}`),
      [cfg.clientCertFile, cfg.clientKeyFile],
    );

    const keys = JSON.parse(before?.metadata?.annotations?.['trafficcontrol.cdn/traffic-monitor-cfg'] ?? '');
    const volume = before?.spec?.volumes?.find(({ secret }) => secret?.secretName === 'cache-client');
    const pollMount = before?.spec?.containers[0]?.volumeMounts?.find(({ name }) => name === volume?.name);
    assert.deepEqual([volume?.secret?.optional, pollMount?.subPath], [undefined, undefined]);
    assert.deepEqual(
      volume?.secret?.items?.map((item) => [item.key, `${pollMount?.mountPath}/${item.path}`]),
      [
        ['tls.crt', keys.cache_polling_cert_file],
        ['tls.key', keys.cache_polling_key_file],
      ],
    );

    const stringData = { 'tls.crt': renewed.cert, 'tls.key': renewed.key };
    for (const name of ['cache-client', 'client'])
      await ground.admin.mergePatch(`${ground.path('v1', 'secrets')}/${name}`, { stringData });
    await plane.until('the login with the renewed pair', async () =>
      certificateLogins.includes(renewed.serialNumber),
    );
    assert.deepEqual(await template(), before);

    const objects = await Promise.all([
      ground.group('emea'),
      ground.list('v1', 'events'),
      ground.list('v1', 'configmaps'),
    ]);
    const logs = fs
      .readdirSync(ground.logFolder, { withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ name }) => fs.readFileSync(path.join(ground.logFolder, name), 'utf8'));
    const shown = JSON.stringify([objects, before, logs]);
    assert.match(shown, /log_format\\": \\"json/);
    for (const { key } of [first, renewed]) assert.ok(!shown.includes(key.split('\n')[1] ?? ''));
  });
});
