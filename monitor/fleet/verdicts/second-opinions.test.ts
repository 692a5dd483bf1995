import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName } from '../../../common/ids.ts';
import { networkInterface } from '../../testing/configs.ts';
import { pathKey } from './paths.ts';
import { type FleetOptions, REPLIES, type Reply, type Request } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import { SLOW_TICK_MS, TICK_MS } from './timing.ts';

type AnyReply = Reply | keyof typeof REPLIES;

const cache = cacheName('a1-0');
const TIMEOUT_MS = 2000;
const groups = { a: { members: 1, cachegroups: { a1: 3 } }, b: { members: 1, cachegroups: { b1: 2 } } };

/** Sets how a1-0 replies to each group. All other polls get healthy answers. */
function reply(fleet: ScriptedFleet, replies: Readonly<Record<string, AnyReply>>): void {
  fleet.replyTo = (request) => (request.cache === cache && replies[request.group]) || 'healthy';
}

/** Lets time pass until b-0 has sent its next second opinion on a1-0. */
function nextOpinion(fleet: ScriptedFleet): Request {
  const { length } = fleet.requests;
  const find = () =>
    fleet.requests
      .slice(length)
      .find((one) => one.kind === 'opinion' && one.group === 'b' && one.cache === cache);
  fleet.until(() => find() !== undefined);
  return find() ?? assert.fail('no second opinion');
}

/** Returns the result that b-0 reports after each of these replies, while the owner always gets the same. */
function results(fleet: ScriptedFleet, owner: AnyReply, replies: readonly AnyReply[]) {
  return replies.map((b) => {
    reply(fleet, { a: owner, b });
    nextOpinion(fleet);
    return resultOf(fleet.pass(SLOW_TICK_MS));
  });
}

const resultOf = (fleet: ScriptedFleet) =>
  fleet.monitor('b-0').verdicts.known.caches.find(cache, 'ipv4')?.own?.result;

describe('with `health.fall` and `health.rise`, a deputy', () => {
  const options = { groups, profile: { protection: { 'health.fall': 3, 'health.rise': 2 } } };

  for (const [title, replies, expected] of [
    [
      "confirms the owner's failures at once, and then waits for `rise`",
      ['erroring', 'healthy', 'healthy'],
      ['failed', 'failed', 'healthy'],
    ],
    [
      'waits for `fall` if its answers keep the cache up',
      ['healthy', 'erroring', 'erroring', 'erroring'],
      ['healthy', 'healthy', 'healthy', 'failed'],
    ],
    ['does not wait if the cache withdraws itself', ['healthy', 'withdrawn'], ['healthy', 'unhealthy']],
  ] as const) {
    it(title, () => assert.deepEqual(results(ScriptedFleet.settled(options), 'erroring', replies), expected));
  }

  it('also waits for `fall` if the cache that its answers keep up falls silent', () => {
    const fleet = ScriptedFleet.settled(options);
    fleet.kill('a-0');
    results(fleet, 'silent', ['healthy', 'silent']);
    assert.equal(resultOf(fleet.pass(TIMEOUT_MS)), 'healthy');
    assert.equal(resultOf(fleet.pass(2 * INTERVAL_MS)), 'failed');
  });

  it('does not wait because of its answer in an earlier incident', () => {
    for (const calmMs of [2 * INTERVAL_MS, 20_000]) {
      const fleet = ScriptedFleet.settled(options);
      results(fleet, 'erroring', ['healthy']);
      reply(fleet, {});
      reply(fleet.pass(calmMs), { a: 'erroring', b: 'erroring' });
      for (let poll = 0; poll < 3; poll++) fleet.pass(10).monitor('a-0').poll(cache);
      nextOpinion(fleet);
      assert.equal(resultOf(fleet.pass(2 * TICK_MS)), 'failed');
    }
  });

  it('gives a cache its first state after one answer', () => {
    const fleet = new ScriptedFleet(options);
    fleet.kill('a-0');
    assert.deepEqual(results(fleet, 'silent', ['healthy']), ['healthy']);
  });
});

describe('if the owner finds a cache slow, a deputy', () => {
  const profile = { thresholds: [{ stat: 'queryTime', comparator: '<', value: 100 }] } as const;
  const slow = { ...REPLIES.healthy, delayMs: 200 };

  for (const [title, replies, expected] of [
    ['confirms that with one slow answer', [slow], ['unhealthy']],
    ['confirms that with one slow answer after a failure', ['erroring', slow], ['failed', 'unhealthy']],
    ['needs two slow answers after a fast one', ['healthy', slow, slow], ['healthy', 'healthy', 'unhealthy']],
  ] as const) {
    it(title, () => assert.deepEqual(results(ScriptedFleet.settled({ profile }), slow, replies), expected));
  }
});

