import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { settings } from '../testing/configs.ts';
import { missingFamilyWarnings } from './cache-plan.ts';
import { BOTH_FAMILIES, familiesOfHost, forHost } from './host-families.ts';

const [IPV4, IPV6] = [new Set(['ipv4'] as const), new Set(['ipv6'] as const)];
const addresses = { ipv4: ['192.0.2.1'], ipv6: ['2001:db8::1', 'fd00::1'] };
const sendingTo = (pattern: RegExp) => async (address: string) => pattern.test(address);

describe('the IP families of a host', () => {
  it('are those in which it can send to any cache', async () => {
    assert.deepEqual(await familiesOfHost(addresses, BOTH_FAMILIES, sendingTo(/^192/)), IPV4);
    assert.deepEqual(await familiesOfHost(addresses, BOTH_FAMILIES, sendingTo(/:/)), IPV6);
    assert.deepEqual(await familiesOfHost(addresses, IPV4, sendingTo(/^192|^fd/)), BOTH_FAMILIES);
  });

  it('include one that no cache has', async () => {
    assert.deepEqual(await familiesOfHost({ ipv4: ['127.0.0.1'], ipv6: [] }, IPV6), BOTH_FAMILIES);
  });

  it('stay as they were if the host has lost its network, or cannot tell', async () => {
    assert.equal(await familiesOfHost(addresses, IPV4, async () => false), IPV4);
    assert.equal(await familiesOfHost(addresses, IPV6, async (one) => !one.includes(':') || null), IPV6);
  });
});

describe('a family that the host lacks', () => {
  const unset = { cachePollingProtocol: 'both', statesPollingProtocol: false } as const;
  const stated = { ...unset, statesPollingProtocol: true };

  it('follows the other, unless cache_polling_protocol is set', () => {
    const protocolOf = (values: typeof stated | typeof unset, host: typeof BOTH_FAMILIES) =>
      forHost(settings({}, values).monitor, host).cachePollingProtocol;
    assert.equal(protocolOf(unset, IPV4), 'ipv4forboth');
    assert.equal(protocolOf(unset, IPV6), 'ipv6forboth');
    assert.equal(protocolOf(unset, BOTH_FAMILIES), 'both');
    assert.equal(protocolOf(stated, IPV4), 'both');
  });

  it('causes a warning that says what to do', () => {
    assert.match(
      missingFamilyWarnings(unset, IPV4).join(),
      /no IPv6 address.*counts for both.*to ipv4forboth/,
    );
    assert.match(missingFamilyWarnings(unset, IPV6).join(), /no IPv4 address.*ipv6forboth/);
    assert.match(missingFamilyWarnings(stated, IPV4).join(), /no cache is available over IPv6.*remove/);
  });

  it('causes no warning if only one family is polled', () => {
    assert.deepEqual(missingFamilyWarnings(unset, BOTH_FAMILIES), []);
    for (const cachePollingProtocol of ['ipv4only', 'ipv4forboth'] as const)
      assert.deepEqual(missingFamilyWarnings({ ...stated, cachePollingProtocol }, IPV4), []);
  });
});
