import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName, groupName } from '../../../common/ids.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import type { Verdict } from '../../health/verdict.ts';
import type { PlainObservation } from './observation.ts';
import { pathKey } from './paths.ts';
import { type FleetOptions, REPLIES, type Request } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import { NEVER, newsMs, TICK_MS } from './timing.ts';

const a = groupName('a');
const cache = cacheName('a1-0');
const NEWS_MS = newsMs({ peerIntervalMs: INTERVAL_MS });
/** No test waits for this reply. */
const SLOW = { ...REPLIES.erroring, delayMs: 60_000 };
const DRAINED = { servers: { 'a1-0': { status: 'ADMIN_DOWN' } } } as const;

const groupsWith = (a1: number) => ({
  a: { members: 1, cachegroups: { a1 } },
  b: { members: 1, cachegroups: { b1: 1 } },
  c: { members: 1, cachegroups: { c1: 1 } },
});
const settled = (options?: FleetOptions) => ScriptedFleet.settled({ groups: groupsWith(2), ...options });

const verdictOf = (text: string, isAvailable = false): Verdict => ({
  ...{ isAvailable, ipv4Available: isAvailable, ipv6Available: isAvailable },
  cause: parseStatusText(`REPORTED - ${text}`),
});
const UP = verdictOf('available', true);
const DEAD = verdictOf('id a1-0 url http://a1-0 fetch error: EOF');
const FULL = verdictOf('available; bond0: maximum bandwidth exceeded');

function silence(fleet: ScriptedFleet, isSilent: (request: Request) => boolean): ScriptedFleet {
  fleet.replyTo = (request) => (isSilent(request) ? 'silent' : 'healthy');
  return fleet;
}

const isDown = (fleet: ScriptedFleet, name = 'a1-0'): boolean => fleet.monitor('b-0').down.includes(name);
const goesDown = (fleet: ScriptedFleet, ms: number): boolean =>
  fleet.until(() => isDown(fleet), ms) < Infinity;
const comesUp = (fleet: ScriptedFleet, ms: number): boolean =>
  fleet.until(() => !isDown(fleet), ms) < Infinity;

/** Gives b-0 a report of a-0, in which a scheduled poll of each of these caches has just failed. */
function report(fleet: ScriptedFleet, names: readonly string[], changes?: Partial<PlainObservation>): void {
  const { verdicts } = fleet.monitor('b-0');
  const { nowMs } = fleet;
  const observer = { group: a, name: 'a-0', sharesPaths: true };
  const times = { atMs: nowMs, sinceMs: nowMs, sequence: nowMs, lastPollMs: nowMs };
  const result = { result: 'failed', verdict: DEAD, isScheduled: true, isConfirmed: true } as const;
  const observation = { observer, ...result, ...times, ...changes };
  const observations = [{ caches: names.map(cacheName), family: 'ipv4', observation } as const];
  verdicts.run({ kind: 'heard', monitors: [observer], timeMs: nowMs });
  verdicts.run({ kind: 'reported', observations, summaries: [] });
}

/** Tells b-0 that the polls of these monitors fail on the whole cachegroup a1. */
function reportLostPaths(fleet: ScriptedFleet, ...names: readonly string[]): void {
  const { nowMs } = fleet;
  const paths = [
    [pathKey('ipv4', cachegroupName('a1')), { answeredMs: NEVER, failingMs: nowMs, probeMs: 0 }],
  ] as const;
  const news = names.map((name) => ({
    ...{ monitor: { name, group: groupName(name.slice(0, 1)), sharesPaths: true }, paths, takesOver: true },
    ...{ heardMs: nowMs, respondedMs: nowMs, busyMs: nowMs - 1, isStarting: false },
  }));
  fleet.monitor('b-0').verdicts.run({ kind: 'monitors', news });
}

