import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import { FLAGS } from '../../../monitor/api/observations-route.ts';
import { statusText } from '../../../monitor/health/status-text.ts';
import { askAll } from '../router.ts';
import {
  assertDown,
  behindFirewalls,
  cutOwnersPath,
  forbidDown,
  GROUPS,
  kill,
  started,
  stopTicks,
} from '../scenarios.ts';
import { type CdnOptions, SimulatedCdn } from '../simulated-cdn.ts';
import type { SimulatedMonitor } from '../simulated-monitor.ts';

const A_CACHES = ['a1-0', 'a1-1'];

/** These cover a poll interval. */
const DELAYS_MS = Array.from({ length: 12 }, (_, step) => 250 * step);

const WHOLE_REPORT = {
  group: '',
  monitor: '',
  isWhole: true,
  cursor: Number.MAX_SAFE_INTEGER,
  relay: [],
  snapshotDate: 0,
};

const cdnOf = (options: Partial<CdnOptions> = {}): SimulatedCdn =>
  new SimulatedCdn({ groups: GROUPS, ...options });

const textOf = (
  {
    monitoring: {
      mode: { decider },
    },
  }: SimulatedMonitor,
  cache: string,
): string => statusText(decider.views.get(cacheName(cache))?.verdict);

/** Runs the CDN, and returns the monitors of other groups that poll `a1`. Probes do not count. */
async function watchDeputies(cdn: SimulatedCdn, ms: number): Promise<readonly string[]> {
  const deputies = new Set<string>();
  for (let passedMs = 0; passedMs < ms; passedMs += 500) {
    for (const one of (await cdn.run(500)).alive) {
      const { name, group } = one;
      const report = one.read((mode) => mode.report(WHOLE_REPORT));
      const rows = report?.caches.flatMap(([cache, , all]) => (A_CACHES.includes(cache) ? all : [])) ?? [];
      const hasOwn = rows.some(([monitor, , flags]) => monitor === 0 && !(flags & FLAGS.LAST_STATE));
      if (group !== 'a' && hasOwn) deputies.add(name);
    }
  }
  return [...deputies].sort();
}

describe("when the owner's path to a cachegroup is lost", () => {
  it('the other groups poll the caches, and they stay up', async () => {
    const cdn = await started(cdnOf());
    forbidDown(cdn);
    cutOwnersPath(cdn);
    assert.deepEqual(await watchDeputies(cdn, 30_000), ['b-0', 'c-0']);
    assertDown(cdn, []);
    for (const monitor of cdn.monitors)
      assert.match(textOf(monitor, 'a1-0'), /^REPORTED - down from a, up from [bc]: /);
  });

  for (const options of [{ secondOpinionMs: 0 }, { protocol: 'pessimistic' }] as const) {
    it(`with ${JSON.stringify(options)} the cachegroup is down, and no other group polls it`, async () => {
      const cdn = await started(cdnOf(options));
      cutOwnersPath(cdn);
      assert.deepEqual(await watchDeputies(cdn, 9000), []);
      assertDown(cdn, A_CACHES);
      assert.deepEqual(await watchDeputies(cdn, 60_000), []);
      assertDown(cdn, A_CACHES);
      for (const monitor of cdn.monitors) assert.doesNotMatch(textOf(monitor, 'a1-0'), /down from/);
      cdn.pathOf = () => 'open';
      assertDown(await cdn.run(9000), []);
    });
  }

  for (const lost of ['a1', 'a1-0']) {
    it(`and the group that reached ${lost} dies, it is down within 15 s, and returns with the path`, async () => {
      for (const delayMs of DELAYS_MS) {
        const cdn = await started(cdnOf({ groups: { a: GROUPS.a, b: GROUPS.b } }));
        cdn.pathOf = ({ group }, { name }) => (group === 'a' && name.startsWith(lost) ? 'silent' : 'open');
        assertDown(await cdn.run(10_000 + delayMs), []);
        kill(cdn, 'b');
        assertDown(
          await cdn.run(15_000),
          A_CACHES.filter((name) => name.startsWith(lost)),
        );
        for (const cache of cdn.caches.slice(0, 1)) cache.state = 'silent';
        cdn.pathOf = () => 'open';
        assertDown(await cdn.run(9000), ['a1-0']);
      }
    });
  }

  it('none of 1,000 caches goes down', async () => {
    const cdn = await started(
      cdnOf({ groups: { ...GROUPS, a: { members: 1, cachegroups: { a1: 1000, a2: 1 } } } }),
    );
    forbidDown(cdn);
    cutOwnersPath(cdn);
    assertDown(await cdn.run(25_000), []);
  });
});