describe('a body that takes longer than the timeout', () => {
  const cutShort: Reply = {
    response: 'some',
    outcome: { kind: 'error', reason: 'timed out', isTooSlow: true },
  };
  const late = { ...REPLIES.healthy, delayMs: TIMEOUT_MS + 500 };

  for (const [title, replies, expected] of [
    ['fails a deputy too, although its long path gives it more time', { a: cutShort, b: late }, 'failed'],
    ["is the owner's problem if a deputy gets it in time", { a: cutShort }, 'healthy'],
    ['is put down to the long path if the owner has another error', { a: 'erroring', b: late }, 'healthy'],
    [
      'is put down to the long path if only deputies have seen that',
      { a: 'erroring', b: late, c: cutShort },
      'healthy',
    ],
  ] as const) {
    it(title, () => {
      const fleet = ScriptedFleet.settled();
      reply(fleet, replies);
      nextOpinion(fleet);
      assert.equal(resultOf(fleet.pass(late.delayMs + 2 * TICK_MS)), expected);
    });
  }
});

describe('a second opinion that hangs', () => {
  function hanging() {
    const fleet = ScriptedFleet.settled({ groups });
    reply(fleet, { a: 'erroring', b: 'silent' });
    nextOpinion(fleet);
    const deputy = fleet.monitor('b-0');
    deputy.does.poll = false;
    return { fleet, deputy };
  }

  it('makes the deputy test its network before the retry', () => {
    const { fleet, deputy } = hanging();
    const { nowMs } = fleet.pass(SLOW_TICK_MS);
    fleet.pass(TIMEOUT_MS / 2);
    assert.ok(deputy.effects('send-probe', nowMs).length > 0);
  });

  it('counts after a takeover, until a scheduled poll has ended', () => {
    const { fleet, deputy } = hanging();
    deputy.pollOnly('a1', 'b1');
    assert.equal(resultOf(fleet.pass(TIMEOUT_MS)), 'failed');
  });

  it('casts no doubt on the newer answer of a stand-in', () => {
    const { fleet, deputy } = hanging();
    deputy.pollOnly('a1', 'b1');
    reply(fleet, { a: 'erroring', b: 'healthy' });
    deputy.poll(cache);
    reply(fleet, { a: 'erroring', b: 'silent' });
    const { nowMs } = fleet.pass(SLOW_TICK_MS);
    assert.equal(resultOf(fleet.pass(TIMEOUT_MS)), 'healthy');
    assert.deepEqual(deputy.effects('notify', nowMs), []);
  });

  it('is no news once the cache has a new address', () => {
    const { fleet, deputy } = hanging();
    fleet.replan({ servers: { [cache]: { interfaces: [networkInterface(['192.0.2.9/24'])] } } });
    reply(fleet, {});
    fleet.monitor('a-0').poll(cache);
    const { nowMs } = fleet.pass(SLOW_TICK_MS);
    fleet.pass(TIMEOUT_MS);
    assert.deepEqual([deputy.down, deputy.effects('notify', nowMs)], [[], []]);
  });
});

describe('a deputy sends only one request per poll', () => {
  const skipsRetry = (fleet: ScriptedFleet): boolean[] =>
    fleet
      .monitor('b-0')
      .effects('send-opinion')
      .map(({ isKnownDead }) => isKnownDead);

  it('once it has confirmed that the cache is dead', () => {
    const fleet = ScriptedFleet.settled();
    const deputy = fleet.monitor('b-0');
    deputy.does.tick = false;
    reply(fleet, { a: 'erroring', b: 'erroring', c: 'erroring' });
    fleet.until(() => deputy.down.length > 0);
    deputy.does.tick = true;
    assert.deepEqual(skipsRetry(fleet.pass(INTERVAL_MS + 2 * SLOW_TICK_MS)), [false, true]);
  });

  it('but not while another deputy reaches it', () => {
    const fleet = ScriptedFleet.settled();
    reply(fleet, { a: 'erroring', b: 'erroring' });
    assert.deepEqual(skipsRetry(fleet.pass(INTERVAL_MS + 2 * SLOW_TICK_MS)), [false, false]);
  });
});

it('a deputy tests its network with its first poll, so that one timeout is enough', () => {
  const fleet = ScriptedFleet.settled({ groups }).pass(TICK_MS);
  fleet.monitor('b-0').does.poll = false;
  reply(fleet, { a: 'erroring', b: 'silent' });
  const { sentMs } = nextOpinion(fleet);
  assert.ok(
    fleet.requests.some((one) => one.kind === 'probe' && one.cachegroup === 'b1' && one.sentMs === sentMs),
  );
});

describe('a deputy behind a firewall does not claim to reach the cachegroup', () => {
  for (const [title, answer] of [
    ["because of the firewall's error page", REPLIES.forbidden],
    ['because of a cache that is polled without the network', { ...REPLIES.healthy, response: 'unsent' }],
  ] as const) {
    it(title, () => {
      const fleet = new ScriptedFleet({ groups });
      fleet.kill('a-0');
      fleet.replyTo = (request) =>
        request.cache === cache ? answer : request.cachegroup === 'a1' ? 'silent' : 'healthy';
      nextOpinion(fleet);
      const { paths, self } = fleet.pass(SLOW_TICK_MS).monitor('b-0').verdicts.known;
      assert.equal(paths.hasReached(self, pathKey('ipv4', cachegroupName('a1'))), false);
    });
  }
});

