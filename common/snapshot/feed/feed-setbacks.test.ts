import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { crConfigText, monitoringWithCaches } from '../../traffic-ops/testing/fixtures.ts';
import { feedHarness, until, waitForPolls } from '../testing/feed-harness.ts';
import { type FeedEvent, Setbacks } from './feed-setbacks.ts';

/** A feed with 40 caches in force. `events` has its events and snapshots in order. */
async function started(t: TestContext) {
  const events: string[] = [];
  const harness = await feedHarness(t, {
    shrinkHoldMs: 3_600_000,
    fallbackIntervalMs: 5,
    backupFiles: undefined,
    onEvent: (event) => void events.push(event.kind === 'rejected' ? event.snapshot.kind : event.kind),
    onSnapshot: ({ crConfig }) => void events.push(`snapshot ${crConfig.stats.date}`),
  });
  const { trafficOps, feed } = harness;
  const serve = (date: number, caches: number, edit = (text: string) => text): void => {
    trafficOps.beforeNextPoll = () => {
      trafficOps.monitoring = edit(JSON.stringify(monitoringWithCaches(caches)));
      trafficOps.snapshot = crConfigText(date);
    };
  };
  serve(100, 40);
  feed.start();
  await until(() => events.length > 0);
  events.length = 0;
  return { ...harness, events, serve };
}

test('a held-back snapshot is reported once, is no outage, and is released before it is delivered', async (t) => {
  const { trafficOps, feed, options, events, serve } = await started(t);
  serve(101, 5);
  await until(() => events.length > 0);
  await waitForPolls(trafficOps);
  const { kind, dateMs, reason, sinceMs = 0, untilMs } = feed.status.rejected ?? {};
  assert.deepEqual([kind, dateMs], ['held', 101_000]);
  assert.equal(reason, 'the snapshot lacks 35 of the 40 caches (edge-6, edge-7, edge-8, …)');
  assert.ok(Number(untilMs) >= sinceMs + 3_500_000);
  feed.reconfigure({ ...options, shrinkHoldMs: 0 });
  await until(() => events.includes('snapshot 101'));
  assert.deepEqual(events, ['held', 'released', 'snapshot 101']);
  assert.equal(feed.status.rejected, undefined);
});

test('a held-back snapshot is withdrawn when its caches are back, even without a new date', async (t) => {
  const { events, serve } = await started(t);
  serve(100, 5);
  await until(() => events.length > 0);
  serve(100, 40);
  await until(() => events.length > 1);
  assert.deepEqual(events, ['held', 'withdrawn']);
});

test('an older snapshot and an invalid one are refused once each, and are no outage', async (t) => {
  const { trafficOps, feed, events, serve } = await started(t);
  serve(99, 40);
  await until(() => feed.status.rejected?.dateMs === 99_000);
  serve(101, 40, (text) => text.replace('"25.0"', '"< 25"'));
  await until(() => feed.status.rejected?.dateMs === null);
  await waitForPolls(trafficOps);
  assert.match(String(feed.status.rejected?.reason), /health\.threshold\.loadavg/);
  assert.deepEqual(events, ['refused', 'refused']);
});

for (const [what, fault] of [
  ['an error status', { status: 503 }],
  ['a maintenance page', { status: 200, body: '<html>Back soon</html>' }],
  ['a failing login', { status: 401 }],
] as const) {
  test(`${what} is one outage, which ends before the next snapshot is delivered`, async (t) => {
    const { trafficOps, events, serve } = await started(t);
    trafficOps.faults = { '/api/': fault };
    await until(() => events.length > 0);
    const requests = trafficOps.requests.length;
    await until(() => trafficOps.requests.length > requests + 6);
    serve(101, 40);
    trafficOps.faults = {};
    await until(() => events.includes('snapshot 101'));
    assert.deepEqual(events, ['down', 'up', 'snapshot 101']);
  });
}

test('one failure is no outage; an outage begins at its first failure, and pauses the wait of a held-back snapshot', async () => {
  const events: FeedEvent[] = [];
  const setbacks = new Setbacks((event) => events.push(event));
  const document = await GzippedDocument.of(Buffer.from('{}'));
  setbacks.failed('timeout', 1);
  setbacks.reject({ kind: 'held', dateMs: 1000, reason: 'lacks', untilMs: 9 }, document, 2);
  setbacks.failed('timeout', 3);
  setbacks.failed('timeout', 4);
  assert.equal(setbacks.rejected?.untilMs, null);
  setbacks.accept(1000, document, 5);
  assert.deepEqual(
    events.map(({ kind, timeMs }) => `${kind} ${timeMs}`),
    ['rejected 2', 'down 3', 'up 5', 'released 5'],
  );
});