describe('a poll from far away that loses its packets takes no cache down', () => {
  const groups = { a: { members: 1, cachegroups: { a1: 4, a2: 1 } }, b: GROUPS.b };

  /** Drops the packets of the next poll of `a1-0` by group b, and those of its retry. */
  async function losePoll(cdn: SimulatedCdn): Promise<void> {
    const { pathOf, clock, rules } = cdn;
    let endMs = 0;
    cdn.pathOf = (from, to, family) => {
      if (from.group !== 'b' || to.name !== 'a1-0') return pathOf(from, to, family);
      endMs ||= clock.nowMs + rules.timeoutMs;
      return clock.nowMs < endMs ? 'silent' : 'open';
    };
    forbidDown(cdn);
    assertDown(await cdn.run(9000), []);
    assert.ok(endMs > 0 && endMs < clock.nowMs);
  }

  it("if it is a deputy's first poll after the owner's path is lost", async () => {
    for (const delayMs of DELAYS_MS) {
      const cdn = await started(cdnOf({ groups, roundTripMs: 400 }));
      await cdn.run(delayMs);
      cutOwnersPath(cdn);
      await losePoll(cdn);
    }
  });

  it('if the only other group has taken the cache over', async () => {
    const cdn = await started(cdnOf({ groups }));
    kill(cdn, 'a');
    await losePoll(await cdn.run(30_000));
  });
});

it('a group whose uplink returns for only a second takes no cache down', async () => {
  for (const delayMs of DELAYS_MS) {
    const cdn = await started(cdnOf());
    const setUplink = (isUp: boolean): void => {
      cdn.canConnect = (from, to) => isUp || (from.group === 'a') === (to.group === 'a');
      cdn.pathOf = ({ group }, { site }) => (isUp || (group === 'a') === (site === 'a') ? 'open' : 'silent');
    };
    // To the other groups, the site looks dead.
    cdn.onVerdict = ({ group }, cache, isAvailable) =>
      assert.ok(isAvailable || group !== 'a' || cache.startsWith('a'), `${cache} after ${delayMs} ms`);
    setUplink(false);
    await cdn.run(30_000 + delayMs);
    setUplink(true);
    await cdn.run(1000);
    setUplink(false);
    await cdn.run(20_000);
  }
});

it('a monitor that was cut off finishes its second opinions before it serves a cache that has died since', async () => {
  for (const delayMs of DELAYS_MS) {
    const cdn = await started(cdnOf({ intervalMs: 2000, peerIntervalMs: 2000, groupFailoverMs: 60_000 }));
    const setNetwork = (isUp: boolean): void => {
      cdn.canConnect = (from, to) => isUp || (from.group === 'a') === (to.group === 'a');
      cdn.pathOf = ({ group }) => (isUp || group !== 'a' ? 'open' : 'silent');
    };
    setNetwork(false);
    for (const cache of cdn.caches) if (cache.name === 'b1-0') cache.state = 'silent';
    await cdn.run(20_000 + delayMs);
    setNetwork(true);
    for (let ms = 0; ms < 9000; ms += 100) {
      for (const monitor of (await cdn.run(100)).alive)
        assert.ok(!monitor.answers || !monitor.isAvailable(cacheName('b1-0')), `${monitor.name} at ${ms} ms`);
    }
    assertDown(cdn, ['b1-0']);
  }
});

it("a cachegroup that refuses connections is down within 9 s if the only other group's monitors die with it", async () => {
  for (const delayMs of DELAYS_MS) {
    const cdn = await started(cdnOf({ groups: { a: GROUPS.a, b: GROUPS.b } }));
    await cdn.run(delayMs);
    for (const cache of cdn.caches) if (cache.site === 'b') cache.state = 'refusing';
    kill(cdn, 'a');
    assertDown(await cdn.run(9000), ['b1-0', 'b1-1']);
  }
});

describe('with two IP families, and a monitor that has just died and sends no second opinions', () => {
  async function dualStack(delayMs: number): Promise<SimulatedCdn> {
    const cdn = await started(cdnOf({ families: ['ipv4', 'ipv6'] }));
    await cdn.run(delayMs);
    kill(cdn, 'c');
    return cdn;
  }

  it('a dead cache is down within 9 s', async () => {
    for (const delayMs of DELAYS_MS) {
      const cdn = await dualStack(delayMs);
      for (const cache of cdn.caches.slice(0, 1)) cache.state = 'silent';
      assertDown(await cdn.run(9000), ['a1-0']);
    }
  });

  it('a cache stays up if it loses one family, and then its owner loses the other', async () => {
    for (const delayMs of DELAYS_MS.flatMap((ms) => [ms, ms + 3000])) {
      const cdn = await dualStack(0);
      forbidDown(cdn);
      cdn.pathOf = (_, { name }, family) => (name === 'a1-0' && family === 'ipv4' ? 'silent' : 'open');
      await cdn.run(delayMs);
      cdn.pathOf = ({ group }, { name }, family) =>
        name === 'a1-0' && (family === 'ipv4' || group === 'a') ? 'silent' : 'open';
      assertDown(await cdn.run(15_000), []);
    }
  });
});