it('a member that polls the cache anyway sends its next poll early, instead of a second opinion', () => {
  const fleet = ScriptedFleet.settled({ groups: { ...groups, a: { ...groups.a, members: 2 } } });
  const member = fleet.monitor('a-1');
  member.does.poll = false;
  const { nowMs } = fleet;
  reply(fleet, { a: 'erroring', b: 'erroring' });
  fleet.pass(INTERVAL_MS);
  assert.deepEqual(member.effects('send-opinion', nowMs), []);
  assert.deepEqual(member.effects('poll-soon', nowMs)[0], { kind: 'poll-soon', cache, family: 'ipv4' });
});

it('deputies bring back a dead cache whose owner is gone', () => {
  const fleet = ScriptedFleet.settled({ groups });
  const deputy = fleet.monitor('b-0');
  reply(fleet, { a: 'erroring', b: 'erroring' });
  fleet.pass(INTERVAL_MS).kill('a-0');
  fleet.pass(9000);
  assert.deepEqual(deputy.down, [cache]);
  reply(fleet, {});
  assert.ok(fleet.until(() => deputy.down.length === 0) < INTERVAL_MS + 2 * SLOW_TICK_MS);
});

it("a waiting monitor asks the deputies' groups at every tick, in case their notifications get lost", () => {
  const fleet = ScriptedFleet.settled({ groups });
  fleet.monitor('b-0').does.tick = false;
  reply(fleet, { a: 'erroring' });
  const { nowMs } = fleet.pass(SLOW_TICK_MS + TICK_MS);
  const asks = fleet.pass(SLOW_TICK_MS).monitor('a-0').effects('ask', nowMs);
  assert.equal(
    asks.filter((one) => [...(one.groups ?? [])].some((group) => group === 'b')).length,
    SLOW_TICK_MS / TICK_MS,
  );
});

describe('a deputy polls at its next tick, wherever that is between two slow ticks,', () => {
  it("when a cache's last poller has handed it over", () => {
    for (const delayMs of [0, 2 * TICK_MS]) {
      const fleet = ScriptedFleet.settled({ groups }).pass(1000 + delayMs);
      const address = fleet.monitor('b-0').verdicts.known.caches.find(cache, 'ipv4') ?? assert.fail();
      fleet.monitor('a-0').pollOnly('a1-1', 'a1-2');
      const { sentMs } = nextOpinion(fleet);
      assert.ok(sentMs - address.deputiesSinceMs <= TICK_MS);
    }
  });

  it('when it could not confirm its first two failures', () => {
    for (const connectionTimeoutMs of [3000, 3100]) {
      const fleet = ScriptedFleet.settled({ groups, profile: { connectionTimeoutMs } });
      fleet.kill('a-0');
      nextOpinion(fleet);
      fleet.replyTo = () => 'silent';
      // Each poll has two requests.
      const [first, , second, , third] = Array.from({ length: 5 }, () => nextOpinion(fleet).sentMs);
      assert.ok(Number(second) - Number(first) <= connectionTimeoutMs + TICK_MS);
      assert.ok(Number(third) - Number(second) <= connectionTimeoutMs + TICK_MS);
    }
  });
});

describe('a deputy says that its polls may be late', () => {
  it('while it is short of CPU', () => {
    const fleet = ScriptedFleet.settled({ groups });
    const deputy = fleet.monitor('b-0');
    deputy.stalls.stretch = 2;
    assert.ok(fleet.pass(TICK_MS).nowMs - deputy.verdicts.known.self.busyMs <= TICK_MS);
  });

  it('while it has more new doubts than it may poll at a time', () => {
    const options: FleetOptions = { groups: { ...groups, a: { members: 1, cachegroups: { a1: 401 } } } };
    const fleet = new ScriptedFleet(options);
    fleet.kill('a-0');
    const { sentMs } = nextOpinion(fleet);
    assert.equal(fleet.monitor('b-0').verdicts.known.self.busyMs, sentMs);
  });
});

it('the first doubt between two ticks starts its second opinions at once, and later ones wait for the tick', () => {
  const fleet = ScriptedFleet.settled({ groups });
  const [owner, deputy] = [fleet.monitor('a-0'), fleet.monitor('b-0')];
  fleet.roundTripMs = () => 2;
  owner.does.poll = deputy.does.tick = deputy.does.ask = false;
  fleet.replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'erroring' : 'healthy');
  const tick = (): void => deputy.verdicts.run({ kind: 'tick', newsDelayMs: 0 });
  const opinionsAfterReport = (): number => {
    fleet.fetchReport(deputy, owner);
    fleet.pass(10);
    return deputy.effects('send-opinion').length;
  };
  tick();
  assert.equal(opinionsAfterReport(), 0);
  for (const name of ['a1-0', 'a1-1']) {
    owner.poll(name);
    fleet.pass(10);
    assert.equal(opinionsAfterReport(), 1);
  }
  tick();
  assert.equal(deputy.effects('send-opinion').length, 2);
});
