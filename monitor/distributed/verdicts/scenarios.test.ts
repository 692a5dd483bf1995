import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import { statusText } from '../../health/status-text.ts';
import { assertDown, forbidDown, kill, started } from '../testing/scenarios.ts';
import { type CdnOptions, SimulatedCdn } from '../testing/simulated-cdn.ts';
import type { SimulatedMonitor } from '../testing/simulated-monitor.ts';
import { FLAGS } from './report-format.ts';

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
  checks: [],
};

const GROUPS = {
  a: { members: 1, cachegroups: { a1: 2, a2: 1 } },
  b: { members: 1, cachegroups: { b1: 2 } },
  c: { members: 1, cachegroups: { c1: 2 } },
};

const cdnOf = (options: Partial<CdnOptions> = {}): SimulatedCdn =>
  new SimulatedCdn({ groups: GROUPS, ...options });

function behindFirewalls(cdn: SimulatedCdn): SimulatedCdn {
  cdn.pathOf = ({ group }, { site }) => (group === site ? 'open' : 'silent');
  return cdn;
}

function cutOwnersPath(cdn: SimulatedCdn): void {
  cdn.pathOf = ({ group }, { cachegroup }) => (group === 'a' && cachegroup === 'a1' ? 'silent' : 'open');
}

const textOf = ({ states }: SimulatedMonitor, cache: string): string =>
  statusText(states.get(cacheName(cache))?.verdict);

/** Runs the CDN, and returns the monitors of other groups that poll or check `a1`. Probes do not count. */
function watchChecks(cdn: SimulatedCdn, ms: number): readonly string[] {
  const checkers = new Set<string>();
  for (let passedMs = 0; passedMs < ms; passedMs += 500) {
    for (const { name, group, verdicts } of cdn.run(500).alive) {
      const report = verdicts.report(WHOLE_REPORT);
      const rows = report?.caches.flatMap(([cache, , all]) => (A_CACHES.includes(cache) ? all : [])) ?? [];
      const hasOwn = rows.some(([monitor, , flags]) => monitor === 0 && !(flags & FLAGS.LAST_STATE));
      if (group !== 'a' && hasOwn) checkers.add(name);
    }
  }
  return [...checkers].sort();
}

describe("when the owner's path to a cachegroup is lost", () => {
  it('the other groups check the caches, and they stay up', () => {
    const cdn = started(cdnOf());
    forbidDown(cdn);
    cutOwnersPath(cdn);
    assert.deepEqual(watchChecks(cdn, 30_000), ['b-0', 'c-0']);
    assertDown(cdn, []);
    for (const monitor of cdn.monitors)
      assert.match(textOf(monitor, 'a1-0'), /^REPORTED - down from a, up from [bc]: /);
  });

  for (const options of [{ secondOpinionMs: 0 }, { protocol: 'pessimistic' }] as const) {
    it(`with ${JSON.stringify(options)} the cachegroup is down, and no other group checks it`, () => {
      const cdn = started(cdnOf(options));
      cutOwnersPath(cdn);
      assert.deepEqual(watchChecks(cdn, 9000), []);
      assertDown(cdn, A_CACHES);
      assert.deepEqual(watchChecks(cdn, 60_000), []);
      assertDown(cdn, A_CACHES);
      for (const monitor of cdn.monitors) assert.doesNotMatch(textOf(monitor, 'a1-0'), /down from/);
      cdn.pathOf = () => 'open';
      assertDown(cdn.run(9000), []);
    });
  }

  it('only the cache that has died unseen goes down when the path returns', () => {
    for (const delayMs of DELAYS_MS) {
      const cdn = started(
        cdnOf({ groups: { a: { members: 1, cachegroups: { a1: 4, a2: 1 } }, b: GROUPS.b } }),
      );
      cdn.onVerdict = (_, cache, isAvailable) => assert.ok(isAvailable || cache === 'a1-0', cache);
      cutOwnersPath(cdn);
      kill(cdn.run(10_000), 'b');
      for (const cache of cdn.caches.slice(0, 1)) cache.state = 'silent';
      assertDown(cdn.run(30_000 + delayMs), []);
      cdn.pathOf = () => 'open';
      assertDown(cdn.run(9000), ['a1-0']);
    }
  });

  it('a cache that only the owner fails to reach stays up when the group that reached it dies', () => {
    const cdn = started(cdnOf({ groups: { a: GROUPS.a, b: GROUPS.b } }));
    forbidDown(cdn);
    cdn.pathOf = ({ group }, { name }) => (group === 'a' && name === 'a1-0' ? 'silent' : 'open');
    kill(cdn.run(10_000), 'b');
    assertDown(cdn.run(60_000), []);
  });

  it('none of 1,000 caches goes down', () => {
    const cdn = started(
      cdnOf({ groups: { ...GROUPS, a: { members: 1, cachegroups: { a1: 1000, a2: 1 } } } }),
    );
    forbidDown(cdn);
    cutOwnersPath(cdn);
    assertDown(cdn.run(25_000), []);
  });
});

