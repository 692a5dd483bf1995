import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName, profileName } from '../../../common/ids.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import type { Observation } from './observation.ts';
import { pathKey } from './paths.ts';
import { REPLIES } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import type { ScriptedMonitor } from './testing/scripted-monitor.ts';
import { HOP_MS, TICK_MS } from './timing.ts';

const cache = cacheName('a1-0');
const BOTH = ['ipv4', 'ipv6'] as const;
const TWO_MEMBERS = { a: { members: 2, cachegroups: { a1: 3 } }, b: { members: 1, cachegroups: { b1: 2 } } };

/** Returns what c-0 has learned of a monitor's polls of a1-0, once the news has arrived. */
function reported(fleet: ScriptedFleet, name: string): Observation | undefined {
  const reader = fleet.monitor('c-0');
  fleet.fetchReport(reader, fleet.monitor(name));
  fleet.pass(2 * TICK_MS);
  return reader.verdicts.known.caches
    .find(cache, 'ipv4')
    ?.observations.find((one) => one.observer.name === name);
}

/** Ends a poll of a1-0 now, for the cases that the script does not have. */
function endPoll(fleet: ScriptedFleet, reply: keyof typeof REPLIES, changes: Partial<ParsedPoll> = {}): void {
  const { states, verdicts } = fleet.monitor('a-0');
  const { outcome, response } = REPLIES[reply];
  const times = { endMs: fleet.nowMs, monotonicMs: fleet.nowMs, durationMs: 5 };
  const poll: ParsedPoll = { cache, family: 'ipv4', poller: 'health', outcome, ...times, ...changes };
  states.record(poll);
  verdicts.polled(poll, response);
}

const reviewsOf = (monitor: ScriptedMonitor, sinceMs: number): number =>
  monitor.effects('publish', sinceMs).filter(({ verdicts }) => verdicts.has(cache)).length;

describe('the start of the failures that an owner reports', () => {
  /** Returns true if that start is before `between`. */
  function continues(between: (fleet: ScriptedFleet) => void): boolean {
    const fleet = ScriptedFleet.settled({ profile: { protection: { 'health.rise': 3 } } });
    fleet.monitor('a-0').does.poll = false;
    fleet.replyTo = (request) => (request.cache === cache ? 'erroring' : 'healthy');
    endPoll(fleet, 'erroring');
    endPoll(fleet.pass(HOP_MS), 'erroring');
    const { nowMs } = fleet.pass(HOP_MS);
    between(fleet);
    endPoll(fleet.pass(HOP_MS), 'erroring');
    return (reported(fleet, 'a-0')?.sinceMs ?? assert.fail()) < nowMs;
  }

  it('is new after an answer, even if that was too little for `health.rise`', () => {
    assert.equal(
      continues((fleet) => endPoll(fleet, 'healthy')),
      false,
    );
  });

  it('is new after a time in which it has not polled the cache', () => {
    assert.equal(
      continues((fleet) => fleet.pass(2 * INTERVAL_MS)),
      false,
    );
  });

  it('stays if only stat polls are answered', () => {
    assert.equal(
      continues((fleet) => endPoll(fleet, 'healthy', { poller: 'stat' })),
      true,
    );
  });

  it('stays after a timeout that a newer stat poll outweighs', () => {
    const fleet = ScriptedFleet.settled();
    const owner = fleet.monitor('a-0');
    owner.does.poll = false;
    endPoll(fleet, 'withdrawn', { poller: 'stat' });
    owner.verdicts.retried(cache, 'ipv4');
    const { nowMs } = fleet.pass(1000);
    endPoll(fleet, 'silent', { durationMs: 2000 });
    endPoll(fleet.pass(HOP_MS), 'erroring');
    assert.ok((reported(fleet, 'a-0')?.sinceMs ?? assert.fail()) < nowMs);
  });
});

