import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../common/ids.ts';
import { planHealth } from '../pipeline/cache-plan.ts';
import { cacheServer, networkInterface, sample, snapshotOf, statesOf } from '../testing/configs.ts';
import type { ParsedPoll } from './parsed-poll.ts';
import { statusText } from './status-text.ts';

const edge1 = cacheName('edge-1');
const both = cacheServer('edge-1', { interfaces: [networkInterface(['192.0.2.1', '2001:db8::1'])] });
const onlyIpv6 = cacheServer('edge-1', { interfaces: [networkInterface(['2001:db8::1'])] });
const second = { upFrom: groupName('amer'), text: 'down from emea, up from amer' };

/** Sets up a cache whose IPv4 path is lost. */
function lostOverIpv4() {
  const states = statesOf({ caches: [both] });
  const poll = (changes: Partial<ParsedPoll>): boolean =>
    states.record({
      ...{ cache: edge1, poller: 'health', family: 'ipv4', endMs: 0, monotonicMs: 0, durationMs: 5 },
      outcome: { kind: 'sample', sample: sample() },
      ...changes,
    });
  poll({});
  poll({ family: 'ipv6' });
  const hasChanged = poll({ outcome: { kind: 'error', reason: 'refused' }, second });
  return { states, poll, hasChanged, upFrom: () => states.get(edge1)?.upFrom };
}

describe('a cache whose path over IPv4 is lost', () => {
  it('stays available over both families, and the change is reported', () => {
    const { states, hasChanged } = lostOverIpv4();
    const { isAvailable, ipv4Available, ipv6Available, cause } = states.get(edge1)?.verdict ?? assert.fail();
    assert.deepEqual([hasChanged, isAvailable, ipv4Available, ipv6Available], [true, true, true, true]);
    assert.equal(statusText({ cause }), 'REPORTED - down from emea, up from amer: refused');
  });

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

describe('a cache that was overloaded when its path was lost', () => {
  it('stays down until another group has had the time to measure its bandwidth', () => {
    const limited = networkInterface(['192.0.2.1'], { maxBandwidth: 1000 });
    const states = statesOf({ caches: [cacheServer('edge-1', { interfaces: [limited] })] });
    const poll = (at: number, changes: Partial<ParsedPoll>): boolean => {
      const monotonicMs = at * 1000;
      const sent = { sample: sample({}, BigInt(at) * 10_000_000n), kind: 'sample' } as const;
      const times = { endMs: monotonicMs, monotonicMs, durationMs: 5 };
      states.record({ cache: edge1, poller: 'health', family: 'ipv4', ...times, outcome: sent, ...changes });
      return states.get(edge1)?.verdict?.isAvailable ?? false;
    };
    for (let second = 1; second <= 30; second++) poll(second, {});
    assert.match(statusText(states.get(edge1)?.verdict), /maximum bandwidth exceeded/);
    const lost = { outcome: { kind: 'error', reason: 'refused' }, second } as const;
    const verdicts = Array.from({ length: 14 }, (_, index) => poll(31 + index, lost));
    assert.equal(verdicts.indexOf(true), 12);
  });
});
