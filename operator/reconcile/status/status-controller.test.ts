import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { cachegroupName } from '../../../common/ids.ts';
import { CONFIG_MAPS, type Stored } from '../../../common/kube/objects.ts';
import type { TrafficMonitorGroup } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import { findAppliedKind, GROUPS, type PodObject } from '../../kube/kinds.ts';
import { cdnOnFake } from '../testing/cdn-on-fake.ts';
import { pathOf } from '../testing/groups-on-fake.ts';
import { reportWith } from '../testing/lease-reports.ts';
import { putWarning } from '../testing/pod-warnings.ts';
import { StatusController } from './status-controller.ts';

async function reporting(t: TestContext, sites?: Parameters<typeof cdnOnFake>[1]) {
  const ground = await cdnOnFake(t, sites);
  const { server, context, cdns } = ground;
  const result = { version: '', error: null, wait: null, stall: null };
  const groups = { resultOf: () => result };
  const controller = new StatusController(context, cdns, groups);
  const reconcile = (name: string) => controller.reconcile(`cdn/${name}`, t.signal);
  /** Returns the status on the API server. The watch never reports it. */
  const report = async (name: string) => {
    await reconcile(name);
    return (server.objects.get(pathOf(GROUPS), name) as TrafficMonitorGroup).status ?? assert.fail(name);
  };
  const writes = (): number => server.requests.filter(({ path }) => path.endsWith('/status')).length;
  /** Returns a condition of group `a` as one line, or null. */
  const conditionOf = async (wanted: string) => {
    const found = (await report('a')).conditions?.find(({ type }) => type === wanted);
    return found === undefined ? null : `${found.reason}: ${found.message}`;
  };
  const setPod = (pod: PodObject): void => {
    const metadata = { name: 'tm-a-0', namespace: 'cdn', uid: 'pod', resourceVersion: '1' };
    const set = { metadata: { name: 'tm-a', namespace: 'cdn' }, spec: { replicas: 1, template: pod } };
    server.objects.put(pathOf(findAppliedKind({ kind: 'StatefulSet' })), set);
    context.cluster.pods.set({ ...pod, metadata } as Stored<PodObject>);
  };
  return { ...ground, reconcile, report, writes, conditionOf, setPod, result };
}

test('the status of a healthy group has its cachegroups and members', async (t) => {
  const { report } = await reporting(t);
  const { cachegroups, appliedMembers, onDuty, conditions } = await report('a');
  assert.deepEqual([cachegroups, appliedMembers, onDuty], [['cg-a'], '1/1', true]);
  assert.equal(conditions?.find(({ type }) => type === 'Available')?.status, 'True');
});

test('an unchanged status is not written or announced again, even before the watch reports it', async (t) => {
  const { report, pass, writes, events } = await reporting(t);
  await report('a');
  events.length = 0;
  await pass(1, ['a', 'b']);
  await report('a');
  assert.deepEqual([writes(), events], [1, []]);
});

test('a status that could not be written is written by the next reconcile', async (t) => {
  const { server, report, events } = await reporting(t);
  server.fault = ({ path }) => (path.endsWith('/status') ? { kind: 'status', code: 403 } : null);
  await assert.rejects(report('a'));
  assert.deepEqual(events, []);
  server.fault = () => null;
  assert.deepEqual((await report('a')).cachegroups, ['cg-a']);
});

test('a failover shows in the status of both groups, and in an event', async (t) => {
  const { report, pass, events } = await reporting(t);
  await report('a');
  await pass(15, ['b']);
  const [silent, target] = [await report('a'), await report('b')];
  const failovers = [{ cachegroup: 'cg-a', home: 'a', standIn: 'b' }];
  assert.deepEqual([silent.onDuty, silent.members?.[0]?.live, silent.failovers], [false, false, failovers]);
  assert.deepEqual(
    [target.onDuty, target.cachegroups, target.failovers],
    [true, ['cg-a', 'cg-b'], failovers],
  );
  assert.match(events.join('\n'), /^Available is False/m);
});

