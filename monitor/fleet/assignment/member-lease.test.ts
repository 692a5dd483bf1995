import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { cachegroupName, cdnName, groupName } from '../../../common/ids.ts';
import { KubeApi } from '../../../common/kube/api.ts';
import { collectionPath, LEASES, type Lease } from '../../../common/kube/objects.ts';
import { fakeApi, NAMESPACE, plainCredentials, recordingLog } from '../../../common/kube/testing/harness.ts';
import { KubeTransport } from '../../../common/kube/transport.ts';
import { ManualClock } from '../../../common/testing/manual-time.ts';
import { beforeConnected, slowServer } from '../../../common/testing/slow-server.ts';
import { until } from '../../../common/testing/waiting.ts';
import { MemberLease, type MemberReport, reportMeta } from './member-lease.ts';

const PATH = collectionPath(LEASES, NAMESPACE);
const START_MS = Date.UTC(2026, 0, 1);

const REPORT: MemberReport = {
  cdn: cdnName('cdn1'),
  group: groupName('emea'),
  appliedRevision: 1,
  polledRevision: 0,
  unpolled: [],
  unreachable: [],
  notReadyReason: null,
  trafficOpsProblem: null,
};

async function leasing(t: TestContext) {
  const { server, api } = await fakeApi(t);
  const clock = new ManualClock();
  const log = recordingLog();
  const state: { report: MemberReport | null } = { report: REPORT };
  const lease = new MemberLease({
    api,
    namespace: NAMESPACE,
    name: 'emea-0',
    holder: 'emea-0_then',
    report: () => state.report,
    leaseMs: 10_000,
    log,
    clock,
    wallNow: () => START_MS + clock.now(),
  });
  t.after(() => lease.stop());
  const idle = () => until('the renewal has ended', () => clock.nextMs !== null);
  const pass = async (ms: number): Promise<void> => {
    await idle();
    await clock.advance(ms);
    await idle();
  };
  const stored = () => server.objects.get(PATH, 'emea-0') as Lease | undefined;
  return { server, api, clock, log, state, lease, idle, pass, stored };
}

