import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { reportTime } from '../../common/testing/timings.ts';
import { DocumentRecorder } from './document-recorder.ts';
import { describeOnGround } from './on-ground.ts';
import type { OperatorProcess } from './operator-process.ts';

describeOnGround('two operators', (at) => {
  /** Its Lease lasts so long that the other can lead only if it is released. */
  let patient: OperatorProcess;
  let other: OperatorProcess;

  const leader = async (): Promise<OperatorProcess> => {
    let found: OperatorProcess | undefined;
    await at().plane.until('a leader', async () => {
      found = (await patient.isLeader()) ? patient : (await other.isLeader()) ? other : undefined;
      return found !== undefined;
    });
    assert.ok(found);
    return found;
  };
  const standbyOf = (leading: OperatorProcess): OperatorProcess => (leading === patient ? other : patient);

  /** Makes the operator with the short Lease the leader. */
  const shortLeader = async (): Promise<OperatorProcess> => {
    if ((await leader()) === other) return other;
    await patient.stop();
    await at().plane.until('the other to lead', () => other.isLeader());
    patient.restart();
    await at().plane.until('it to be ready', () => patient.isReady());
    return other;
  };

  /** Changes a group, and waits until it is applied. Returns how long that took, in ms. */
  let replicas = 2;
  const changeIsMade = async (): Promise<number> => {
    const { plane, ground } = at();
    replicas = replicas === 2 ? 3 : 2;
    const startMs = performance.now();
    await ground.patchGroup('emea', { replicas });
    await plane.until('the change to be carried out', async () => {
      const set = (await ground.object('apps/v1', 'statefulsets', 'tm-emea')) as {
        spec?: { replicas?: number };
      } | null;
      return set?.spec?.replicas === replicas;
    });
    return performance.now() - startMs;
  };

  before(async () => {
    const { plane, ground } = at();
    patient = await ground.startOperator('operator-a', undefined, { leaderLeaseSeconds: 300 });
    await plane.until('it to lead', () => patient.isLeader());
    other = await ground.startOperator('operator-b', undefined, { leaderLeaseSeconds: 10 });
    await ground.applyGroup('emea');
    await ground.applyGroup('apac', { location: ground.world.cachegroups[6]?.cachegroup });
    await ground.untilSettled('emea', 'apac');
    await plane.until('both to be ready', async () => (await patient.isReady()) && (await other.isReady()));
  });

  test('only one of them leads, and both are ready', async () => {
    assert.equal(Number(await patient.isLeader()) + Number(await other.isLeader()), 1);
  });

  test('the leader gets SIGTERM: the other leads immediately, and does not change the condition of Traffic Ops yet', async () => {
    const { ground } = at();
    const leading = await leader();
    assert.equal(leading, patient, 'its Lease would last longer than this test waits');
    await ground.trafficOps.setMode('hang');
    const stopped = leading.stop();
    const tookMs = await changeIsMade();
    await stopped;
    await ground.untilSettled('emea');
    assert.equal((await ground.condition('emea', 'TrafficOpsReachable'))?.reason, 'Answers');
    await ground.trafficOps.setMode('up');
    reportTime('from SIGTERM of the leading operator to a change that the other has applied', tookMs);
    await ground.untilSettled('emea', 'apac');
    leading.restart();
    await at().plane.until('it to be ready', () => leading.isReady());
  });

  test('the leader is killed: the other applies a change', async () => {
    const { ground } = at();
    const leading = await shortLeader();
    leading.kill();
    const tookMs = await changeIsMade();
    reportTime('from the death of the leading operator to a change that the other has applied', tookMs);
    assert.equal(await standbyOf(leading).isLeader(), true);
    await ground.untilSettled('emea', 'apac');
    leading.restart();
    await at().plane.until('it to be ready', () => leading.isReady());
  });

  test('the leader is paused and resumed: it does not overwrite the decisions of the new leader', async () => {
    const { plane, ground } = at();
    const all = ground.world.cachegroups.map(({ cachegroup }) => cachegroup);
    const recorder = new DocumentRecorder(ground.admin, ground.namespace, () => all);
    recorder.start();
    const leading = await shortLeader();
    await leading.pause();
    await plane.until('the other to lead', () => standbyOf(leading).isLeader());
    await changeIsMade();
    leading.resume();
    await changeIsMade();
    await plane.until('it to end', async () => !leading.running);
    assert.match(leading.logTail, /leadership lost/);
    await ground.untilSettled('emea', 'apac');
    console.log(await recorder.stop());
  });
});