/** From now on, b-0 learns only what the test tells it, and from its own polls. */
function freeze(fleet: ScriptedFleet): ScriptedFleet {
  for (const { does } of fleet.monitors) Object.assign(does, { ask: false, poll: false });
  return fleet.pass(200);
}

describe('a wait for second opinions', () => {
  it('that never arrive ends at the first tick after its deadline', () => {
    for (const laterMs of [0, 2 * TICK_MS]) {
      const fleet = freeze(settled()).pass(laterMs);
      fleet.replyTo = () => SLOW;
      report(fleet, [cache]);
      const { deadlineMs = NaN } = fleet.monitor('b-0').verdicts.known.caches.find(cache, 'ipv4') ?? {};
      assert.equal(isDown(fleet.pass(deadlineMs - fleet.nowMs - 1)), false);
      assert.equal(isDown(fleet.pass(TICK_MS + 1)), true);
    }
  });

  it('goes on while news is slow, so that a late answer keeps the cache up', () => {
    const fleet = freeze(settled());
    fleet.replyTo = () => ({ ...REPLIES.healthy, delayMs: 3500 });
    report(fleet, [cache]);
    fleet.pass(1000).monitor('b-0').newsDelayMs = 3000;
    assert.equal(goesDown(fleet, 4000), false);
  });

  it('ends as soon as the last monitor reports that its probe of a silent cachegroup has failed', () => {
    const fleet = freeze(settled());
    fleet.replyTo = () => 'erroring';
    reportLostPaths(fleet, 'a-0');
    report(fleet, [cache]);
    assert.equal(isDown(fleet.pass(500)), false);
    reportLostPaths(fleet, 'c-0');
    assert.equal(goesDown(fleet, TICK_MS), true);
  });
});

describe('a cachegroup', () => {
  const THREE = ['a1-1', 'a1-2', 'a1-3'];

  /** The owner fails on the whole cachegroup, and so far has confirmed that for three caches. */
  function loseThree(fleet: ScriptedFleet): ScriptedFleet {
    fleet.replyTo = () => SLOW;
    reportLostPaths(fleet, 'a-0');
    report(fleet, THREE);
    fleet.pass(1500);
    return fleet;
  }

  it('that has lost three caches takes a fourth down without its own wait', () => {
    const fleet = loseThree(freeze(settled({ groups: groupsWith(4) })));
    report(fleet, [cache]);
    fleet.until(() => isDown(fleet, 'a1-1'));
    assert.equal(goesDown(fleet, TICK_MS), true);
  });

  it('is not dead because a restarted owner fails on three caches that were down already', () => {
    const fleet = settled({ groups: groupsWith(4) });
    fleet.replyTo = (one) => (THREE.includes(one.cache) ? 'erroring' : 'healthy');
    freeze(fleet.pass(6000)).replyTo = () => SLOW;
    reportLostPaths(fleet, 'a-0');
    report(fleet, [cache, ...THREE]);
    assert.equal(goesDown(fleet, 1000), false);
  });

  it('that seemed dead has its unpolled caches back with the first answer of any', () => {
    const fleet = freeze(settled({ groups: groupsWith(4) }));
    fleet.replyTo = () => SLOW;
    assert.equal(goesDown(loseThree(fleet.pass(7000)), 4000), true);
    assert.match(fleet.monitor('b-0').statusOf(cache), /no cache of cachegroup a1 answers/);
    report(fleet, ['a1-1'], { result: 'healthy', verdict: UP, sinceMs: null });
    assert.equal(comesUp(fleet, 2 * TICK_MS), true);
  });
});

