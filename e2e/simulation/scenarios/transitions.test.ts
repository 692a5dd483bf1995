/** Moments in which monitors differ: one restarts, is alone, or has a snapshot that another lacks. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { groupName } from '../../../common/ids.ts';
import { SETTLING_MS } from '../exceptions.ts';
import { askAll } from '../router.ts';
import { assertDown, change, forbidDown, GROUPS, keepsDown, kill, started } from '../scenarios.ts';
import { type CdnOptions, FIRST_SNAPSHOT, SimulatedCdn } from '../simulated-cdn.ts';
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
    pollingProtocols: { a: 'ipv4forboth' },
    modes: { 'b-0': 'legacy' },
  });
  for (const group of ['a', 'b', 'c'])
    cdn.snapshots.set(group, next({ statuses: new Map([['a1-0', 'ADMIN_DOWN']]) }));
  assertDown(await cdn.run(9000), ['a1-0']);
  for (const group of ['a', 'c']) cdn.snapshots.set(group, next({ date: FIRST_SNAPSHOT.date + 2 }));
  const others = (await cdn.run(SETTLING_MS)).alive.filter(({ mode }) => mode !== 'legacy');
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
    assert.ok(!monitor.read(({ known }) => known.roster.isGroupSilent(groupName('a'))), monitor.name);
});

it('a monitor that has lost its own caches and all others keeps answering, if it reaches slow, distant ones', async () => {
  const cdn = await cdnOf({ queryTimeMs: 200 });
  cdn.canConnect = (from, to) => from.group !== 'a' && to.group !== 'a';
  change(cdn, 'a', { state: 'silent' });
  await keepsDown(await cdn.run(40_000), ['a1-0', 'a1-1', 'a2-0'], 10_000);
  assertDown(cdn, ['a1-0', 'a1-1', 'a2-0']);
});
