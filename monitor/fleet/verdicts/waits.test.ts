import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type FleetOptions, REPLIES, type Reply } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';

/** The usual wait is under 3 s, and begins at most 1 s after a poll was sent. */
const WAITED_MS = 4500;

/** A verdict that needs no wait comes long before this one ends. */
const LONG_WAIT = { settings: { secondOpinionMs: 10_000 } };

const SLOW_IS_DOWN = {
  profile: { thresholds: [{ stat: 'queryTime', comparator: '<', value: 300 }] },
} as const;

type Replies = Readonly<Record<string, Reply | keyof typeof REPLIES>>;

/**
 * A group has a member for each time that it is named. Group e is the farthest, so it is no deputy.
 *
 * @param blocked the groups that have never reached cachegroup a1
 */
function fleetOf(names: string, options: FleetOptions = {}, blocked = ''): ScriptedFleet {
  const groups = [...names].map((name) => [
    name,
    { members: names.split(name).length - 1, cachegroups: { [`${name}1`]: name === 'a' ? 3 : 1 } },
  ]);
  const fleet = new ScriptedFleet({ groups: Object.fromEntries(groups), ...options });
  fleet.roundTripMs = (one, other) => (one === other ? 1 : [one, other].includes('e') ? 220 : 100);
  return script(fleet, 'a1', { [blocked]: 'silent' }).pass(3 * INTERVAL_MS);
}

/** Sets how the caches whose names begin with `prefix` reply to some groups. */
function script(fleet: ScriptedFleet, prefix: string, replies: Replies): ScriptedFleet {
  fleet.replyTo = ({ cache, group }) =>
    Object.entries(replies).find(([groups]) => cache.startsWith(prefix) && groups.includes(group))?.[1] ??
    'healthy';
  return fleet;
}

const late = (reply: keyof typeof REPLIES, delayMs: number): Reply => ({ ...REPLIES[reply], delayMs });

/** The requests of a busy monitor have to queue. */
const QUEUED = late('healthy', 6000);

function makeBusy(fleet: ScriptedFleet, ...names: string[]): ScriptedFleet {
  for (const name of names) fleet.monitor(name).stalls.stretch = 2;
  return fleet;
}

const isDown = (fleet: ScriptedFleet): boolean => fleet.monitor('a-0').down.includes('a1-0');

function assertDownWithin(fleet: ScriptedFleet, ms: number): void {
  assert.ok(fleet.until(() => isDown(fleet), ms) <= ms, 'the cache is still up');
}

function assertStays(fleet: ScriptedFleet, state: 'up' | 'down', ms = 4 * INTERVAL_MS): void {
  assert.equal(
    fleet.until(() => isDown(fleet) !== (state === 'down'), ms),
    Infinity,
  );
}

describe('a verdict waits', () => {
  it('for the usual time if a deputy hangs', () => {
    const fleet = script(fleetOf('abc'), 'a1-0', { abc: 'silent' });
    fleet.monitor('c-0').does.tick = false;
    assertDownWithin(fleet, WAITED_MS);
  });

  it('longer for a busy deputy', () => {
    assertStays(script(makeBusy(fleetOf('ab'), 'b-0'), 'a1-0', { a: 'silent', b: QUEUED }), 'up');
  });

  it('the full time for a deputy that was busy until just before', () => {
    const fleet = makeBusy(fleetOf('ab', LONG_WAIT), 'b-0').pass(INTERVAL_MS);
    fleet.monitor('b-0').stalls.stretch = 1;
    script(fleet.pass(2 * INTERVAL_MS), 'a1-0', { a: 'erroring', b: late('healthy', 9000) });
    assertStays(fleet, 'up');
  });

  it('longer if news becomes slow in the meantime', () => {
    const fleet = script(fleetOf('ab'), 'a1-0', { a: 'silent', b: QUEUED }).pass(2000);
    fleet.monitor('a-0').newsDelayMs = 2000;
    assertStays(fleet, 'up');
  });

  it('longer for a busy deputy before an overload becomes a failure', () => {
    const fleet = script(makeBusy(fleetOf('ab'), 'b-0'), 'a1-0', { ab: 'overloaded' }).pass(INTERVAL_MS);
    script(fleet, 'a1-0', { a: 'silent', b: late('overloaded', 6000) });
    assert.equal(
      fleet.until(() => !fleet.monitor('a-0').statusOf('a1-0').includes('loadavg'), 4 * INTERVAL_MS),
      Infinity,
    );
  });

  for (const [title, blocked, others] of [
    ['no other monitor has a result yet', '', QUEUED],
    ['firewalls block the other monitors', 'cd', 'silent'],
  ] as const) {
    it(`longer for a busy deputy if the owner loses a cachegroup and ${title}`, () => {
      const fleet = makeBusy(fleetOf('abcd', {}, blocked), 'b-0');
      assertStays(script(fleet, 'a1', { a: 'silent', b: QUEUED, cd: others }), 'up');
    });
  }

  it('longer for a busy deputy whose probe is the only one that is answered', () => {
    const fleet = script(makeBusy(fleetOf('abcd'), 'b-0'), 'a1', { acd: 'erroring', b: QUEUED });
    const { replyTo } = fleet;
    fleet.replyTo = (one) => (one.group === 'b' && one.kind === 'probe' ? 'healthy' : replyTo(one));
    assertStays(fleet, 'up');
  });

  it('for the probe of a distant monitor if the owner and all deputies lose a cachegroup', () => {
    assertStays(
      script(fleetOf('abcde'), 'a1', { abcd: 'erroring', e: late('healthy', 700) }),
      'up',
      2 * INTERVAL_MS,
    );
  });

  it("for a deputy's poll if its probe has only hit a dead neighbour", () => {
    const fleet = script(fleetOf('ab'), 'a1', { ab: 'erroring' });
    const { replyTo } = fleet;
    fleet.replyTo = (one) =>
      one.group === 'b' && one.cache === 'a1-0' ? late('healthy', 900) : replyTo(one);
    assertStays(fleet, 'up', 2 * INTERVAL_MS);
  });

  it("for the owner's next poll if the route flips from the deputy back to the owner", () => {
    const fleet = script(fleetOf('ab'), 'a1-0', { a: 'erroring' }).pass(INTERVAL_MS);
    assertStays(script(fleet, 'a1-0', { a: late('healthy', 950), b: 'erroring' }), 'up');
  });
});