describe('the last state', () => {
  for (const reply of ['healthy', 'overloaded'] as const) {
    it(`of a cache that was ${reply} before it died is its failure`, () => {
      const fleet = settled({ settings: { groupFailoverMs: 0 } });
      fleet.replyTo = (one) => (one.cache === cache ? reply : 'healthy');
      silence(fleet.pass(4000), (one) => one.cache === cache).pass(8000);
      for (const name of ['a-0', 'c-0']) fleet.kill(name);
      assert.match(fleet.pass(40_000).monitor('b-0').statusOf(cache), /^REPORTED - timed out/);
    });
  }

  it('ends if a cache dies while it is drained, so that it does not return to service for a moment', () => {
    const fleet = silence(settled(DRAINED), (one) => one.cache === cache).pass(8000);
    fleet.replan({ servers: {} });
    assert.equal(comesUp(fleet, 8000), false);
  });

  it("of a drained cache outlasts an outage of its owner's network", () => {
    const fleet = settled(DRAINED);
    fleet.canConnect = () => false;
    silence(fleet, ({ group }) => group === a)
      .pass(8000)
      .replan({ servers: {} });
    assert.equal(fleet.pass(1000).monitor('a-0').down.includes(cache), false);
  });

  it("of a drained cache outlasts its owner's lost path", () => {
    const fleet = silence(settled(), ({ group, cachegroup }) => group === a && cachegroup === 'a1');
    fleet.pass(10_000).replan(DRAINED);
    fleet.pass(20_000).replyTo = ({ group }) =>
      group === a ? 'silent' : { ...REPLIES.healthy, delayMs: 1500 };
    fleet.replan({ servers: {} });
    assert.equal(comesUp(fleet, 600), true);
  });

  it("stays up if firewalls keep all other groups from a dead owner's cachegroup", () => {
    const fleet = new ScriptedFleet({ groups: groupsWith(2) });
    silence(fleet, ({ group, cachegroup }) => group !== a && cachegroup === 'a1')
      .pass(10_000)
      .kill('a-0');
    assert.equal(goesDown(fleet, 20_000), false);
  });
});

describe('the results of an owner', () => {
  it('expire if its reports go on but its polls have stopped, so that deputies find a dead cache', () => {
    const fleet = silence(settled(), (one) => one.cache === cache);
    fleet.monitor('a-0').does.poll = false;
    assert.equal(goesDown(fleet, 25_000), true);
  });

  for (const [groupFailoverMs, outcome] of [
    [30_000, 'stop counting when it falls silent'],
    [0, 'count until they expire, if no deputy would replace them'],
  ] as const) {
    it(outcome, () => {
      const fleet = settled({ settings: { groupFailoverMs } });
      silence(fleet, ({ cachegroup }) => cachegroup === 'a1').kill('a-0');
      const { caches } = fleet.pass(7000).monitor('b-0').verdicts.known;
      assert.equal(caches.isAnswering(cache), groupFailoverMs === 0);
    });
  }

  it('keep a cache down with the pessimistic protocol, although others reach its cachegroup', () => {
    const fleet = settled({ settings: { healthProtocol: 'pessimistic' } });
    silence(fleet, ({ group, cachegroup }) => group === a && cachegroup === 'a1');
    assert.equal(goesDown(fleet, 10_000), true);
    assert.equal(comesUp(fleet, 30_000), false);
  });

  it('reach a group without delay through a relay when a cache recovers', () => {
    const fleet = settled();
    fleet.canConnect = (from, to) => from.group === 'b' || to.group === 'b';
    fleet.replyTo = (one) => (one.cache === cache ? 'overloaded' : 'healthy');
    fleet.pass(10_000).replyTo = () => 'healthy';
    fleet.until(() => !isDown(fleet));
    assert.deepEqual(fleet.pass(500).monitor('c-0').down, []);
  });

  it('return to it after a restart, if it has found a lasting overload', () => {
    const fleet = settled();
    const { reports } = fleet.monitor('a-0');
    fleet.kill('a-0');
    for (let ms = 0; ms <= NEWS_MS + INTERVAL_MS; ms += INTERVAL_MS)
      report(fleet.pass(INTERVAL_MS), [cache], { result: 'unhealthy', verdict: FULL });
    const request = reports.request(groupName('b'), { isWhole: true, cursor: fleet.nowMs, relay: [] });
    assert.ok(
      fleet
        .monitor('b-0')
        .reports.answer(request)
        ?.caches.some(([name]) => name === cache),
    );
  });

  it("are still missed for a takeover while a stand-in's polls are routine", () => {
    const fleet = settled();
    fleet.kill('a-0');
    fleet.monitor('c-0').pollOnly('a1', 'c1');
    const { notable } = fleet.pass(3 * NEWS_MS).monitor('b-0').verdicts.known.caches;
    assert.ok([...notable].some(({ name }) => name === cache));
  });
});