describe('a poll from far away that loses its packets takes no cache down', () => {
  const groups = { a: { members: 1, cachegroups: { a1: 4, a2: 1 } }, b: GROUPS.b };

  /** Silences the next requests of group b to `a1-0`. */
  function loseRequests(cdn: SimulatedCdn, count: number): void {
    const { pathOf } = cdn;
    let lost = 0;
    cdn.pathOf = (from, to, family) =>
      from.group === 'b' && to.name === 'a1-0' && lost++ < count ? 'silent' : pathOf(from, to, family);
    forbidDown(cdn);
    assertDown(cdn.run(9000), []);
    assert.ok(lost > count);
  }

  it("if it is the first check after the owner's path is lost", () => {
    for (const delayMs of DELAYS_MS) {
      const cdn = started(cdnOf({ groups, roundTripMs: 400 })).run(delayMs);
      cutOwnersPath(cdn);
      // A request and its retry make one poll.
      loseRequests(cdn, 2);
    }
  });

  it('if the only other group has taken the cache over', () => {
    const cdn = started(cdnOf({ groups }));
    kill(cdn, 'a');
    loseRequests(cdn.run(30_000), 2);
  });
});

it('a group whose uplink returns for only a second takes no cache down', () => {
  for (const delayMs of DELAYS_MS) {
    const cdn = started(cdnOf());
    const setUplink = (isUp: boolean): void => {
      cdn.canConnect = (from, to) => isUp || (from.group === 'a') === (to.group === 'a');
      cdn.pathOf = ({ group }, { site }) => (isUp || (group === 'a') === (site === 'a') ? 'open' : 'silent');
    };
    // To the other groups, the site looks dead.
    cdn.onVerdict = ({ group }, cache, isAvailable) =>
      assert.ok(isAvailable || group !== 'a' || cache.startsWith('a'), `${cache} after ${delayMs} ms`);
    setUplink(false);
    cdn.run(30_000 + delayMs);
    setUplink(true);
    cdn.run(1000);
    setUplink(false);
    cdn.run(20_000);
  }
});

it('a monitor that was cut off finishes its checks before it serves a cache that has died since', () => {
  for (const delayMs of DELAYS_MS) {
    const cdn = started(cdnOf({ intervalMs: 2000, peerIntervalMs: 2000, groupFailoverMs: 60_000 }));
    const setNetwork = (isUp: boolean): void => {
      cdn.canConnect = (from, to) => isUp || (from.group === 'a') === (to.group === 'a');
      cdn.pathOf = ({ group }) => (isUp || group !== 'a' ? 'open' : 'silent');
    };
    setNetwork(false);
    for (const cache of cdn.caches) if (cache.name === 'b1-0') cache.state = 'silent';
    cdn.run(20_000 + delayMs);
    setNetwork(true);
    for (let ms = 0; ms < 9000; ms += 100) {
      for (const monitor of cdn.run(100).alive)
        assert.ok(!monitor.answers || !monitor.isAvailable(cacheName('b1-0')), `${monitor.name} at ${ms} ms`);
    }
    assertDown(cdn, ['b1-0']);
  }
});

it("a cachegroup that refuses connections is down within 9 s if the only other group's monitors die with it", () => {
  for (const delayMs of DELAYS_MS) {
    const cdn = started(cdnOf({ groups: { a: GROUPS.a, b: GROUPS.b } })).run(delayMs);
    for (const cache of cdn.caches) if (cache.site === 'b') cache.state = 'refusing';
    kill(cdn, 'a');
    assertDown(cdn.run(9000), ['b1-0', 'b1-1']);
  }
});