describe("when a group's monitors die", () => {
  it('the only other group reports its own dead cachegroup as soon as it knows that it is alone', async () => {
    for (const delayMs of DELAYS_MS) {
      const cdn = await started(cdnOf({ groups: { a: GROUPS.a, b: GROUPS.b } }));
      cdn.canConnect = ({ group }) => group !== 'a';
      await cdn.run(5000);
      for (const cache of cdn.caches) if (cache.cachegroup === 'a1') cache.state = 'silent';
      kill(await cdn.run(9000 + delayMs), 'b');
      assertDown(await cdn.run(2 * cdn.rules.peerIntervalMs + 500), A_CACHES);
    }
  });

  it('its dead caches go down, although the others have only ever reached them over IPv4', async () => {
    const cdn = cdnOf({ families: ['ipv4', 'ipv6'] });
    cdn.pathOf = ({ group }, { site }, family) => (group === site || family === 'ipv4' ? 'open' : 'silent');
    kill(await started(cdn), 'a');
    assertDown(await cdn.run(60_000), []);
    for (const cache of cdn.caches) if (cache.cachegroup === 'a1') cache.state = 'silent';
    // Only every other poll uses IPv4.
    assertDown(await cdn.run(9000 + cdn.rules.intervalMs), A_CACHES);
  });

  it('one other group takes over its caches after the failover time', async () => {
    const cdn = await started(cdnOf());
    forbidDown(cdn);
    kill(cdn, 'a');
    assert.equal((await cdn.run(20_000)).alive.filter((one) => one.polls(cacheName('a1-0'))).length, 1);
  });

  it('with groupFailoverMs 0, no other group polls its caches', async () => {
    const cdn = await started(cdnOf({ groupFailoverMs: 0 }));
    forbidDown(cdn);
    kill(cdn, 'a');
    for (const cache of cdn.caches) if (cache.name === 'a1-0') cache.state = 'silent';
    assert.deepEqual(await watchDeputies(cdn, 120_000), []);
    for (const monitor of cdn.alive) assert.equal(monitor.polls(cacheName('a1-0')), false);
    assertDown(cdn, []);
  });

  it('behind firewalls, its caches keep their last states, and the status says so', async () => {
    const cdn = await started(behindFirewalls(cdnOf()));
    forbidDown(cdn);
    kill(cdn, 'a');
    assertDown(await cdn.run(60_000), []);
    for (const monitor of cdn.alive) {
      assert.match(textOf(monitor, 'a1-0'), /- available; last known state, the cache does not answer c$/);
      assert.ok(monitor.read((mode) => mode.isUnknown(cacheName('a1-0'))));
    }
    await cdn.start().run(20_000);
    for (const monitor of cdn.alive) assert.equal(textOf(monitor, 'a1-0'), 'REPORTED - available');
  });
});

describe('a monitor that starts beside a dead group serves within 20 s', () => {
  const options = { groupFailoverMs: 60_000 };
  const isOther = (_name: string, group: string): boolean => group !== 'a';

  it("with its own polls of that group's caches", async () => {
    const cdn = cdnOf(options);
    for (const cache of cdn.caches) if (cache.name === 'a1-1') cache.state = 'silent';
    assertDown(await cdn.start(isOther).run(20_000), ['a1-1']);
  });

  it('behind firewalls, with the caches down that no monitor has ever reached', async () => {
    assertDown(await behindFirewalls(cdnOf(options)).start(isOther).run(20_000), [...A_CACHES, 'a2-0']);
  });

  for (const deadForMs of [0, 30_000, 90_000]) {
    it(`behind firewalls, with the last states of the others, ${deadForMs} ms after the group died`, async () => {
      const cdn = await started(behindFirewalls(cdnOf(options)));
      for (const cache of cdn.caches) if (cache.name === 'a1-1') cache.state = 'silent';
      assertDown(await cdn.run(9000), ['a1-1']);
      kill(cdn, 'a');
      kill(await cdn.run(deadForMs), 'b');
      cdn.start(isOther);
      for (let passedMs = 0; passedMs < 20_000; passedMs += 100)
        if ((await cdn.run(100)).alive.every(({ answers }) => answers)) assertDown(cdn, ['a1-1']);
      assertDown(cdn, ['a1-1']);
    });
  }
});

