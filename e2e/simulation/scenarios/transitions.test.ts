/** Moments in which monitors differ: one restarts, or has a snapshot or an assignment that another lacks. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cachegroupName, deliveryServiceId, groupName } from '../../../common/ids.ts';
import { askAll } from '../router.ts';
import { assertDown, change, forbidDown, GROUPS, keepsDown, kill, started } from '../scenarios.ts';
import { type CdnOptions, FIRST_SNAPSHOT, SimulatedCdn } from '../simulated-cdn.ts';
import { SERVICE_LIMIT_KBPS } from '../simulated-traffic-ops.ts';
import type { SimulatedSnapshot } from '../world.ts';

const cdnOf = (options: Partial<CdnOptions> = {}): Promise<SimulatedCdn> =>
  started(new SimulatedCdn({ groups: GROUPS, snapshotIntervalMs: 1000, ...options }));

const next = (changes: Partial<SimulatedSnapshot>): SimulatedSnapshot => ({
  ...FIRST_SNAPSHOT,
  date: FIRST_SNAPSHOT.date + 1,
  ...changes,
});

const RENAME = next({ edits: new Map([['a1-0', ['name']]]) });

it('a renamed cache is not taken for OFFLINE by the groups that lack the snapshot', async () => {
  const cdn = await cdnOf({ unguarded: ['a-0'] });
  forbidDown(cdn);
  cdn.snapshots.set('a', RENAME);
  for (let second = 0; second < 20; second++)
    for (const answer of await askAll(cdn, cdn.alive, '/publish/CrStates', 1000))
      assert.equal(JSON.parse(answer?.body ?? '').caches['a1-0']?.isAvailable, true, `after ${second} s`);
});

it('peers get a renamed cache under its new name', async () => {
  const cdn = await cdnOf({ groups: { a: GROUPS.a }, modes: { 'a-0': 'legacy' } });
  const names = async (): Promise<string[]> => {
    const [answer] = await askAll(cdn, cdn.alive, '/publish/CrStates?raw', 200);
    return Object.keys(JSON.parse(answer?.body ?? '').caches);
  };
  assert.deepEqual(await names(), ['a1-0', 'a1-1', 'a2-0']);
  cdn.snapshots.set('a', RENAME);
  await cdn.run(20_000);
  assert.deepEqual(await names(), ['a1-0-new', 'a1-1', 'a2-0']);
});

it("a legacy monitor's old ADMIN_DOWN decides no IP family of another group's cache", async () => {
  const cdn = await cdnOf({
    families: ['ipv4', 'ipv6'],
    pollingProtocols: { a: 'ipv4only' },
    modes: { 'b-0': 'legacy' },
  });
  for (const group of ['a', 'b', 'c'])
    cdn.snapshots.set(group, next({ statuses: new Map([['a1-0', 'ADMIN_DOWN']]) }));
  assertDown(await cdn.run(9000), ['a1-0']);
  for (const group of ['a', 'c']) cdn.snapshots.set(group, next({ date: FIRST_SNAPSHOT.date + 2 }));
  const others = (await cdn.run(15_000)).alive.filter(({ mode }) => mode !== 'legacy');
  for (const answer of await askAll(cdn, others, '/publish/CrStates', 200)) {
    const { ipv4Available, ipv6Available } = JSON.parse(answer?.body ?? '').caches['a1-0'];
    assert.deepEqual([ipv4Available, ipv6Available], [true, true]);
  }
});

it('an owner in legacy mode that answers 503 while it starts is not taken for silent', async () => {
  const cdn = await cdnOf({ modes: { 'a-0': 'legacy' } });
  kill(cdn, 'a');
  cdn.reachesTrafficOps = ({ group }) => group !== 'a';
  await cdn.start().run(9000);
  for (const monitor of cdn.alive.filter(({ group }) => group !== 'a'))
    assert.ok(
      !monitor.read(({ verdicts }) => verdicts.known.roster.isGroupSilent(groupName('a'))),
      monitor.name,
    );
});

it('a member that restarts in a handover gets the traffic of the caches that only the other still polls', async () => {
  const cdn = await cdnOf({ groups: { ...GROUPS, a: { ...GROUPS.a, members: 2 } }, hasStatPolls: true });
  change(cdn, 'a2-0', { videoKbps: 2 * SERVICE_LIMIT_KBPS });
  // The new owner cannot reach the cachegroup, so the handover does not end.
  cdn.pathOf = ({ group }, { cachegroup }) => (group !== 'a' && cachegroup === 'a2' ? 'silent' : 'open');
  const cachegroups = { a: ['a1'], b: ['b1', 'a2'], c: ['c1'] } as Record<string, string[]>;
  const groups = cdn.document.groups.map((one) => ({
    ...one,
    cachegroups: (cachegroups[one.name] ?? []).map(cachegroupName),
  }));
  (await cdn.run(15_000)).assign({ ...cdn.document, revision: 2, groups });
  (await cdn.run(1000)).alive[0]?.kill();
  for (const { name, monitoring } of (await cdn.start().run(30_000)).alive)
    assert.ok(!monitoring.combined.deliveryServices.isAvailable(deliveryServiceId('video')), name);
});

it('a monitor that has lost its own caches and all others keeps answering, if it reaches slow, distant ones', async () => {
  const cdn = await cdnOf({ queryTimeMs: 200 });
  cdn.canConnect = (from, to) => from.group !== 'a' && to.group !== 'a';
  change(cdn, 'a', { state: 'silent' });
  await keepsDown(await cdn.run(40_000), ['a1-0', 'a1-1', 'a2-0'], 10_000);
  assertDown(cdn, ['a1-0', 'a1-1', 'a2-0']);
});
