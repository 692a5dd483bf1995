import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { HEALTHY } from '../health/cause.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import { statusText } from '../health/status-text.ts';
import { DOWN, judge } from '../health/verdict.ts';
import { planHealth } from '../pipeline/cache-plan.ts';
import { cacheServer, networkInterface, profile, sample, snapshotOf } from '../testing/configs.ts';
import { TestStates } from '../testing/test-states.ts';

const edge1 = cacheName('edge-1');
const both = cacheServer('edge-1', { interfaces: [networkInterface(['192.0.2.1', '2001:db8::1'])] });
const onlyIpv6 = cacheServer('edge-1', { interfaces: [networkInterface(['2001:db8::1'])] });
const second = { upFrom: groupName('amer'), failing: ['emea'], answer: { by: 'amer', cause: HEALTHY } };

const FROM_AMER = { from: 'amer', lastPollMs: 7, receivedMs: 9 };
const refused = { kind: 'error', reason: 'refused' } as const;

/** Sets up a cache that is available over both families. */
function availableCache(profiles = [profile()]) {
  const states = new TestStates('scripted');
  const { health } = planHealth(snapshotOf({ caches: [both], profiles }), {
    cachePollingProtocol: 'both',
    statPolling: false,
  });
  states.apply(health, 0);
  const poll = (changes: Partial<ParsedPoll>): boolean =>
    states.record({
      ...{ cache: edge1, poller: 'health', family: 'ipv4', endMs: 0, monotonicMs: 0, durationMs: 5 },
      outcome: { kind: 'sample', sample: sample() },
      ...changes,
    });
  poll({});
  poll({ family: 'ipv6' });
  const state = states.get(edge1) ?? assert.fail();
  states.receive(edge1, { ...FROM_AMER, verdict: state.state.own ?? DOWN });
  const settle = (): boolean =>
    states.receive(edge1, {
      verdict: judge(state.monitored, 'ipv4', { ...refused, second }, state.verdict, 'both'),
      upFrom: { ipv4: second.upFrom, ipv6: null },
      ...FROM_AMER,
    });
  return { states, state, poll, settle };
}

/** Sets up a cache whose IPv4 path is lost. */
function lostOverIpv4() {
  const { states, poll, settle } = availableCache();
  poll({ outcome: refused });
  return { states, poll, settle, hasChanged: settle(), upFrom: () => states.get(edge1)?.upFrom };
}

it('in distributed mode, a poll alone leaves the verdict as it is', () => {
  const { state, poll } = availableCache();
  const { verdict } = state;
  assert.equal(poll({ outcome: refused }), false);
  assert.equal(state.verdict, verdict);
});

describe('a cache whose path over IPv4 is lost', () => {
  it('stays available over both families, and the change is reported', () => {
    const { states, hasChanged } = lostOverIpv4();
    const { isAvailable, ipv4Available, ipv6Available, cause } = states.get(edge1)?.verdict ?? assert.fail();
    assert.deepEqual([hasChanged, isAvailable, ipv4Available, ipv6Available], [true, true, true, true]);
    assert.equal(statusText({ cause }), 'REPORTED - down from emea, up from amer: refused');
  });

  it('is reported as a change only once', () => assert.equal(lostOverIpv4().settle(), false));

  it('recovers when the own polls count again', () => {
    const { states, poll, upFrom } = lostOverIpv4();
    poll({});
    assert.deepEqual(upFrom(), { ipv4: 'amer', ipv6: null });
    assert.equal(
      states.receive(edge1, { ...FROM_AMER, verdict: states.get(edge1)?.state.own ?? DOWN }),
      true,
    );
    assert.deepEqual(upFrom(), { ipv4: null, ipv6: null });
  });

  for (const [why, cache, protocol] of [
    ['its IPv4 address is removed', onlyIpv6, 'both'],
    ['monitors poll over IPv6 only', both, 'ipv6only'],
  ] as const) {
    it(`recovers when ${why}`, () => {
      const { states, upFrom } = lostOverIpv4();
      const settings = { cachePollingProtocol: protocol, statPolling: false };
      states.apply(planHealth(snapshotOf({ caches: [cache] }), settings).health, 0);
      assert.deepEqual(upFrom(), { ipv4: null, ipv6: null });
    });
  }
});

describe('a slow answer', () => {
  /** Each poll is a duration, or null if it fails. Returns whether the last one passes. */
  function passes(isUp: boolean, ...polls: (readonly [Family, number | null])[]): boolean | undefined {
    const thresholds = [{ stat: 'queryTime', comparator: '<', value: 1000 }] as const;
    const { states, state, poll } = availableCache([profile({ thresholds })]);
    if (!isUp) states.receive(edge1, { ...FROM_AMER, verdict: DOWN });
    for (const [family, durationMs] of polls)
      poll(durationMs === null ? { family, outcome: refused } : { family, durationMs });
    return state.state.own?.ipv4Available;
  }
  const [fails, slow] = [
    ['ipv4', null],
    ['ipv4', 1010],
  ] as const;

  it('passes once after a failure, because it may have waited for the network', () =>
    assert.deepEqual([passes(true, fails, slow), passes(true, fails, slow, slow)], [true, false]));
  it('counts if failures and slow answers alternate', () =>
    assert.equal(passes(true, fails, slow, fails, slow), false));
  it('counts after a failure over the other family', () =>
    assert.equal(passes(true, ['ipv6', null], slow), false));
  it('brings no cache back', () => assert.equal(passes(false, fails, slow), false));
});
