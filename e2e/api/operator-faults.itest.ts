import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { reportTime } from '../../common/testing/timings.ts';
import { seededRandom } from '../../sim/seeded-random.ts';
import { DocumentRecorder } from './document-recorder.ts';
import { FaultProxy } from './fault-proxy.ts';
import { describeOnGround } from './on-ground.ts';
import type { OperatorProcess } from './operator-process.ts';

/** The number of requests that fail before the API server works again. */
const FAULTS = process.env['FULL'] === 'yes' ? 20 : 6;
/** Requests of all kinds, with those that fail. Without pauses the operator would send 300 a second. */
const MAX_REQUESTS = { perChange: 60, perSecond: 25 };

describeOnGround('between the operator and its API server', (at) => {
  const random = seededRandom(20);
  let proxy: FaultProxy;
  let operator: OperatorProcess;
  let recorder: DocumentRecorder;
  let replicas = 2;
  let changes = 0;
  let endUpkeep = (): void => {};

  before(async () => {
    const { plane, ground } = at();
    const { server, authority } = plane.access('operator');
    proxy = await FaultProxy.start({ server, authority, certificate: plane.servingCertificate });
    // If the faults end its leadership, it need not wait long for the next one.
    const leases = { monitorLeaseSeconds: 10, leaderLeaseSeconds: 20 };
    operator = await ground.startOperator('operator-0', proxy.address, leases);
    endUpkeep = operator.keepRunning();
    await ground.applyGroup('emea');
    await ground.applyGroup('apac', { location: ground.world.cachegroups[6]?.cachegroup });
    await ground.untilSettled('emea', 'apac');
    const all = ground.world.cachegroups.map(({ cachegroup }) => cachegroup);
    recorder = new DocumentRecorder(ground.admin, ground.namespace, () => all);
    recorder.start();
  });

  after(async () => {
    endUpkeep();
    await proxy?.stop();
  });

  const change = async (): Promise<void> => {
    replicas = replicas === 2 ? 3 : 2;
    changes += 1;
    await at().ground.patchGroup('emea', { replicas });
  };
  const isChanged = async (): Promise<boolean> => {
    const { ground } = at();
    const document = await ground.assignment('apac');
    const members = document?.groups.find(({ name }) => name === 'emea')?.members ?? [];
    const leases = await ground.list('coordination.k8s.io/v1', 'leases');
    const own = leases.filter(({ metadata }) => metadata.name.startsWith('tm-emea-'));
    return members.length === replicas && own.length === replicas;
  };
  const untilChanged = (): Promise<void> => at().plane.until('the change to be carried out', isChanged);

  /** Makes changes until this many requests have failed. */
  const untilFaults = async (count: number): Promise<void> => {
    const earlier = proxy.faultCount;
    await change();
    await at().plane.until(`${count} faults`, async () => {
      if (await isChanged()) await change();
      return proxy.faultCount - earlier >= count;
    });
  };

  /** Begins to count requests. The returned function prints them, and throws if they were sent without pauses. */
  const counting = (what: string): (() => void) => {
    const earlier = proxy.counts;
    const changesBefore = changes;
    const startMs = performance.now();
    return () => {
      const elapsedMs = performance.now() - startMs;
      const counts = proxy.counts.since(earlier);
      console.log(`${what}, ${(elapsedMs / 1000).toFixed(1)} s:\n${counts.describe(elapsedMs)}`);
      const most =
        (changes - changesBefore) * MAX_REQUESTS.perChange + (elapsedMs / 1000) * MAX_REQUESTS.perSecond;
      assert.ok(counts.total() < most, 'a hot loop');
    };
  };

  for (const status of [429, 500, 409, 410] as const) {
    test(`every second request gets ${status}: all changes are applied, without a hot loop`, async () => {
      const { ground } = at();
      const endCount = counting(`half of all requests answered with ${status}`);
      const waits = status === 429 ? { retryAfterSeconds: 1 } : {};
      proxy.setRule(() => (random() < 0.5 ? { kind: 'answer', status, ...waits } : null));
      await untilFaults(FAULTS);
      proxy.clearRule();
      endCount();
      await untilChanged();
      await ground.untilSettled('emea', 'apac');
    });
  }

  test('every write fails for a while: the operator retries it, with longer and longer pauses', async () => {
    const { ground } = at();
    const endCount = counting('all writes answered with 500');
    const isOurs = (resource: string): boolean => !resource.startsWith('leases');
    proxy.setRule(({ verb, resource }) =>
      verb === 'patch' && isOurs(resource) ? { kind: 'answer', status: 500 } : null,
    );
    await untilFaults(3 * FAULTS);
    proxy.clearRule();
    endCount();
    await untilChanged();
    await ground.untilSettled('emea', 'apac');
  });

  test('connections are reset: all changes are applied', async () => {
    const { ground } = at();
    const endCount = counting('a third of all connections reset, watches dropped four times');
    proxy.setRule(() => (random() < 0.3 ? { kind: 'reset' } : null));
    for (let round = 0; round < 4; round++) {
      proxy.dropWatches();
      await change();
      await untilChanged();
    }
    proxy.clearRule();
    endCount();
    await ground.untilSettled('emea', 'apac');
  });

  test('half-open connections are detected', async () => {
    const { ground } = at();
    const endCount = counting('half-open connections');
    const startMs = performance.now();
    assert.ok(proxy.freezeConnections() > 0);
    await change();
    await untilChanged();
    endCount();
    reportTime(
      'from half-open connections to a change that the operator has applied',
      performance.now() - startMs,
    );
    await ground.untilSettled('emea', 'apac');
  });

  test('during all faults every cachegroup had an owner, and no revision had two contents', async () => {
    console.log(await recorder.stop());
  });
});
