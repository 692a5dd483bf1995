import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import { cdnName, groupName } from '../../common/ids.ts';
import type { Lease } from '../../common/kube/objects.ts';
import { recordingLog } from '../../common/kube/testing/harness.ts';
import { reportTime } from '../../common/testing/timings.ts';
import { until } from '../../common/testing/waiting.ts';
import { ClusterLink } from '../../monitor/fleet/assignment/cluster-link.ts';
import type { MemberReport } from '../../monitor/fleet/assignment/member-lease.ts';
import { programSets } from '../tools/programs.ts';
import { whyMissing } from '../tools/tools.ts';
import { ControlPlane } from './control-plane.ts';
import { FaultProxy } from './fault-proxy.ts';
import { MonitorAccount } from './monitor-account.ts';

const missing = whyMissing(programSets.api);
if (missing !== null) console.log(`SKIPPED: a monitor at the API server: ${missing}`);

describe('a monitor at a real API server, with only the rights that it needs', {
  skip: missing ?? false,
}, () => {
  let plane: ControlPlane;
  let proxy: FaultProxy;
  let account: MonitorAccount;

  before(async () => {
    plane = await ControlPlane.shared();
    const { server, authority } = plane.access('monitor');
    proxy = await FaultProxy.start({ server, authority, certificate: plane.servingCertificate });
    account = await MonitorAccount.create(plane, 'emea');
  });

  after(async () => {
    await proxy?.stop();
    await plane?.stop();
    await account?.remove();
  });

  const write = (text: string): Promise<unknown> =>
    plane.admin.apply(`/api/v1/namespaces/${account.namespace}/configmaps/emea`, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'emea' },
      data: { 'assignment.json': text },
    });

  const lease = async (podName: string): Promise<Lease | null> =>
    (await plane.admin.get(
      `/apis/coordination.k8s.io/v1/namespaces/${account.namespace}/leases/${podName}`,
    )) as Lease | null;

  /** @param leaseMs the Lease is renewed five times in this period; nothing here checks for expiry */
  async function linked(t: TestContext, podName: string, leaseMs = 5000) {
    const got: string[] = [];
    const log = recordingLog();
    const said: { report: MemberReport } = {
      report: {
        cdn: cdnName('cdn1'),
        group: groupName('emea'),
        appliedRevision: 3,
        polledRevision: 2,
        unpolled: [],
        unreachable: [],
        notReadyReason: null,
        trafficOpsProblem: null,
      },
    };
    const { hostname, port } = new URL(proxy.address);
    const link = await ClusterLink.open({
      configMap: 'emea',
      podName,
      startedMs: Date.now(),
      userAgent: 'traffic_monitor/e2e',
      log,
      environment: { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port },
      directory: account.directory,
      onDocument: (text) => void got.push(text),
      onProblem: (reason) => void got.push(`problem: ${reason}`),
      report: () => said.report,
      leaseMs,
    });
    link.start();
    t.after(() => link.stop());
    return { link, got, log, said };
  }

  test('gets a new assignment, and reports its state in its Lease', async (t) => {
    await write('one');
    const { got } = await linked(t, 'emea-0');
    await plane.until('the first document and the Lease', async () => {
      return got.length === 1 && (await lease('emea-0')) !== null;
    });
    const stored = await lease('emea-0');
    assert.equal(stored?.metadata?.labels?.['trafficcontrol.cdn/group'], 'emea');
    assert.equal(stored?.metadata?.annotations?.['trafficcontrol.cdn/applied-revision'], '3');
    const firstRenewal = stored?.spec?.renewTime;
    const delays: number[] = [];
    for (let number = 0; number < 5; number++) {
      const startMs = performance.now();
      await write(`document ${number}`);
      await until('the document', () => got.at(-1) === `document ${number}`);
      delays.push(performance.now() - startMs);
    }
    reportTime('from before the write of an assignment until a monitor has it', Math.min(...delays));
    await plane.until('a renewal', async () => (await lease('emea-0'))?.spec?.renewTime !== firstRenewal);
  });

  test('continues without the API server, logs it once, and reconnects when it is back', async (t) => {
    await write('before');
    const { got, log } = await linked(t, 'emea-1');
    await plane.until('the document and the Lease', async () => {
      return got.length === 1 && (await lease('emea-1')) !== null;
    });
    const earlier = proxy.faultCount;
    proxy.cutOff();
    await until('both are noticed', () => log.lines.length >= 2);
    await until('many attempts', () => proxy.faultCount - earlier >= 8);
    const during = log.lines.length;
    proxy.reconnect();
    await write('after');
    await plane.until('the next document', async () => got.at(-1) === 'after');
    await until('a renewal', () => log.lines.some((line) => /Lease .*emea-1: renewed again/.test(line)));
    assert.ok(during <= 4, log.lines.join('\n'));
    assert.ok(
      log.lines.some((line) => /Lease .*emea-1: not renewed: .* polling and serving continue/.test(line)),
    );
  });

  test('reports that it is not ready when it ends', async (t) => {
    const { link, said } = await linked(t, 'emea-2', 300_000);
    const isReady = async () => (await lease('emea-2'))?.metadata?.annotations?.['trafficcontrol.cdn/ready'];
    await plane.until('the Lease', async () => (await isReady()) === 'true');
    said.report = { ...said.report, notReadyReason: 'it is shutting down' };
    await link.stop();
    assert.equal(await isReady(), 'false');
  });
});
