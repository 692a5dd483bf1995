import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cdnName } from '../../common/ids.ts';
import { fakeApi, NAMESPACE, recordingLog } from '../../common/kube/testing/harness.ts';
import { makeChain } from '../../common/testing/certificate-chain.ts';
import { until } from '../../common/testing/waiting.ts';
import { systemClock } from '../../common/time.ts';
import { SimulatedTrafficOps } from '../../sim/traffic-ops.ts';
import { buildWorld } from '../../sim/world.ts';
import { readSettings } from '../config/settings.ts';
import type { TrafficOpsAccess } from '../resources/group-plan.ts';
import { SnapshotKeeper } from './snapshot-keeper.ts';
import { trafficOpsConnection } from './traffic-ops-access.ts';

const environment = { NAMESPACE, POD_NAME: 'operator-0', MONITOR_IMAGE: 'tm:1' };

test('the operator logs in with the certificate in a Secret, survives a broken one and uses a renewed one', async (t) => {
  const chain = makeChain(t, 'IP:127.0.0.1');
  const world = buildWorld({ edges: 2, cachegroups: 1, cachePort: 80, intervals: { trafficOps: 400 } });
  const trafficOps = await SimulatedTrafficOps.start(world, {
    tls: { ...chain.server, clientCa: chain.root },
  });
  t.after(() => trafficOps.close());
  const { api, server } = await fakeApi(t);
  const put = (plural: string, data: object): void =>
    void server.objects.put(`/api/v1/namespaces/${NAMESPACE}/${plural}`, {
      metadata: { name: 'tls' },
      data,
    } as never);
  const save = ({ cert, key }: { cert: string; key: string }): void =>
    put('secrets', { 'tls.crt': btoa(cert), 'tls.key': btoa(key) });
  const [good, renewed] = [chain.client(), chain.client()];
  save(good);
  put('configmaps', { 'ca.crt': chain.root });
  const { url, certificateLogins: logins } = trafficOps;
  const ca = { name: 'tls', key: 'ca.crt' };
  const access: TrafficOpsAccess = { url, secretName: 'tls', usesCertificate: true, insecure: false, ca };
  const context = { api, settings: readSettings(environment) };
  const log = recordingLog();
  // A thousand times as fast as real time.
  const clock = {
    now: () => performance.now() * 1000,
    sleep: (_ms: number, signal: AbortSignal) => systemClock.sleep(20, signal),
  };
  const keeper = new SnapshotKeeper({
    cdn: cdnName(world.cdn),
    url,
    connect: (signal) => trafficOpsConnection(context, access, signal),
    userAgent: 'test/1',
    shrinkHoldMs: 0,
    saved: null,
    log,
    onChange: () => {},
    onStatus: () => {},
    clock,
  });
  keeper.start();
  t.after(() => keeper.stop());
  await until('a snapshot', () => keeper.facts.reachable === true);

  for (const [broken, reason] of [
    [{ ...renewed, key: good.key }, /Secret \S+\/tls: the key in tls\.key does not match/],
    [chain.client({ days: -1 }), /expired on .*: renew it; the last good one stays in use$/],
  ] as const) {
    save(broken);
    await until(`the report ${reason}`, () => reason.test(keeper.facts.lastingProblem ?? ''));
    assert.ok(log.lines.some((line) => reason.test(line)));
    const before = logins.length;
    trafficOps.expireSessions();
    await until('another login', () => logins.length > before);
    assert.equal(logins.at(-1), good.serialNumber);
  }

  save(renewed);
  await until('the login with the renewed pair', () => logins.at(-1) === renewed.serialNumber);
  await until('the end of the problem', () => keeper.facts.lastingProblem === null);
  await keeper.stop();
  const plain = { ...access, url: url.replace('https', 'http') };
  await assert.rejects(trafficOpsConnection(context, plain, t.signal), /needs an https URL/);
});

test('the operator does not start with a client certificate and an http URL', () => {
  const login = { TRAFFIC_OPS_CERTIFICATE_SECRET: 'tls', TRAFFIC_OPS_URL: 'http://to.test' };
  assert.throws(() => readSettings({ ...environment, ...login }), /is an http URL: use https/);
});
