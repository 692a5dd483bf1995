import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import { MAX_OPINION_REQUESTS } from '../../api/observations-route.ts';
import type { FleetOptions } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import { HOP_MS, TICK_MS } from './timing.ts';

const LIFETIME_MS = 2 * INTERVAL_MS;

/** Groups of one monitor. Group e is the farthest, so it is no deputy. */
function fleetOf(names: string, options: FleetOptions = {}, size = 3): ScriptedFleet {
  const groups = [...names].map((name) => [
    name,
    { members: 1, cachegroups: { [`${name}1`]: name === 'a' ? size : 1 } },
  ]);
  const fleet = new ScriptedFleet({ groups: Object.fromEntries(groups), ...options });
  fleet.roundTripMs = (one, other) => (one === other ? 1 : [one, other].includes('e') ? 220 : 100);
  return fleet.pass(3 * INTERVAL_MS);
}

/** Group a asks a monitor for a second opinion on a1-0. */
function request(fleet: ScriptedFleet, name: string, ageMs = 0, lifetimeMs = LIFETIME_MS): ScriptedFleet {
  const requests = [['a1-0', 'ipv4', ageMs, lifetimeMs] as const];
  fleet.monitor(name).verdicts.run({ kind: 'asked', group: groupName('a'), relay: [], requests });
  return fleet;
}

const opinionsOf = ({ requests }: ScriptedFleet, name: string): number =>
  requests.filter(({ monitor, kind }) => monitor === name && kind === 'opinion').length;

/** Returns the caches that a monitor's next request to a group names. */
function nextRequest(fleet: ScriptedFleet, from: string, to: string, relay: string[] = []): string[] {
  const wanted = { isWhole: true, wantsPaths: false, cursor: 0, relay };
  const { checks } = fleet.monitor(from).reports.request(groupName(to), wanted);
  return checks.map(([cache]) => cache);
}

/** Makes a monitor unable to connect to the others, which still poll it. */
function deafen(fleet: ScriptedFleet, name: string): ScriptedFleet {
  fleet.canConnect = (from) => from.name !== name;
  return fleet.pass(LIFETIME_MS + HOP_MS);
}

/** Such a monitor does not poll the caches of groups that it cannot hear, unless it is asked to. */
const NO_TAKEOVERS = { settings: { groupFailoverMs: 0 } };

describe('a monitor that cannot connect to the others', () => {
  it('keeps a cache up for as long as its owner fails, and then stops polling it', () => {
    const fleet = deafen(fleetOf('ab', NO_TAKEOVERS), 'b-0');
    fleet.replyTo = ({ group, cache }) => (group === 'a' && cache === 'a1-0' ? 'silent' : 'healthy');
    assert.equal(
      fleet.until(() => fleet.monitor('a-0').down.length > 0, 20_000),
      Infinity,
    );
    assert.ok(opinionsOf(fleet, 'b-0') >= Math.floor(20_000 / INTERVAL_MS), 'it polls in every interval');
    fleet.replyTo = () => 'healthy';
    const before = opinionsOf(fleet.pass(INTERVAL_MS + LIFETIME_MS), 'b-0');
    assert.equal(opinionsOf(fleet.pass(2 * INTERVAL_MS), 'b-0'), before);
  });

  it('polls on request without waiting for a report', () => {
    const fleet = request(deafen(fleetOf('ab', NO_TAKEOVERS), 'b-0'), 'b-0');
    assert.equal(opinionsOf(fleet.pass(TICK_MS), 'b-0'), 1);
  });

  it('polls again before the interval is over if the cache fails a second time', () => {
    const fleet = request(deafen(fleetOf('ab', NO_TAKEOVERS), 'b-0'), 'b-0');
    request(fleet.pass(INTERVAL_MS - HOP_MS), 'b-0');
    assert.equal(opinionsOf(fleet.pass(TICK_MS), 'b-0'), 2);
  });

  it('is told of a new failure first, and of too many lasting ones in turns', () => {
    const size = MAX_OPINION_REQUESTS + 10;
    const fleet = deafen(fleetOf('ab', NO_TAKEOVERS, size), 'b-0');
    fleet.replyTo = ({ cachegroup, cache }) =>
      cachegroup === 'a1' && cache !== 'a1-0' ? 'erroring' : 'healthy';
    fleet.pass(3 * INTERVAL_MS);
    const twoRequests = [1, 2].flatMap(() => nextRequest(fleet, 'a-0', 'b'));
    assert.equal(new Set(twoRequests).size, size - 1);
    fleet.replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'erroring' : 'healthy');
    fleet.monitor('a-0').poll('a1-0');
    assert.equal(nextRequest(fleet.pass(10), 'a-0', 'b')[0], 'a1-0');
  });
});