describe("a monitor's Lease", () => {
  test('is created, then renewed every two seconds by one request', async (t) => {
    const { server, lease, pass, idle, stored } = await leasing(t);
    lease.start();
    await idle();
    assert.deepEqual(stored()?.spec, {
      holderIdentity: 'emea-0_then',
      leaseDurationSeconds: 10,
      renewTime: '2026-01-01T00:00:00.000000Z',
    });
    assert.equal(stored()?.metadata?.annotations?.['trafficcontrol.cdn/applied-revision'], '1');
    for (let round = 0; round < 3; round++) await pass(2000);
    assert.equal(stored()?.spec?.renewTime, '2026-01-01T00:00:06.000000Z');
    assert.deepEqual(
      server.requests.map(({ method }) => method),
      ['PATCH', 'POST', 'PATCH', 'PATCH', 'PATCH'],
    );
  });

  test('has the disk problem with its holder, until it ends', async (t) => {
    const { state, lease, pass, idle, stored } = await leasing(t);
    const disk = () => stored()?.metadata?.annotations?.['trafficcontrol.cdn/disk'];
    state.report = { ...REPORT, diskProblem: 'full' };
    lease.start();
    await idle();
    assert.equal(disk(), '{"holder":"emea-0_then","problem":"full"}');
    state.report = { ...REPORT, diskProblem: '' };
    await pass(2000);
    assert.equal(disk(), '{"holder":"emea-0_then","problem":""}');
  });

  test('has the memory problem with its holder', async (t) => {
    const { state, lease, idle, stored } = await leasing(t);
    state.report = { ...REPORT, memoryProblem: 'full' };
    lease.start();
    await idle();
    const text = stored()?.metadata?.annotations?.['trafficcontrol.cdn/memory'];
    assert.equal(text, '{"holder":"emea-0_then","problem":"full"}');
  });

  test('is not written before there is an assignment', async (t) => {
    const { server, state, lease, pass, idle } = await leasing(t);
    const { report } = state;
    state.report = null;
    lease.start();
    await idle();
    assert.equal(server.requests.length, 0);
    state.report = report;
    await pass(2000);
    assert.equal(server.requests.length, 2);
  });

  test('reports important changes immediately', async (t) => {
    const { clock, state, lease, idle, stored } = await leasing(t);
    lease.start();
    await idle();
    if (state.report !== null) state.report = { ...state.report, appliedRevision: 7 };
    lease.renewNow();
    await until(
      'it is reported',
      () => stored()?.metadata?.annotations?.['trafficcontrol.cdn/applied-revision'] === '7',
    );
    assert.equal(clock.now(), 0);
  });

  test('keeps the unreachable cachegroups while the monitor is new or not ready', async (t) => {
    const { api, state, lease, pass, idle, stored } = await leasing(t);
    const annotation = (name: string) => stored()?.metadata?.annotations?.[`trafficcontrol.cdn/${name}`];
    const annotations = { 'trafficcontrol.cdn/unreachable': '["cg-old"]' };
    await api.create(LEASES, { metadata: { namespace: NAMESPACE, name: 'emea-0', annotations } });
    state.report = { ...REPORT, unreachable: ['cg-b', 'cg-a'].map(cachegroupName) };
    lease.start();
    await idle();
    for (let round = 0; round < 29; round++) await pass(2000);
    assert.deepEqual(
      [annotation('unreachable'), annotation('unreachable-holder')],
      ['["cg-old"]', 'emea-0_then'],
    );
    await pass(2000);
    assert.equal(annotation('unreachable'), '["cg-a","cg-b"]');
    state.report = { ...REPORT, notReadyReason: 'it is cut off' };
    await pass(2000);
    assert.equal(annotation('unreachable'), '["cg-a","cg-b"]');
    state.report = REPORT;
    await pass(2000);
    assert.equal(annotation('unreachable'), '[]');
  });

  test('lists as many unreachable cachegroups as fit into 16 KiB', async (t) => {
    const { state, lease, pass, stored } = await leasing(t);
    const unreachable = Array.from({ length: 5000 }, (_, number) => cachegroupName(`zürich-${number}`));
    state.report = { ...REPORT, unreachable };
    lease.start();
    for (let round = 0; round < 30; round++) await pass(2000);
    const text = stored()?.metadata?.annotations?.['trafficcontrol.cdn/unreachable'] ?? '';
    assert.ok(Buffer.byteLength(text) <= 16 * 1024);
    assert.deepEqual(JSON.parse(text).slice(0, 1000), unreachable.toSorted().slice(0, 1000));
  });

  test('is recreated after it was deleted', async (t) => {
    const { server, lease, pass, idle, stored, log } = await leasing(t);
    lease.start();
    await idle();
    server.objects.remove(PATH, 'emea-0');
    await pass(2000);
    assert.equal(stored()?.spec?.holderIdentity, 'emea-0_then');
    assert.deepEqual(log.lines, []);
  });

  for (const code of [403, 404, 409, 500]) {
    test(`logs a repeated ${code} once, and is renewed when the server recovers`, async (t) => {
      const { server, lease, pass, idle, stored, log } = await leasing(t);
      server.fault = () => ({ kind: 'status', code, reason: 'Reason' });
      lease.start();
      await idle();
      for (let round = 0; round < 5; round++) await pass(2000);
      assert.equal(log.lines.length, 1);
      assert.match(
        log.lines[0] ?? '',
        new RegExp(
          `^warning: Lease cdn/emea-0: not renewed: .* ${code} Reason injected fault; polling and serving continue`,
        ),
      );
      server.fault = () => null;
      await pass(2000);
      assert.ok(stored() !== undefined);
      assert.equal(log.lines.at(-1), 'info: Lease cdn/emea-0: renewed again');
    });
  }

  test('is renewed a last time when the monitor stops, with its state at that time', async (t) => {
    const { state, lease, idle, stored } = await leasing(t);
    lease.start();
    await idle();
    if (state.report !== null) state.report = { ...state.report, notReadyReason: 'it is shutting down' };
    await lease.stop();
    assert.equal(stored()?.metadata?.annotations?.['trafficcontrol.cdn/ready'], 'false');
  });

  test('is retried on time while connections to the API server hang', async (t) => {
    const server = await slowServer(t);
    if (server === null) return;
    const credentials = plainCredentials(`http://127.0.0.2:${server.port}`);
    const transport = new KubeTransport({ credentials, userAgent: 'test/1' });
    let tries = 0;
    const lease = new MemberLease({
      api: new KubeApi({ transport, limit: null }),
      namespace: NAMESPACE,
      name: 'emea-0',
      holder: 'emea-0_then',
      report: () => {
        tries++;
        return REPORT;
      },
      leaseMs: 500,
      log: recordingLog(),
    });
    t.after(async () => {
      await transport.close();
      await lease.stop();
    });
    lease.start();
    await beforeConnected(until('the third try', () => tries === 3));
  });
});

