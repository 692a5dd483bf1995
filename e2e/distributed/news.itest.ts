import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type CacheName, cachegroupName, groupName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { Fleet } from './testing/fleet.ts';

/** Longer than the test, so that no regular peer poll takes place. */
const peersMs = 600_000;

it('if a group loses most of its caches at the same time, the others report them down and keep them down', async (t) => {
  const cdn = await SimulatedCdn.start({
    world: {
      edges: 45,
      // Two of them die.
      cachegroups: 3,
      intervals: { health: 1000, peers: peersMs, trafficOps: 5000 },
      // Long enough that simulated caches never time out on a busy host.
      profile: { connectionTimeoutMs: 4000 },
    },
  });
  t.after(() => cdn.close());
  const { caches } = cdn.world;
  const [own = '', ...others] = [...new Set(caches.map(({ cachegroup }) => cachegroup))];
  const owners = new Map([
    [groupName('small'), [cachegroupName(own)]],
    [groupName('large'), others.map((name) => cachegroupName(name))],
  ]);
  const options = { groups: ['small', 'large'], membersEach: 2, redundancy: 'All' } as const;
  const fleet = await Fleet.start(t, cdn, options, owners);
  await fleet.untilOpen();
  const observers = fleet.monitors.filter(({ group }) => group === 'small');
  /** Counts, for each observer, how many of these caches it reports unavailable. */
  const countDown = async (names: readonly CacheName[]): Promise<number[]> => {
    const states = await Promise.all(observers.map(({ folder }) => folder.states()));
    return states.map((each) => names.filter((name) => each[name]?.isAvailable !== true).length);
  };
  const all = caches.map(({ name }) => name);
  await until('all are available', async () => (await countDown(all)).every((count) => count === 0));

  const dying = caches.filter(({ cachegroup }) => cachegroup !== own).map(({ name }) => name);
  await Promise.all(dying.map((name) => cdn.farm.update(name, { behaviour: { kind: 'hang' } })));
  const know = async (names: readonly CacheName[]): Promise<boolean> =>
    (await countDown(names)).every((count) => count === dying.length);
  await until('all observers to report all of them down', () => know(all));
  const before = dying.map((name) => cdn.farm.cache(name).healthPolls);
  const members = fleet.monitors.length - observers.length;
  await until('these caches are polled twice more by each member of their group', async () => {
    assert.ok(await know(dying), 'a dead cache is reported as available again');
    return dying.every((name, at) => cdn.farm.cache(name).healthPolls >= (before[at] ?? 0) + 2 * members);
  });
  await until('only these caches are down', () => know(all));
});
