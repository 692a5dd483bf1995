import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { FaultProxy } from './fault-proxy.ts';
import { untilRemoved } from './group-objects.ts';
import { describeOnGround } from './on-ground.ts';
import type { OperatorProcess } from './operator-process.ts';

/** The number of times that all monitors renew their Leases while nothing else happens. */
const QUIET_RENEWALS = process.env['FULL'] === 'yes' ? 20 : 4;

describeOnGround('the operator does not write correct objects, and repairs wrong ones', (at) => {
  let proxy: FaultProxy;
  let operator: OperatorProcess;
  let marks = 0;

  before(async () => {
    const { plane, ground } = at();
    const { server, authority } = plane.access('operator');
    proxy = await FaultProxy.start({ server, authority, certificate: plane.servingCertificate });
    operator = await ground.startOperator('operator-0', proxy.address);
    await ground.applyGroup('emea', { resources: { limits: { memory: '1024Mi', cpu: '1000m' } } });
    await ground.applyGroup('apac', { location: ground.world.cachegroups[5]?.cachegroup });
    await ground.untilSettled('emea', 'apac');
  });

  after(() => proxy?.stop());

  /** All writes except the renewals of the leader's Lease. */
  const writesSince = (earlier: FaultProxy['counts']): number => {
    const since = proxy.counts.since(earlier);
    const renewals = since.all.find(
      ({ verb, resource }) => verb === 'update' && resource.startsWith('leases'),
    );
    return since.writes - (renewals?.count ?? 0);
  };

  /** Waits until the operator has checked a group again: it does so whenever its metadata changes. */
  const untilChecked = async (group: string): Promise<void> => {
    const { plane, ground } = at();
    const checks = () => operator.metric('controller_runtime_reconcile_total');
    const before = await checks();
    marks += 1;
    await ground.markGroup(group, String(marks));
    await plane.until('another check', async () => (await checks()) > before);
  };

  test('nothing is written while nothing changes', async () => {
    const { ground } = at();
    await ground.members.untilRenewed(2); // until the last renewals are in the status
    const earlier = proxy.counts;
    const startMs = performance.now();
    await ground.members.untilRenewed(QUIET_RENEWALS);
    const requests = proxy.counts.since(earlier).describe(performance.now() - startMs);
    console.log(`requests in a quiet time of two groups:\n${requests}`);
    assert.equal(writesSince(earlier), 0);
    await ground.untilSettled('emea', 'apac');
  });

  test('the same resource again changes nothing', async () => {
    const { ground } = at();
    const earlier = proxy.counts;
    await ground.applyGroup('apac', { location: ground.world.cachegroups[5]?.cachegroup });
    await untilChecked('apac');
    await ground.members.untilRenewed(1);
    assert.equal(writesSince(earlier), 0, proxy.counts.since(earlier).describe());
  });

  test('an operator that restarts finds all objects correct, and writes nothing', async () => {
    const { plane, ground } = at();
    await operator.stop();
    const earlier = proxy.counts;
    operator.restart();
    await plane.until('the operator to lead and to have planned', async () => {
      return (await operator.metric('tm_operator_assignment_revision')) > 0;
    });
    await ground.members.untilRenewed(3); // so that it knows them as live
    await untilChecked('emea');
    await untilChecked('apac');
    assert.equal(writesSince(earlier), 0, proxy.counts.since(earlier).describe());
    await ground.untilSettled('emea', 'apac');
  });

  const drifts: readonly [what: string, apiVersion: string, plural: string, name: string, patch: unknown][] =
    [
      [
        'a Service that selects others',
        'v1',
        'services',
        'tm-emea',
        { spec: { selector: { 'trafficcontrol.cdn/group': 'x' } } },
      ],
      [
        'a StatefulSet that was scaled by hand',
        'apps/v1',
        'statefulsets',
        'tm-emea',
        { spec: { replicas: 5 } },
      ],
      ['an assignment that was edited', 'v1', 'configmaps', 'tm-emea', { data: { 'assignment.json': '{}' } }],
      ['rights that were taken away', 'rbac.authorization.k8s.io/v1', 'roles', 'tm-emea', { rules: [] }],
      [
        'an owner reference that was removed',
        'policy/v1',
        'poddisruptionbudgets',
        'tm-emea',
        { metadata: { ownerReferences: null } },
      ],
    ];
  for (const [what, apiVersion, plural, name, patch] of drifts) {
    test(`${what} is repaired`, async () => {
      const { plane, ground } = at();
      const essence = async () => {
        const object = await ground.object(apiVersion, plural, name);
        const { spec, data, rules } = (object ?? {}) as Record<string, unknown>;
        return JSON.stringify({ spec, data, rules, owners: object?.metadata['ownerReferences'] });
      };
      const before = await essence();
      await ground.admin.mergePatch(`${ground.path(apiVersion, plural)}/${name}`, patch);
      await plane.until('it to be as before', async () => (await essence()) === before);
    });
  }

  test('a Lease that appears late, after its monitor was removed, is removed too', async () => {
    const { plane, ground } = at();
    const leases = 'coordination.k8s.io/v1';
    const member = await ground.object(leases, 'leases', 'tm-emea-0');
    assert.ok(member);
    const { labels, ownerReferences } = member.metadata;
    // A renewal would make the operator reconcile the group.
    ground.members.die('tm-emea-7');
    await ground.admin.create(ground.path(leases, 'leases'), {
      metadata: { name: 'tm-emea-7', labels, ownerReferences },
    });
    await plane.until('it to be gone', async () => !(await ground.object(leases, 'leases', 'tm-emea-7')));
  });

  for (const [apiVersion, plural, name] of [
    ['v1', 'services', 'peers-apac'],
    ['v1', 'configmaps', 'tm-apac'],
    ['coordination.k8s.io/v1', 'leases', 'tm-apac-1'],
  ] as const) {
    test(`a ${plural.slice(0, -1)} that was deleted comes back`, async () => {
      const { plane, ground } = at();
      const uid = (await ground.object(apiVersion, plural, name))?.metadata.uid;
      assert.ok(uid);
      await ground.admin.delete(`${ground.path(apiVersion, plural)}/${name}`);
      await plane.until('another one', async () => {
        const found = (await ground.object(apiVersion, plural, name))?.metadata.uid;
        return found !== undefined && found !== uid;
      });
      await ground.untilSettled('apac', 'emea');
    });
  }

  test('an old piece is removed when a snapshot has become smaller', async () => {
    const { plane, ground } = at();
    const first = await ground.object('v1', 'configmaps', `traffic-monitor-${ground.world.cdn}-snapshot-0`);
    const name = `traffic-monitor-${ground.world.cdn}-snapshot-3`;
    assert.ok(first);
    const { labels, ownerReferences } = first.metadata;
    await ground.admin.create(ground.path('v1', 'configmaps'), {
      metadata: { name, labels, ownerReferences },
      binaryData: { 'crconfig.json.gz.1': 'AAAA' },
    });
    await plane.until('it to be gone', async () => (await ground.object('v1', 'configmaps', name)) === null);
  });

  test('pods that a quota forbids are reported, with the reason', async () => {
    const { plane, ground } = at();
    const quotas = ground.path('v1', 'resourcequotas');
    await ground.admin.create(quotas, { metadata: { name: 'full' }, spec: { hard: { pods: '4' } } });
    await ground.applyGroup('latam', { location: ground.world.cachegroups[8]?.cachegroup });
    ground.members.die('tm-latam');
    await plane.until('the group to say so', async () =>
      /tm-latam-0 \(no Lease renewal: create Pod tm-latam-0 .*exceeded quota: full/.test(
        (await ground.condition('latam', 'Available'))?.message ?? '',
      ),
    );
    ground.members.revive('tm-latam');
    await ground.admin.delete(`${quotas}/full`);
    await ground.deleteGroup('latam');
    await untilRemoved(ground, 'latam');
  });

  test('an object of the same name that another user created is not changed, but reported', async () => {
    const { plane, ground } = at();
    const where = `${ground.path('v1', 'services')}/tm-latam`;
    await ground.admin.create(ground.path('v1', 'services'), {
      metadata: { name: 'tm-latam', labels: { team: 'other' } },
      spec: { selector: { app: 'other' }, ports: [{ port: 80 }] },
    });
    await ground.applyGroup('latam', { location: ground.world.cachegroups[8]?.cachegroup });
    const message = await ground.untilReason('latam', 'Degraded', 'ApplyFailed');
    assert.match(
      message,
      /Service .*\/tm-latam exists and was not created by this operator; rename or delete it/,
    );
    const foreign = await ground.admin.get(where);
    assert.deepEqual(foreign?.metadata.labels, { team: 'other' });
    assert.match(JSON.stringify(foreign?.['spec']), /"selector":\{"app":"other"\}/);
    // Everything else still happens: its caches are polled.
    await plane.until('its pods', async () => {
      return (await ground.list('v1', 'pods')).some(({ metadata }) => metadata.name === 'tm-latam-1');
    });
    const owners = await ground.owners('emea');
    assert.equal(owners.size, ground.world.cachegroups.length);
    await ground.admin.delete(where);
    await ground.untilSettled('latam');
    await ground.untilStatus('latam', 'Degraded', 'False');
    await ground.deleteGroup('latam');
    await untilRemoved(ground, 'latam');
  });
});