it('a monitor that starts with a newer snapshot takes a moved cache down when its old owner fails', () => {
  const fleet = settled();
  silence(fleet, (one) => one.cache === cache && one.group !== a);
  for (const name of ['b-0', 'c-0']) fleet.kill(name);
  const groups = { ...groupsWith(2), c: { members: 1, cachegroups: { c1: 1, c2: 0 } } };
  fleet.replan({ groups, servers: { 'a1-0': { cachegroup: cachegroupName('c2') } } }, []);
  fleet.start('b-0');
  assert.equal(isDown(fleet.pass(6000)), false);
  assert.equal(
    goesDown(
      silence(fleet, (one) => one.cache === cache),
      10_000,
    ),
    true,
  );
});

describe('a cache of an older owner', () => {
  const tell = (fleet: ScriptedFleet, verdict: Verdict, monitors = fleet.monitors): ScriptedFleet => {
    for (const { older } of monitors)
      older.receive(a, '', new Map([[cache, { ...verdict, lastPollMs: 1 }]]), fleet.nowMs);
    return fleet;
  };

  /** The owner has sent this verdict a few times. */
  function after(verdict: Verdict, isSilent: (one: Request) => boolean, options?: FleetOptions) {
    const fleet = silence(new ScriptedFleet({ groups: groupsWith(1), ...options }), isSilent);
    fleet.kill('a-0');
    for (const _round of [1, 2, 3]) tell(fleet.pass(INTERVAL_MS), verdict);
    return fleet.pass(INTERVAL_MS);
  }

  it('goes down with its failure, which is late already', () => {
    assert.equal(
      isDown(
        tell(
          after(UP, () => false),
          DEAD,
        ),
      ),
      true,
    );
  });

  it('stays down while a current member of that group waits for second opinions on its first poll', () => {
    const fleet = silence(
      after(UP, () => false),
      (one) => one.cache === cache,
    );
    report(tell(fleet, DEAD).pass(200), [cache]);
    assert.equal(comesUp(fleet, 3000), false);
  });

  it('stays overloaded if the owner loses its path, because second opinions cannot measure that', () => {
    assert.equal(
      comesUp(
        tell(
          after(FULL, () => false),
          DEAD,
        ),
        5000,
      ),
      false,
    );
  });

  it('stays up when the owner dies, if firewalls have always kept the others from it', () => {
    assert.equal(
      goesDown(
        after(UP, (one) => one.cache === cache),
        20_000,
      ),
      false,
    );
  });

  it('goes down if it has died while the owner was upgraded, although no current monitor has reached it', () => {
    const fleet = after(UP, (one) => one.cache === cache);
    fleet.start('a-0');
    assert.equal(goesDown(fleet, 20_000), true);
  });

  it('stays up over IPv6 if a firewall blocks the upgraded owner, and the others have only IPv4', () => {
    const ipv4 = { hostFamilies: new Set(['ipv4'] as const) };
    const options = { families: ['ipv4', 'ipv6'], monitors: { 'b-0': ipv4, 'c-0': ipv4 } } as const;
    const fleet = after(UP, (one) => one.cache === cache && one.group === a, options);
    fleet.start('a-0');
    assert.equal(fleet.pass(25_000).monitor('b-0').states.combined.get(cache)?.served?.ipv6Available, true);
  });
});
