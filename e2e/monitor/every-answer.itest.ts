import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { everyAnswer } from '../../monitor/testing/every-answer.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';

test('every response forbids MIME sniffing', async (t) => {
  const cdn = await SimulatedCdn.start({
    world: { edges: 2, cachegroups: 1, intervals: { health: 300, trafficOps: 500 } },
    trafficOps: { mode: 'refuse' },
  });
  t.after(() => cdn.close());
  const folder = await MonitorFolder.create(t, cdn);
  const child = folder.start(t);
  const checkAll = async (): Promise<void> => {
    for (const [route, { headers }] of await everyAnswer(folder))
      assert.equal(headers['x-content-type-options'], 'nosniff', route);
  };
  await until('it serves', async () => (await folder.statusOf('/healthz')) === 200);
  await checkAll();
  await cdn.trafficOps.setMode('up');
  await folder.untilOpen(child);
  await checkAll();
});
