import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { makeChain } from '../../../common/testing/certificate-chain.ts';
import { PlantedSecrets } from '../../../common/testing/planted-secrets.ts';
import type { TrafficOpsMode } from '../../../sim/traffic-ops.ts';
import { assertFindings, check, smallCdn, stateOf } from './testing/checking.ts';

const NO_BACKUP = /^warning: a start would have no snapshot/;

describe('the check of Traffic Ops', () => {
  test('reads the snapshot of the CDN that Traffic Ops names, and polls no cache', async (t) => {
    const { cdn, folder } = await smallCdn(t);
    folder.write({ ops: { cdnName: 'other' }, monitor: { peer_optimistic_quorum_min: 99 } });
    const checked = await check(folder);
    assertFindings(checked, 0, [/configured CDN is other, .*using CDN demo-cdn/, /quorum_min is 99/]);
    assert.match(checked.lines.join('\n'), /^ok: snapshot of CDN demo-cdn, .*: 3 caches/m);
    assert.equal(cdn.farm.polls, 0);
  });

  test('is left out with --files-only', async (t) => {
    const { cdn, folder } = await smallCdn(t);
    assertFindings(await check(folder, ['--files-only']), 0, []);
    assert.equal(cdn.trafficOps.counts.requests, 0);
  });

  const modes: [TrafficOpsMode, code: number, RegExp][] = [
    ['refuse', 3, /ECONNREFUSED/],
    ['error', 3, /status 500/],
    ['garbage', 3, /HTML page/],
    ['hang', 3, /no answer from \S+ within 0.05 s/],
    ['deny-login', 4, /status 401/],
  ];
  for (const [mode, code, reason] of modes) {
    test(`gives code ${code} in the mode "${mode}", and prints no secret`, async (t) => {
      const secrets = new PlantedSecrets();
      const { cdn, folder } = await smallCdn(t, { trafficOps: { password: secrets.plant('password') } });
      folder.write({
        ops: { url: cdn.trafficOps.url.replace('//', `//proxy:${secrets.plantPlain('url')}@`) },
      });
      await cdn.trafficOps.setMode(mode);
      const checked = await check(folder, [], mode === 'hang' ? { deadlineMs: 50 } : {});
      assertFindings(checked, code, [reason, NO_BACKUP]);
      assert.deepEqual(secrets.in(checked.lines.join('\n')), []);
    });
  }

  test('gives code 5 for a malformed threshold or an unknown CDN, and 2 if a file is bad too', async (t) => {
    const { folder } = await smallCdn(t, { world: { profile: { thresholds: { loadavg: '> 25' } } } });
    assertFindings(await check(folder), 5, [/health.threshold.loadavg.*without spaces/, NO_BACKUP]);
    folder.write({ monitor: { short_hostname_override: 'stranger' } });
    assertFindings(await check(folder), 5, [/no server record .*"stranger"/, NO_BACKUP]);
    folder.write({ monitor: { log_location_info: folder.path } });
    assert.equal((await check(folder)).code, 2);
  });

  test('warns of a snapshot that a running monitor would hold back', async (t) => {
    const { cdn, folder } = await smallCdn(t, { world: { edges: 20 } });
    writeFileSync(join(folder.path, 'crconfig.backup'), JSON.stringify(cdn.world.snapshot));
    writeFileSync(join(folder.path, 'tmconfig.backup'), JSON.stringify(cdn.world.monitoring));
    await cdn.relay({ edges: 5 });
    assertFindings(await check(folder), 0, [/keeps the snapshot in its backup files .*held back/]);
  });

  test('logs in with a client certificate', async (t) => {
    const chain = makeChain(t, 'IP:127.0.0.1');
    const tls = { ...chain.server, clientCa: chain.root };
    const { cdn, folder } = await smallCdn(t, { trafficOps: { tls } });
    const clientCertFile = join(folder.path, 'client.pem');
    writeFileSync(join(folder.path, 'ca.crt'), chain.root);
    folder.write({ ops: { username: '', password: '', credentialsDir: folder.path, clientCertFile } });
    const good = chain.client();
    writeFileSync(clientCertFile, good.cert + good.key);
    assertFindings(await check(folder), 0, []);
    assert.deepEqual(cdn.trafficOps.certificateLogins, [good.serialNumber]);
    const stranger = chain.client({ subject: '/UID=stranger' });
    writeFileSync(clientCertFile, stranger.cert + stranger.key);
    assertFindings(await check(folder), 4, [/refused the client certificate of user "stranger"/, NO_BACKUP]);
  });
});

describe('the check in distributed mode', () => {
  test('gives code 5 if the snapshot does not list the monitor', async (t) => {
    const { folder } = await smallCdn(t);
    const monitor = { distributed_polling: true, short_hostname_override: 'stranger' };
    folder.write({ ops: { cdnName: 'demo-cdn' }, monitor });
    assertFindings(await check(folder), 5, [/no server record/, /cannot be applied: .*stranger/]);
  });

  test("in a pod, reads the ConfigMap and the seed, polls the group's caches, and writes nothing", async (t) => {
    const chain = makeChain(t, 'IP:127.0.0.1');
    const { cdn, folder } = await smallCdn(t);
    const [own, ...others] = cdn.world.cachegroups.map(({ cachegroup }) => cachegroup);
    const groups = [
      { name: 'a', cachegroups: [own], members: [{ name: 'tm-01', host: '127.0.0.1', port: 9 }] },
      { name: 'b', cachegroups: others, members: [{ name: 'tm-02', host: '127.0.0.1', port: 9 }] },
    ];
    const assignment = (revision: number): string =>
      JSON.stringify({ version: 1, revision, cdn: 'demo-cdn', group: 'a', redundancy: 'All', groups });
    const requests: string[] = [];
    const api = createServer(chain.server, ({ method, url }, response) => {
      requests.push(`${method} ${url}`);
      const metadata = { name: 'a', namespace: 'cdn', uid: '1', resourceVersion: '1' };
      response.end(JSON.stringify({ metadata, data: { 'assignment.json': assignment(2) } }));
    });
    await new Promise<void>((resolve) => api.listen(0, '127.0.0.1', resolve));
    t.after(() => api.close());
    const mounted = join(folder.path, 'mounted');
    mkdirSync(mounted);
    const files = {
      ...{ token: 'token', namespace: 'cdn', 'ca.crt': chain.root, 'assignment.json': assignment(1) },
      'crconfig.json.gz': gzipSync(JSON.stringify(cdn.world.snapshot)),
      'tmconfig.json.gz': gzipSync(JSON.stringify(cdn.world.monitoring)),
    };
    for (const [name, content] of Object.entries(files)) writeFileSync(join(mounted, name), content);
    const sources = { assignment_file: join(mounted, 'assignment.json'), assignment_config_map: 'a' };
    folder.write({ monitor: { ...sources, service_account_dir: mounted, snapshot_seed_dir: mounted } });
    await cdn.trafficOps.setMode('refuse');
    const before = stateOf(folder.path);
    const port = String((api.address() as AddressInfo).port);
    const environment = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: port };

    const checked = await check(folder, ['--poll'], { environment });
    assertFindings(checked, 3, [/cannot log in/]);
    assert.ok(checked.lines.includes('ok: assignment revision 2 of group a, from configmap'));
    assert.ok(checked.lines.includes('ok: 1 of 1 cache would be available'));
    assert.deepEqual(requests, ['GET /api/v1/namespaces/cdn/configmaps/a']);
    assert.equal(stateOf(folder.path), before);
  });
});
