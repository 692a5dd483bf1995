/** Uses the simulator as the docs of releases b073774 and 686c391 describe it, with the paths that they had. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { cachegroupName, cacheName, cdnName, groupName, monitorName } from '../common/ids.ts';
import { ActingOperator, type GroupSeen } from './acting-operator.ts';
import { type Behaviour, healthy } from './behaviours.ts';
import { CacheFarm } from './cache-farm.ts';
import { direct } from './director.ts';
import { writeMonitorFiles } from './monitor-files.ts';
import { writeMonitorFiles as writeFilesOf686c391 } from './monitor-process.ts';
import { planScenario } from './scenario-script.ts';
import { SimulatedCdn } from './simulated-cdn.ts';
import { TrafficCounter } from './traffic-counter.ts';
import { SimulatedTrafficOps } from './traffic-ops.ts';
import { buildWorld } from './world.ts';

for (const [release, write] of [
  ['b073774', writeMonitorFiles],
  ['686c391', writeFilesOf686c391],
] as const) {
  test(`the example of ${release} runs`, async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'sim-'));
    t.after(() => rm(folder, { recursive: true }));
    const monitor = { name: monitorName('tm-1'), ip: '127.0.0.1', port: 8080 };

    const cdn = await SimulatedCdn.start({ world: { edges: 60, mids: 6 }, ownPorts: true });
    t.after(() => cdn.close());
    const files = await write(folder, cdn.trafficOps, monitor);
    await cdn.farm.update(cacheName('edge-tokyo-01'), { loadAverage: 40 });
    await cdn.farm.update(cacheName('edge-london-02'), { behaviour: { kind: 'hang' } });
    await cdn.trafficOps.setMode('refuse');
    await cdn.addEdge(cachegroupName('madrid'));

    assert.ok(cdn.farm instanceof CacheFarm && cdn.trafficOps instanceof SimulatedTrafficOps);
    assert.equal(JSON.parse(await readFile(files.opsCfg, 'utf8')).url, cdn.trafficOps.url);
    const behaviourOf = (name: string): Behaviour => cdn.farm.cache(cacheName(name)).state.behaviour;
    assert.deepEqual(['edge-tokyo-01', 'edge-london-02'].map(behaviourOf), [healthy, { kind: 'hang' }]);
    assert.equal(cdn.world.caches.length, 67);
  });
}

test('`direct` runs the steps of `planScenario`', async (t) => {
  const world = { edges: 12 };
  const cdn = await SimulatedCdn.start({ world });
  t.after(() => cdn.close());
  const [overload] = planScenario(buildWorld({ ...world, cachePort: 80 }), { seed: 7, seconds: 1 });
  assert.ok(overload?.action.kind === 'caches');
  const addEdge = { kind: 'add-edge', cachegroup: cachegroupName('london') } as const;
  const steps = [
    { ...overload, atMs: 0 },
    { atMs: 0, text: 'a new edge', action: addEdge },
  ];
  await new Promise((onNewEdge, onError) => direct(cdn, steps, { onStep: () => {}, onNewEdge, onError }));
  const loads = overload.action.caches.map((name) => cdn.farm.cache(name).state.loadAverage);
  assert.deepEqual(loads, [overload.action.state.loadAverage]);
});

test('`TrafficCounter` counts a bit per millisecond and kbps', () => {
  assert.equal(new TrafficCounter(5n, 8, 0).bytesAt(1000), 1005n);
});

test('`ActingOperator.look` returns documents and news', () => {
  const names = ['amer', 'emea'].map(groupName);
  const operator = new ActingOperator(
    cdnName('demo'),
    names.map((name) => ({ name, coordinates: null, members: [] })),
    ['london', 'madrid'].map((name) => ({ name: cachegroupName(name), coordinates: null })),
    { failoverAfterMs: 1000, failbackAfterMs: 1000, handoverTimeoutMs: 60_000 },
  );
  const seen = (down: string) =>
    new Map(names.map((name) => [name, { live: name !== down, polledRevision: 1 } satisfies GroupSeen]));
  assert.deepEqual([...(operator.look(seen(''), 0).documents?.keys() ?? [])], names);
  assert.deepEqual(operator.look(seen('emea'), 1000), { documents: null, news: [] });
  const { documents, news } = operator.look(seen('emea'), 2000);
  assert.equal(documents?.get(groupName('amer'))?.failovers.length, 1);
  assert.match(news[0] ?? '', /^group emea /);
});
