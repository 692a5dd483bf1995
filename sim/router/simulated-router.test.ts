import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { cachegroupName, cacheName, SimulatedCdn, SimulatedRouter } from '../index.ts';
import { portOf } from '../listening.ts';

test('traffic follows CrStates, and keeps its course while the monitor fails', async (t) => {
  const [first, second] = [cacheName('edge-new-york-01'), cacheName('edge-new-york-02')];
  const states = (isAvailable: boolean): string =>
    JSON.stringify({ caches: { [first]: { isAvailable, status: 'a reason' } } });
  let answer = { status: 200, body: states(false) };
  const monitor = createServer((_request, response) => response.writeHead(answer.status).end(answer.body));
  await once(monitor.listen(0, '127.0.0.1'), 'listening');
  t.after(() => monitor.close().closeAllConnections());
  const cdn = await SimulatedCdn.start({ world: { cachegroups: 2, edges: 4 } });
  t.after(() => cdn.close());
  let nowMs = 0;
  const router = new SimulatedRouter(cdn, {
    monitorUrl: `http://127.0.0.1:${portOf(monitor)}`,
    demandKbps: new Map([[cachegroupName('new-york'), 2000]]),
    now: () => nowMs,
  });
  const settled = async (): Promise<number[]> => {
    await router.read();
    nowMs += 60_000;
    router.step();
    return [first, second].map((name) => cdn.farm.cache(name).state.kbps);
  };

  assert.deepEqual(await settled(), [0, 2000]);
  assert.equal(router.statusOf(first), 'a reason');
  assert.equal(cdn.farm.cache(cacheName('edge-london-01')).state.kbps, 800_000);

  for (answer of [
    { status: 503, body: states(true) },
    { status: 200, body: '<html>' },
    { status: 200, body: '{}' },
  ])
    assert.deepEqual(await settled(), [0, 2000]);

  answer = { status: 200, body: states(true) };
  await cdn.farm.update(second, { behaviour: { kind: 'hang' } });
  assert.deepEqual(await settled(), [982, 0]);

  await cdn.farm.remove(second);
  router.step();
  assert.equal(router.report()[0]?.caches[1]?.isDead, true);
});

test('a cachegroup spills to its neighbour only while none of its caches is available', async (t) => {
  let down: string[] = [];
  const monitor = createServer((_request, response) =>
    response.end(
      JSON.stringify({
        caches: Object.fromEntries(
          ['01', '02'].map((n) => [`edge-new-york-${n}`, { isAvailable: !down.includes(n), status: '' }]),
        ),
      }),
    ),
  );
  await once(monitor.listen(0, '127.0.0.1'), 'listening');
  t.after(() => monitor.close().closeAllConnections());
  const cdn = await SimulatedCdn.start({ world: { cachegroups: 2, edges: 4 } });
  t.after(() => cdn.close());
  const [newYork, london] = [cachegroupName('new-york'), cachegroupName('london')];
  let nowMs = 0;
  const router = new SimulatedRouter(cdn, {
    monitorUrl: `http://127.0.0.1:${portOf(monitor)}`,
    demandKbps: new Map([
      [newYork, 2000],
      [london, 1000],
    ]),
    spillsTo: new Map([[newYork, london]]),
    now: () => nowMs,
  });
  const carried: number[][] = [];
  for (down of [['01'], ['01', '02'], []]) {
    await router.read();
    nowMs += 60_000;
    router.step();
    carried.push(
      router.report().map(({ caches }) => Math.round(caches.reduce((sum, { kbps }) => sum + kbps, 0))),
    );
  }
  assert.deepEqual(carried, [
    [2000, 1000],
    [0, 3000],
    [2000, 1000],
  ]);
});