describe('a request for a second opinion', () => {
  it('makes the monitor ask for a report once, however often it is repeated', () => {
    const fleet = fleetOf('ab');
    const sinceMs = fleet.nowMs;
    request(request(fleet, 'b-0'), 'b-0');
    assert.equal(fleet.monitor('b-0').effects('ask', sinceMs).length, 1);
  });

  it('costs no poll if the cache has answered its owner since', () => {
    const fleet = request(fleetOf('ab'), 'b-0', 3 * INTERVAL_MS);
    assert.equal(opinionsOf(fleet.pass(LIFETIME_MS), 'b-0'), 0);
  });

  it('is carried out if no report comes, but not before one could have', () => {
    const fleet = request(fleetOf('ab').pass(HOP_MS), 'b-0');
    assert.equal(opinionsOf(fleet.pass(HOP_MS - TICK_MS), 'b-0'), 0);
    assert.equal(opinionsOf(fleet.pass(HOP_MS), 'b-0'), 1);
  });

  it('adds no polls to those of a stand-in', () => {
    const fleet = fleetOf('ab');
    fleet.replyTo = ({ group, cache }) => (group === 'a' && cache === 'a1-0' ? 'erroring' : 'healthy');
    fleet.monitor('b-0').pollOnly('a1', 'b1');
    const sinceMs = fleet.pass(4 * INTERVAL_MS).nowMs;
    request(fleet, 'b-0', 4 * INTERVAL_MS).pass(LIFETIME_MS);
    assert.deepEqual(fleet.monitor('b-0').effects('poll-soon', sinceMs), []);
  });

  it('leaves a failure that the monitor knows of to the deputies, and needs no report', () => {
    const fleet = fleetOf('abcde');
    fleet.replyTo = ({ cache }) => (cache === 'a1-0' ? 'erroring' : 'healthy');
    const sinceMs = fleet.pass(2 * INTERVAL_MS).nowMs;
    request(fleet, 'e-0');
    assert.deepEqual(fleet.monitor('e-0').effects('ask', sinceMs), []);
    assert.equal(opinionsOf(fleet.pass(INTERVAL_MS), 'e-0'), 0);
  });

  for (const [title, ageMs, lifetimeMs, isDeaf, expected] of [
    ['is passed on while it is new', 0, LIFETIME_MS, false, ['a1-0']],
    ['is not passed on shortly before it ends, so it cannot circle', 0, 3 * HOP_MS, false, []],
    [
      'for a lasting failure is not passed on to a group that gets reports',
      LIFETIME_MS,
      LIFETIME_MS,
      false,
      [],
    ],
    [
      'for a lasting failure is passed on to a group that gets none',
      LIFETIME_MS,
      LIFETIME_MS,
      true,
      ['a1-0'],
    ],
  ] as const) {
    it(title, () => {
      const fleet = fleetOf('abc', NO_TAKEOVERS);
      fleet.canConnect = (from, to) => to.name !== 'a-0' && !(isDeaf && from.name === 'c-0');
      request(fleet.pass(LIFETIME_MS + HOP_MS), 'b-0', ageMs, lifetimeMs);
      assert.deepEqual(nextRequest(fleet.pass(HOP_MS + TICK_MS), 'b-0', 'c'), expected);
    });
  }
});

