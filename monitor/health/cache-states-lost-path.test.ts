import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../common/ids.ts';
import { planHealth } from '../pipeline/cache-plan.ts';
import { cacheServer, networkInterface, profile, sample, snapshotOf, statesOf } from '../testing/configs.ts';
import type { ParsedPoll } from './parsed-poll.ts';
import { statusText } from './status-text.ts';
import { judge } from './verdict.ts';

const edge1 = cacheName('edge-1');
const both = cacheServer('edge-1', { interfaces: [networkInterface(['192.0.2.1', '2001:db8::1'])] });
const onlyIpv6 = cacheServer('edge-1', { interfaces: [networkInterface(['2001:db8::1'])] });
const second = { upFrom: groupName('amer'), text: 'down from emea, up from amer' };

const refused = { kind: 'error', reason: 'refused' } as const;

/** Sets up a cache that is available over both families. */
function availableCache() {
  const states = statesOf({ caches: [both] });
  const poll = (changes: Partial<ParsedPoll>): boolean =>
    states.record({
      ...{ cache: edge1, poller: 'health', family: 'ipv4', endMs: 0, monotonicMs: 0, durationMs: 5 },
      outcome: { kind: 'sample', sample: sample() },
      ...changes,
    });
  poll({});
  poll({ family: 'ipv6' });
  const state = states.get(edge1) ?? assert.fail();
  const settle = (): boolean =>
    states.settle(edge1, {
      verdict: judge(state.monitored, 'ipv4', { ...refused, second }, state.verdict, 'both'),
      upFrom: { ipv4: second.upFrom, ipv6: null },
      ...{ family: 'ipv4', lastPollMs: 7, timeMs: 9 },
    });
  return { states, state, poll, settle };
}

/** Sets up a cache whose IPv4 path is lost. */
function lostOverIpv4() {
  const { states, poll, settle } = availableCache();
  poll({ outcome: refused, isUndecided: true });
  return { states, poll, settle, hasChanged: settle(), upFrom: () => states.get(edge1)?.upFrom };
}

it('an undecided poll leaves the verdict as it is', () => {
  const { state, poll } = availableCache();
  const { verdict } = state;
  assert.equal(poll({ outcome: refused, isUndecided: true }), false);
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

  it('recovers with a good poll over IPv4, but not over IPv6', () => {
    const { poll, upFrom } = lostOverIpv4();
    assert.equal(poll({ family: 'ipv6' }), false);
    assert.deepEqual(upFrom(), { ipv4: 'amer', ipv6: null });
    assert.equal(poll({}), true);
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

it('the first answer after an undecided failure is not judged by its duration, but the next one is', () => {
  const thresholds = [{ stat: 'queryTime', comparator: '<', value: 1000 }] as const;
  const states = statesOf({ caches: [cacheServer('edge-1')], profiles: [profile({ thresholds })] });
  const poll = (changes: Partial<ParsedPoll>): boolean | undefined => {
    states.record({
      ...{ cache: edge1, poller: 'health', family: 'ipv4', endMs: 0, monotonicMs: 0, durationMs: 1010 },
      outcome: { kind: 'sample', sample: sample() },
      ...changes,
    });
    return states.get(edge1)?.verdict?.isAvailable;
  };
  poll({ durationMs: 5 });
  poll({ outcome: { kind: 'error', reason: 'timed out' }, isUndecided: true });
  assert.deepEqual([poll({}), poll({})], [true, false]);
});
