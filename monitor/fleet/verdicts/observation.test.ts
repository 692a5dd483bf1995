import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { groupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { type Findings, HEALTHY } from '../../health/cause.ts';
import { described } from '../../health/findings.ts';
import { type Address, newAddress, type ObservedCache } from './address.ts';
import { FAMILIES } from './families.ts';
import type { Observation } from './observation.ts';
import { newObserver } from './roster-rows.ts';
import { NO_CONFIG } from './verdicts-config.ts';

const NOW = 100_000;

const monitorOf = (group: string) =>
  newObserver({ group: groupName(group), name: `${group}-0`, sharesPaths: true });
const [owner, self] = [monitorOf('a'), monitorOf('b')];

type Poll = Partial<Observation>;

const verdictOf = (ipv4Available: boolean, findings?: Findings, ipv6Available = false) => ({
  ...{ isAvailable: ipv4Available || ipv6Available, ipv4Available, ipv6Available },
  cause: findings ? described('a finding', findings) : HEALTHY,
});

const healthy: Poll = {};
const failed: Poll = { result: 'failed', verdict: verdictOf(false, {}), sinceMs: 0 };
const withdrawn: Poll = { ...failed, result: 'unhealthy' };
const overloaded: Poll = { ...withdrawn, verdict: verdictOf(false, { overload: 'limit' }) };

const pollAt = (atMs: number, poll: Poll): Observation => ({
  ...{ observer: owner, result: 'healthy', verdict: verdictOf(true), isScheduled: true, isConfirmed: false },
  ...{ atMs, sinceMs: null, lastPollMs: atMs, sequence: atMs, changedMs: 0, ...poll },
});

/** Returns the address of a protected cache, whose poll of three seconds ago is known. */
function addressAfter(before: Poll | null, family: Family = 'ipv4'): Address {
  const monitored = { hasIpv4: true, hasIpv6: true, protection: {} };
  const cache = { cachegroup: 'a1', state: { monitored }, addresses: [] } as unknown as ObservedCache;
  const address = newAddress(cache, family, 0);
  if (before !== null) address.add(pollAt(NOW - 3000, before), self.group, NOW - 3000);
  return address;
}

/** Says how a poll is passed on: in an early report, as a row or in a summary, or only in the next whole report. */
function passedOn(address: Address, poll: Poll): 'row' | 'summary' | 'later' {
  const next = pollAt(NOW, poll);
  const notifies = address.add(next, self.group, NOW);
  assert.deepEqual([address.changedMs === NOW, next.changedMs === NOW], [notifies, notifies]);
  return address.eventMs === NOW ? 'row' : notifies ? 'summary' : 'later';
}

type Case = readonly [what: string, before: Poll | null, next: Poll];

describe('other monitors hear early of', () => {
  const cases: readonly Case[] = [
    ['a cache that withdraws itself', healthy, withdrawn],
    ['a failing cache that answers again, but is unhealthy', failed, withdrawn],
    ['the proof that the network worked during a failure', failed, { ...failed, isConfirmed: true }],
    [
      'an overloaded cache that is now only slow, and so needs second opinions',
      overloaded,
      { ...overloaded, verdict: verdictOf(false, { overload: 'limit', isOnlySlow: true }) },
    ],
    ['an overloaded cache that withdraws itself, which no minimum may keep', overloaded, withdrawn],
    ['an overloaded cache whose next poll is overdue', overloaded, { ...overloaded, sinceMs: NOW + 1 }],
    ['a deputy that has become the stand-in', { isScheduled: false }, healthy],
    ['a new poller that can now measure the bandwidth', { lacks: ['rates'] }, healthy],
    ['the return of the other IP family', healthy, { verdict: verdictOf(true, undefined, true) }],
    ["a deputy's first answer", null, { isScheduled: false }],
    ['a first answer that cannot end an overload yet', null, { lacks: ['rates'] }],
    ['a first answer whose next poll is overdue already', null, { sinceMs: NOW + 1 }],
    [
      'a first finding, even if its report does not say when it began',
      null,
      { ...overloaded, sinceMs: null },
    ],
  ];
  for (const [what, before, next] of cases)
    it(what, () => assert.equal(passedOn(addressAfter(before), next), 'row'));

  for (const family of FAMILIES) {
    it(`a failing cache whose service URL passes again over ${family}`, () => {
      const serving = { ...failed, verdict: verdictOf(false, { overload: 'unmeasured' }) };
      assert.equal(passedOn(addressAfter(failed, family), serving), 'row');
    });
  }

  it('the first good polls of this group, but only in a summary', () =>
    assert.equal(passedOn(addressAfter(null), { observer: self }), 'summary'));
});

describe('the next whole report is soon enough for', () => {
  const cases: readonly Case[] = [
    ['the first good poll of another group', null, healthy],
    ['another good poll', healthy, healthy],
    ['another failure', failed, failed],
    ['another poll that finds the overload', overloaded, overloaded],
    [
      'a failure that only repeats what a poll over the other IP family has found',
      failed,
      { ...failed, verdict: verdictOf(false, {}, true) },
    ],
    [
      'a good poll whose text says that the other IP family is slow',
      healthy,
      { verdict: verdictOf(true, { overload: 'limit', isOnlySlow: true }) },
    ],
    [
      'a good poll whose text says that the other IP family has no payload',
      healthy,
      { verdict: verdictOf(true, { overload: 'unmeasured' }) },
    ],
  ];
  for (const [what, before, next] of cases)
    it(what, () => assert.equal(passedOn(addressAfter(before), next), 'later'));
});

describe('during the wait for second opinions', () => {
  function waitingAfter(before: Poll | null, downBy?: Poll): Address {
    const address = addressAfter(before);
    address.startDoubt(3000, NOW - 1000);
    if (downBy) address.setDecision({ row: 'down', by: pollAt(NOW, downBy) }, self, NO_CONFIG, NOW);
    return address;
  }

  it('a repeated failure is passed on early', () =>
    assert.equal(passedOn(waitingAfter(failed), failed), 'row'));

  it('a first good poll is passed on with its exact time', () =>
    assert.equal(passedOn(waitingAfter(null), healthy), 'row'));

  it('repeated failures stop being news once the cache is down, but answers do not', () => {
    assert.equal(passedOn(waitingAfter(failed, failed), failed), 'later');
    assert.equal(passedOn(waitingAfter(healthy, failed), healthy), 'row');
  });

  it("failures stay news if only an older monitor's verdict has taken the cache down", () =>
    assert.equal(passedOn(waitingAfter(failed, { ...failed, isUndated: true }), failed), 'row'));
});

describe("a monitor's failure", () => {
  function resultAfter(failure: Poll, answer: Poll): string | undefined {
    const address = addressAfter({ ...failed, ...failure });
    address.add(pollAt(NOW, answer), self.group, NOW);
    return address.observations[0]?.result;
  }

  it('stays when a relay delivers its earlier answer late', () =>
    assert.equal(resultAfter({}, { sequence: NOW - 6000 }), 'failed'));

  it('yields to its answer after a restart that has set its clock back', () =>
    assert.equal(resultAfter({ atMs: NOW - 8000 }, { sequence: 1 }), 'healthy'));

  it('yields to a later undated answer, which a relay with another clock has numbered', () =>
    assert.equal(resultAfter({ isUndated: true }, { isUndated: true, sequence: 1 }), 'healthy'));
});
