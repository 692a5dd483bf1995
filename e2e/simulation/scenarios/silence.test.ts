import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { askAll } from '../router.ts';
import {
  assertDown,
  cachesOf,
  change,
  forbidDown,
  GROUPS,
  keepsDown,
  kill,
  started,
  starve,
} from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, SimulatedCdn } from '../simulated-cdn.ts';
import { SERVICE_LIMIT_KBPS } from '../simulated-traffic-ops.ts';

const cdnOf = (options: Partial<CdnOptions> = {}): SimulatedCdn =>
  new SimulatedCdn({ groups: GROUPS, ...DEFAULT_FAILOVER, ...options });

function losePower(cdn: SimulatedCdn, site: string): SimulatedCdn {
  kill(cdn, site);
  change(cdn, site, { state: 'silent' });
  return cdn;
}

describe('a site that loses power is down everywhere', () => {
  const variants: readonly Partial<CdnOptions>[] = [
    {},
    { groupsPerSite: 1 },
    { roundTripMs: 2 },
    { protocol: 'pessimistic' },
    { families: ['ipv4', 'ipv6'], protection: { fall: 3, minPercent: 50 } },
  ];
  for (const options of variants) {
    it(`within 12 s and before any takeover, with ${JSON.stringify(options)}`, async () => {
      for (const delayMs of [0, 1000, 2000]) {
        const cdn = await (await started(cdnOf(options))).run(delayMs);
        assertDown(await losePower(cdn, 'a').run(12_000), cachesOf(cdn, 'a'));
        assert.ok(cdn.alive.every((one) => !one.polls(cacheName('a1-0')) || options.groupsPerSite));
      }
    });
  }

  it('within 15 s, although it has more caches than deputies can poll in that time', async () => {
    const cachegroups = Object.fromEntries(Array.from({ length: 30 }, (_, index) => [`a${index}`, 50]));
    const cdn = await started(cdnOf({ groups: { ...GROUPS, a: { members: 1, cachegroups } } }));
    await keepsDown(await losePower(cdn, 'a').run(15_000), cachesOf(cdn, 'a'), 10_000);
  });

  it('within 20 s if the other monitors are short of CPU', async () => {
    const cdn = await started(cdnOf());
    for (const monitor of cdn.monitors) starve(cdn, monitor, 300);
    assertDown(await losePower(await cdn.run(6000), 'a').run(20_000), cachesOf(cdn, 'a'));
  });
});

describe('while a group is silent', () => {
  it('the caches that die with it take no neighbour down', async () => {
    for (const state of ['silent', 'refusing', 'erroring'] as const) {
      const cdn = await started(cdnOf({ groups: { ...GROUPS, a: { members: 1, cachegroups: { a1: 8 } } } }));
      const dead = cachesOf(cdn, 'a').slice(0, 7);
      cdn.onVerdict = (_, cache, isAvailable) => assert.ok(isAvailable || dead.includes(cache), state);
      cdn.congestionMs = (_, { name }) => (dead.includes(name) ? 0 : 900);
      kill(cdn, 'a');
      for (const name of dead) change(cdn, name, { state });
      assertDown(await cdn.run(15_000), dead);
    }
  });

  it('each of its caches gets three second opinions per interval, however many monitors there are', async () => {
    const groups = Object.fromEntries(
      [...'abcde'].map((name) => [name, { members: 2, cachegroups: { [`${name}1`]: 4 } }]),
    );
    const cdn = await started(cdnOf({ groups }));
    kill(cdn, 'a');
    (await cdn.run(15_000)).network.polls.clear();
    const polls = (await cdn.run(15_000)).network.polls.get(cacheName('a1-0')) ?? 0;
    assert.ok(polls >= 12 && polls <= 19, `${polls} polls in five intervals`);
  });

  it('a 403 counts only from a cache that has answered that group', async () => {
    const cdn = cdnOf();
    cdn.pathOf = ({ group }, { name }) => (group !== 'a' && name === 'a1-0' ? 'forbidden' : 'open');
    kill(await started(cdn), 'a');
    await keepsDown(cdn, [], 75_000);
    cdn.pathOf = (_, { cachegroup }) => (cachegroup === 'a1' ? 'forbidden' : 'open');
    assertDown(await cdn.run(12_000), ['a1-1']);
  });

  const videoStates = async (cdn: SimulatedCdn): Promise<boolean[]> =>
    (await askAll(cdn, cdn.alive, '/publish/CrStates')).map(
      (answer) => JSON.parse(answer?.body ?? '').deliveryServices.video.isAvailable,
    );

  for (const groupsPerSite of [0, 1]) {
    it(`its traffic counts until another ${groupsPerSite ? 'site' : 'group'} measures it`, async () => {
      const cdn = cdnOf({ hasStatPolls: true, groupsPerSite });
      change(cdn, 'a1', { videoKbps: SERVICE_LIMIT_KBPS });
      kill(await started(cdn), 'a');
      for (let second = 0; second < 100; second++)
        assert.deepEqual(await videoStates(await cdn.run(1000)), [false, false], `after ${second} s`);
    });
  }

  it('the traffic of its dead caches stops counting', async () => {
    const cdn = cdnOf({ hasStatPolls: true });
    change(cdn, 'a1', { videoKbps: SERVICE_LIMIT_KBPS });
    assert.deepEqual(await videoStates(await started(cdn)), [false, false, false]);
    assert.deepEqual(await videoStates(await losePower(cdn, 'a').run(15_000)), [true, true]);
  });
});

it('a silent site is taken over after its own failover time, even if that of groups is shorter', async () => {
  const cdn = await started(cdnOf({ groupsPerSite: 1, groupFailoverMs: 10_000, siteFailoverMs: 40_000 }));
  const isPolled = (): boolean => cdn.alive.some((one) => one.polls(cacheName('a1-0')));
  kill(cdn, 'a');
  await cdn.run(35_000);
  assert.equal(isPolled(), false);
  await cdn.run(10_000);
  assert.equal(isPolled(), true);
});

describe('a monitor that returns from a pause', () => {
  for (const members of [1, 2]) {
    it(`brings no dead cache back with an unread answer, in a group of ${members}`, async () => {
      const cdn = await started(
        cdnOf({ groups: { ...GROUPS, a: { members, cachegroups: { a1: 1, a2: 1 } } } }),
      );
      const paused = cdn.alive[0] ?? assert.fail();
      const beforeMs = paused.answeredMs.get('a1');
      while (paused.answeredMs.get('a1') === beforeMs) await cdn.run(1);
      paused.machine.stalledUntilMs = cdn.clock.nowMs + 12_000;
      change(await cdn.run(50), 'a1-0', { state: 'silent' });
      await keepsDown(await cdn.run(11_900), ['a1-0'], 15_000);
    });
  }

  it('takes no other group for silent', async () => {
    const cdn = await started(cdnOf());
    const paused = cdn.alive[0] ?? assert.fail();
    forbidDown(cdn);
    paused.machine.stalledUntilMs = cdn.clock.nowMs + 20_000;
    assertDown(await cdn.run(35_000), []);
    assert.equal(paused.monitoring.extraPolls.total, 0);
  });
});
