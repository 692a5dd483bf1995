import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findServiceAddresses, type ServiceAddresses } from './service-addresses.ts';

/** Builds an interface. Addresses in parentheses are not service addresses. */
const withAddresses = (name: string, ...texts: string[]) => ({
  name,
  monitor: true,
  maxBandwidth: null,
  mtu: null,
  addresses: texts.map((text) => ({
    address: text.replace(/^\((.*)\)$/, '$1'),
    gateway: null,
    serviceAddress: !text.startsWith('('),
  })),
});

const addressesOf = (...texts: string[]): ServiceAddresses =>
  findServiceAddresses({ interfaces: [withAddresses('eth0', ...texts)] });

describe('the service addresses of a cache', () => {
  const table: readonly [addresses: string[], ipv4: string | null, ipv6: string | null][] = [
    [['192.0.2.1'], '192.0.2.1', null],
    [['192.0.2.1/24', '2001:db8::1/64'], '192.0.2.1', '2001:db8::1'],
    [['2001:DB8::1/64'], null, '2001:DB8::1'],
    [['192.0.2.1', '192.0.2.2'], '192.0.2.2', null],
    [['192.0.2.1', '192.0.2.2', '2001:db8::1', '192.0.2.3'], '192.0.2.2', '2001:db8::1'],
    [['2001:db8::1', '2001:db8::2', '192.0.2.1', '2001:db8::3'], '192.0.2.1', '2001:db8::2'],
    [['(192.0.2.9)', '192.0.2.1', '(2001:db8::9)'], '192.0.2.1', null],
    [['(rubbish)', '192.0.2.1'], '192.0.2.1', null],
    [['192.0.2.1', '2001:db8::1', 'rubbish'], '192.0.2.1', '2001:db8::1'],
  ];
  for (const [addresses, ipv4, ipv6] of table) {
    it(`${addresses.join(', ')}: ${ipv4} and ${ipv6}`, () => {
      assert.deepEqual(addressesOf(...addresses), { interfaceName: 'eth0', ipv4, ipv6, problem: null });
    });
  }

  it('are those of the first interface that has any', () => {
    const interfaces = [
      withAddresses('lo'),
      withAddresses('eth0', '(192.0.2.1)'),
      withAddresses('bond0', '192.0.2.2'),
      withAddresses('bond1', '2001:db8::1'),
    ];
    assert.deepEqual(findServiceAddresses({ interfaces }), {
      interfaceName: 'bond0',
      ipv4: '192.0.2.2',
      ipv6: null,
      problem: null,
    });
  });

  it('are empty without a service address', () => {
    for (const interfaces of [[], [withAddresses('eth0', '(192.0.2.1)')]]) {
      assert.deepEqual(findServiceAddresses({ interfaces }), {
        interfaceName: '',
        ipv4: null,
        ipv6: null,
        problem: 'no interface has a service address',
      });
    }
  });

  for (const bad of [
    '',
    '/24',
    'edge-1',
    ' 192.0.2.1',
    '192.0.2.256',
    '192.0.2.01',
    '1.2.3',
    'fe80::1%eth0',
  ]) {
    it(`are all discarded if one is '${bad}'`, () => {
      assert.deepEqual(addressesOf('192.0.2.1', bad), {
        interfaceName: 'eth0',
        ipv4: null,
        ipv6: null,
        problem: `service address "${bad}" of interface eth0 is not an IP address`,
      });
    });
  }
});

describe('an address', () => {
  const cases = [
    ['192.0.2.1', 4],
    ['2001:DB8::1', 6],
    ['::ffff:192.0.2.1', 6],
    ['192.0.2.01', 0],
    ['192.0.2.1:80', 0],
    ['[::1]', 0],
    ['fe80::1%eth0', 0],
  ] as const;
  for (const [text, family] of cases) {
    it(`'${text}' is ${family === 0 ? 'refused' : `IPv${family}`}`, () => {
      const { ipv4, ipv6 } = addressesOf(text);
      assert.deepEqual([ipv4, ipv6], [family === 4 ? text : null, family === 6 ? text : null]);
    });
  }
});
