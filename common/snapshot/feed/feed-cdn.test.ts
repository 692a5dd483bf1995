import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { systemClock } from '../../time.ts';
import { CDN, crConfigText, MONITOR } from '../../traffic-ops/testing/fixtures.ts';
import { feedHarness, until, waitForPolls } from '../testing/feed-harness.ts';

const recordIn = (cdn: string): object[] => [
  { hostName: MONITOR, cdnID: 3, cdn, cdnName: cdn, profileNames: ['R'] },
];

test('backup files that list this monitor are used, whatever CDN is configured', async (t) => {
  // The Go monitor's default config says "cdn". It is rarely corrected, because Traffic Ops overrides it.
  const { trafficOps, feed, snapshots, files } = await feedHarness(t, { configuredCdn: 'cdn' });
  await writeFile(files.crConfig, trafficOps.snapshot);
  await writeFile(files.monitoring, trafficOps.monitoring);
  await trafficOps.close();
  feed.start();
  await until(() => snapshots.length === 1);
  assert.deepEqual([snapshots[0]?.cdn, snapshots[0]?.source], [CDN, 'backup']);
  await trafficOps.open();
  await until(() => snapshots.length === 2);
  assert.deepEqual([snapshots[1]?.cdn, snapshots[1]?.source], [CDN, 'traffic-ops']);
});

test('after a CDN was renamed, its old snapshot and new ones are accepted', async (t) => {
  let skipped = 0;
  const clock = { ...systemClock, now: () => Date.now() + skipped };
  const { trafficOps, feed, snapshots } = await feedHarness(t, { clock });
  feed.start();
  await until(() => snapshots.length === 1);
  trafficOps.cdn = 'renamed';
  trafficOps.servers = recordIn('renamed');
  await until(() => feed.status.lastError !== null);
  skipped = 60_000;
  await until(() => snapshots.length === 2);
  assert.equal(snapshots[1]?.cdn, 'renamed');
  trafficOps.snapshot = crConfigText(101, 'renamed');
  await until(() => snapshots.length === 3);
});

test('backup files of another CDN are not used', async (t) => {
  const changes = { configuredCdn: 'mine', monitorName: 'tm-elsewhere' };
  const { trafficOps, feed, snapshots, files, logLines } = await feedHarness(t, changes);
  await writeFile(files.crConfig, trafficOps.snapshot);
  await writeFile(files.monitoring, trafficOps.monitoring);
  await trafficOps.close();
  feed.start();
  await until(() =>
    logLines.some((line) => line.includes('the backup files belong to CDN test-cdn, not to CDN mine')),
  );
  assert.equal(snapshots.length, 0);
});

test('Traffic Ops decides which CDN is ours, whatever is configured', async (t) => {
  const { feed, snapshots, logLines } = await feedHarness(t, { configuredCdn: 'old' });
  feed.start();
  await until(() => snapshots.length > 0);
  assert.equal(feed.status.cdn, CDN);
  assert.ok(
    logLines.some((line) =>
      line.includes('the configured CDN is old, but in Traffic Ops tm-1 is in CDN test-cdn'),
    ),
  );
});

test('a monitor whose server record named a CDN without a snapshot asks again within a minute', async (t) => {
  let skipped = 0;
  const clock = { ...systemClock, now: () => Date.now() + skipped };
  const { trafficOps, feed, snapshots } = await feedHarness(t, { clock, shrinkHoldMs: 300_000 });
  const { servers } = trafficOps;
  trafficOps.servers = recordIn('empty');
  trafficOps.faults = { 'cdns/empty': { status: 200, body: '{"response":{}}' } };
  feed.start();
  await until(() => feed.status.lastError !== null && feed.status.cdn === 'empty');
  trafficOps.servers = servers;
  skipped = 60_000;
  await until(() => snapshots.length === 1);
  assert.equal(feed.status.cdn, CDN);
});

test('a working monitor changes to another CDN only if Traffic Ops repeats it for five minutes', async (t) => {
  let skipped = 0;
  const clock = { ...systemClock, now: () => Date.now() + skipped };
  const harness = await feedHarness(t, { clock, shrinkHoldMs: 300_000, configuredCdn: 'old' });
  const { trafficOps, feed, snapshots, logLines } = harness;
  const { servers } = trafficOps;
  const requestCount = () => trafficOps.lines.filter((line) => line.includes('5.0/servers')).length;
  const answerAgain = async (): Promise<void> => {
    const before = requestCount();
    skipped += 60_000;
    await until(() => requestCount() > before);
    await waitForPolls(trafficOps);
  };
  feed.start();
  await until(() => snapshots.length === 1);

  trafficOps.servers = recordIn('other');
  for (let minute = 0; minute < 5; minute++) await answerAgain();
  assert.equal(feed.status.cdn, CDN);
  trafficOps.servers = servers;
  await answerAgain();
  trafficOps.servers = recordIn('other');
  for (let minute = 0; minute < 5; minute++) await answerAgain();
  assert.deepEqual([feed.status.cdn, feed.status.lastError], [CDN, null], 'the timer has restarted');

  trafficOps.cdn = 'other';
  trafficOps.snapshot = crConfigText(50, 'other');
  await answerAgain();
  await until(() => snapshots.at(-1)?.cdn === 'other');
  assert.ok(
    logLines.some((line) =>
      line.endsWith(
        `in Traffic Ops ${MONITOR} is now in CDN other; CDN ${CDN} stays in force; the monitor changes to CDN other if Traffic Ops repeats this for 5 min`,
      ),
    ),
  );
  const configured = logLines.filter((line) => line.includes(`${MONITOR} is in CDN ${CDN}; using`));
  assert.ok(configured.length <= 2, 'an answer that is repeated is not logged again');
});

test('of two server records with this name, the one in the configured CDN wins', async (t) => {
  const { trafficOps, feed, snapshots, logLines } = await feedHarness(t, { configuredCdn: CDN });
  trafficOps.servers = [...recordIn('other'), ...recordIn(CDN)];
  feed.start();
  await until(() => snapshots.length > 0);
  assert.equal(feed.status.cdn, CDN);
  assert.match(logLines.join('\n'), /has 2 servers named .*using the one in the configured CDN test-cdn/);
});
