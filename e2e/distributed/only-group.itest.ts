import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cachegroupName, groupName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { Fleet } from './testing/fleet.ts';

const world = {
  edges: 6,
  cachegroups: 3,
  intervals: { health: 500, peers: 500, trafficOps: 5000 },
  // Long enough that healthy simulated caches never time out on a busy host.
  profile: { connectionTimeoutMs: 4000 },
};

it('the only group stays not ready while it reaches no cache, and never reports all down', async (t) => {
  const cdn = await SimulatedCdn.start({ world, state: { behaviour: { kind: 'hang' } } });
  t.after(() => cdn.close());
  const { caches } = cdn.world;
  const owners = new Map([
    [groupName('first'), [...new Set(caches.map(({ cachegroup }) => cachegroupName(cachegroup)))]],
  ]);
  const fleet = await Fleet.start(t, cdn, { groups: ['first'], membersEach: 2, redundancy: 'All' }, owners);
  // The first poll of each has failed when the second begins.
  await until('each cache to be polled twice by both', async () => {
    for (const { folder } of fleet.monitors) assert.notEqual(await folder.statusOf('/publish/CrStates'), 200);
    return caches.every(({ name }) => cdn.farm.cache(name).healthPolls >= 4);
  });
  for (const { folder } of fleet.monitors) {
    const { status, text } = await folder.get('/readyz');
    assert.equal(status, 503);
    assert.match(text, /no cache has answered since the start/);
  }
  for (const { name } of caches) await cdn.farm.update(name, { behaviour: { kind: 'healthy' } });
  await fleet.untilOpen();
  for (const { folder } of fleet.monitors) {
    const down = Object.entries(await folder.states()).filter(([, { isAvailable }]) => !isAvailable);
    assert.deepEqual(down, []);
  }
});
