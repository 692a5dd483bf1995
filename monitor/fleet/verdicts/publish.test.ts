import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import { statusText } from '../../health/status-text.ts';
import { DOWN, type Verdict } from '../../health/verdict.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import { networkInterface } from '../../testing/configs.ts';
import type { Observed } from './messages.ts';
import type { PlainObservation } from './observation.ts';
import { type FleetOptions, REPLIES } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';

const CACHE = cacheName('a1-0');
const families = ['ipv4', 'ipv6'] as const;
const TWO_MEMBERS = { a: { members: 2, cachegroups: { a1: 2 } }, b: { members: 1, cachegroups: { b1: 1 } } };

const TEXTS = {
  healthy: 'REPORTED - available',
  unhealthy: 'REPORTED - available; bond0: maximum bandwidth exceeded',
  failed: 'REPORTED - id a1-0 url http://192.0.2.1/ fetch error: timed out',
};

function verdictOf(result: PlainObservation['result'], over: readonly Family[] = families): Verdict {
  const cause = parseStatusText(TEXTS[result]);
  if (result !== 'healthy') return { ...DOWN, cause };
  return {
    isAvailable: true,
    ipv4Available: over.includes('ipv4'),
    ipv6Available: over.includes('ipv6'),
    cause,
  };
}

const stateOf = (fleet: ScriptedFleet, monitor: string): CacheView =>
  fleet.monitor(monitor).states.get(CACHE) ?? assert.fail();

/** Returns monitors that have just started, and neither poll nor ask by themselves. */
function idleFleet(options: FleetOptions = {}): ScriptedFleet {
  const fleet = new ScriptedFleet(options);
  for (const { does } of fleet.monitors) Object.assign(does, { poll: false, ask: false });
  return fleet.pass(100);
}

type Row = readonly [
  monitor: string,
  family: Family,
  result: PlainObservation['result'],
  changes?: Partial<PlainObservation> & Pick<Observed, 'isLastState'>,
];

/** Gives a monitor one report with these polls of the cache. Returns the cache's state. */
function report(fleet: ScriptedFleet, to: string, ...rows: readonly Row[]): CacheView {
  const { nowMs } = fleet;
  const observations = rows.map(
    ([name, family, result, { isLastState = false, ...changes } = {}]): Observed => {
      const observation = {
        observer: { group: groupName(name.slice(0, 1)), name, sharesPaths: true },
        ...{ result, verdict: verdictOf(result, [family]), sinceMs: result === 'healthy' ? null : nowMs },
        ...{ isScheduled: true, isConfirmed: result === 'failed', pollsBoth: true },
        ...{ atMs: nowMs, lastPollMs: nowMs, sequence: nowMs, ...changes },
      };
      return { caches: [CACHE], family, observation, isLastState };
    },
  );
  const { verdicts } = fleet.monitor(to);
  const monitors = observations.map(({ observation }) => observation.observer);
  verdicts.run({ kind: 'heard', monitors, timeMs: nowMs });
  verdicts.run({ kind: 'reported', observations, summaries: [] });
  return stateOf(fleet, to);
}

const OPINION = { isScheduled: false };
const LAST_STATE = { isLastState: true };
const NO_OPINIONS = { settings: { secondOpinionMs: 0 } };

