import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { cacheName, cdnName } from '../../common/ids.ts';
import type { ConfigMap } from '../../common/kube/objects.ts';
import type { TrafficOpsStatus } from '../../common/snapshot/feed/feed.ts';
import { until } from '../../common/snapshot/testing/feed-harness.ts';
import { FakeTrafficOps } from '../../common/traffic-ops/testing/fake-traffic-ops.ts';
import { CDN, crConfigText } from '../../common/traffic-ops/testing/fixtures.ts';
import { snapshotConfigMaps } from '../resources/snapshot-config-maps.ts';
import { loadSavedSnapshot } from './saved-snapshot.ts';
import { type KeeperOptions, SnapshotKeeper, type TrafficOpsFacts } from './snapshot-keeper.ts';

const quiet = { error() {}, warning() {}, info() {}, debug() {} };

async function trafficOps(t: TestContext): Promise<FakeTrafficOps> {
  const one = new FakeTrafficOps();
  await one.open();
  t.after(() => one.close());
  return one;
}

function keeping(t: TestContext, from: FakeTrafficOps, changes: Partial<KeeperOptions> = {}): SnapshotKeeper {
  const keeper = new SnapshotKeeper({
    cdn: cdnName(CDN),
    url: from.url,
    connect: async () => ({ url: from.url, username: 'tm', password: 'secret', insecure: false }),
    userAgent: 'test/1',
    shrinkHoldMs: 0,
    saved: null,
    log: quiet,
    onChange: () => {},
    onStatus: () => {},
    ...changes,
  });
  keeper.start();
  t.after(() => keeper.stop());
  return keeper;
}

const savedIn = (maps: readonly ConfigMap[]) => loadSavedSnapshot(maps, cdnName(CDN), quiet);

async function keptOf(t: TestContext, from: FakeTrafficOps): Promise<ConfigMap[]> {
  const keeper = keeping(t, from);
  await until(() => keeper.gzipped !== null);
  assert.ok(keeper.gzipped);
  const maps = snapshotConfigMaps({ cdn: cdnName(CDN), namespace: 'cdn', owners: [], ...keeper.gzipped });
  assert.ok(maps);
  return maps;
}

test('the state of Traffic Ops is reported again and again, even if nothing has changed', async (t) => {
  const reported: TrafficOpsStatus[] = [];
  const from = await trafficOps(t);
  from.monitoring = from.monitoring.replace('"config":{', '"config":{"tm.polling.interval":400,');
  keeping(t, from, { onStatus: (status) => reported.push(status) });
  await until(() => reported.some(({ acceptedAt }) => acceptedAt !== null));
  const { acceptedAt } = reported.at(-1) ?? {};
  await until(() => (reported.at(-1)?.acceptedAt ?? 0) > (acceptedAt ?? 0));
});

test('it is unknown whether Traffic Ops answers until the first attempt has ended', async (t) => {
  const from = await trafficOps(t);
  from.faults = { monitoring: 'hang' };
  const keeper = keeping(t, from);
  assert.equal(keeper.facts.reachable, null);
  await until(() => from.lines.some((line) => line.includes('monitoring')));
  assert.equal(keeper.facts.reachable, null);
  await from.close();
  await until(() => keeper.facts.reachable === false);
});

test('every state of Traffic Ops that a reader can see is announced', async (t) => {
  const from = await trafficOps(t);
  const announced: unknown[] = [];
  const keeper: SnapshotKeeper = keeping(t, from, { onChange: () => announced.push(keeper.facts) });
  const first = keeper.facts;
  await until(() => keeper.facts.reachable === true);
  assert.deepEqual(announced.at(-1), keeper.facts);
  assert.notDeepEqual(first, keeper.facts);
  assert.ok(keeper.factsRevision > 0);
});

test('the first snapshot is announced together with the fact that Traffic Ops answers', async (t) => {
  const announced: TrafficOpsFacts[] = [];
  const keeper: SnapshotKeeper = keeping(t, await trafficOps(t), {
    onChange: () => keeper.snapshot !== null && announced.push(keeper.facts),
  });
  await until(() => announced.length > 0);
  assert.equal(announced[0]?.reachable, true);
  assert.notEqual(announced[0]?.acceptedAt, null);
});

test('a saved snapshot is used while Traffic Ops is down', async (t) => {
  const kept = await keptOf(t, await trafficOps(t));
  const away = await trafficOps(t);
  await away.close();
  const keeper = keeping(t, away, { saved: await savedIn(kept) });
  await until(() => keeper.snapshot !== null);
  assert.equal(keeper.snapshot?.crConfig.stats.date, 100);
  await until(() => keeper.facts.problem !== null);
  assert.equal(keeper.facts.reachable, false);
  assert.equal(keeper.facts.acceptedAt, '1970-01-01T00:01:40.000Z');
});

