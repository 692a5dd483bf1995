import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { reportTime } from '../../common/testing/timings.ts';
import { DocumentRecorder } from './document-recorder.ts';
import { describeOnGround } from './on-ground.ts';

describeOnGround('a group whose monitors die', (at) => {
  let own: readonly string[] = [];
  const ownersOfOwn = async (): Promise<Set<string>> => {
    const owners = await at().ground.owners('emea');
    return new Set(own.flatMap((cachegroup) => owners.get(cachegroup) ?? ['no group']));
  };

  before(async () => {
    const { ground } = at();
    await ground.startOperator('operator-0', undefined, { monitorLeaseSeconds: 10 });
    await ground.applyGroup('emea');
    await ground.applyGroup('apac', {
      location: ground.world.cachegroups[6]?.cachegroup,
      failbackAfterSeconds: 3,
    });
    await ground.untilSettled('emea', 'apac');
    const document = await ground.assignment('apac');
    own = document?.groups.find(({ name }) => name === 'apac')?.cachegroups ?? [];
    assert.ok(own.length > 0);
  });

  test('names its cachegroups that no other group can reach beforehand; nothing moves', async () => {
    const { ground } = at();
    const [hidden = ''] = own;
    const { revision } = (await ground.assignment('apac')) ?? {};
    ground.members.block('emea', [hidden]);
    const message = await ground.untilReason('apac', 'FailoverPathsOpen', 'NoBackupGroup');
    assert.ok(message.startsWith(`no other group can reach ${hidden};`), message);
    assert.equal((await ground.condition('emea', 'FailoverPathsOpen'))?.status, 'True');
    ground.members.block('emea', []);
    await ground.untilReason('apac', 'FailoverPathsOpen', 'NoneBlocked');
    assert.equal((await ground.assignment('apac'))?.revision, revision);
  });

  test('is degraded when one monitor is dead; nothing moves', async () => {
    const { ground } = at();
    const { revision } = (await ground.assignment('apac')) ?? {};
    ground.members.die('tm-apac-1');
    const message = await ground.untilReason('apac', 'Degraded', 'MonitorsDown');
    assert.match(message, /no Lease renewal from tm-apac-1/);
    assert.equal((await ground.assignment('apac'))?.revision, revision);
    ground.members.revive('tm-apac-1');
    await ground.untilReason('apac', 'Degraded', 'AsExpected');
  });

  test('is replaced by others, and gets all back after its return; every cachegroup always has an owner', async () => {
    const { plane, ground } = at();
    const all = ground.world.cachegroups.map(({ cachegroup }) => cachegroup);
    const recorder = new DocumentRecorder(ground.admin, ground.namespace, () => all);
    recorder.start();
    await ground.members.untilRenewed(1);
    ground.members.die('tm-apac');
    const diedMs = performance.now();
    await plane.until('others to poll its cachegroups', async () => (await ownersOfOwn()).has('emea'));
    reportTime('from the death of a group to the assignment without it', performance.now() - diedMs);
    await ground.untilReason('apac', 'Degraded', 'FailedOver');
    await plane.until('the other group to report the failover', async () => {
      return /of groups that are down/.test((await ground.condition('emea', 'Degraded'))?.message ?? '');
    });
    await ground.untilStatus('apac', 'Available', 'False');
    const status = (await ground.group('apac'))?.['status'] as { onDuty: boolean; failovers: unknown[] };
    assert.equal(status.onDuty, false);
    assert.equal(status.failovers.length, own.length);

    ground.members.revive('tm-apac');
    await plane.until('it to have all back', async () => [...(await ownersOfOwn())].join() === 'apac');
    await ground.untilSettled('emea', 'apac');
    await ground.untilReason('apac', 'Degraded', 'AsExpected');
    console.log(await recorder.stop());
  });

  test('events show what happened, with the reasons of the conditions', async () => {
    const { plane, ground } = at();
    await plane.until('the events', async () => {
      const text = await plane.kubectl('describe', 'tmg', 'apac', '-n', ground.namespace);
      const events = text.slice(text.indexOf('Events:'));
      return ['FailedOver', 'NoMonitorReady', 'MonitorsDown', 'AsExpected'].every((reason) =>
        events.includes(reason),
      );
    });
  });

  test('stays off duty when the operator restarts', async () => {
    const { plane, ground } = at();
    ground.members.die('tm-apac');
    await plane.until('others to poll its cachegroups', async () => (await ownersOfOwn()).has('emea'));
    await ground.untilReason('apac', 'Degraded', 'FailedOver');
    const [operator] = ground.operators;
    assert.ok(operator);
    await operator.stop();
    operator.restart();
    await plane.until(
      'it to lead',
      async () => (await operator.metric('tm_operator_assignment_revision')) > 0,
    );
    // It sees live monitors now, and still no sign of the dead ones.
    await ground.members.untilRenewed(3);
    assert.ok((await ownersOfOwn()).has('emea'));
    ground.members.revive('tm-apac');
    await ground.untilSettled('emea', 'apac');
  });
});
