import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { cacheName } from '../../common/ids.ts';
import { healthExcerpt } from './health-excerpt.ts';
import { HEALTH_STATS } from './health-stats.ts';
import { statsOverHttp } from './stats-over-http.ts';

type Entry = readonly [name: string, value: string];

const LOAD = 'plugin.system_stats.loadavg.one';
const TX = 'plugin.system_stats.net.bond0.tx_bytes';
const SYSTEM: readonly Entry[] = [
  [LOAD, '65536'],
  [TX, '18446744073709551615'],
  ['plugin.system_stats.net.bond0.tx_errors', '3'],
];
const BULK = Array.from({ length: 120 }, (_, at): Entry => [`proxy.process.http.${at}_responses`, `${at}`]);

/** Each writes a payload as Traffic Server does. */
const WRITERS = {
  strings: (entries: readonly Entry[]) =>
    `{ "global": {\n${entries.map(([name, value]) => `"${name}": "${value}",\n`).join('')}"server": "10.0.0"\n  }\n}\n`,
  '--integer-counters': (entries: readonly Entry[]) =>
    `{"global":{${entries.map(([name, value]) => `"${name}":${value}`).join(',')}}}`,
  csv: (entries: readonly Entry[]) => entries.map(([name, value]) => `${name},${value}\r\n`).join(''),
};

/** Returns all that a verdict can depend on. */
function findings(text: string, isHealthPoll: boolean) {
  const contentType = text.startsWith('{') ? 'text/json' : 'text/csv';
  const body = Buffer.from(text);
  const outcome = statsOverHttp.parse({ cache: cacheName('edge-1'), body, contentType, isHealthPoll });
  if (outcome.kind === 'error') return outcome.reason;
  const { stats, interfaces, ...rest } = outcome.sample;
  return { ...rest, interfaces: [...interfaces], stats: HEALTH_STATS.map((name) => stats.get(name)) };
}

describe('a health poll of stats_over_http', () => {
  for (const [form, write] of Object.entries(WRITERS)) {
    it(`reads only the needed entries, as ${form}`, () => {
      const body = Buffer.from(write([...SYSTEM, ...BULK, ['proxy.process.http.5xx_responses', '7']]));
      const contentType = form === 'csv' ? 'text/csv' : 'text/json';
      const outcome = statsOverHttp.parse({ cache: cacheName('a'), body, contentType, isHealthPoll: true });
      assert.ok(outcome.kind === 'sample');
      assert.deepEqual([...(outcome.sample.stats.keys?.() ?? [])], [TX, 'proxy.process.http.5xx_responses']);
      assert.equal(outcome.sample.interfaces.get('bond0')?.bytesOut, 2n ** 64n - 1n);
    });

    it(`finds the same as a stat poll in random payloads, as ${form}`, () => {
      const system = [
        'loadavg.one',
        'loadavg.five',
        'loadavg.fifteen',
        'net.eth0.100.rx_bytes',
        'net.é.speed',
      ];
      const needed = fc.constantFrom(
        TX,
        ...HEALTH_STATS,
        ...[...system, 'net.bond0.slave_eth0.speed'].map((name) => `plugin.system_stats.${name}`),
      );
      const name = fc.oneof(
        { arbitrary: needed, weight: 4 },
        needed.map((one) => `x.${one}`),
        needed.map((one) => `${one}_2`),
      );
      const value = fc.oneof(
        { arbitrary: fc.bigInt(0n, 2n ** 65n).map(String), weight: 8 },
        fc.constantFrom('-1', '1.5e3', 'nan', '', 'null', '[1]', '{}', '9'.repeat(400), LOAD),
      );
      const placed = fc.array(fc.tuple(fc.nat(BULK.length + 3), name, value));
      const property = fc.property(placed, fc.boolean(), (extra, hasSystem) => {
        const entries = [...(hasSystem ? SYSTEM : []), ...BULK];
        for (const [at, ...entry] of extra) entries.splice(at, 0, entry);
        const text = write(entries);
        assert.deepEqual(findings(text, true), findings(text, false));
      });
      fc.assert(property, { seed: 41, numRuns: 300 });
    });
  }

  const good = WRITERS.strings([...SYSTEM, ...BULK]);
  const unusual: Readonly<Record<string, string>> = {
    'is cut off': good.slice(0, -4),
    'has another object after it': `${good}{"${LOAD}": "1"}`,
    'has a nested object': good.replace('"server"', `"nested": {"${LOAD}": "1"}, "server"`),
    'is cut off after a nested object': good.replace('"server"', `"nested": {"${LOAD}": "1", "server"`),
    'has a second member': good.replace('  }\n}', `}, "other": {"${LOAD}": "1"}}`),
    'has no member "global"': good.replace('global', 'local'),
    'has an entry within a string': good.replace('"server"', `"x\\"${LOAD}": "1", "server"`),
    'escapes a name': good.replace('"server"', `"\\u0070${LOAD.slice(1)}": "1", "server"`),
    'has more than a mebibyte': good.replace('"server"', `${'"a": 1,'.repeat(200_001)}"server"`),
  };
  for (const [what, text] of Object.entries(unusual)) {
    it(`parses all of a payload that ${what}`, () => {
      assert.equal(healthExcerpt(Buffer.from(text), 'json'), null);
      assert.deepEqual(findings(text, true), findings(text, false));
    });
  }

  it('names the missing load if system_stats is not loaded', () => {
    assert.match(
      String(findings(WRITERS.strings(BULK), true)),
      /Data was missing 'plugin\.system_stats\.loadavg\.one'/,
    );
  });
});
