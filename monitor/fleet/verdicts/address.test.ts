import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { groupName } from '../../../common/ids.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import { type Address, newAddress, type ObservedCache } from './address.ts';
import type { Observation } from './observation.ts';
import { newObserver, type Observer } from './roster-rows.ts';
import type { Decision } from './rule.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import { NEVER } from './timing.ts';
import { NO_CONFIG } from './verdicts-config.ts';

const RULES = { ...NO_CONFIG, intervalMs: INTERVAL_MS, peerIntervalMs: INTERVAL_MS };

const monitorOf = (group: string): Observer =>
  newObserver({ group: groupName(group), name: `${group}-0`, sharesPaths: true });
const [owner, deputy, self] = [monitorOf('a'), monitorOf('b'), monitorOf('c')];

function pollOf(result: Observation['result'], text: string) {
  const isUp = result === 'healthy';
  const verdict = {
    isAvailable: isUp,
    ipv4Available: isUp,
    ipv6Available: false,
    cause: parseStatusText(text),
  };
  return (atMs: number, changes: Partial<Observation> = {}): Observation => ({
    ...{ observer: owner, result, verdict, isScheduled: true, isConfirmed: true, atMs },
    ...{ sinceMs: isUp ? null : atMs, lastPollMs: atMs, sequence: atMs, changedMs: NEVER, ...changes },
  });
}

const answer = pollOf('healthy', 'REPORTED - available');
const failure = pollOf('failed', 'timed out');
const full = pollOf('unhealthy', 'REPORTED - available; bond0: maximum bandwidth exceeded');
const OPINION = { observer: deputy, isScheduled: false };

/** Returns the IPv4 address of a cache with a timeout of 2 s, after these polls. */
function addressAfter(...polls: readonly Observation[]): Address {
  const addresses: Address[] = [];
  const cache = { cachegroup: 'a1', timeoutMs: 2000, state: { monitored: {} }, addresses };
  const address = newAddress(cache as unknown as ObservedCache, 'ipv4', 0);
  addresses.push(address);
  for (const one of polls) add(address, one);
  return address;
}

const add = (address: Address, one: Observation): boolean => address.add(one, self.group, one.atMs);

function decided(address: Address, row: Decision['row'], by: Observation | null, monitor = self): Address {
  address.setDecision({ row, by }, monitor, RULES, by?.atMs ?? 0);
  return address;
}

it('a wait that a shortage of CPU has prolonged is reviewed less and less often, and at its end', () => {
  const address = newAddress({ cachegroup: 'a1', state: {} } as ObservedCache, 'ipv4', 0);
  const reviews = [0];
  for (let nowMs = 0; nowMs < 30_000; nowMs = address.reviewMs) {
    address.expire(() => true);
    address.reviewAt(6000, 30_000, nowMs);
    reviews.push(address.reviewMs);
  }
  assert.deepEqual(reviews, [0, 6000, 8000, 10_000, 14_000, 22_000, 30_000]);
});

it('a cache that enters service after a drain gets no second opinions while its owner has time for a first report', () => {
  const fleet = ScriptedFleet.settled({ servers: { 'a1-0': { status: 'ONLINE' } } });
  const others = [fleet.monitor('b-0'), fleet.monitor('c-0')];
  fleet.replan({ servers: { 'a1-0': { status: 'ADMIN_DOWN' } } }, others);
  fleet.pass(3 * INTERVAL_MS).replan({ servers: {} }, others);
  const waitedMs = fleet.until(() => fleet.requests.some(({ kind }) => kind === 'opinion'));
  assert.ok(waitedMs >= 2 * INTERVAL_MS && waitedMs < 3 * INTERVAL_MS, `${waitedMs} ms`);
});

describe('the wait for second opinions', () => {
  it('is not over while there is no doubt, so an answer whose next poll is late still counts', () =>
    assert.equal(addressAfter(full(1000, { sinceMs: 5000 })).isOverdue(5000), false));

  function secondWaitMs(needsDeputies: boolean, nowMs: number): number {
    const ipv4 = addressAfter();
    const ipv6 = newAddress(ipv4.cache, 'ipv6', 0);
    ipv4.startDoubt(3000, 1000);
    ipv4.setNeedsDeputies(needsDeputies, 1000);
    ipv6.startDoubt(3000, nowMs);
    return ipv6.deadlineMs - nowMs;
  }

  it('is a whole one over IPv6 if IPv4 has been down for long', () =>
    assert.equal(secondWaitMs(true, 60_000), 3000));

  it('is a whole one over IPv6 if members only disagree about IPv4, which no deputy polls', () =>
    assert.equal(secondWaitMs(false, 3000), 3000));
});