it('a monitor that was paused dates a timeout after the pause, but an error page before it', () => {
  for (const reply of ['silent', 'erroring'] as const) {
    const fleet = ScriptedFleet.settled();
    fleet.monitor('a-0').does.poll = false;
    const { nowMs: monotonicMs } = fleet.pass(10);
    endPoll(fleet.pass(INTERVAL_MS), reply, { monotonicMs });
    const { atMs } = reported(fleet, 'a-0') ?? assert.fail();
    assert.equal(atMs > monotonicMs + HOP_MS, reply === 'silent');
  }
});

describe("an owner's path", () => {
  const path = pathKey('ipv4', cachegroupName('a1'));

  it('is lost from its first failure until its next answer', () => {
    const fleet = ScriptedFleet.settled();
    const { paths, self } = fleet.monitor('a-0').verdicts.known;
    const { nowMs } = fleet;
    fleet.replyTo = ({ group, cachegroup }) => (group === 'a' && cachegroup === 'a1' ? 'silent' : 'healthy');
    fleet.pass(9000);
    assert.deepEqual(paths.unreachableFrom([self]), ['a1']);
    // The first poll is overdue after a second.
    assert.ok((self.paths.get(path)?.failingMs ?? Infinity) < nowMs + 1000 + HOP_MS);
    fleet.replyTo = () => 'healthy';
    fleet.pass(INTERVAL_MS);
    assert.deepEqual(paths.unreachableFrom([self]), []);
  });

  it('does not fail with one cache whose neighbour has just answered', () => {
    const fleet = ScriptedFleet.settled();
    const owner = fleet.monitor('a-0');
    owner.does.poll = false;
    owner.poll('a1-1');
    endPoll(fleet.pass(10), 'erroring');
    assert.equal(owner.verdicts.known.self.paths.get(path)?.failingMs, null);
  });
});

describe('an overload', () => {
  it('counts before the last answer of a dead member expires', () => {
    const fleet = ScriptedFleet.settled({ groups: TWO_MEMBERS });
    fleet.monitor('a-1').does.poll = false;
    fleet.replyTo = (request) => (request.cache === cache ? 'overloaded' : 'healthy');
    assert.deepEqual(fleet.pass(2 * INTERVAL_MS).monitor('b-0').down, [cache]);
  });

  it('is reported with the time at which it began', () => {
    const fleet = ScriptedFleet.settled();
    const { nowMs } = fleet;
    fleet.replyTo = (request) => (request.cache === cache ? 'overloaded' : 'healthy');
    assert.ok((reported(fleet.pass(3 * INTERVAL_MS), 'a-0')?.sinceMs ?? Infinity) < nowMs + INTERVAL_MS);
  });
});

it('the polls of a healthy CDN cause no notifications', () => {
  const fleet = ScriptedFleet.settled();
  const { nowMs } = fleet;
  assert.deepEqual(fleet.pass(INTERVAL_MS).monitor('a-0').effects('notify', nowMs), []);
});

describe("a new poller's first answer", () => {
  it('is not the first state that routers get, because it has no rates', () => {
    const fleet = new ScriptedFleet();
    assert.equal(reported(fleet.pass(1000), 'a-0'), undefined);
    assert.equal(reported(fleet.pass(INTERVAL_MS), 'a-0')?.result, 'healthy');
  });

  it('is reviewed once, however many stat polls follow', () => {
    const fleet = new ScriptedFleet({ families: BOTH }).pass(INTERVAL_MS + 1000);
    const owner = fleet.monitor('a-0');
    const { nowMs } = fleet.pass(1);
    owner.verdicts.measured(cache);
    assert.equal(reviewsOf(owner, nowMs), 0);
  });

  it('keeps up a cache that its owner has lost', () => {
    const fleet = ScriptedFleet.settled();
    const standIn = fleet.monitor('b-0');
    standIn.pollOnly('a1', 'b1');
    standIn.poll(cache);
    assert.equal(reported(fleet.pass(200), 'b-0')?.result, 'healthy');
  });

  it('replaces its failed second opinion on a cache that has never had a state', () => {
    const fleet = new ScriptedFleet();
    const standIn = fleet.monitor('b-0');
    fleet.kill('a-0');
    fleet.replyTo = (request) => (request.cachegroup === 'a1' ? 'silent' : 'healthy');
    assert.equal(reported(fleet.pass(9000), 'b-0')?.result, 'failed');
    fleet.replyTo = () => 'healthy';
    standIn.pollOnly('a1', 'b1');
    standIn.poll(cache);
    assert.equal(reported(fleet.pass(200), 'b-0')?.result, 'healthy');
  });
});