/** The monitor of group `a` keeps renewing its Lease, but lacks the newest revision. */
async function lagging(t: TestContext) {
  const ground = await reporting(t);
  const { context, pass, plan, conditionOf, events } = ground;
  await pass(10, ['a', 'b']);
  await ground.report('a');
  events.length = 0;
  const lag = async (seconds: number): Promise<void> => {
    await pass(seconds, ['a', 'b']);
    const { report } = context.liveness.of('tm-a-0') ?? assert.fail();
    context.liveness.observe(
      'tm-a-0',
      { ...report, appliedRevision: (plan()?.revision ?? 0) - 1 },
      context.nowMs(),
    );
    assert.match(`${await conditionOf('Progressing')}`, /^ApplyingRevision/);
  };
  const catchUp = async (): Promise<void> => {
    await pass(1, ['a', 'b']);
    assert.match(`${await conditionOf('Progressing')}`, /^Settled/);
  };
  const reasons = () => events.flatMap((note) => /^Progressing is \w+, (\w+)/.exec(note)?.[1] ?? []);
  return { ...ground, lag, catchUp, reasons };
}

test('a revision that monitors apply within a minute causes no event', async (t) => {
  const { lag, catchUp, events } = await lagging(t);
  await lag(1);
  await lag(50);
  await catchUp();
  assert.deepEqual(events, []);
});

test('a monitor that lacks a revision for a minute causes one event, and another when it has it', async (t) => {
  const { lag, catchUp, reasons } = await lagging(t);
  for (const seconds of [1, 60, 20]) await lag(seconds);
  assert.deepEqual(reasons(), ['ApplyingRevision']);
  await catchUp();
  await lag(1);
  await catchUp();
  assert.deepEqual(reasons(), ['ApplyingRevision', 'Settled']);
});

test('a changed spec is not reported until it is planned', async (t) => {
  const { want, context, cdns, reconcile, report, writes } = await reporting(t);
  await report('a');
  const group = context.cluster.groups.get('cdn/a') ?? assert.fail();
  want('a', group.spec);
  const changed = context.cluster.groups.get('cdn/a') ?? assert.fail();
  Object.assign(changed.metadata, { generation: 9 });
  await reconcile('a');
  assert.equal(writes(), 1);
  await cdns.reconcile(group.spec.cdn);
  assert.equal((await report('a')).observedGeneration, 9);
});

test('the status of a deleted group is no error, and does not reach a new group of its name', async (t) => {
  const { server, reconcile, events } = await reporting(t);
  server.objects.remove(pathOf(GROUPS), 'a');
  await reconcile('a');
  server.objects.put(pathOf(GROUPS), { metadata: { name: 'a', namespace: 'cdn' } });
  await reconcile('a');
  assert.equal((server.objects.get(pathOf(GROUPS), 'a') as TrafficMonitorGroup).status, undefined);
  assert.deepEqual(events, []);
});

test('without a site, the status says nothing about sites', async (t) => {
  const { site, conditions = [] } = await (await reporting(t)).report('a');
  assert.deepEqual([site, conditions.filter(({ type }) => type === 'SitesReachable')], [undefined, []]);
});

test('a site plans only its share, and a claim beyond it is explained but is no problem', async (t) => {
  const { plan, want, pass, report } = await reporting(t, { own: 'cg-a', listed: ['cg-a', 'cg-b'] });
  const location = cachegroupName('cg-b');
  want('b', { replicas: 1, location, cacheGroups: [location] });
  await pass(1, ['a', 'b']);
  assert.deepEqual(Object.fromEntries(plan()?.plan.owners ?? []), { 'cg-a': 'a' });
  const { site, conditions = [] } = await report('b');
  const condition = (wanted: string) => conditions.find(({ type }) => type === wanted) ?? assert.fail(wanted);
  assert.deepEqual([site?.name, site?.listed, site?.cachegroupCount], ['cg-a', true, 1]);
  assert.equal(condition('Degraded').status, 'False');
  assert.match(condition('CoverageComplete').message, /do not apply to cachegroups of other sites: cg-b; /);
});

test('a site that is not listed has no cachegroups, and is healthy', async (t) => {
  const { report } = await reporting(t, { own: 'cg-a', listed: ['cg-b'] });
  const { site, cachegroups, revision = 0, conditions = [] } = await report('a');
  const statusOf = (wanted: string) => conditions.find(({ type }) => type === wanted)?.status;
  assert.deepEqual([site?.listed, cachegroups, revision > 0], [false, [], true]);
  assert.deepEqual(['Degraded', 'Stalled', 'CoverageComplete'].map(statusOf), ['False', 'False', 'True']);
});

