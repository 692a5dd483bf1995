import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { interfacesOf, LOADAVG, NET_DEV, reasonFor, sampleOf, statsOf } from './testing/payloads.ts';
import { vstats } from './vstats.ts';

describe('vstats', () => {
  const payload = { 'proc.net.dev': NET_DEV, 'proc.loadavg': LOADAVG, not_available: false, inf_speed: 15 };

  it('reports load, interface and statistics, whatever the Content-Type', () => {
    const stats = { 'MAIN.sess_conn': 4000, 'VBE.boot.happy': 'ffff', 'MAIN.up': true };
    const sample = sampleOf(vstats, { ...payload, stats }, 'text/plain');
    assert.deepEqual(sample.loadAverages, [0.3, 0.12, 0.21]);
    assert.deepEqual(interfacesOf(sample), { eth0: { speedMbps: 15, bytesIn: 1000n, bytesOut: 5000n } });
    assert.deepEqual(statsOf(sample), stats);
  });

  it('gives the speed to the interface that it names, not to eth0', () => {
    const sample = sampleOf(vstats, { ...payload, 'proc.net.dev': NET_DEV.replace('eth0', 'ens3') });
    assert.deepEqual(interfacesOf(sample), { ens3: { speedMbps: 15, bytesIn: 1000n, bytesOut: 5000n } });
  });

  it('may take itself out of service, may have no statistics, and may have a timestamp', () => {
    const sample = sampleOf(vstats, { ...payload, NOT_AVAILABLE: true, not_available: undefined });
    assert.equal(sample.notAvailable, true);
    assert.deepEqual(statsOf(sample), {});
    const stats = { 'plugin.system_stats.timestamp_ms': '17' };
    assert.equal(sampleOf(vstats, { ...payload, stats }).timestampMs, 17);
  });

  const refused: readonly [what: string, body: unknown, reason: RegExp][] = [
    ['nothing', '', /^failed to decode reader data: EOF$/],
    ['no JSON', 'NOT JSON', /^failed to decode reader data: invalid JSON: /],
    [
      'a wrong type',
      { ...payload, 'proc.loadavg': 15 },
      /^failed to decode reader data: field 'proc\.loadavg' must be a string/,
    ],
    [
      'no interface line',
      {},
      /^failed to add interface data : Expected \/proc\/net\/dev line .*, but got ''$/,
    ],
    [
      'a short interface line',
      { ...payload, 'proc.net.dev': 'eth0:1' },
      /^failed to add interface data eth0:1: Expected at/,
    ],
    [
      'a short load',
      { ...payload, 'proc.loadavg': '1 2 3' },
      /^failed to read average load data 1 2 3: Expected 6 fields/,
    ],
  ];
  for (const [what, body, reason] of refused) {
    it(`cannot be read: ${what}`, () => assert.match(reasonFor(vstats, body), reason));
  }
});
