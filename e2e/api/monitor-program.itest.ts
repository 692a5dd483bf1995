import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { type AssignmentDocument, encodeAssignment } from '../../common/assignment/document.ts';
import { cachegroupName, cdnName, groupName, monitorName } from '../../common/ids.ts';
import { reportTime } from '../../common/testing/timings.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { programSets } from '../tools/programs.ts';
import { whyMissing } from '../tools/tools.ts';
import { ControlPlane } from './control-plane.ts';
import { FaultProxy } from './fault-proxy.ts';
import { MonitorAccount } from './monitor-account.ts';

const missing = whyMissing(programSets.api);
if (missing !== null) console.log(`SKIPPED: the monitor's program at the API server: ${missing}`);

const world = { edges: 8, mids: 0, cachegroups: 4, intervals: { health: 300, trafficOps: 500 } };

describe('the program of a monitor, with a real API server and a simulated CDN', {
  skip: missing ?? false,
}, () => {
  let plane: ControlPlane;
  let proxy: FaultProxy;
  let cdn: SimulatedCdn;
  let account: MonitorAccount;

  before(async () => {
    plane = await ControlPlane.shared();
    cdn = await SimulatedCdn.start({ world });
    account = await MonitorAccount.create(plane, 'emea');
    const { server, authority } = plane.access('monitor');
    proxy = await FaultProxy.start({ server, authority, certificate: plane.servingCertificate });
    const { hostname, port } = new URL(proxy.address);
    Object.assign(process.env, { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port });
  });

  after(async () => {
    await cdn?.close();
    await proxy?.stop();
    await plane?.stop();
    await account?.remove();
  });

  /** This group gets all cachegroups except the first `others`. */
  async function assign(revision: number, others: number): Promise<void> {
    const names = cdn.world.cachegroups.map(({ name }) => cachegroupName(name));
    const document: AssignmentDocument = {
      version: 1,
      revision,
      cdn: cdnName(cdn.world.cdn),
      group: groupName('emea'),
      redundancy: 'All',
      groups: [
        // This group has no monitors.
        { name: groupName('apac'), cachegroups: names.slice(0, others), members: [] },
        {
          name: groupName('emea'),
          cachegroups: names.slice(others),
          members: [{ name: monitorName('emea-0'), host: '127.0.0.1', port: 8080 }],
        },
      ],
      handovers: [],
      failovers: [],
    };
    await plane.admin.apply(`/api/v1/namespaces/${account.namespace}/configmaps/emea`, {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'emea' },
      data: { 'assignment.json': encodeAssignment(document) },
    });
  }

  /** The monitor's state in its Lease: `applied polled ready unpolled`. */
  async function said(): Promise<string> {
    const lease = await plane.admin.get(
      `/apis/coordination.k8s.io/v1/namespaces/${account.namespace}/leases/emea-0`,
    );
    const { annotations = {} } = (lease?.metadata ?? {}) as { annotations?: Record<string, string> };
    const of = (key: string) => annotations[`trafficcontrol.cdn/${key}`];
    const unpolled = JSON.parse(of('unpolled') ?? '{}') as { count?: number };
    return `${of('applied-revision')} ${of('polled-revision')} ${of('ready')} ${unpolled.count}`;
  }

  test('follows its ConfigMap, reports it in its Lease, and works while the API server is down', async (t) => {
    await assign(1, 1);
    const folder = await MonitorFolder.create(t, cdn);
    folder.write({
      // Traffic Ops knows no monitor of this name.
      ops: { cdnName: cdn.world.cdn },
      monitor: {
        short_hostname_override: 'emea-0',
        assignment_config_map: 'emea',
        service_account_dir: account.directory,
        // The last renewal may take a tenth of this.
        lease_duration_ms: 300_000,
        log_location_info: 'stdout',
        log_location_warning: 'stdout',
      },
    });
    const child = folder.start(t);
    const polled = async (): Promise<number> => {
      if ((await folder.statusOf('/publish/CrStates?raw')) !== 200) return 0;
      const { status, text } = await folder.get('/publish/CrStates?raw');
      return status === 200 ? Object.keys((JSON.parse(text) as { caches: object }).caches).length : 0;
    };
    await until('six of eight caches are polled', async () => (await polled()) === 6);
    // No monitor reports the other two.
    await until('it says so', async () => (await said()) === '1 1 false 0');

    const startMs = performance.now();
    await assign(2, 0);
    await until('all caches are polled', async () => (await polled()) === 8);
    reportTime(
      'from a new assignment to the last of its caches (two polls, every 300 ms)',
      performance.now() - startMs,
    );
    await until('it says so', async () => (await said()) === '2 2 true 0');

    const linesBefore = child.stdout.split('\n').length;
    const answers: number[] = [];
    const earlier = proxy.faultCount;
    proxy.cutOff();
    await until('many attempts to reach the API server', async () => {
      answers.push((await folder.get('/publish/CrStates')).status);
      return proxy.faultCount - earlier >= 5;
    });
    assert.deepEqual(
      answers.filter((status) => status !== 200),
      [],
    );
    const lines = child.stdout.split('\n').slice(linesBefore - 1);
    const warnings = lines.filter((line) => line.startsWith('WARNING'));
    t.diagnostic(`${answers.length} answers and ${warnings.length} warnings without the API server`);
    assert.ok(warnings.length >= 1 && warnings.length <= 6, warnings.join('\n'));
    proxy.reconnect();
    await assign(3, 0);
    await until('the next revision', async () => (await said()) === '3 3 true 0');

    child.signal('SIGTERM');
    assert.deepEqual(await child.ended, { code: 0, signal: null });
    assert.equal(await said(), '3 3 false 0');
    assert.doesNotMatch(child.stderr, /unexpected/);
  });
});