test('an older snapshot is refused after a restart too, and the reason is reported', async (t) => {
  const newer = await trafficOps(t);
  newer.snapshot = crConfigText(300);
  const kept = await keptOf(t, newer);
  const older = await trafficOps(t);
  const keeper = keeping(t, older, { saved: await savedIn(kept) });
  await until(() => /older/.test(keeper.facts.problem ?? ''));
  assert.equal(keeper.facts.reachable, true);
  assert.equal(keeper.snapshot?.crConfig.stats.date, 300);
});

test('while a snapshot is held back, plans and new monitors still get the changed statuses of caches', async (t) => {
  const from = await trafficOps(t);
  from.monitoring = from.monitoring.replace('"config":{', '"config":{"tm.polling.interval":400,');
  const keeper = keeping(t, from, { shrinkHoldMs: 3_600_000 });
  await until(() => keeper.gzipped !== null);
  const withoutUrl = from.monitoring.replace('health.polling.url', 'health.poling.url');
  from.monitoring = withoutUrl.replace('"status":"REPORTED"', '"status":"ADMIN_DOWN"');
  await until(() => keeper.snapshot?.monitoring.caches.get(cacheName('edge-1'))?.status === 'ADMIN_DOWN');
  const gzipped = (): string => gunzipSync(keeper.gzipped?.monitoring ?? '').toString();
  await until(() => gzipped().includes('"ADMIN_DOWN"'));
  assert.match(gzipped(), /health\.polling\.url/);
});

test('pieces of a snapshot that do not fit together are ignored', async (t) => {
  const from = await trafficOps(t);
  const [first] = await keptOf(t, from);
  const broken = { ...first, binaryData: { ...first?.binaryData, 'crconfig.json.gz.0': 'AAAA' } };
  const keeper = keeping(t, from, { saved: await savedIn([broken]) });
  await until(() => keeper.snapshot?.source === 'traffic-ops');
});

test('a missing Secret is reported, and used as soon as it exists', async (t) => {
  const from = await trafficOps(t);
  const connection = { url: from.url, username: 'tm', password: 'secret', insecure: false };
  let secret: typeof connection | null = null;
  const connect = async () => {
    if (secret === null) throw new Error('Secret cdn/traffic-ops not found');
    return secret;
  };
  const keeper = keeping(t, from, { connect });
  await until(() => /not found/.test(keeper.facts.problem ?? ''));
  assert.equal(keeper.facts.reachable, false);
  secret = connection;
  await until(() => keeper.snapshot !== null);
});

test('a Secret that was missing for a moment is no longer reported once Traffic Ops answers', async (t) => {
  const from = await trafficOps(t);
  from.monitoring = from.monitoring.replace('"config":{', '"config":{"tm.polling.interval":400,');
  let aheadMs = 0;
  const now = performance.now.bind(performance);
  t.mock.method(performance, 'now', () => now() + aheadMs);
  let isMissing = false;
  const connect = async () => {
    if (isMissing) throw new Error('Secret cdn/traffic-ops not found');
    return { url: from.url, username: 'tm', password: 'secret', insecure: false };
  };
  const keeper = keeping(t, from, { connect });
  await until(() => keeper.facts.reachable === true);
  isMissing = true;
  aheadMs = 15_000; // Then credentials may be read again.
  from.faults = { monitoring: { status: 503 } };
  await until(() => /not found/.test(keeper.facts.problem ?? ''));
  from.faults = {};
  await until(() => keeper.facts.reachable === true);
});

test('a mistyped password is reported while the old session works, and a corrected one is used', async (t) => {
  const from = await trafficOps(t);
  from.monitoring = from.monitoring.replace('"config":{', '"config":{"tm.polling.interval":400,');
  let aheadMs = 0;
  const steady = performance.now.bind(performance);
  const wall = Date.now.bind(Date);
  t.mock.method(performance, 'now', () => steady() + aheadMs);
  t.mock.method(Date, 'now', () => wall() + aheadMs);
  let password = 'secret';
  const keeper = keeping(t, from, {
    connect: async () => ({ url: from.url, username: 'tm', password, insecure: false }),
  });
  await until(() => keeper.facts.reachable === true);
  password = 'mistyped';
  // The operator reads the credentials again only after a failure.
  from.faults = { monitoring: { status: 503 } };
  await until(() => keeper.facts.reachable === false);
  aheadMs += 15_000;
  const refused = (): boolean =>
    from.requests.some(({ line, status }) => /login/.test(line) && status === 401);
  await until(refused);
  from.faults = {};
  await until(() => keeper.facts.reachable === true);
  aheadMs += 60_000;
  await until(() => /old session still works/.test(keeper.facts.lastingProblem ?? ''));
  assert.equal(keeper.facts.reachable, true);
  password = 'secret';
  aheadMs += 15_000;
  await until(() => keeper.facts.lastingProblem === null);
});
