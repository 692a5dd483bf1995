import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { chartFolder } from '../chart/helm.ts';
import { whyNoCluster } from './requirements.ts';
import { guardedRelease, REFUSED } from './testing/guarded-release.ts';
import type { LocalCluster } from './testing/local-cluster.ts';

const title = 'evictions, rollbacks and a second release:';
const skip = whyNoCluster() ?? false;

describe(title, { skip, timeout: 3_000_000 }, () => {
  const release = guardedRelease();
  const { kubectl, until, monitors, groups, groupOf, upgrade, untilReason, untilDown } = release;
  let cluster: LocalCluster;

  const evict = (name: string) =>
    cluster.admin.create(`/api/v1/namespaces/cdn/pods/${name}/eviction`, {
      ...{ apiVersion: 'policy/v1', kind: 'Eviction' },
      metadata: { name },
    });
  const untilReadyOn = (nodes: string) =>
    until(
      `ready monitors on ${nodes}`,
      async () =>
        (await monitors('metadata.deletionTimestamp')) === '' &&
        (await monitors('spec.nodeName')) === nodes &&
        (await monitors('status.containerStatuses[0].ready')) === nodes.replaceAll(/\S+/g, 'true'),
    );

  before(async () => {
    ({ cluster } = await release.open());
    await upgrade({ one: {} });
  });
  after(release.close);

  test('in a stalled rollout, the last good monitor cannot be evicted', async () => {
    await assert.rejects(upgrade({ one: { ...REFUSED, logFormat: 'json' } }), /ReachesLess/);
    await assert.rejects(evict('tm-one-0'), /disruption budget/);
    assert.partialDeepStrictEqual((await groupOf('one')).status?.stall, { monitor: 'tm-one-1', size: 12 });
  });

  test('lost pods return with the last good template and settings, also without an operator', async () => {
    await release.withoutOperator(async () => {
      await evict('tm-one-1');
      await cluster.deletePods('tm-one-0');
      await untilReadyOn('node-2 node-2');
      await untilDown();
      assert.doesNotMatch(await kubectl('logs tm-one-0'), /^\{/m);
    });
  });

  test('the next operator tries one pod again, and the group stays stalled meanwhile', async () => {
    const stalled = async () =>
      (await groupOf('one')).status?.conditions?.find(({ type }) => type === 'Stalled');
    const { lastTransitionTime } = (await stalled()) ?? {};
    await untilReadyOn('node-2 node-3');
    assert.partialDeepStrictEqual(await stalled(), { reason: 'ReachesLess', lastTransitionTime });
    await assert.rejects(evict('tm-one-0'), /disruption budget/);
  });

  test('a monitor that reaches no cache is not left alone with the routers', async () => {
    await cluster.deletePods('tm-one-0');
    await until('both pods to return', async () => (await monitors('spec.nodeName')) === 'node-2 node-2');
    await untilDown();
    await upgrade({ one: { replicas: 1 } });
    assert.equal((await groupOf('one')).status?.stall, undefined);
  });

  test('a release of another CDN neither asks for a group nor deletes it, even with its label', async () => {
    const values = { ...release.values(), cdn: 'other', crds: { enabled: false }, groups: { one: {} } };
    await assert.rejects(
      cluster.helm.run(['install', 'second', chartFolder, '--namespace=cdn'], values),
      /one \(CDN my-cdn\)\. Choose other names, or another namespace/,
    );
    await kubectl('label tmg one app.kubernetes.io/instance=second --overwrite');
    await cluster.helm.run(['uninstall', 'second', '--namespace=cdn']);
    assert.equal((await groupOf('one')).metadata.deletionTimestamp, undefined);
    await kubectl('label tmg one app.kubernetes.io/instance=tm --overwrite');
  });

  test('with groups as objects, a bad rename keeps the old monitor, and a rollback needs no hook', async () => {
    await upgrade({ one: { replicas: 1 } }, { groupsAsObjects: true });
    const pod = await monitors('metadata.uid');
    await assert.rejects(upgrade({ two: REFUSED }, { groupsAsObjects: true }), /one: SuccessorReachesLess/);
    await assert.rejects(evict('tm-one-0'), /disruption budget/);
    await cluster.helm.run(['rollback', 'tm', '--namespace=cdn', '--wait', '--no-hooks']);
    await until(
      'two to go',
      async () => (await groups()) === 'one' && (await monitors('metadata.uid')) === pod,
    );
    await untilReason('one', 'Ready', 'UpToDate');
    await untilDown();
  });

  test('with groups as objects, Helm rolls back a setting that changes no group', async () => {
    const trafficOps = { ...Object(release.values()['trafficOps']), existingSecret: 'mistyped' };
    const failing = upgrade(
      { one: { replicas: 1 } },
      { groupsAsObjects: true, trafficOps },
      '--rollback-on-failure',
    );
    await assert.rejects(failing, /has been rolled back/);
    await untilDown();
  });
});