describe("the first verdict on another group's cache", () => {
  const ipv4Up: Row = ['a-0', 'ipv4', 'healthy'];
  const ipv4Down: Row = ['a-0', 'ipv4', 'failed'];
  const ipv6Down: Row = ['a-0', 'ipv6', 'failed'];
  const cases: readonly (readonly [string, boolean, readonly Row[], FleetOptions?])[] = [
    ['waits for the first poll over IPv6 after an answer over IPv4', false, [ipv4Up]],
    ['waits for the first poll over IPv6 after a failure over IPv4', false, [ipv4Down], NO_OPINIONS],
    ['waits for the second opinions on IPv6', false, [ipv4Up, ipv6Down]],
    ['comes once both IP families have failed', true, [ipv4Down, ipv6Down], NO_OPINIONS],
    [
      'does not wait for an owner that polls only IPv4',
      true,
      [['a-0', 'ipv4', 'failed', { pollsBoth: false }]],
      { ...NO_OPINIONS, families: ['ipv4'] },
    ],
    [
      "does not wait for IPv6 if the owner leaves it out, and a deputy's answer decides",
      true,
      [
        ['a-0', 'ipv4', 'failed', { pollsBoth: false }],
        ['c-0', 'ipv4', 'healthy', OPINION],
      ],
    ],
    [
      'does not wait for a failure over IPv6 that the owner cannot confirm',
      true,
      [ipv4Up, ['a-0', 'ipv6', 'failed', { isConfirmed: false }]],
      NO_OPINIONS,
    ],
    [
      'comes from a last state over IPv4, if that failure is all that is known of IPv6',
      true,
      [
        ['a-0', 'ipv4', 'healthy', LAST_STATE],
        ['a-0', 'ipv6', 'failed', { isConfirmed: false }],
      ],
      NO_OPINIONS,
    ],
    [
      'does not wait for IPv6 if only a deputy polls it, and fails',
      true,
      [['c-0', 'ipv4', 'failed', OPINION]],
      NO_OPINIONS,
    ],
    [
      'does not wait for IPv6 if it is drained',
      true,
      [ipv4Up],
      { servers: { [CACHE]: { status: 'ADMIN_DOWN' } } },
    ],
  ];
  for (const [title, isPublished, rows, options] of cases) {
    it(title, () => {
      const { source } = report(idleFleet({ families, ...options }), 'b-0', ...rows);
      assert.equal(source?.kind === 'received' && source.from !== null, isPublished);
    });
  }

  it('needs no poll if it is drained, so that the readiness gate does not wait', () => {
    const fleet = idleFleet({ servers: { 'a1-1': { status: 'ADMIN_DOWN' } } }).pass(1000);
    const known = fleet.monitor('b-0').states.sorted.filter(({ isKnown }) => isKnown);
    assert.deepEqual(
      known.map(({ monitored }) => monitored.name),
      ['a1-1'],
    );
  });

  it('may be a last state', () =>
    assert.equal(
      report(idleFleet(), 'b-0', ['c-0', 'ipv4', 'healthy', { ...LAST_STATE, pollsBoth: false }]).isKnown,
      true,
    ));
});

describe('a starting owner', () => {
  const start = (): ScriptedFleet => idleFleet({ groups: TWO_MEMBERS, ...NO_OPINIONS });
  const one = { pollsBoth: false };
  const lastStates = families.map((family): Row => ['b-0', family, 'healthy', LAST_STATE]);

  it("serves another member's poll before its own", () =>
    assert.equal(report(start(), 'a-0', ['a-1', 'ipv4', 'healthy', one]).isKnown, true));

  it('takes no cache down for a deputy that has never reached it, before its own first poll', () =>
    assert.equal(report(start(), 'a-0', ['b-0', 'ipv4', 'failed', { ...one, ...OPINION }]).isKnown, false));

  it('serves a last state only once its own poll has failed', () => {
    const fleet = idleFleet({ groups: TWO_MEMBERS, families, ...NO_OPINIONS });
    assert.equal(report(fleet, 'a-0', ...lastStates).isKnown, false);
    fleet.replyTo = () => 'silent';
    fleet.monitor('a-0').poll(CACHE);
    assert.match(fleet.pass(INTERVAL_MS).monitor('a-0').statusOf(CACHE), /^REPORTED - available/);
  });

  it('serves it as soon as `health.fall` polls have failed over one IP family', () => {
    const profile = { protection: { 'health.fall': 2 } };
    const fleet = idleFleet({ groups: TWO_MEMBERS, families, profile, ...NO_OPINIONS });
    report(fleet, 'a-0', ...lastStates);
    fleet.replyTo = () => 'silent';
    for (const family of ['ipv4', 'ipv6', 'ipv4'] as const) {
      assert.equal(stateOf(fleet, 'a-0').isKnown, false);
      fleet.monitor('a-0').poll(CACHE, family);
      fleet.pass(INTERVAL_MS);
    }
    assert.equal(stateOf(fleet, 'a-0').isKnown, true);
  });
});

it('a cache that withdraws goes down over IPv4 while second opinions on IPv6 are awaited', () => {
  const fleet = idleFleet({ families });
  report(fleet, 'b-0', ['a-0', 'ipv4', 'healthy'], ['a-0', 'ipv6', 'healthy']);
  const { verdict } = report(fleet.pass(100), 'b-0', ['a-0', 'ipv4', 'unhealthy'], ['a-0', 'ipv6', 'failed']);
  assert.deepEqual([verdict?.ipv4Available, verdict?.ipv6Available], [false, true]);
});