describe('a busy deputy does not prolong the wait', () => {
  for (const [title, prefix] of [
    ['if the two others have failed to poll the cache', 'a1-0'],
    ['if the two others have failed to probe the cachegroup', 'a1'],
  ] as const) {
    it(title, () => {
      const fleet = script(makeBusy(fleetOf('abcd'), 'b-0'), prefix, {
        acd: 'erroring',
        b: late('erroring', 20_000),
      });
      assertDownWithin(fleet, WAITED_MS);
    });
  }

  it('once it has polled the cache', () => {
    const fleet = script(makeBusy(fleetOf('abc'), 'b-0'), 'a1-0', { abc: 'erroring' });
    fleet.monitor('c-0').does.tick = false;
    assertDownWithin(fleet, WAITED_MS);
  });

  it('if a firewall keeps it from the cachegroup', () => {
    const fleet = makeBusy(fleetOf('ab', {}, 'b'), 'b-0').pass(INTERVAL_MS);
    fleet.replyTo = ({ group, cache, cachegroup }) =>
      group === 'b' && cachegroup === 'a1'
        ? late('erroring', 20_000)
        : cache === 'a1-0'
          ? 'silent'
          : 'healthy';
    assertDownWithin(fleet, WAITED_MS);
  });
});

describe('a verdict comes before the end of the wait', () => {
  for (const [title, prefix, busy] of [
    ['if the deputies fail to poll a cache', 'a1-0', []],
    ['if the deputies fail, and so do the probes of the others', 'a1', []],
    ['if the probes of busy deputies fail', 'a1', ['b-0', 'c-0', 'd-0']],
  ] as const) {
    it(title, () => {
      const fleet = makeBusy(fleetOf('abcde', LONG_WAIT), ...busy);
      assertDownWithin(script(fleet, prefix, { abcde: 'erroring' }), INTERVAL_MS);
    });
  }
});

describe('slow news does not bring back a cache that is', () => {
  for (const [title, reply] of [
    ['dead', 'erroring'],
    ['overloaded', 'overloaded'],
    ['slow', late('healthy', 600)],
  ] as const) {
    it(`${title}, although a member that has just died found it healthy`, () => {
      const fleet = fleetOf('aab', title === 'slow' ? SLOW_IS_DOWN : {}).pass(700);
      fleet.kill('a-1');
      script(fleet, 'a1-0', { ab: reply }).monitor('a-0').poll('a1-0');
      assertDownWithin(fleet, WAITED_MS);
      fleet.monitor('a-0').newsDelayMs = 5000;
      assertStays(fleet, 'down');
    });
  }
});

describe('the last answer of a dead monitor counts only until the wait ends', () => {
  it('if the owner finds an overload that second opinions cannot see', () => {
    const fleet = fleetOf('aab').pass(700);
    fleet.kill('a-1');
    script(fleet, 'a1-0', { a: 'silent' }).monitor('a-0').poll('a1-0');
    assertDownWithin(script(fleet, 'a1-0', { a: late('overloaded', 500) }), WAITED_MS);
  });

  it('if it was a deputy, and another finds the cache withdrawn', () => {
    const fleet = script(fleetOf('abc'), 'a1-0', { a: 'erroring' }).pass(2 * INTERVAL_MS);
    fleet.kill('c-0');
    assertDownWithin(script(fleet, 'a1-0', { a: 'erroring', b: 'withdrawn' }), WAITED_MS - 1000);
  });
});
