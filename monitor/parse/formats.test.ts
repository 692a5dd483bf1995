import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { POLLING_FORMATS } from '../../common/traffic-ops/cache-probes.ts';
import { FORMATS, formatNamed, noop, unknownFormatReason } from './formats.ts';
import { interfacesOf, sampleOf, statsOf } from './testing/payloads.ts';

describe('the formats', () => {
  it('are known by name', () => {
    for (const name of ['astats', 'astats-dsnames', 'stats_over_http', 'vstats', 'noop']) {
      assert.equal(formatNamed(name)?.name, name);
    }
    assert.equal(new Set(FORMATS.map((format) => format.name)).size, FORMATS.length);
  });

  it('match the formats that a new snapshot may use', () => {
    assert.deepEqual(POLLING_FORMATS, new Set(['', ...FORMATS.map(({ name }) => name)]));
  });

  it('default to astats', () => assert.equal(formatNamed('')?.name, 'astats'));

  it('have no other names', () => {
    for (const name of ['nagios', 'ASTATS', 'constructor']) assert.equal(formatNamed(name), undefined);
    assert.equal(unknownFormatReason('nagios'), "No decoder registered for format 'nagios'");
  });
});

describe('noop', () => {
  it('is an idle bond0, whatever the body', () => {
    for (const body of ['', 'anything', '{"ats":{}}']) {
      const sample = sampleOf(noop, body, 'text/html');
      assert.deepEqual(sample.loadAverages, [0.1, 0.05, 0.05]);
      assert.deepEqual(interfacesOf(sample), {
        bond0: { speedMbps: 20_000, bytesIn: 10_000n, bytesOut: 100_000n },
      });
      assert.deepEqual(statsOf(sample), {});
      assert.equal(sample.timestampMs, null);
    }
  });
});