describe('the web UI', () => {
  it('names the member or the other group that polls a cache, and when its report arrived', () => {
    const fleet = idleFleet({ groups: TWO_MEMBERS });
    const row: Row = ['a-1', 'ipv4', 'healthy', { pollsBoth: false, atMs: fleet.nowMs - 1000 }];
    const received = { kind: 'received', receivedMs: fleet.nowMs };
    assert.partialDeepStrictEqual({ ...report(fleet, 'a-0', row).source }, { ...received, from: 'a-1' });
    assert.partialDeepStrictEqual(report(fleet, 'b-0', row).source, { ...received, from: 'a' });
  });

  it('shows the true age of a last state, and no share of errors for it', () => {
    const fleet = idleFleet({ settings: { groupFailoverMs: 0 } });
    const polledMs = fleet.nowMs;
    const row: Row = ['a-0', 'ipv4', 'healthy', { pollsBoth: false, errorShare: 0.1 }];
    assert.equal(report(fleet, 'b-0', row).errorShare, 0.1);
    const { source, errorShare } = stateOf(fleet.pass(30_000), 'b-0');
    assert.partialDeepStrictEqual(
      { source, errorShare },
      { source: { receivedMs: polledMs }, errorShare: null },
    );
  });

  it('dates no change of an own cache back to its last answer', () => {
    const fleet = ScriptedFleet.settled();
    const cutMs = fleet.nowMs;
    fleet.canConnect = () => false;
    fleet.replyTo = () => 'silent';
    const owner = fleet.pass(10_000).monitor('a-0');
    assert.match(owner.statusOf(CACHE), /last known state/);
    for (const { verdicts } of owner.effects('publish', cutMs))
      assert.ok((verdicts.get(CACHE)?.receivedMs ?? cutMs) >= cutMs);
  });
});

describe('a cache with a new port', () => {
  /** Returns the fleet right after the change, when `a-0` has had an answer over IPv4. */
  function moved(options: FleetOptions): ScriptedFleet {
    const fleet = ScriptedFleet.settled({ families, ...options });
    fleet.monitor('a-0').does.poll = false;
    fleet.pass(1000).replan({ servers: { [CACHE]: { port: 8080 } } });
    fleet.pass(100).monitor('a-0').poll(CACHE, 'ipv4');
    return fleet.pass(INTERVAL_MS);
  }

  it('still has to prove IPv6 after an answer over IPv4', () =>
    assert.deepEqual(stateOf(moved({}), 'b-0').unproven, ['ipv6']));

  it('need not if its owner polls only IPv4', () => {
    const fleet = moved({ monitors: { 'a-0': { settings: { cachePollingProtocol: 'ipv4forboth' } } } });
    assert.deepEqual(stateOf(fleet, 'b-0').unproven, []);
  });

  it('is not shown as unavailable before its next poll, if it is drained', () => {
    const fleet = ScriptedFleet.settled({ servers: { [CACHE]: { status: 'ADMIN_DOWN' } } });
    fleet.monitor('a-0').does.poll = false;
    fleet.pass(1000).replan({ servers: { [CACHE]: { status: 'ADMIN_DOWN', port: 8080 } } });
    assert.equal(fleet.pass(1500).monitor('b-0').statusOf(CACHE), 'ADMIN_DOWN - available');
  });
});