test('a single kill for memory is reported for five minutes, also as the cause of silence', async (t) => {
  const { pass, conditionOf, setPod, context } = await reporting(t);
  const terminated = { exitCode: 137, reason: 'OOMKilled', finishedAt: new Date(1000).toISOString() };
  setPod({
    status: { phase: 'Running', containerStatuses: [{ name: 'monitor', lastState: { terminated } }] },
  });
  assert.match(`${await conditionOf('Degraded')}`, /^OutOfMemory: tm-a-0 was restarted: OOMKilled/);
  await pass(150, ['b']);
  assert.match(`${await conditionOf('Available')}`, /tm-a-0 \(no Lease renewal: OOMKilled/);
  assert.equal(`${await conditionOf('Degraded')}`.match(/OOMKilled/g)?.length, 1);
  Object.assign(context, { wallMs: () => 302_000 });
  assert.doesNotMatch(`${await conditionOf('Degraded')}`, /OOMKilled/);
});

test('an eviction by the node is reported for five minutes', async (t) => {
  const { server, conditionOf, context, reconcile } = await reporting(t);
  putWarning(server, { note: 'The node was low on resource: memory. ' });
  assert.match(`${await conditionOf('Degraded')}`, /^Evicted: tm-a-0 .*low on resource: memory\); raise/);
  assert.ok((await reconcile('a')).requeueAfterMs);
  Object.assign(context, { wallMs: () => 302_000 });
  assert.match(`${await conditionOf('Degraded')}`, /^AsExpected/);
});

test('a group is Degraded while a monitor lacks the memory for stat polls', async (t) => {
  const { conditionOf, context } = await reporting(t);
  const observe = (changes: object) =>
    context.liveness.observe('tm-a-0', reportWith({}, changes), context.nowMs());
  observe({ renewTime: 'first', memoryProblem: 'stat polls stopped' });
  assert.match(
    `${await conditionOf('Degraded')}`,
    /^NoMemoryForStatistics: tm-a-0: stat polls stopped; .*raise spec.resources.limits.memory/,
  );
  observe({ renewTime: 'second' });
  assert.match(`${await conditionOf('Degraded')}`, /^AsExpected/);
});

test('a volume is reported once a monitor reports on it, and does not make the group Degraded', async (t) => {
  const { conditionOf, setPod, context } = await reporting(t);
  setPod({ spec: { volumes: [{ name: 'state', persistentVolumeClaim: { claimName: 'state-tm-a-0' } }] } });
  const observe = (diskProblem: string) =>
    context.liveness.observe(
      'tm-a-0',
      reportWith({}, { diskProblem, renewTime: diskProblem }),
      context.nowMs(),
    );
  assert.equal(await conditionOf('VolumesUsable'), null);
  observe('the disk is full');
  assert.match(
    `${await conditionOf('VolumesUsable')}`,
    /^DiskProblem: tm-a-0 \(PersistentVolumeClaim state-tm-a-0\): the disk is full; .*expand the claim/,
  );
  assert.match(`${await conditionOf('Degraded')}`, /^AsExpected/);
  observe('');
  assert.match(`${await conditionOf('VolumesUsable')}`, /^AllUsable/);
});

test('a ConfigMap that new pods need is reported until it is back', async (t) => {
  const { server, pass, conditionOf, setPod } = await reporting(t);
  const volumes = [{ name: 'ca', configMap: { name: 'ca' } }];
  const containers = [{ name: 'monitor', volumeMounts: [{ name: 'ca' }] }];
  setPod({ spec: { volumes, containers } });
  assert.match(`${await conditionOf('Degraded')}`, /^MountMissing: ConfigMap cdn\/ca does not exist/);
  server.objects.put(pathOf(CONFIG_MAPS), { metadata: { name: 'ca' } });
  await pass(20, ['a', 'b']);
  assert.match(`${await conditionOf('Degraded')}`, /^AsExpected/);
});

test('a conflict over the replicas is reported until it has ended', async (t) => {
  const { pass, conditionOf, context, result } = await reporting(t);
  Object.assign(result, { replicaConflict: { manager: 'scaler', untilMs: context.nowMs() + 1000 } });
  assert.match(`${await conditionOf('Degraded')}`, /^ReplicasConflict: scaler keeps changing/);
  await pass(1, ['a', 'b']);
  assert.match(`${await conditionOf('Degraded')}`, /^AsExpected/);
});