describe('with two IP families, and a monitor that has just died and sends no checks', () => {
  function dualStack(delayMs: number): SimulatedCdn {
    const cdn = started(cdnOf({ families: ['ipv4', 'ipv6'] })).run(delayMs);
    kill(cdn, 'c');
    return cdn;
  }

  it('a dead cache is down within 9 s', () => {
    for (const delayMs of DELAYS_MS) {
      const cdn = dualStack(delayMs);
      for (const cache of cdn.caches.slice(0, 1)) cache.state = 'silent';
      assertDown(cdn.run(9000), ['a1-0']);
    }
  });

  it('a cache stays up if it loses one family, and then its owner loses the other', () => {
    for (const delayMs of DELAYS_MS.flatMap((ms) => [ms, ms + 3000])) {
      const cdn = dualStack(0);
      forbidDown(cdn);
      cdn.pathOf = (_, { name }, family) => (name === 'a1-0' && family === 'ipv4' ? 'silent' : 'open');
      cdn.run(delayMs);
      cdn.pathOf = ({ group }, { name }, family) =>
        name === 'a1-0' && (family === 'ipv4' || group === 'a') ? 'silent' : 'open';
      assertDown(cdn.run(15_000), []);
    }
  });
});

describe("when a group's monitors die", () => {
  it('the only other group reports its own dead cachegroup as soon as it knows that it is alone', () => {
    for (const delayMs of DELAYS_MS) {
      const cdn = started(cdnOf({ groups: { a: GROUPS.a, b: GROUPS.b } }));
      cdn.canConnect = ({ group }) => group !== 'a';
      cdn.run(5000);
      for (const cache of cdn.caches) if (cache.cachegroup === 'a1') cache.state = 'silent';
      kill(cdn.run(9000 + delayMs), 'b');
      assertDown(cdn.run(2 * cdn.rules.peerIntervalMs + 500), A_CACHES);
    }
  });

  it('its dead caches go down, although the others have only ever reached them over IPv4', () => {
    const cdn = cdnOf({ families: ['ipv4', 'ipv6'] });
    cdn.pathOf = ({ group }, { site }, family) => (group === site || family === 'ipv4' ? 'open' : 'silent');
    kill(started(cdn), 'a');
    assertDown(cdn.run(60_000), []);
    for (const cache of cdn.caches) if (cache.cachegroup === 'a1') cache.state = 'silent';
    // Only every other poll uses IPv4.
    assertDown(cdn.run(9000 + cdn.rules.intervalMs), A_CACHES);
  });

  it('the others take over its caches after the failover time', () => {
    const cdn = started(cdnOf());
    forbidDown(cdn);
    kill(cdn, 'a');
    for (const monitor of cdn.run(20_000).alive) assert.ok(monitor.polls(cacheName('a1-0')));
  });

  it('with groupFailoverMs 0, no other group polls or checks its caches', () => {
    const cdn = started(cdnOf({ groupFailoverMs: 0 }));
    forbidDown(cdn);
    kill(cdn, 'a');
    for (const cache of cdn.caches) if (cache.name === 'a1-0') cache.state = 'silent';
    assert.deepEqual(watchChecks(cdn, 120_000), []);
    for (const monitor of cdn.alive) assert.equal(monitor.polls(cacheName('a1-0')), false);
    assertDown(cdn, []);
  });

  it('behind firewalls, its caches keep their last states, and the status says so', () => {
    const cdn = started(behindFirewalls(cdnOf()));
    forbidDown(cdn);
    kill(cdn, 'a');
    assertDown(cdn.run(60_000), []);
    for (const monitor of cdn.alive) {
      assert.equal(textOf(monitor, 'a1-0'), 'REPORTED - available; last known state, no answer from b, c');
      assert.ok(monitor.verdicts.isUnknown(cacheName('a1-0')));
    }
    cdn.start().run(20_000);
    for (const monitor of cdn.alive) assert.equal(textOf(monitor, 'a1-0'), 'REPORTED - available');
  });
});

