import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { reportTime } from '../../common/testing/timings.ts';
import { sleep } from '../../common/testing/waiting.ts';
import { DocumentRecorder } from './document-recorder.ts';
import { describeOnGround } from './on-ground.ts';
import type { OperatorProcess } from './operator-process.ts';

/** Longer than the Leases of monitors last: every monitor would be dead if an outage counted as silence. */
const OUTAGE_MS = process.env['FULL'] === 'yes' ? 60_000 : 12_000;
const LEASES = { leaderLeaseSeconds: 4, monitorLeaseSeconds: 10 };

describeOnGround(
  'an API server that is down for longer than Leases last',
  (at) => {
    const operators: OperatorProcess[] = [];

    before(async () => {
      const { ground } = at();
      for (const identity of ['operator-a', 'operator-b'])
        operators.push(await ground.startOperator(identity, undefined, LEASES));
      for (const operator of operators) operator.keepRunning();
      await ground.applyGroup('emea');
      await ground.applyGroup('apac', { location: ground.world.cachegroups[6]?.cachegroup });
      await ground.untilSettled('emea', 'apac');
    });

    test('every cachegroup keeps its owner, no monitor counts as dead, and changes are applied when it is back', async () => {
      const { plane, ground } = at();
      const all = ground.world.cachegroups.map(({ cachegroup }) => cachegroup);
      const recorder = new DocumentRecorder(ground.admin, ground.namespace, () => all);
      const before = await ground.assignment('emea');
      recorder.start();
      try {
        await plane.stopApiServer();
        await sleep(OUTAGE_MS);
        await plane.startApiServer();
        const backMs = performance.now();
        // A change that does not need Kubernetes' own controllers, because they recover slowly.
        await ground.patchGroup('emea', { redundancy: 1 });
        await plane.until('the change to be carried out', async () => {
          return (await ground.assignment('emea'))?.redundancy === 1;
        });
        reportTime(
          'from the return of the API server to a change that the operator has applied',
          performance.now() - backMs,
        );
        await ground.untilSettled('emea', 'apac');
        // Once a monitor killed now counts as dead, so would any monitor that has been silent since the outage.
        ground.members.die('tm-apac-1');
        const message = await ground.untilReason('apac', 'Degraded', 'MonitorsDown');
        assert.match(message, /no Lease renewal from tm-apac-1/);
        assert.doesNotMatch(message, /tm-apac-0/);
        assert.equal((await ground.condition('emea', 'Degraded'))?.reason, 'AsExpected');
      } catch (error) {
        for (const operator of operators) console.log(operator.logTail);
        throw error;
      }
      console.log(await recorder.stop());
      const after = await ground.assignment('emea');
      const owned = (document: typeof before) => document?.groups.map(({ cachegroups }) => cachegroups);
      assert.deepEqual(owned(after), owned(before), 'an outage is no reason to move anything');
      const events = await plane.kubectl('get', 'events.v1.events.k8s.io', '-n', ground.namespace);
      assert.doesNotMatch(events, /FailedOver/);
    });
  },
  { ownServer: true },
);
