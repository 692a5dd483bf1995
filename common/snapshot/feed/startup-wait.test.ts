import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { ManualTimers, settle } from '../../testing/manual-time.ts';
import { crConfigText } from '../../traffic-ops/testing/fixtures.ts';
import { feedHarness, until } from '../testing/feed-harness.ts';
import { StartupWait } from './startup-wait.ts';

async function withBackups(t: TestContext) {
  const timers = new ManualTimers();
  const harness = await feedHarness(t, { timers, retry: { minMs: 2, maxMs: 10, diskAfterFailures: 2 } });
  await writeFile(harness.files.crConfig, crConfigText(99));
  await writeFile(harness.files.monitoring, harness.trafficOps.monitoring);
  return { ...harness, timers };
}

for (const path of ['login', 'servers', 'monitoring', 'snapshot']) {
  for (const fault of ['hang', 'stall'] as const) {
    test(`the backup files apply after 9 s if the request for ${path} has the fault "${fault}"`, async (t) => {
      const { trafficOps, feed, snapshots, logLines, timers } = await withBackups(t);
      trafficOps.faults = { [path]: fault };
      feed.start();
      await until(() => trafficOps.lines.some((line) => line.includes(path)));
      assert.equal(timers.nextMs, 9000);
      timers.pass(9000);
      await until(() => logLines.some((line) => line.includes('sent no snapshot within 9 s')));
      assert.equal(feed.status.usingDummyTo, path === 'login');
      trafficOps.faults = {};
      await trafficOps.close();
      await trafficOps.open();
      await until(() => snapshots.length === 2);
      assert.deepEqual(
        snapshots.map(({ source }) => source),
        ['backup', 'traffic-ops'],
      );
    });
  }
}

test('a slow request goes on, and its result waits until the backup files are applied', async () => {
  const timers = new ManualTimers();
  const [applied, fetched] = [Promise.withResolvers<void>(), Promise.withResolvers<string>()];
  let result = '';
  void new StartupWait(timers, () => applied.promise).forFetch(fetched.promise).then((value) => {
    result = value;
  });
  timers.pass(9000);
  fetched.resolve('snapshot');
  await settle();
  assert.equal(result, '');
  applied.resolve();
  await until(() => result === 'snapshot');
});

test('the wait adds up over requests, without pauses, and grows with the number of retries', async () => {
  const timers = new ManualTimers();
  const wait = new StartupWait(timers, async () => {});
  const first = Promise.withResolvers<void>();
  const failed = assert.rejects(wait.forLogin(first.promise, 9));
  timers.pass(7000);
  first.reject(new Error('504'));
  await failed;
  timers.pass(60_000);
  void wait.forLogin(new Promise(() => {}), 9);
  assert.equal(timers.nextMs, 23_000);
});
