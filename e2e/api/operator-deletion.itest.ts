import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { objectsNamed, untilRemoved } from './group-objects.ts';
import { describeOnGround } from './on-ground.ts';
import type { OperatorProcess } from './operator-process.ts';

describeOnGround('a deleted group', (at) => {
  let operator: OperatorProcess;
  const named = (part: string): Promise<readonly string[]> => objectsNamed(at().ground, part);

  before(async () => {
    const { ground } = at();
    operator = await ground.startOperator();
    await ground.applyGroup('emea');
    await ground.applyGroup('apac', { location: ground.world.cachegroups[6]?.cachegroup });
    await ground.untilSettled('emea', 'apac');
  });

  test('stays until others poll all its cachegroups, then it is removed with all its objects', async () => {
    const { plane, ground } = at();
    const all = ground.world.cachegroups.length;
    ground.members.slowDown('tm-emea');
    await ground.deleteGroup('apac');
    await ground.untilReason('apac', 'Progressing', 'HandingOver');
    await plane.until('both to poll', async () => {
      const owners = [...(await ground.owners('emea')).values()];
      return (
        owners.every((names) => names.includes('emea')) && owners.some((names) => names.includes('apac'))
      );
    });
    await ground.members.untilRenewed(2);
    assert.notEqual(await ground.group('apac'), null, 'no other group polls its cachegroups yet');
    assert.ok((await named('apac')).includes('statefulsets tm-apac'), 'its pods run on');
    ground.members.speedUp('tm-emea');
    await plane.until('the end of the group', async () => (await ground.group('apac')) === null);
    const owners = await ground.owners('emea');
    assert.equal(owners.size, all);
    assert.ok([...owners.values()].every((names) => names.join() === 'emea'));
    await plane.until('the end of its objects', async () => (await named('apac')).length === 0);
    await ground.untilSettled('emea');
  });

  test('with foreground deletion Kubernetes ends its pods immediately: they are created again once, and only if still needed', async () => {
    const { plane, ground } = at();
    const setUid = async () => (await ground.object('apps/v1', 'statefulsets', 'tm-apac'))?.metadata.uid;
    await ground.applyGroup('apac', { location: ground.world.cachegroups[6]?.cachegroup });
    await ground.untilSettled('emea', 'apac');
    const before = await setUid();
    ground.members.slowDown('tm-emea');
    // The operator reports nothing until it knows which monitors are live: it must see a Lease change.
    await ground.members.untilRenewed(2);
    // Kubernetes deletes in the foreground until this object is gone too.
    const group = await ground.group('apac');
    const maps = ground.path('v1', 'configmaps');
    await ground.admin.create(maps, {
      metadata: {
        name: 'kept',
        finalizers: ['example.net/kept'],
        ownerReferences: [
          {
            apiVersion: 'trafficcontrol.cdn/v1alpha1',
            kind: 'TrafficMonitorGroup',
            name: 'apac',
            uid: group?.metadata.uid,
            blockOwnerDeletion: true,
          },
        ],
      },
    });
    await ground.deleteGroup('apac', 'Foreground');
    const message = await ground.untilReason('apac', 'Degraded', 'DeletedInForeground');
    assert.match(message, /PrunePropagationPolicy=background/);
    await ground.admin.mergePatch(`${maps}/kept`, { metadata: { finalizers: null } });
    let after: string | undefined;
    // The garbage collector looks for new kinds every 30 s.
    await plane.until('a new StatefulSet', async () => {
      after = await setUid();
      return after !== undefined && after !== before;
    });
    await ground.members.untilRenewed(2);
    assert.equal(await setUid(), after, 'Kubernetes leaves it alone');
    ground.members.speedUp('tm-emea');
    await untilRemoved(ground, 'apac');
    await ground.untilSettled('emea');
  });

  test('objects that all groups share stay for the remaining groups', async () => {
    const { ground } = at();
    const service = `traffic-monitor-${ground.world.cdn}`;
    const uid = (await ground.object('v1', 'services', service))?.metadata.uid;
    await ground.applyGroup('latam', { location: ground.world.cachegroups[8]?.cachegroup });
    await ground.untilSettled('emea', 'latam');
    await ground.deleteGroup('emea'); // the first owner
    await untilRemoved(ground, 'emea');
    assert.equal((await ground.object('v1', 'services', service))?.metadata.uid, uid);
    await ground.untilSettled('latam');
  });

  test('shared objects also stay if the API server refuses changes to them', async () => {
    const { plane, ground } = at();
    const service = `traffic-monitor-${ground.world.cdn}`;
    const restartWith = async (loadBalancerClass: string): Promise<void> => {
      await operator.stop();
      const routerService = JSON.stringify({ type: 'LoadBalancer', loadBalancerClass });
      operator = await ground.startOperator('operator-0', undefined, { routerService });
    };
    await restartWith('example.net/a');
    await plane.until('another load balancer', async () => {
      const spec = (await ground.object('v1', 'services', service))?.['spec'];
      return (spec as { loadBalancerClass?: string } | undefined)?.loadBalancerClass === 'example.net/a';
    });
    const uid = (await ground.object('v1', 'services', service))?.metadata.uid;
    await restartWith('example.net/b');
    await ground.untilStatus('latam', 'Degraded', 'True');
    await ground.applyGroup('emea');
    await ground.untilSettled('emea', 'latam');
    await ground.deleteGroup('latam'); // the only owner
    await plane.until('the end of its objects', async () => (await named('latam')).length === 0);
    assert.equal((await ground.object('v1', 'services', service))?.metadata.uid, uid);
  });

  test('the last group is removed immediately, and nothing is left', async () => {
    const { plane, ground } = at();
    ground.members.die('tm-emea');
    await ground.deleteGroup('emea');
    await plane.until('the end of the group', async () => (await ground.group('emea')) === null);
    await plane.until('the end of all', async () => {
      return (await named('tm-')).length + (await named('traffic-monitor-')).length === 1; // the leader's Lease
    });
    ground.members.revive('tm-emea');
  });

  test('a new group with the same name starts from scratch', async () => {
    const { plane, ground } = at();
    await ground.applyGroup('emea');
    await ground.untilSettled('emea');
    await ground.deleteGroup('emea');
    await plane.until('the end of the group', async () => (await ground.group('emea')) === null);
    await ground.applyGroup('emea'); // while Kubernetes still removes the old objects
    await ground.untilSettled('emea');
    await plane.until('its assignment, and not the old one that is removed', async () => {
      return (await ground.owners('emea')).size === ground.world.cachegroups.length;
    });
    const uid = (await ground.group('emea'))?.metadata.uid;
    const events = (await ground.list('events.k8s.io/v1', 'events')) as unknown as readonly {
      readonly reason: string;
      readonly regarding: { readonly uid?: string };
    }[];
    const reported = events.filter(({ regarding }) => regarding.uid === uid).map(({ reason }) => reason);
    assert.ok(
      !reported.includes('ApplyFailed'),
      `leftovers of the previous group cause no error: ${reported}`,
    );
  });

  test('does not block the deletion of its namespace, although the Role of the operator may be deleted first', async () => {
    const { plane, ground } = at();
    await ground.applyGroup('apac', { location: ground.world.cachegroups[6]?.cachegroup });
    await ground.untilSettled('emea', 'apac');
    await plane.deleteNamespace(ground.namespace);
  });
});