it('an early report has each change once, and nothing else', async () => {
  const cdn = await started(cdnOf());
  await cdn.run(20_000);
  let cursor = 0;
  const changedCaches = (): readonly string[] | undefined => {
    const report = cdn.monitors[0]?.read((mode) => mode.report({ ...WHOLE_REPORT, isWhole: false, cursor }));
    cursor = (report?.cursor ?? 0) + 1;
    return report?.caches.map(([name]) => name);
  };
  changedCaches();
  await cdn.run(3000);
  assert.deepEqual(changedCaches(), []);
  for (const cache of cdn.caches.slice(0, 1)) cache.state = 'withdrawn';
  await cdn.run(9000);
  assert.deepEqual(changedCaches(), ['a1-0']);
  await cdn.run(3000);
  assert.deepEqual(changedCaches(), []);
});

describe('unreachableCachegroups', () => {
  function assertUnreachable(cdn: SimulatedCdn, expected: Readonly<Record<string, readonly string[]>>): void {
    for (const monitor of cdn.alive) {
      const { group } = monitor;
      assert.deepEqual(
        monitor.read(({ known }) => known.unreachableCachegroups()),
        expected[group],
      );
      for (const [other, cachegroups] of Object.entries(expected))
        assert.deepEqual(
          monitor.read(({ known }) => known.unreachableCachegroups(groupName(other))),
          cachegroups,
          `${group} about ${other}`,
        );
    }
  }

  it('names the cachegroups behind a firewall until it opens', async () => {
    const cdn = await started(behindFirewalls(cdnOf()));
    await cdn.run(60_000);
    assertUnreachable(cdn, { a: ['b1', 'c1'], b: ['a1', 'a2', 'c1'], c: ['a1', 'a2', 'b1'] });
    cdn.pathOf = () => 'open';
    assertUnreachable(await cdn.run(120_000), { a: [], b: [], c: [] });
  });

  it('does not name a dead cachegroup', async () => {
    const cdn = await started(cdnOf());
    for (const cache of cdn.caches) if (cache.cachegroup === 'a1') cache.state = 'silent';
    for (let second = 0; second < 120; second++)
      assertUnreachable(await cdn.run(1000), { a: [], b: [], c: [] });
    assertDown(cdn, A_CACHES);
  });
});

it("second opinions do not keep a dead member's answer in force while the other member sees an overload", async () => {
  for (const delayMs of DELAYS_MS) {
    const cdn = await started(cdnOf({ groups: { ...GROUPS, a: { ...GROUPS.a, members: 2 } } }));
    await cdn.run(delayMs);
    const [cache] = cdn.caches;
    assert.ok(cache !== undefined);
    cdn.monitors[0]?.kill();
    cache.state = 'silent';
    await cdn.run(3000);
    cache.state = 'full';
    // The average over five polls may need over 9 s to cross the limit. Then only the news may take time.
    const own = cdn.monitors[1]?.monitoring.states.get(cache.name);
    await cdn.run(8000);
    for (let ms = 0; ms < 2000 && own?.own?.isAvailable; ms += 100) await cdn.run(100);
    assertDown(await cdn.run(1000), ['a1-0']);
  }
});

it('a monitor that hears of a failure before its first tick does not wait for deputies forever', async () => {
  for (const delayMs of DELAYS_MS) {
    const cdn = await started(cdnOf({ groups: { ...GROUPS, a: { ...GROUPS.a, members: 2 } } }));
    // The other groups are heard but give no second opinions, so only the limit ends the wait.
    for (const monitor of cdn.monitors.slice(2)) stopTicks(monitor);
    for (const cache of cdn.caches.slice(0, 1)) cache.state = 'silent';
    await cdn.run(1000 + delayMs);
    cdn.monitors[0]?.kill();
    assert.equal((await cdn.start().run(15_000)).monitors[0]?.isStarting, false);
    assert.equal(cdn.monitors[0]?.isAvailable(cacheName('a1-0')), false);
  }
});

it('a stand-in has no last state in ?raw and ?local, where it would override polls', async () => {
  const cdn = await started(behindFirewalls(cdnOf()));
  kill(cdn, 'a');
  const { alive } = await cdn.run(30_000);
  const standIn = alive.find((monitor) => monitor.polls(cacheName('a1-0'))) ?? assert.fail();
  for (const view of ['raw', 'local']) {
    const [answer] = await askAll(cdn, [standIn], `/publish/CrStates?${view}`);
    assert.match(Object.keys(JSON.parse(answer?.body ?? '').caches).join(), /^[bc]1-0,[bc]1-1$/);
  }
});
