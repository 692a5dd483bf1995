import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName, groupName, profileName } from '../../../common/ids.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import { networkInterface } from '../../testing/configs.ts';
import { type FleetOptions, REPLIES, type Request } from './testing/script.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';

const [a, b] = [groupName('a'), groupName('b')];
const cache = cacheName('a1-0');
const BOTH = ['ipv4', 'ipv6'] as const;
const OTHER = { b: { members: 1, cachegroups: { b1: 1 } } };
const TWO = { a: { members: 1, cachegroups: { a1: 2 } }, ...OTHER };
const PAIR = { ...TWO, a: { ...TWO.a, members: 2 } };

const settled = (options?: FleetOptions) => ScriptedFleet.settled({ groups: TWO, ...options });
const cachesOf = (fleet: ScriptedFleet, monitor = 'b-0') => fleet.monitor(monitor).verdicts.known.caches;

function silence(fleet: ScriptedFleet, isSilent: (request: Request) => boolean): ScriptedFleet {
  fleet.replyTo = (request) => (isSilent(request) ? 'silent' : 'healthy');
  return fleet;
}

function requestsIn(fleet: ScriptedFleet, ms: number): readonly Request[] {
  const { length } = fleet.requests;
  return fleet.pass(ms).requests.slice(length);
}

describe('a snapshot', () => {
  it('leaves an ONLINE cache out of probes and second opinions', () => {
    const groups = { ...TWO, a: { members: 1, cachegroups: { a1: 1, a2: 1 } } };
    const fleet = settled({ groups, servers: { 'a1-0': { status: 'ONLINE' } } });
    assert.equal(
      fleet.requests.some((one) => one.cache === cache),
      false,
    );
  });

  it('with a cache that cannot be polled has its owner report why, over the family of its address', () => {
    const fleet = settled({ servers: { 'a1-0': { profile: profileName('MISSING') } } });
    const [owner, other] = [fleet.monitor('a-0'), fleet.monitor('b-0')];
    assert.deepEqual([other.down, other.statusOf(cache)], [[cache], owner.statusOf(cache)]);
    const report = owner.reports.answer(other.reports.request(a, { isWhole: true, cursor: 0, relay: [] }));
    assert.deepEqual(
      report?.caches.flatMap(([name, family]) => (name === cache ? family : [])),
      ['ipv4'],
    );
  });

  it('without a dead cache ends the second opinions on it', () => {
    const fleet = silence(settled(), (one) => one.cache === 'a1-1').pass(8000);
    fleet.replan({ groups: { ...TWO, a: { members: 1, cachegroups: { a1: 1 } } } });
    assert.equal(
      requestsIn(fleet.pass(2000), 10_000).some((one) => one.cache === 'a1-1'),
      false,
    );
  });

  for (const [change, server, isKept] of [
    ['nothing', {}, true],
    ['its port', { port: 8080 }, false],
    ['its cachegroup', { cachegroup: cachegroupName('b1') }, false],
  ] as const) {
    it(`that changes ${change} ${isKept ? 'keeps' : 'drops'} the answers of a cache`, () => {
      const fleet = settled();
      fleet.replan({ servers: { 'a1-0': server } });
      assert.equal(cachesOf(fleet).isAnswering(cache), isKept);
    });
  }

  it('that moves a cache to another cachegroup ignores the answers from before, which reports still have', () => {
    const fleet = settled();
    fleet.monitor('a-0').does.poll = false;
    silence(fleet.pass(1000), (one) => one.cache === cache);
    fleet.replan({ servers: { 'a1-0': { cachegroup: cachegroupName('b1') } } }, [fleet.monitor('b-0')]);
    assert.equal(
      fleet.until(() => cachesOf(fleet).isAnswering(cache), 5000),
      Infinity,
    );
  });

  it('that arrives late accepts the answers that the owner already has from a new port', () => {
    const fleet = settled();
    const [owner, late] = [fleet.monitor('a-0'), fleet.monitor('b-0')];
    fleet.replan({ servers: { 'a1-0': { port: 8080 } } }, [owner]);
    fleet.pass(4000).replan({}, [late]);
    owner.does.poll = false;
    fleet.fetchReport(late, owner);
    assert.equal(cachesOf(fleet.pass(200)).isAnswering(cache), true);
  });

  describe('on a monitor that polls only IPv4, while the owner polls both families,', () => {
    const monitors = { 'b-0': { settings: { cachePollingProtocol: 'ipv4only' } } } as const;
    const familiesOf = (fleet: ScriptedFleet) => BOTH.filter((one) => cachesOf(fleet).find(cache, one));

    it('keeps the results of both', () => {
      const fleet = settled({ families: BOTH, monitors });
      fleet.replan({});
      assert.deepEqual(familiesOf(fleet), BOTH);
    });

    it('forgets an IPv6 address that the cache has lost', () => {
      const fleet = settled({ families: BOTH, monitors });
      fleet.replan({ servers: { 'a1-0': { interfaces: [networkInterface(['192.0.2.1/24'])] } } });
      assert.deepEqual(familiesOf(fleet), ['ipv4']);
    });

    it('expects no IPv6 result before one has arrived', () => {
      assert.deepEqual(familiesOf(new ScriptedFleet({ groups: TWO, families: BOTH, monitors })), ['ipv4']);
    });
  });

  it('forgets an IPv4 address that a cache has lost, on a monitor that polls only IPv6', () => {
    const monitors = { 'b-0': { settings: { cachePollingProtocol: 'ipv6only' } } } as const;
    const fleet = settled({ families: BOTH, monitors });
    fleet.replan({ families: ['ipv6'] });
    assert.equal(cachesOf(fleet).find(cache, 'ipv4'), undefined);
  });
});

