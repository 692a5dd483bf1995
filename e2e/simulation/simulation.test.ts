import assert from 'node:assert/strict';
import { it } from 'node:test';
import { queryObjects } from 'node:v8';
import { SETTLING_MS } from './exceptions.ts';
import { type Fail, Judge } from './judge.ts';
import { runSeed } from './random-run.ts';
import { Reference } from './reference.ts';
import { askAll } from './router.ts';
import { assertDown, kill, started } from './scenarios.ts';
import { FIRST_SNAPSHOT, SimulatedCdn } from './simulated-cdn.ts';
import { SERVICE_LIMIT_KBPS } from './simulated-traffic-ops.ts';

it('a seed repeats exactly, whatever ran before it', async () => {
  const first = await runSeed('mixed', 7);
  assert.notEqual((await runSeed('sites', 7)).timeline, first.timeline);
  assert.deepEqual(await runSeed('mixed', 7), first);
});

it('a monitor that restarts on its disk keeps its clock, so its backups are still recent', async () => {
  const groups = { a: { members: 1, cachegroups: { a1: 20 } } };
  const cdn = await started(new SimulatedCdn({ groups, clockErrorMs: 86_400_000 }));
  cdn.keepsDisks = true;
  const statuses = new Map(cdn.caches.slice(8).map(({ name }) => [name, 'missing' as const]));
  cdn.snapshots.set('a', { date: FIRST_SNAPSHOT.date + 1, statuses });
  for (let restarts = 0; restarts < 5; restarts++) {
    kill(cdn, 'a');
    assertDown(await cdn.start().run(9000), []);
  }
});

it('a delivery service over its limit is down on the fleet and on the reference', async () => {
  const groups = { a: { members: 1, cachegroups: { a1: 2 } }, b: { members: 1, cachegroups: { b1: 2 } } };
  const cdn = new SimulatedCdn({ groups, hasStatPolls: true }).start();
  const fail: Fail = (_monitor, _cache, text) => assert.fail(text);
  const reference = new Reference(new Judge(cdn, fail), fail);
  for (const cache of cdn.caches) cache.videoKbps = SERVICE_LIMIT_KBPS / 3;
  await cdn.run(SETTLING_MS + 6000);
  await reference.compare();
  assert.deepEqual(Object.fromEntries(reference.counts), {
    'cache up': 8,
    'service up': 2,
    'service down': 2,
  });
});

it('the metrics count the requests and bytes that the network carries between monitors', async () => {
  const groups = { a: { members: 2, cachegroups: { a1: 3 } }, b: { members: 1, cachegroups: { b1: 2 } } };
  const options = { groups, groupsPerSite: 1, hasStatPolls: true, sharesHistory: true, roundTripMs: 2 };
  const cdn = await started(new SimulatedCdn(options));
  await askAll(cdn, cdn.monitors, '/publish/CrStates');
  const answers = await askAll(cdn, cdn.monitors, '/metrics');
  for (const [index, { name }] of cdn.monitors.entries()) {
    const carried = [...(cdn.network.traffic.get(name) ?? [])].flatMap(([route, traffic]) => [
      `tm_peer_requests_total{route="${route}"} ${traffic.requests}`,
      `tm_peer_bytes_total{route="${route}",direction="received"} ${traffic.receivedBytes}`,
      `tm_peer_bytes_total{route="${route}",direction="sent"} ${traffic.sentBytes}`,
    ]);
    assert.ok(carried.length >= 12);
    assert.deepEqual(
      answers[index]?.body.match(/^tm_peer_(requests|bytes)_total.*/gm)?.sort(),
      carried.sort(),
    );
  }
});

it('a CDN leaves the memory when the next one runs', async () => {
  const cdnsAfterAnother = async () => {
    await started(new SimulatedCdn({ groups: { a: { members: 2, cachegroups: { a1: 2 } } } }));
    return queryObjects(SimulatedCdn, { format: 'count' });
  };
  const first = await cdnsAfterAnother();
  for (let count = 0; count < 3; count++) await cdnsAfterAnother();
  assert.ok((await cdnsAfterAnother()) < first + 4);
});
