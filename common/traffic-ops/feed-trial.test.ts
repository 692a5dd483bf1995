import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { TrafficOpsFeed, type TrafficOpsFeedOptions } from './feed.ts';
import type { Snapshot } from './monitoring.ts';
import type { Trial, TrialResult } from './poll-trials.ts';
import { feedHarness, until, waitForPolls } from './testing/feed-harness.ts';
import { crConfigText, monitoringWithCaches } from './testing/fixtures.ts';

const FAILURE = { lost: 4, reason: 'the new snapshot changes health.polling.url' };

const typo = (text: string): string => text.replace('_astats', '_astat');
const switchOff = (text: string): string => text.replace('REPORTED', 'ADMIN_DOWN');
const hasTypo = (snapshot: Snapshot | undefined): boolean =>
  [...(snapshot?.monitoring.profiles.values() ?? [])].some(({ pollingUrl }) =>
    pollingUrl.includes('_astat?'),
  );
const isOff = (snapshot: Snapshot | undefined): boolean =>
  [...(snapshot?.monitoring.caches.values() ?? [])].some(({ status }) => status === 'ADMIN_DOWN');

/** A feed with eight caches in force, whose trials have the result in `trials.result`. */
async function started(t: TestContext, changes: Partial<TrafficOpsFeedOptions> = {}) {
  const trials: { count: number; result: TrialResult | Promise<TrialResult> } = { count: 0, result: FAILURE };
  const trial: Trial = async () => {
    trials.count++;
    return trials.result;
  };
  const harness = await feedHarness(t, { shrinkHoldMs: 3_600_000, trial, ...changes });
  const { trafficOps, feed, snapshots } = harness;
  let date = 0;
  const serve = (change: (text: string) => string): void => {
    trafficOps.beforeNextPoll = () => {
      trafficOps.monitoring = change(JSON.stringify(monitoringWithCaches(8)));
      trafficOps.snapshot = crConfigText(++date);
    };
  };
  serve((text) => text);
  feed.start();
  await until(() => snapshots.length > 0);
  return { ...harness, trials, serve };
}

test('a snapshot that fails its trial is held back, also while no cache answers, and applies when it passes', async (t) => {
  const { feed, trafficOps, snapshots, trials, serve } = await started(t);
  serve(typo);
  await until(() => feed.status.lastError !== null);
  assert.equal(feed.status.heldBackCaches, 4);
  assert.match(
    feed.status.lastError ?? '',
    /changes health.polling.url: held back until .* snapshot_shrink_hold_ms/,
  );
  assert.deepEqual(feed.triedSettings?.failure, FAILURE);
  trials.result = 'silent';
  serve((text) => switchOff(typo(text)));
  await until(() => isOff(snapshots.at(-1)));
  await waitForPolls(trafficOps);
  assert.ok(!snapshots.some(hasTypo));
  trials.result = 'passed';
  await until(() => hasTypo(snapshots.at(-1)));
  assert.deepEqual([feed.status.heldBackCaches, feed.triedSettings?.failure], [0, null]);
});

test('statuses apply while a trial runs, and only one runs at a time', async (t) => {
  const { feed, trafficOps, snapshots, trials, serve } = await started(t);
  const { promise, resolve } = Promise.withResolvers<TrialResult>();
  trials.result = promise;
  serve(typo);
  await waitForPolls(trafficOps);
  serve((text) => switchOff(typo(text)));
  await until(() => isOff(snapshots.at(-1)));
  assert.deepEqual([trials.count, feed.status.heldBackCaches, snapshots.some(hasTypo)], [1, 0, false]);
  resolve('silent');
  await until(() => hasTypo(snapshots.at(-1)));
});

test('other snapshots get no trial, nor one that changes the polls of only a quarter of the caches', async (t) => {
  const { snapshots, trials, serve } = await started(t);
  const newPort = (text: string): string => text.replace('"port":80', '"port":81');
  for (const change of [
    (text: string) => text.replace('25.0', '30.0'),
    switchOff,
    (text: string) => newPort(newPort(text)),
  ]) {
    const { length } = snapshots;
    serve(change);
    await until(() => snapshots.length > length);
  }
  assert.equal(trials.count, 0);
  serve((text) => text.replaceAll('"port":80', '"port":82'));
  await until(() => trials.count > 0);
});

test('a hold time of 0 turns the trial off', async (t) => {
  const { snapshots, trials, serve } = await started(t, { shrinkHoldMs: 0 });
  serve(typo);
  await until(() => hasTypo(snapshots.at(-1)));
  assert.equal(trials.count, 0);
});

for (const [result, isUsed] of [
  [FAILURE, false],
  ['passed', true],
] as const)
  test(`after a restart, new settings that ${isUsed ? 'pass come first' : 'fail are not used'}`, async (t) => {
    const { feed, options, trafficOps, trials, serve } = await started(t);
    serve(typo);
    await until(() => feed.status.heldBackCaches > 0);
    await feed.stop();
    trials.result = result;
    const seen: Snapshot[] = [];
    const restarted = new TrafficOpsFeed({ ...options, onSnapshot: (snapshot) => void seen.push(snapshot) });
    restarted.start();
    await until(() => seen.length > 0);
    await waitForPolls(trafficOps);
    await restarted.stop();
    assert.deepEqual([...new Set(seen.map(hasTypo))], [isUsed]);
  });