it('a handover retracts the polls of the caches that it moves, and a snapshot retracts none', () => {
  const fleet = settled();
  const { verdicts } = fleet.monitor('a-0');
  fleet.replan({});
  assert.equal(verdicts.known.caches.handedOver.size, 0);
  fleet.monitor('a-0').pollOnly('a1-1');
  verdicts.run({ kind: 'asking', group: b });
  assert.deepEqual([...verdicts.known.caches.handedOver], [cache]);
});

describe('statistics', () => {
  it('are relayed for the cachegroups that answer the scheduled polls of a group', () => {
    const fleet = settled({ groups: { ...TWO, a: { members: 1, cachegroups: { a1: 1, a2: 1 } } } });
    silence(fleet, ({ group, cachegroup }) => group === a && cachegroup === 'a2').pass(8000);
    assert.deepEqual([cachesOf(fleet).polledBy([a]), cachesOf(fleet).polledBy([b])], [['a1'], ['b1']]);
  });

  for (const [outcome, options, hasOwner, isSilent, expected] of [
    ['end for a cache that dies after its owner', {}, false, () => true, [true, false]],
    ['are left to the owner of a dead cache', {}, true, () => true, [false, false]],
    [
      "stay for a dead owner's cache that answers over one family",
      { families: BOTH },
      false,
      ({ family }: Request) => family === 'ipv6',
      [false, true],
    ],
  ] as const) {
    it(outcome, () => {
      const fleet = settled({ ...options, groups: { ...TWO, c: { members: 1, cachegroups: { c1: 1 } } } });
      if (!hasOwner) fleet.kill('a-0');
      const caches = cachesOf(silence(fleet, (one) => one.cache === cache && isSilent(one)).pass(20_000));
      assert.deepEqual([caches.hasDiedUnpolled(cache), caches.restsOnAnswer(cache)], expected);
    });
  }

  it('do not end for a cache that has no result yet', () => {
    assert.equal(cachesOf(new ScriptedFleet()).hasDiedUnpolled(cache), false);
  });

  for (const [situation, share, silentTo, expected] of [
    ['both get answers', 'a1', [], false],
    ['this monitor has lost its path', 'a1', ['a-0'], true],
    ['only that member polls a cache', 'a1-1', [], true],
    ['only that member polls a cache, and gets no answer', 'a1-1', ['a-1'], false],
  ] as const) {
    it(`of another member are ${expected ? '' : 'not '}fetched if ${situation}`, () => {
      const fleet = settled({ groups: PAIR });
      fleet.monitor('a-0').pollOnly(share);
      silence(fleet, (one) => one.cache === cache && silentTo.some((name) => name === one.monitor));
      assert.equal(cachesOf(fleet.pass(12_000), 'a-0').reliesOnOthers(a), expected);
    });
  }
});

