import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { webAddress } from './addresses.ts';
import { parseMonitorSettings } from './monitor-settings.ts';

const monitorOf = (address: string) =>
  parseMonitorSettings(
    JSON.stringify({ developer_caches: 'edge-1', developer_monitor: address }),
    'traffic_monitor.cfg',
  ).developerMonitor;

describe('developer_monitor', () => {
  const good: readonly (readonly [text: string, host: string, port: number])[] = [
    ['tm-1.example.net', 'tm-1.example.net', 80],
    ['localhost:8080', 'localhost', 8080],
    ['192.0.2.1:80', '192.0.2.1', 80],
    ['[2001:db8::1]:8080', '2001:db8::1', 8080],
    ['http://localhost:8080/', 'localhost', 8080],
    ['http://tm-1.example.net/publish/CrStates', 'tm-1.example.net', 80],
  ];
  for (const [text, host, port] of good) {
    it(`"${text}" is read`, () => assert.deepEqual(monitorOf(text), { host, port }));
  }

  it('empty means the monitors in Traffic Ops', () => assert.equal(monitorOf(''), null));

  for (const text of ['https://tm-1.example.net', 'localhost:0', 'localhost:70000', ':8080', 'a b']) {
    it(`"${text}" is refused`, () =>
      assert.throws(
        () => monitorOf(text),
        /"developer_monitor" .*must be empty, or the address of a monitor/,
      ));
  }
});

const statsdOf = (address: string) =>
  parseMonitorSettings(JSON.stringify({ statsd_address: address }), 'traffic_monitor.cfg').statsdAddress;

describe('statsd_address', () => {
  const good: readonly [text: string, host: string, port: number][] = [
    ['127.0.0.1:8125', '127.0.0.1', 8125],
    ['statsd.example.net:9125', 'statsd.example.net', 9125],
    ['[2001:db8::1]:8125', '2001:db8::1', 8125],
  ];
  for (const [text, host, port] of good) {
    it(`"${text}" is read`, () => assert.deepEqual(statsdOf(text), { host, port }));
  }

  it('empty is off', () => assert.equal(statsdOf(''), null));

  for (const text of [':8125', 'localhost', 'localhost:0', 'localhost:70000', '2001:db8::1:8125', 'a b:1']) {
    it(`"${text}" is refused`, () =>
      assert.throws(() => statsdOf(text), /"statsd_address" .*must be empty \(off\), "host:port"/));
  }
});

for (const [text, address] of [
  ['', null],
  [' HTTPS://Alerts.example.net/ ', 'https://alerts.example.net'],
  ['http://alerts:9093/prefix/#/alerts', 'http://alerts:9093/prefix'],
  ['alerts:9093', undefined],
  ['javascript:alert(1)', undefined],
  ['https://alerts/?a=1', undefined],
] as const) {
  it(`the web address "${text}" is ${address === undefined ? 'refused' : address}`, () =>
    assert.equal(webAddress(text), address));
}

it('an alertmanager_url with a password is refused, and the message does not show it', () => {
  assert.throws(
    () => parseMonitorSettings('{"alertmanager_url":"https://me:hunter2@alerts"}', 'traffic_monitor.cfg'),
    ({ message }: Error) => message.includes('without user name, password') && !message.includes('hunter2'),
  );
});
