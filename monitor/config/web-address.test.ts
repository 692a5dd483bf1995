import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseMonitorSettings } from './monitor-settings.ts';
import { webAddress } from './web-address.ts';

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
