import assert from 'node:assert/strict';
import { readFile, stat, utimes } from 'node:fs/promises';
import { type TestContext, test } from 'node:test';
import { cacheName } from '../../ids.ts';
import type { FakeTrafficOps } from '../../traffic-ops/testing/fake-traffic-ops.ts';
import { CDN, crConfigText, monitoringWithCaches } from '../../traffic-ops/testing/fixtures.ts';
import { decodeMonitoringBytes } from '../decode-monitoring.ts';
import type { MonitoringConfig } from '../monitoring.ts';
import { feedHarness, until, waitForPolls } from '../testing/feed-harness.ts';
import { TrafficOpsFeed } from './feed.ts';

interface Content {
  readonly date: number;
  /** The number of caches, named `edge-1` and up. */
  readonly caches?: number;
  readonly statuses?: Readonly<Record<string, string>>;
  /** Statuses in the CDN snapshot. */
  readonly statusesForRouters?: Readonly<Record<string, string>>;
  readonly hasUrl?: boolean;
}

/**
 * Switches both documents at the start of the next poll. If the date stays the same, switching between the
 * two requests of a poll would pair the old monitoring config with the new CDN snapshot.
 */
function serve(trafficOps: FakeTrafficOps, content: Content): void {
  trafficOps.beforeNextPoll = () => setDocuments(trafficOps, content);
}

function setDocuments(
  trafficOps: FakeTrafficOps,
  { date, caches = 4, hasUrl = true, ...content }: Content,
): void {
  const document = monitoringWithCaches(caches);
  const servers = document['trafficServers'] as readonly { readonly hostname: string }[];
  const { statuses = {}, statusesForRouters = {} } = content;
  const trafficServers = servers.map((server) => ({
    ...server,
    status: statuses[server.hostname] ?? 'REPORTED',
  }));
  const text = JSON.stringify({ ...document, trafficServers });
  trafficOps.monitoring = hasUrl ? text : text.replace('health.polling.url', 'health.poling.url');
  const snapshot: { contentServers: Record<string, object> } = JSON.parse(crConfigText(date));
  for (const [name, status] of Object.entries(statusesForRouters)) snapshot.contentServers[name] = { status };
  trafficOps.snapshot = JSON.stringify(snapshot);
}

async function started(t: TestContext, content: Content) {
  const harness = await feedHarness(t, { shrinkHoldMs: 3_600_000 });
  serve(harness.trafficOps, content);
  harness.feed.start();
  await until(() => harness.snapshots.length > 0);
  return harness;
}

const statusesIn = (config: MonitoringConfig | undefined): string[] =>
  [...(config?.caches.values() ?? [])].map(({ status }) => status);

const pollingUrlIn = (config: MonitoringConfig | undefined): string | undefined =>
  [...(config?.profiles.values() ?? [])][0]?.pollingUrl;

test('a snapshot between the two requests of a poll never gives the old statuses its date', async (t) => {
  const { trafficOps, snapshots } = await started(t, { date: 100, caches: 2 });
  const next = { date: 101, caches: 2, statuses: { 'edge-2': 'ADMIN_DOWN' } };
  trafficOps.betweenDocuments = () => setDocuments(trafficOps, next);
  await until(() => snapshots.length > 1);
  assert.equal(snapshots[1]?.crConfig.stats.date, 101);
  assert.deepEqual(statusesIn(snapshots[1]?.monitoring), ['REPORTED', 'ADMIN_DOWN']);
});

test('a snapshot without polling URL is held back, but statuses in it apply at once', async (t) => {
  const { trafficOps, feed, snapshots, files, logLines } = await started(t, { date: 100 });
  const good = snapshots[0];
  serve(trafficOps, { date: 101, hasUrl: false });
  await until(() => feed.status.lastError !== null);
  assert.equal(feed.status.heldBackCaches, 4);
  assert.match(
    feed.status.lastError ?? '',
    /^with the new snapshot, monitors could not poll 4 of 4 caches \(edge-1: its profile "EDGE1" has no health\.polling\.url\): held back until .*use ADMIN_DOWN, which applies immediately; OFFLINE does not apply/,
  );
  assert.equal(snapshots.length, 1);

  serve(trafficOps, { date: 102, hasUrl: false, statuses: { 'edge-2': 'ADMIN_DOWN', 'edge-3': 'ONLINE' } });
  await until(() => snapshots.length === 2);
  assert.deepEqual(statusesIn(snapshots[1]?.monitoring), ['REPORTED', 'ADMIN_DOWN', 'ONLINE', 'REPORTED']);
  assert.equal(pollingUrlIn(snapshots[1]?.monitoring), pollingUrlIn(good?.monitoring));
  assert.equal(snapshots[1]?.crConfig, good?.crConfig, 'routers keep the last good document');
  await waitForPolls(trafficOps);
  assert.equal(snapshots.length, 2, 'nothing else has changed');
  assert.equal(feed.status.heldBackCaches, 3, 'the one that is ONLINE needs no URL');
  assert.ok(
    logLines.some((line) => /2 caches .* changed status: edge-2 is ADMIN_DOWN, edge-3 is ONLINE/.test(line)),
  );
  const saved = decodeMonitoringBytes(await readFile(files.monitoring));
  assert.deepEqual(saved, snapshots[1]?.monitoring);
  assert.match(await readFile(files.crConfig, 'utf8'), /"date":100/);

  serve(trafficOps, { date: 103 });
  await until(() => snapshots.length === 3);
  assert.deepEqual(new Set(statusesIn(snapshots[2]?.monitoring)), new Set(['REPORTED']));
  assert.equal(feed.status.heldBackCaches, 0);
});