describe('the local verdict, which older monitors and the event log get,', () => {
  const localText = (fleet: ScriptedFleet, monitor = 'a-0'): string =>
    statusText(stateOf(fleet, monitor).verdict);

  /** Lets four intervals pass, in which an older member of `a` reports this verdict. */
  function passBesideOlder(fleet: ScriptedFleet, verdict: Verdict): void {
    const answer = new Map([[CACHE, { ...verdict, lastPollMs: null }]]);
    for (let count = 0; count < 4; count++) {
      fleet.monitor('a-0').older.receive(groupName('a'), 'a-9', answer, fleet.nowMs);
      fleet.pass(INTERVAL_MS);
    }
  }

  it('names all groups that a dead cache has failed', () => {
    const fleet = ScriptedFleet.settled();
    fleet.replyTo = ({ cache }) => (cache === CACHE ? 'refusing' : 'healthy');
    assert.match(localText(fleet.pass(2 * INTERVAL_MS)), /down from a, b, c/);
  });

  it('stays up over a lost path, and names its IP family on the owner alone', () => {
    const fleet = ScriptedFleet.settled({
      families,
      groups: { ...TWO_MEMBERS, a: { ...TWO_MEMBERS.a, members: 1 } },
    });
    fleet.replyTo = ({ group, cache, family }) =>
      group === 'a' && cache === CACHE && family === 'ipv6' ? 'refusing' : 'healthy';
    fleet.monitor('b-0').pollOnly('a1', 'b1');
    const { verdict, upFrom } = stateOf(fleet.pass(20_000), 'a-0');
    assert.deepEqual([verdict?.ipv6Available, upFrom], [true, { ipv4: null, ipv6: 'b' }]);
    assert.deepEqual(stateOf(fleet, 'b-0').upFrom, { ipv4: null, ipv6: null });
  });

  it("names the owner's lost path on a stand-in", () => {
    const fleet = ScriptedFleet.settled();
    fleet.replyTo = ({ group, cache }) => (group === 'a' && cache === CACHE ? 'refusing' : 'healthy');
    fleet.monitor('b-0').pollOnly('a1', 'b1');
    assert.match(localText(fleet.pass(15_000), 'b-0'), /down from a, up from b/);
  });

  it('stays up over a slow path', () => {
    const fleet = ScriptedFleet.settled({
      profile: { thresholds: [{ stat: 'queryTime', comparator: '<', value: 500 }] },
    });
    fleet.replyTo = ({ group, cache }) => ({
      ...REPLIES.healthy,
      delayMs: group === 'a' && cache === CACHE ? 700 : 1,
    });
    assert.equal(localText(fleet.pass(3 * INTERVAL_MS)), 'REPORTED - available; slow only from a');
  });

  it("stays down for another member's overload while the own rates are too rough", () => {
    const interfaces = [networkInterface(['192.0.2.1/24'], { maxBandwidth: 1 })];
    const fleet = idleFleet({ groups: TWO_MEMBERS, servers: { [CACHE]: { interfaces } } });
    for (let count = 0; count < 2; count++) {
      report(fleet, 'a-0', ['a-1', 'ipv4', 'unhealthy', { pollsBoth: false }]);
      fleet.monitor('a-0').poll(CACHE);
      fleet.pass(INTERVAL_MS);
    }
    assert.deepEqual(
      [stateOf(fleet, 'a-0').state.own?.isAvailable, localText(fleet)],
      [true, TEXTS.unhealthy],
    );
  });

  it("keeps the own finding, although routers get another member's healthy answer", () => {
    const fleet = ScriptedFleet.settled({ groups: TWO_MEMBERS });
    fleet.replyTo = ({ monitor, cache }) => (monitor === 'a-0' && cache === CACHE ? 'overloaded' : 'healthy');
    assert.match(localText(fleet.pass(2 * INTERVAL_MS)), /loadavg too high/);
    assert.deepEqual(fleet.monitor('a-0').down, []);
  });

  it("never repeats an older member's answer, which would then keep itself alive", () => {
    const fleet = ScriptedFleet.settled();
    fleet.replyTo = ({ cache }) => (cache === CACHE ? 'refusing' : 'healthy');
    passBesideOlder(fleet, verdictOf('healthy', ['ipv4']));
    assert.deepEqual([fleet.monitor('a-0').down, stateOf(fleet, 'a-0').verdict?.isAvailable], [[], false]);
  });

  it("stays up over a lost IPv6 path, if an older member's failure decides IPv4", () => {
    const fleet = new ScriptedFleet({ families });
    passBesideOlder(fleet, verdictOf('healthy'));
    fleet.replyTo = ({ group, cache, family }) =>
      cache === CACHE && (group === 'a' || family === 'ipv4') ? 'refusing' : 'healthy';
    passBesideOlder(fleet, verdictOf('failed'));
    assert.partialDeepStrictEqual(stateOf(fleet, 'a-0').verdict, {
      ipv4Available: false,
      ipv6Available: true,
    });
  });
});