const STARTING_REPORT: MemberReport = {
  cdn: cdnName('cdn1'),
  group: groupName('emea'),
  appliedRevision: 12,
  polledRevision: 11,
  unpolled: ['cg-b', 'cg-a'].map(cachegroupName),
  unreachable: [],
  notReadyReason: 'service still starting, some caches unpolled: edge-1, edge-2',
  trafficOpsProblem: 'status 401: Invalid username or password.',
};

test('the Lease of a monitor has its group, its revisions and its unpolled cachegroups', () => {
  assert.deepEqual(reportMeta(STARTING_REPORT), {
    labels: {
      'app.kubernetes.io/component': 'monitor',
      'trafficcontrol.cdn/group': 'emea',
      'trafficcontrol.cdn/cdn': 'cdn1',
    },
    annotations: {
      'trafficcontrol.cdn/applied-revision': '12',
      'trafficcontrol.cdn/polled-revision': '11',
      'trafficcontrol.cdn/unpolled': '{"count":2,"cachegroups":["cg-a","cg-b"]}',
      'trafficcontrol.cdn/ready': 'false',
      'trafficcontrol.cdn/not-ready-because': 'service still starting, some caches unpolled',
      'trafficcontrol.cdn/traffic-ops-problem': 'status 401: Invalid username or password.',
    },
  });
});

test('the Lease names fifty cachegroups that are not polled, and counts all', () => {
  const unpolled = Array.from({ length: 300 }, (_, number) => cachegroupName(`cg-${number}`));
  const annotation = JSON.parse(
    reportMeta({ ...STARTING_REPORT, unpolled }).annotations['trafficcontrol.cdn/unpolled'] ?? '',
  );
  assert.deepEqual([annotation.count, annotation.cachegroups.length], [300, 50]);
});

test('the Lease has the status of the sites only with a site, and within limits', () => {
  const annotation = (more: object): string | undefined =>
    reportMeta({ ...STARTING_REPORT, ...more }).annotations['trafficcontrol.cdn/site'];
  assert.deepEqual([annotation({}), annotation({ site: null })], [undefined, '']);
  const site = { name: 'london', takenOver: Array(300).fill('cg'), others: [{ error: 'x'.repeat(5000) }] };
  assert.deepEqual(JSON.parse(annotation({ site }) ?? ''), {
    ...{ name: 'london', takenOver: Array(50).fill('cg') },
    others: [{ error: `${'x'.repeat(400)}…` }],
  });
});

test('a problem with Traffic Ops is removed when it is over, and truncated if it is long', () => {
  const annotation = (trafficOpsProblem: string | null): string | undefined =>
    reportMeta({ ...STARTING_REPORT, trafficOpsProblem }).annotations[
      'trafficcontrol.cdn/traffic-ops-problem'
    ];
  assert.equal(annotation(null), '');
  assert.equal(annotation('x'.repeat(5000)), `${'x'.repeat(400)}…`);
});