describe('older monitors', () => {
  const OVERLOAD = 'REPORTED - available; bond0: maximum bandwidth exceeded';
  const FAILURE = 'REPORTED - id a1-0 url http://a1-0 fetch error: EOF';
  const AVAILABLE = 'REPORTED - available';

  function receive(fleet: ScriptedFleet, group: typeof a, text: string): ScriptedFleet {
    const isAvailable = text === AVAILABLE;
    const families = { ipv4Available: isAvailable, ipv6Available: false };
    const verdict = { isAvailable, ...families, cause: parseStatusText(text), lastPollMs: 1 };
    fleet.monitor('b-0').older.receive(group, '', new Map([[cache, verdict]]), fleet.nowMs);
    return fleet;
  }

  function withoutOwner(): ScriptedFleet {
    const fleet = new ScriptedFleet({ groups: TWO, settings: { secondOpinionMs: 0 } });
    fleet.kill('a-0');
    return fleet.pass(1000);
  }

  for (const [source, story, expected] of [
    ["an older group's answer", () => receive(withoutOwner(), a, AVAILABLE), true],
    ["an older group's failure", () => receive(withoutOwner(), a, FAILURE), false],
    ["an older member's answer", () => receive(withoutOwner(), b, AVAILABLE), false],
    ["a current group's answer", settled, false],
    ['nothing yet', withoutOwner, false],
  ] as const) {
    it(`${expected ? 'do not get' : 'may get'} a verdict in ?local that rests on ${source}`, () => {
      assert.equal(cachesOf(story()).isSecondHand(cache, b), expected);
    });
  }

  for (const [finding, text, expected] of [
    ['an overload that a second opinion cannot measure', OVERLOAD, true],
    ['that it is healthy', AVAILABLE, false],
  ] as const) {
    it(`${expected ? 'do not get' : 'get'} a cache in ?raw if they have found ${finding}`, () => {
      const fleet = receive(withoutOwner().pass(8000), a, text);
      assert.equal(cachesOf(fleet).cannotMeasureVerdict(cache), expected);
    });
  }

  it('get a cache in ?raw whose overload a current monitor has found', () => {
    const fleet = withoutOwner().pass(8000);
    const { verdicts } = fleet.monitor('b-0');
    const own = cachesOf(fleet).find(cache, 'ipv4')?.own ?? assert.fail();
    const verdict = { ...own.verdict, isAvailable: false, cause: parseStatusText(OVERLOAD) };
    const observer = { group: a, name: 'a-0', sharesPaths: true };
    const observation = { ...own, observer, verdict, result: 'unhealthy', isScheduled: true } as const;
    verdicts.run({ kind: 'heard', monitors: [observer], timeMs: fleet.nowMs });
    const observations = [{ caches: [cache], family: 'ipv4', observation } as const];
    verdicts.run({ kind: 'reported', observations, summaries: [] });
    assert.deepEqual(fleet.monitor('b-0').down, [cache]);
    assert.equal(cachesOf(fleet).cannotMeasureVerdict(cache), false);
  });

  it('do not get a last state while second opinions are under way', () => {
    const fleet = settled();
    fleet.replyTo = (one) => (one.cache === cache ? 'erroring' : 'healthy');
    assert.ok(fleet.until(() => cachesOf(fleet, 'a-0').isUnknown(cache), 4000) < Infinity);
    assert.deepEqual(fleet.monitor('a-0').down, []);
  });

  it('get a cache that second opinions keep up', () => {
    const fleet = silence(settled(), (one) => one.cache === cache && one.group === a).pass(10_000);
    assert.equal(cachesOf(fleet, 'a-0').isUnknown(cache), false);
  });

  it('get a cache that answers its owner over one family, while the other is in doubt', () => {
    const fleet = settled({ families: BOTH });
    fleet.replyTo = (one) => (one.cache === cache && one.family === 'ipv6' ? 'erroring' : 'healthy');
    assert.equal(
      fleet.until(() => cachesOf(fleet, 'a-0').isUnknown(cache), 8000),
      Infinity,
    );
  });
});

describe('a monitor that catches up after an outage', () => {
  it('waits for the second opinions that had begun by then, and for no others', () => {
    const fleet = settled();
    const [caches, beforeMs] = [cachesOf(fleet, 'a-0'), fleet.nowMs];
    fleet.replyTo = (one) => (one.cache === cache ? 'erroring' : 'healthy');
    fleet.until(() => caches.isUnknown(cache));
    assert.deepEqual([caches.awaitsOpinions(fleet.nowMs), caches.awaitsOpinions(beforeMs)], [true, false]);
    fleet.until(() => fleet.monitor('a-0').down.length > 0);
    assert.equal(caches.awaitsOpinions(fleet.nowMs), false);
  });
});

describe('the readiness gate', () => {
  /** The owner fails at once, and second opinions take a while. */
  function failSlowly(fleet: ScriptedFleet): ScriptedFleet {
    fleet.replyTo = (one) =>
      one.cache === cache ? { ...REPLIES.erroring, delayMs: one.group === a ? 1 : 900 } : 'healthy';
    return fleet;
  }
  const closesWithin = (fleet: ScriptedFleet, ms: number): boolean =>
    fleet.until(() => cachesOf(fleet, 'a-0').waitingReason() !== null, ms) < Infinity;

  it("waits for the second opinions on another monitor's last state", () => {
    const fleet = settled({ settings: { groupFailoverMs: 0 } });
    fleet.kill('a-0');
    const { does } = failSlowly(fleet.pass(20_000)).start('a-0');
    does.poll = false;
    fleet.pass(500);
    does.poll = true;
    assert.equal(closesWithin(fleet, 5000), true);
    assert.equal(cachesOf(fleet, 'a-0').waitingReason(), 'the last state of a1-0 is not checked yet');
    assert.equal(cachesOf(fleet.pass(5000), 'a-0').waitingReason(), null);
  });

  it('does not wait for a cache whose answers this monitor has seen', () => {
    assert.equal(closesWithin(failSlowly(settled()), 8000), false);
  });

  it('does not name a last state for a new cache, which has none', () => {
    const fleet = failSlowly(settled({ servers: { 'a1-0': { status: 'OFFLINE' } } }));
    fleet.replan({ servers: {} });
    assert.equal(closesWithin(fleet, 8000), false);
  });
});