describe('a monitor whose probes of a dead cachegroup fail', () => {
  function probingAfter(by: Observation) {
    const [address, monitor] = [addressAfter(), monitorOf('d')];
    monitor.paths.set(address.path, { answeredMs: 0, failingMs: 1000, probeMs: 0 });
    return { address: decided(address, 'down', by, monitor), monitor };
  }

  it("leaves the caches to their owner's polls, and does not miss the second opinions", () => {
    const { address, monitor } = probingAfter(failure(60_000));
    assert.deepEqual([address.isDownFor(monitor), address.opinionMs], [true, 60_000]);
  });

  it('goes on polling if the owner is gone, because only second opinions renew the verdict', () => {
    const { address, monitor } = probingAfter(failure(60_000, OPINION));
    assert.equal(address.isDownFor(monitor), false);
  });
});

it("a deputy's poll shows the next monitors that they need not join in, but the owner's does not", () =>
  assert.equal(addressAfter(failure(5000, OPINION), failure(8000)).opinionMs, 5000));

describe("a cache's answer to a group, without which a 403 does not count,", () => {
  const answered = (address: Address): string[] =>
    [owner, deputy].flatMap(({ group }) => (address.hasAnswered(group) ? group : []));

  it('is remembered when its polls fail', () =>
    assert.deepEqual(answered(addressAfter(answer(1000), failure(4000), failure(5000, OPINION))), ['a']));

  it('is known to a restarted monitor from a healthy last state', () => {
    const address = addressAfter();
    address.offerLastState(answer(1000));
    assert.deepEqual(answered(address), ['a']);
  });

  it('does not follow from a last state that came from a failure', () => {
    const address = addressAfter();
    address.offerLastState(failure(1000, { result: 'unhealthy' }));
    assert.deepEqual(answered(address), []);
  });

  it('is forgotten when the group leaves', () => {
    const address = addressAfter(answer(1000), answer(2000, OPINION));
    address.keepGroups(new Set([owner.group]));
    assert.deepEqual(answered(address), ['a']);
  });

  it('is recorded once, however often the group polls', () => {
    const address = addressAfter(...Array.from({ length: 100 }, (_, at) => answer(at * INTERVAL_MS)));
    let lookups = 0;
    address.keepGroups({ has: () => ++lookups > 0 });
    assert.equal(lookups, 1);
  });
});

describe("another monitor's last state", () => {
  const cases: readonly (readonly [
    what: string,
    polls: Observation[],
    offered: Observation,
    wins: boolean,
  ])[] = [
    ['replaces one from before a pause', [answer(1000)], failure(60_000, { result: 'unhealthy' }), true],
    ['does not replace one of about the same time', [full(1000)], answer(2000), false],
    ['replaces a second opinion that cannot see its overload', [answer(4000, OPINION)], full(2000), true],
    [
      'does not bring back an overload that a poller has since measured to be over',
      [answer(3000), answer(4000, OPINION)],
      full(2000),
      false,
    ],
  ];
  for (const [what, polls, offered, wins] of cases) {
    it(what, () => {
      const [address, own] = [addressAfter(...polls), polls.at(-1) ?? assert.fail()];
      address.keepLastState(own);
      address.offerLastState(offered);
      assert.equal(address.last, wins ? offered : own);
    });
  }
});

