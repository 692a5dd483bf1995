import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { describe, it } from 'node:test';
import { monitoredCache, networkInterface, serverOf } from '../health/testing/builders.ts';
import { missingFamilyWarnings } from './cache-plan.ts';
import { familiesOfHost } from './host-families.ts';

const address = (text: string, internal = false) => ({
  address: text,
  family: text.includes(':') ? ('IPv6' as const) : ('IPv4' as const),
  internal,
});

describe('the IP families of a host', () => {
  it('are those of addresses by which others are reached', () => {
    const lo = [address('127.0.0.1', true), address('::1', true)];
    assert.deepEqual([...familiesOfHost({ lo })], []);
    assert.deepEqual([...familiesOfHost({ lo, eth0: [address('10.0.0.7'), address('fe80::1')] })], ['ipv4']);
    assert.deepEqual(
      [...familiesOfHost({ lo, eth0: [address('10.0.0.7'), address('fd00::7')] })],
      ['ipv4', 'ipv6'],
    );
  });

  it('are unknown if the system does not report them, and no snapshot is refused for that', (t) => {
    t.mock.method(os, 'networkInterfaces', () => {
      throw new Error('uv_interface_addresses returned Unknown system error 24');
    });
    syncBuiltinESMExports();
    t.after(() => {
      t.mock.restoreAll();
      syncBuiltinESMExports();
    });
    assert.deepEqual([...familiesOfHost()], []);
  });
});

describe('a family that the host lacks', () => {
  const cacheAt = (...texts: string[]) => {
    const addresses = texts.map((text) => ({ address: text, gateway: null, serviceAddress: true }));
    return monitoredCache({ server: serverOf({ interfaces: [networkInterface({ addresses })] }) });
  };
  const dual = cacheAt('192.0.2.1/24', '2001:db8::1/64');

  it('causes a warning that says what to do', () => {
    const [warning] = missingFamilyWarnings([dual], 'both', new Set(['ipv4']));
    assert.match(warning ?? '', /no IPv6 address.*set cache_polling_protocol .*to ipv4forboth/);
    assert.match(
      missingFamilyWarnings([dual], 'both', new Set(['ipv6']))[0] ?? '',
      /no IPv4 address.*ipv6forboth/,
    );
  });

  it('causes no warning if no cache has it, or only one family is polled', () => {
    assert.deepEqual(
      missingFamilyWarnings([cacheAt('192.0.2.1'), cacheAt('::1')], 'both', new Set(['ipv4'])),
      [],
    );
    assert.deepEqual(missingFamilyWarnings([dual], 'both', new Set(['ipv4', 'ipv6'])), []);
    for (const protocol of ['ipv4only', 'ipv4forboth'] as const)
      assert.deepEqual(missingFamilyWarnings([dual], protocol, new Set(['ipv4'])), []);
  });
});
