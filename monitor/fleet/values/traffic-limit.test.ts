import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import type { Vitals } from '../../health/vitals.ts';
import { cacheServer, networkInterface, statesOf } from '../../testing/configs.ts';
import { NO_VALUES } from './cache-values.ts';
import { interfaceLimitOf, limitKbpsOf } from './traffic-limit.ts';
import { readValues, writeValues } from './values-format.ts';

describe('a cache with two interfaces goes down when the first reaches its maxBandwidth', () => {
  for (const [maxima, sent, expected] of [
    [[4000, 4000], [1000, 1000], 8000],
    [[4000, 4000], [3000, 0], 4000],
    [[4000, null], [1000, 1000], 8000],
    [[4000, 1000], [0, 0], 5000],
    [[4000, null], [0, 1000], null],
  ] as const)
    it(`at ${expected} with limits ${maxima} and traffic ${sent}`, () => {
      const interfaces = maxima.map((maxBandwidth, at) =>
        networkInterface([`192.0.2.${at + 1}/24`], { name: `eth${at}`, maxBandwidth }),
      );
      const { monitored } =
        statesOf({ caches: [cacheServer('edge', { interfaces })] }).sorted[0] ?? assert.fail();
      const measured = sent.map((kbpsOut, at) => ({ name: `eth${at}`, kbpsOut }));
      const vitals = { kbpsOut: sent[0] + sent[1], interfaces: measured } as unknown as Vitals;
      const interfaceLimitKbps = interfaceLimitOf(monitored, vitals);
      assert.equal(limitKbpsOf(monitored, { capacityKbps: 0, interfaceLimitKbps }), expected);
    });
});

it('other monitors get that traffic with the values of the cache', () => {
  const origin = { monitor: 'tm-1', group: 'emea', site: null, takenMs: 0, isCheck: false };
  const all = [{ ...NO_VALUES, interfaceLimitKbps: 4000 }, NO_VALUES];
  const rows = all.map((values, at) => ({ cache: cacheName(`edge-${at}`), index: at, values, origin }));
  const read = readValues(writeValues(rows, 'own', 'other', 0), { hash: 'other', cachesIn: () => [] }, 0);
  assert.deepEqual(
    read.map(({ values }) => values),
    all,
  );
});