describe('a cache that has moved to another cachegroup', () => {
  function moved(): Address {
    const address = addressAfter();
    address.keepLastState(answer(1000));
    address.endState(5000);
    return address;
  }

  it('gets no state from the answers at its old place, however they arrive', () => {
    const address = moved();
    add(address, answer(4000));
    address.offerLastState(answer(4000));
    assert.deepEqual([address.observations, address.last, address.hasEnded], [[], null, true]);
  });

  it('has a state again with its first answer at the new one', () => {
    const address = moved();
    address.offerLastState(answer(6000));
    assert.equal(address.hasEnded, false);
  });

  describe('counts towards the 503 of an isolated monitor', () => {
    function isUnknown(
      address: Address,
      row: Decision['row'],
      by: Observation | null,
      isDue = true,
    ): boolean {
      address.setNeedsDeputies(isDue, 0);
      return decided(address, row, by).isUnknown;
    }

    it('if no monitor reaches it, like a cache with a last known state', () => {
      assert.equal(isUnknown(moved(), 'no-state', null), true);
      assert.equal(isUnknown(addressAfter(), 'unknown', answer(1000)), true);
    });
    it('but not before its first report is due', () =>
      assert.equal(isUnknown(moved(), 'no-state', null, false), false));
    it('but not during the wait for second opinions', () =>
      assert.equal(isUnknown(moved(), 'waiting', null), false));
    it("but not once its owner's failure has taken it down", () =>
      assert.equal(isUnknown(moved(), 'no-state', failure(6000)), false));
    it('unlike a new cache, of which routers have no old state', () =>
      assert.equal(isUnknown(addressAfter(), 'no-state', null), false));
  });
});

it('the failure that ends the state of a drained cache still counts when the cache returns to service', () => {
  const address = addressAfter(answer(1000, OPINION), failure(4000));
  address.endState(4000);
  assert.deepEqual(
    address.observations.map(({ result }) => result),
    ['failed'],
  );
});

describe('a poll from before the bad news, which a paused monitor reports late,', () => {
  function counts(row: Decision['row'], news: Observation, late: Observation): boolean {
    const address = decided(addressAfter(news), row, news);
    add(address, late);
    return address.observations.includes(late);
  }
  const late = { observer: deputy };

  it('does not bring a dead cache back', () =>
    assert.equal(counts('down', failure(5000), answer(3000, late)), false));
  it('counts if it has failed too', () =>
    assert.equal(counts('down', failure(5000), failure(3000, late)), true));
  it('counts if the cache still answers, so that the protocol decides between the pollers', () =>
    assert.equal(counts('owner', full(5000), answer(3000, late)), true));
});

describe('a monitor has lost its path', () => {
  function hasLostPath(polls: readonly Observation[], row: Decision['row'] = 'other'): boolean {
    const address = addressAfter();
    for (const one of polls) {
      add(address, one);
      decided(address, row, one);
    }
    return address.lostPaths.length > 0;
  }
  /** Polls with the same bad news at 1 s and at `lastMs`, and another monitor's answer in between. */
  const around = (poll: typeof failure, lastMs: number, changes: Partial<Observation> = {}) => [
    poll(1000, changes),
    answer(2000, OPINION),
    poll(lastMs, { sinceMs: 1000, ...changes }),
  ];

  it("if it fails before and after another monitor's answer", () =>
    assert.equal(hasLostPath(around(failure, 7000)), true));
  it('but not if its last poll began before that answer, when the cache may have returned', () =>
    assert.equal(hasLostPath(around(failure, 3500)), false));
  it('but not if no monitor has had an answer since it began to fail', () =>
    assert.equal(hasLostPath([answer(500, OPINION), failure(7000, { sinceMs: 1000 })]), false));
  it("but not if the cache is overloaded in the monitor's polls", () =>
    assert.equal(hasLostPath(around(full, 7000).concat(full(10_000, { sinceMs: 1000 }))), false));
  it('but not if it is a deputy behind a firewall', () =>
    assert.equal(hasLostPath(around(failure, 7000, { observer: self, isScheduled: false })), false));
  it('but not if its failure takes the cache down, as with the pessimistic protocol', () =>
    assert.equal(hasLostPath(around(failure, 7000), 'down'), false));
  it('but an older monitor only once it has polled again and has been asked again', () => {
    assert.equal(hasLostPath(around(failure, 7000, { isUndated: true })), false);
    assert.equal(hasLostPath(around(failure, 13_000, { isUndated: true })), true);
  });
  it("but not because of an older monitor's answer, which may be from before the failure", () => {
    const undated = answer(2000, { observer: deputy, isUndated: true });
    assert.equal(hasLostPath(around(failure, 7000).with(1, undated)), false);
  });
});