describe('the owner of a failing cache', () => {
  /** Its polls fail, and it has not asked for a report since. */
  function fail(fleet: ScriptedFleet, caches: readonly string[]): ScriptedFleet {
    fleet.pass(HOP_MS).replyTo = ({ cache }) => (caches.includes(cache) ? 'silent' : 'healthy');
    fleet.monitor('a-0').does.ask = false;
    for (const cache of caches) fleet.monitor('a-0').poll(cache);
    return fleet.pass(1400);
  }

  it('asks only the deputies, and a group that relays one', () => {
    const fleet = fail(fleetOf('abcde'), ['a1-0']);
    assert.deepEqual(nextRequest(fleet, 'a-0', 'b'), ['a1-0']);
    assert.deepEqual(nextRequest(fleet, 'a-0', 'e'), []);
    assert.deepEqual(nextRequest(fleet, 'a-0', 'e', ['b']), ['a1-0']);
  });

  it('asks the other groups about one cache if the whole cachegroup is silent', () => {
    const fleet = fail(fleetOf('abcde'), ['a1-0', 'a1-1', 'a1-2']);
    assert.equal(nextRequest(fleet, 'a-0', 'b').length, 3);
    assert.equal(nextRequest(fleet, 'a-0', 'e').length, 1);
  });

  it('asks once, and the deputies do not repeat its request', () => {
    const fleet = fleetOf('abc');
    fleet.replyTo = ({ cache }) => (cache === 'a1-0' ? 'silent' : 'healthy');
    fleet.monitor('b-0').does.ask = false;
    fleet.pass(1100).fetchReport(fleet.monitor('b-0'), fleet.monitor('a-0'));
    assert.deepEqual(nextRequest(fleet.pass(200), 'b-0', 'c'), []);
    assert.deepEqual(nextRequest(fleet.pass(1000), 'a-0', 'c'), []);
  });

  it('does not ask about a cache that is down already', () => {
    const fleet = fail(fleetOf('abc'), ['a1-0']).pass(INTERVAL_MS);
    assert.deepEqual(nextRequest(fleet, 'a-0', 'b'), []);
  });

  it('does not ask if second opinions are off', () => {
    const fleet = fail(fleetOf('abc', { settings: { secondOpinionMs: 0 } }), ['a1-0']);
    assert.deepEqual(nextRequest(fleet, 'a-0', 'b'), []);
  });

  it("is the only one that keeps asking while a deputy's answer from before the failure keeps the cache up", () => {
    const fleet = fleetOf('abc');
    fleet.replyTo = ({ group, cache }) => (group === 'a' && cache === 'a1-0' ? 'erroring' : 'healthy');
    fleet.pass(HOP_MS * 2).replyTo = () => 'healthy';
    fleet.monitor('a-0').poll('a1-0');
    fleet.pass(HOP_MS * 2).replyTo = ({ cache }) => (cache === 'a1-0' ? 'erroring' : 'healthy');
    fleet.canConnect = (_, to) => to.name !== 'a-0';
    for (const name of ['b-0', 'c-0']) fleet.monitor(name).does.tick = false;
    fleet.monitor('a-0').poll('a1-0');
    assert.deepEqual(nextRequest(fleet.pass(2 * HOP_MS), 'a-0', 'b'), ['a1-0']);
    fleet.canConnect = () => true;
    fleet.fetchReport(fleet.monitor('b-0'), fleet.monitor('a-0'));
    assert.deepEqual(nextRequest(fleet.pass(2 * TICK_MS), 'b-0', 'c'), []);
  });
});

it('a second opinion on request waits for `health.fall` after its own answer', () => {
  const fleet = fleetOf('ab', { profile: { protection: { 'health.fall': 3 } } });
  const address = fleet.monitor('b-0').verdicts.known.caches.find(cacheName('a1-0'), 'ipv4');
  fleet.monitor('a-0').does.poll = false;
  request(fleet, 'b-0').until(() => address?.own?.result === 'healthy');
  // A new assignment reviews every cache, which must not outdate the answer.
  fleet.pass(TICK_MS).replan({});
  fleet.replyTo = () => 'erroring';
  request(fleet.pass(HOP_MS), 'b-0').until(() => opinionsOf(fleet, 'b-0') === 2);
  fleet.pass(2 * TICK_MS);
  assert.deepEqual([opinionsOf(fleet, 'b-0'), address?.own?.result], [2, 'healthy']);
});
