import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { crConfigText, monitoringWithCaches } from '../../traffic-ops/testing/fixtures.ts';
import type { Trial, TrialResult } from '../guards/poll-trials.ts';
import type { Snapshot } from '../monitoring.ts';
import { feedHarness, until, waitForPolls } from '../testing/feed-harness.ts';
import { TrafficOpsFeed, type TrafficOpsFeedOptions } from './feed.ts';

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

test('a new snapshot shares its unchanged caches with the one in force, and needs no trial for a status', async (t) => {
  const { snapshots, trials, serve } = await started(t);
  serve(switchOff);
  await until(() => isOff(snapshots.at(-1)));
  const caches = snapshots.flatMap(({ monitoring }) => [...monitoring.caches.values()]);
  assert.deepEqual([new Set(caches).size, trials.count], [9, 0]);
});

test('new HTTPS ports are tried, although the monitoring config stays the same', async (t) => {
  const { trafficOps, feed } = await started(t);
  const contentServers = Object.fromEntries(
    Array.from({ length: 8 }, (_, index) => [`edge-${index + 1}`, { status: 'REPORTED', httpsPort: 8443 }]),
  );
  trafficOps.snapshot = JSON.stringify({ ...JSON.parse(crConfigText(2)), contentServers });
  await until(() => feed.status.heldBackCaches === FAILURE.lost);
});

test('a snapshot that fails its trial is held back, also while the next has no result, and applies when it passes', async (t) => {
  const { feed, trafficOps, snapshots, trials, serve } = await started(t);
  serve(typo);
  await until(() => feed.status.lastError !== null);
  assert.equal(feed.status.heldBackCaches, 4);
  assert.match(
    feed.status.lastError ?? '',
    /changes health.polling.url: held back until .* snapshot_shrink_hold_ms/,
  );
  assert.deepEqual(feed.triedSettings?.failure, FAILURE);
  trials.result = 'pending';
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
  resolve('passed');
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

test('snapshot_shrink_hold_ms 0 turns the trial off', async (t) => {
  const { snapshots, trials, serve } = await started(t, { shrinkHoldMs: 0 });
  serve(typo);
  await until(() => hasTypo(snapshots.at(-1)));
  assert.equal(trials.count, 0);
});

for (const isUsed of [false, true])
  test(`after a restart, new settings that ${isUsed ? 'have replaced the old ones come first' : 'fail are not used'}`, async (t) => {
    const { feed, options, trafficOps, serve } = await started(t, { needsNewSettings: async () => isUsed });
    serve(typo);
    await until(() => feed.status.heldBackCaches > 0);
    await feed.stop();
    const seen: Snapshot[] = [];
    const restarted = new TrafficOpsFeed({ ...options, onSnapshot: (snapshot) => void seen.push(snapshot) });
    restarted.start();
    await until(() => seen.length > 0);
    await waitForPolls(trafficOps);
    await restarted.stop();
    assert.deepEqual([...new Set(seen.map(hasTypo))], [isUsed]);
  });

const newPorts = (text: string): string => text.replaceAll('"port":80', '"port":82');
const hasNewPorts = (snapshot: Snapshot | undefined): boolean =>
  [...(snapshot?.monitoring.caches.values() ?? [])].some(({ port }) => port === 82);

test('a corrected snapshot does not show the error of the previous one during its own trial', async (t) => {
  const { feed, trafficOps, trials, serve } = await started(t);
  serve(typo);
  await until(() => feed.status.lastError !== null);
  trials.result = new Promise(() => {});
  serve(newPorts);
  await waitForPolls(trafficOps);
  const { lastError, heldBackCaches, rejected } = feed.status;
  assert.deepEqual([lastError, heldBackCaches, rejected], [null, 0, undefined]);
});

test('a released snapshot applies with the old profiles, which outlast a restart, until the new ones pass', async (t) => {
  const released = new Set<string>();
  const { feed, options, snapshots, trials, serve, logLines } = await started(t, {
    isReleased: (id) => released.has(id),
  });
  serve((text) => newPorts(typo(text)));
  await until(() => feed.status.heldBackCaches > 0);
  assert.ok(!snapshots.some(hasNewPorts));
  released.add('2');
  await until(() => hasNewPorts(snapshots.at(-1)) && feed.triedSettings?.failure === FAILURE);
  assert.equal(feed.snapshotId, '2');
  assert.match(logLines.join('\n'), /warning: another monitor serves the snapshot/);
  await feed.stop();
  released.clear();
  const { length } = snapshots;
  const restarted = new TrafficOpsFeed(options);
  restarted.start();
  try {
    await until(() => restarted.status.heldBackCaches > 0);
    assert.deepEqual([hasNewPorts(snapshots[length]), snapshots.some(hasTypo)], [true, false]);
    trials.result = 'passed';
    await until(() => hasTypo(snapshots.at(-1)));
  } finally {
    await restarted.stop();
  }
});

test('a released snapshot applies whole if its new ports need its new profiles', async (t) => {
  const { snapshots, serve } = await started(t, {
    isReleased: () => true,
    needsNewSettings: async () => true,
  });
  serve((text) => newPorts(typo(text)));
  await until(() => snapshots.some(hasNewPorts));
  assert.ok(hasTypo(snapshots.find(hasNewPorts)));
});

test('a released snapshot stays held back if routers see none of its changes', async (t) => {
  const { feed, snapshots, serve } = await started(t, { isReleased: () => true });
  serve(typo);
  await until(() => feed.status.heldBackCaches > 0);
  assert.ok(!snapshots.some(hasTypo));
});
