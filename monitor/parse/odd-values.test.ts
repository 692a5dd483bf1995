import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { astats } from './astats.ts';
import type { PayloadFormat } from './sample.ts';
import { statsOverHttp } from './stats-over-http.ts';
import { LOADAVG, NET_DEV, sampleOf } from './testing/payloads.ts';
import { TIMESTAMP_STAT } from './timestamp.ts';
import { vstats } from './vstats.ts';

type Table = Readonly<Record<string, unknown>>;

const csv = (table: Table): string =>
  Object.entries(table)
    .map(([key, value]) => `${key},${value}\n`)
    .join('');

const SYSTEM: Table = {
  'inf.name': 'eth0',
  'inf.speed': 10_000,
  'proc.net.dev': NET_DEV,
  'proc.loadavg': LOADAVG,
};
const VARNISH: Table = { 'proc.net.dev': NET_DEV, 'proc.loadavg': LOADAVG, inf_speed: 10_000 };
const PLUGIN = 'plugin.system_stats';
const GLOBAL: Table = {
  [`${PLUGIN}.loadavg.one`]: 19_661,
  [`${PLUGIN}.loadavg.five`]: 6553,
  [`${PLUGIN}.loadavg.fifteen`]: 3276,
  [`${PLUGIN}.current_processes`]: 803,
  [`${PLUGIN}.net.eth0.speed`]: 10_000,
  [`${PLUGIN}.net.eth0.rx_bytes`]: 1000,
  [`${PLUGIN}.net.eth0.tx_bytes`]: 5000,
};

/** Builds payloads of one format with some values replaced. */
interface Written {
  readonly name: string;
  readonly format: PayloadFormat;
  readonly contentType: string;
  readonly withStat: (name: string, value: unknown) => unknown;
  /** Payloads that each have one odd value in a field that no verdict needs. */
  readonly odd: readonly unknown[];
}

const ODD_VALUES = ['odd', 1.5, -7, true, [1]];
const each = (names: readonly string[], payload: (changes: Table) => unknown): readonly unknown[] =>
  names.flatMap((name) => ODD_VALUES.map((value) => payload({ [name]: value })));

const FORMATS: readonly Written[] = [
  {
    name: 'astats in JSON',
    format: astats,
    contentType: 'text/json',
    withStat: (name, value) => ({ ats: { [name]: value }, system: SYSTEM }),
    odd: [
      { ats: 'none', system: SYSTEM },
      ...each(
        ['inf.speed', 'configReloads', 'configReloadRequests', 'lastReload', 'astatsLoad'],
        (changes) => ({ ats: {}, system: { ...SYSTEM, ...changes } }),
      ),
    ],
  },
  {
    name: 'astats in CSV',
    format: astats,
    contentType: 'text/csv',
    withStat: (name, value) => csv({ ...SYSTEM, [name]: value }),
    odd: each(['inf.speed', 'astatsLoad'], (changes) => csv({ ...SYSTEM, ...changes })),
  },
  {
    name: 'stats_over_http in JSON',
    format: statsOverHttp,
    contentType: 'text/json',
    withStat: (name, value) => ({ global: { ...GLOBAL, [name]: value } }),
    odd: each(
      ['loadavg.five', 'loadavg.fifteen', 'current_processes', 'net.eth0.speed'].map(
        (name) => `${PLUGIN}.${name}`,
      ),
      (changes) => ({ global: { ...GLOBAL, ...changes } }),
    ),
  },
  {
    name: 'stats_over_http in CSV',
    format: statsOverHttp,
    contentType: 'text/csv',
    withStat: (name, value) => csv({ ...GLOBAL, [name]: value }),
    odd: each(
      ['loadavg.five', 'loadavg.fifteen', 'current_processes', 'net.eth0.speed'].map(
        (name) => `${PLUGIN}.${name}`,
      ),
      (changes) => csv({ ...GLOBAL, ...changes }),
    ),
  },
  {
    name: 'vstats',
    format: vstats,
    contentType: '',
    withStat: (name, value) => ({ ...VARNISH, stats: { [name]: value } }),
    odd: [{ ...VARNISH, stats: 7 }, ...each(['inf_speed'], (changes) => ({ ...VARNISH, ...changes }))],
  },
];

for (const { name, format, contentType, withStat, odd } of FORMATS) {
  describe(`an odd value in ${name}`, () => {
    const read = (body: unknown) => sampleOf(format, body, contentType);

    it('is ignored as a timestamp', () => {
      for (const value of [Date.now() + 0.5, -1, 'now', '1.5', '', 1e300, null, true]) {
        const sample = read(withStat(TIMESTAMP_STAT, value));
        assert.equal(sample.timestampMs, null, JSON.stringify(value));
        assert.equal(sample.interfaces.get('eth0')?.bytesOut, 5000n);
      }
      assert.equal(read(withStat(TIMESTAMP_STAT, 1_700_000_000_123)).timestampMs, 1_700_000_000_123);
    });

    if (contentType !== 'text/csv') {
      it('that is invalid JSON does not affect other values', () => {
        const body = JSON.stringify(withStat('broken', 'HERE'));
        for (const bare of ['nan', '-nan', 'inf', 'unknown', '', ' ', '1.#IND']) {
          const sample = read(body.replace('"HERE"', bare));
          assert.equal(sample.interfaces.get('eth0')?.bytesOut, 5000n);
          assert.equal(sample.stats.get('broken'), bare.trim());
        }
      });
    }

    it('leaves load, interface and availability as they are', () => {
      for (const body of odd) {
        const { interfaces, loadAverages, notAvailable } = read(body);
        assert.ok(Math.abs(loadAverages[0] - 0.3) < 0.001, JSON.stringify(body));
        assert.equal(interfaces.get('eth0')?.bytesOut, 5000n);
        assert.equal(notAvailable, false);
      }
    });
  });
}
