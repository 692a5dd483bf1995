import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { collectionPath, LEASES, type Lease, type Stored } from '../../common/kube/objects.ts';
import { fakeApi, recordingLog } from '../../common/kube/testing/harness.ts';
import { LeaseProbe } from './lease-probe.ts';
import { decodeLeaseReport } from './lease-report.ts';
import { Liveness } from './liveness.ts';

const PATH = collectionPath(LEASES, 'cdn');

async function probing(t: TestContext) {
  const { server, api } = await fakeApi(t);
  const liveness = new Liveness(10_000);
  const log = recordingLog();
  const time = { nowMs: 0 };
  let missed = 0;
  const observe = ({ metadata, spec }: Stored<Lease>): void =>
    liveness.observe(metadata.name, decodeLeaseReport({ metadata, ...(spec ? { spec } : {}) }), time.nowMs);
  const renew = (name: string, renewTime: string): Stored<Lease> =>
    server.objects.put(PATH, {
      metadata: { name, namespace: 'cdn' },
      spec: { renewTime },
    } as Lease) as Stored<Lease>;
  observe(renew('tm-a-0', 't1'));
  observe(renew('tm-b-0', 't1'));
  const probe = new LeaseProbe({
    api,
    namespace: 'cdn',
    labelSelector: 'app=x',
    liveness,
    log,
    onLease: observe,
    onMissed: () => void missed++,
    nowMs: () => time.nowMs,
  });
  const asked = (): number => server.requests.length;
  return { server, liveness, probe, time, renew, log, asked, missed: () => missed };
}

test('sends no request while any monitor renews its Lease', async (t) => {
  const { probe, time, asked } = await probing(t);
  time.nowMs = 2000;
  await probe.tick();
  assert.equal(asked(), 0);
});

test('if all monitors are silent, and the API server has no newer Leases, they are dead', async (t) => {
  const { probe, time, liveness, asked, missed } = await probing(t);
  for (time.nowMs = 3500; time.nowMs < 20_000; time.nowMs += 500) await probe.tick();
  assert.ok(!liveness.isLive('tm-a-0', time.nowMs));
  assert.equal(missed(), 0);
  assert.ok(asked() <= 6, 'the dead are not asked for');
});

test('if the API server has newer Leases, the watch has failed', async (t) => {
  const { probe, time, liveness, renew, missed, log } = await probing(t);
  time.nowMs = 8000;
  renew('tm-b-0', 't2');
  await probe.tick();
  assert.equal(missed(), 1);
  assert.match(log.lines.join(), /missed 1 renewals: reopening all watches/);
  assert.ok(liveness.isLive('tm-b-0', 17_000));
});

test('while the API server is down, no monitor counts as dead', async (t) => {
  const { probe, time, liveness, server } = await probing(t);
  await server.close();
  for (time.nowMs = 3500; time.nowMs < 60_000; time.nowMs += 2500) await probe.tick();
  assert.ok(liveness.isLive('tm-a-0', time.nowMs));
});