it('a starting monitor reports a failure although the other IP family still waits for `health.fall`', () => {
  const fleet = new ScriptedFleet({ families: BOTH, profile: { protection: { 'health.fall': 2 } } });
  fleet.monitor('a-0').does.poll = false;
  for (const family of ['ipv4', 'ipv6', 'ipv4'] as const)
    endPoll(fleet.pass(TICK_MS), 'erroring', { family });
  assert.equal(reported(fleet, 'a-0')?.result, 'failed');
});

it('deputies bring up the caches of a group that has never started', () => {
  const fleet = new ScriptedFleet();
  fleet.kill('a-0');
  assert.match(fleet.pass(9000).monitor('b-0').statusOf(cache), /available/);
});

it('only its owner reports a cache that cannot be polled, once per interval', () => {
  const fleet = ScriptedFleet.settled({ servers: { [cache]: { profile: profileName('missing') } } });
  assert.deepEqual([reported(fleet, 'a-0')?.result, reported(fleet, 'b-0')], ['unhealthy', undefined]);
  const times = Array.from({ length: 4 }, () => reported(fleet.pass(HOP_MS), 'a-0')?.sequence);
  assert.ok(new Set(times).size <= 2);
});

describe('the last poll of a monitor that hands a cache over', () => {
  it("no longer counts as an owner's", () => {
    const fleet = ScriptedFleet.settled().pass(1000);
    fleet.monitor('a-0').pollOnly('a1-1', 'a1-2');
    assert.equal(reported(fleet.pass(TICK_MS), 'a-0')?.isScheduled, false);
  });

  it('still does if the cache comes back within a tick', () => {
    const fleet = ScriptedFleet.settled().pass(1000);
    const owner = fleet.monitor('a-0');
    owner.pollOnly('a1-1', 'a1-2');
    fleet.fetchReport(owner, fleet.monitor('b-0'));
    owner.pollOnly('a1');
    assert.equal(reported(fleet.pass(TICK_MS), 'a-0')?.isScheduled, true);
  });
});

it('a deputy does not poll the other IP family early after every failure', () => {
  const fleet = ScriptedFleet.settled({ families: BOTH, profile: { connectionTimeoutMs: 4000 } });
  fleet.kill('a-0');
  fleet.replyTo = (request) => (request.cache === cache && request.family === 'ipv4' ? 'silent' : 'healthy');
  const { nowMs } = fleet.pass(15_000);
  const polls = fleet
    .pass(4 * INTERVAL_MS)
    .monitor('b-0')
    .effects('send-opinion', nowMs)
    .filter(({ poll }) => poll.cache === cache && poll.family === 'ipv6');
  assert.equal(polls.length, 4);
});

it('a stand-in polls the other IP family early once, although its second opinions have failed before', () => {
  const fleet = ScriptedFleet.settled({ families: BOTH });
  const standIn = fleet.monitor('b-0');
  fleet.replyTo = (request) =>
    request.cache === cache && request.family === 'ipv4' ? 'erroring' : 'healthy';
  assert.equal(reported(fleet.pass(9000), 'b-0')?.result, 'failed');
  standIn.pollOnly('a1', 'b1');
  standIn.does.poll = false;
  const early = [1, 2].map(() => {
    const { nowMs } = fleet.pass(1);
    standIn.poll(cache, 'ipv4');
    fleet.pass(HOP_MS);
    return standIn.effects('poll-soon', nowMs).map(({ family }) => family);
  });
  assert.deepEqual(early, [['ipv6'], []]);
});