test('a cache that the new snapshot lacks stays as it was, unless the CDN snapshot has a status for it', async (t) => {
  const { trafficOps, feed, snapshots } = await started(t, { date: 100, caches: 40 });
  serve(trafficOps, { date: 101, caches: 20, statusesForRouters: { 'edge-40': 'OFFLINE' } });
  await until(() => snapshots.length === 2);
  assert.equal(feed.status.heldBackCaches, 19);
  const statuses = statusesIn(snapshots[1]?.monitoring);
  assert.deepEqual([statuses.length, statuses.at(-1), new Set(statuses).size], [40, 'OFFLINE', 2]);
});

test('an operator can switch all caches off at once', async (t) => {
  const { trafficOps, feed, snapshots } = await started(t, { date: 100, caches: 20 });
  const names = snapshots[0]?.monitoring.caches.keys() ?? [];
  const statuses = Object.fromEntries([...names].map((name) => [name, 'ADMIN_DOWN']));
  serve(trafficOps, { date: 101, caches: 20, statuses });
  await until(() => snapshots.length === 2);
  assert.deepEqual(new Set(statusesIn(snapshots[1]?.monitoring)), new Set(['ADMIN_DOWN']));
  assert.equal(snapshots[1]?.crConfig.stats.date, 101);
  assert.deepEqual([feed.status.heldBackCaches, feed.status.lastError], [0, null]);
});

test('a monitor that restarts while a snapshot is held back holds it back as well', async (t) => {
  const feeds: TrafficOpsFeed[] = [];
  // Stop the feeds before the harness removes the files that they write.
  t.after(() => Promise.all(feeds.map((each) => each.stop())));
  const { trafficOps, feed, options, snapshots, files } = await started(t, { date: 100 });
  serve(trafficOps, { date: 101, hasUrl: false, statuses: { 'edge-2': 'ADMIN_DOWN' } });
  await until(() => snapshots.length === 2);
  await waitForPolls(trafficOps);
  await feed.stop();

  const restarted = async (): Promise<TrafficOpsFeed> => {
    snapshots.length = 0;
    const again = new TrafficOpsFeed(options);
    feeds.push(again);
    again.start();
    await until(() => snapshots.length > 0);
    return again;
  };
  const second = await restarted();
  await until(() => second.status.heldBackCaches === 4);
  assert.deepEqual([snapshots.length, snapshots[0]?.source, snapshots[0]?.cdn], [1, 'backup', CDN]);
  assert.equal(snapshots[0]?.monitoring.caches.get(cacheName('edge-2'))?.status, 'ADMIN_DOWN');
  await second.stop();

  // Old backup files are ignored, because the caches may have been replaced since.
  const longAgo = new Date(Date.now() - 7_200_000);
  await utimes(files.monitoring, longAgo, longAgo);
  await restarted();
  assert.deepEqual([snapshots[0]?.source, pollingUrlIn(snapshots[0]?.monitoring)], ['traffic-ops', '']);
});

test('the mtime of the backup files is refreshed while they are in force', async (t) => {
  const { trafficOps, files } = await started(t, { date: 100 });
  await waitForPolls(trafficOps);
  const longAgo = new Date(Date.now() - 7_200_000);
  for (const file of Object.values(files)) await utimes(file, longAgo, longAgo);
  const ages = async (): Promise<number[]> =>
    Promise.all(Object.values(files).map(async (file) => Date.now() - (await stat(file)).mtimeMs));
  await until(async () => (await ages()).every((age) => age < 3_600_000));
});