describe('a monitor that starts beside a dead group serves within 20 s', () => {
  const options = { groupFailoverMs: 60_000 };
  const isOther = (_name: string, group: string): boolean => group !== 'a';

  it("with its own checks of that group's caches", () => {
    const cdn = cdnOf(options);
    for (const cache of cdn.caches) if (cache.name === 'a1-1') cache.state = 'silent';
    assertDown(cdn.start(isOther).run(20_000), ['a1-1']);
  });

  it('behind firewalls, with the caches down that no monitor has ever reached', () => {
    assertDown(behindFirewalls(cdnOf(options)).start(isOther).run(20_000), [...A_CACHES, 'a2-0']);
  });

  for (const deadForMs of [0, 30_000, 90_000]) {
    it(`behind firewalls, with the last states of the others, ${deadForMs} ms after the group died`, () => {
      const cdn = started(behindFirewalls(cdnOf(options)));
      for (const cache of cdn.caches) if (cache.name === 'a1-1') cache.state = 'silent';
      assertDown(cdn.run(9000), ['a1-1']);
      kill(cdn, 'a');
      kill(cdn.run(deadForMs), 'b');
      cdn.start(isOther);
      for (let passedMs = 0; passedMs < 20_000; passedMs += 100)
        if (cdn.run(100).alive.every(({ answers }) => answers)) assertDown(cdn, ['a1-1']);
      assertDown(cdn, ['a1-1']);
    });
  }
});

it('an early report has each change once, and nothing else', () => {
  const cdn = started(cdnOf()).run(20_000);
  let cursor = cdn.clock.nowMs;
  const changedCaches = (): readonly string[] | undefined => {
    const report = cdn.monitors[0]?.verdicts.report({ ...WHOLE_REPORT, isWhole: false, cursor });
    cursor = (report?.cursor ?? 0) + 1;
    return report?.caches.map(([name]) => name);
  };
  changedCaches();
  cdn.run(3000);
  assert.deepEqual(changedCaches(), []);
  for (const cache of cdn.caches.slice(0, 1)) cache.state = 'overloaded';
  cdn.run(9000);
  assert.deepEqual(changedCaches(), ['a1-0']);
  cdn.run(3000);
  assert.deepEqual(changedCaches(), []);
});

describe('unreachableCachegroups', () => {
  function assertUnreachable(cdn: SimulatedCdn, expected: Readonly<Record<string, readonly string[]>>): void {
    for (const { group, verdicts } of cdn.alive) {
      assert.deepEqual(verdicts.unreachableCachegroups(), expected[group]);
      for (const [other, cachegroups] of Object.entries(expected))
        assert.deepEqual(
          verdicts.unreachableCachegroups(groupName(other)),
          cachegroups,
          `${group} about ${other}`,
        );
    }
  }

  it('names the cachegroups behind a firewall until it opens', () => {
    const cdn = started(behindFirewalls(cdnOf())).run(60_000);
    assertUnreachable(cdn, { a: ['b1', 'c1'], b: ['a1', 'a2', 'c1'], c: ['a1', 'a2', 'b1'] });
    cdn.pathOf = () => 'open';
    assertUnreachable(cdn.run(120_000), { a: [], b: [], c: [] });
  });

  it('does not name a dead cachegroup', () => {
    const cdn = started(cdnOf());
    for (const cache of cdn.caches) if (cache.cachegroup === 'a1') cache.state = 'silent';
    for (let second = 0; second < 120; second++) assertUnreachable(cdn.run(1000), { a: [], b: [], c: [] });
    assertDown(cdn, A_CACHES);
  });
});

it("checks do not keep a dead member's answer in force while the other member sees an overload", () => {
  for (const delayMs of DELAYS_MS) {
    const cdn = started(cdnOf({ groups: { ...GROUPS, a: { ...GROUPS.a, members: 2 } } })).run(delayMs);
    const [cache] = cdn.caches;
    assert.ok(cache !== undefined);
    Object.assign(cdn.monitors[0] ?? {}, { isAlive: false });
    cache.state = 'silent';
    cdn.run(3000);
    cache.state = 'full';
    assertDown(cdn.run(9000), ['a1-0']);
  }
});

it('a monitor that hears of a failure before its first tick does not wait for checks forever', () => {
  for (const delayMs of DELAYS_MS) {
    const cdn = started(cdnOf({ groups: { ...GROUPS, a: { ...GROUPS.a, members: 2 } } }));
    // The other groups are heard but send no checks, so only the limit ends the wait.
    for (const { verdicts } of cdn.monitors.slice(2)) verdicts.tick = () => {};
    for (const cache of cdn.caches.slice(0, 1)) cache.state = 'silent';
    Object.assign(cdn.run(1000 + delayMs).monitors[0] ?? {}, { isAlive: false });
    assert.equal(cdn.start().run(15_000).monitors[0]?.isStarting, false);
    assert.equal(cdn.monitors[0]?.isAvailable(cacheName('a1-0')), false);
  }
});
