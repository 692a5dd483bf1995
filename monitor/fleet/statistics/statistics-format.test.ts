import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { cacheName, cdnName, deliveryServiceId, monitorName } from '../../../common/ids.ts';
import { Unreadable } from '../../parse/unreadable.ts';
import type { CacheReport } from '../../stats/received-reports.ts';
import { readReportLine, reportLine } from '../../stats/report-lines.ts';
import { quantized } from '../../stats/service-statistics.ts';
import { readReportDocument } from '../../testing/report-document.ts';
import { reportDocument } from './statistics-format.ts';

const limb = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const rate = fc.oneof(fc.constant(0), fc.double({ min: 0, max: 2 ** 40, noNaN: true })).map(quantized);

const reports = fc
  .tuple(
    fc.string({ minLength: 1 }),
    fc.boolean(),
    fc.uniqueArray(fc.string({ minLength: 1 }), { maxLength: 4 }),
  )
  .chain(([cache, isReporting, ids]) =>
    fc.record<CacheReport>({
      cache: fc.constant(cacheName(cache)),
      from: fc.constant(monitorName('tm-1')),
      polledMs: fc.nat(),
      isReporting: fc.constant(isReporting),
      outBytesPerSecond: rate,
      capacityKbps: fc.nat(),
      monitoredKbps: fc.nat(),
      deliveryServices: fc.constant(ids.map(deliveryServiceId)),
      counts: fc
        .array(limb, { minLength: ids.length * 12, maxLength: ids.length * 12 })
        .map((limbs) => Uint32Array.from(limbs)),
      rates: fc
        .array(rate, { minLength: ids.length * 5, maxLength: ids.length * 5 })
        .map((rates) => Float64Array.from(rates)),
    }),
  );

const close = (a: number, b: number): boolean => Math.abs(a - b) <= 1e-6 + a * 1e-15;

describe('a report of a cache', () => {
  it('survives a round trip: counters exactly, rates to six decimals', async () => {
    await fc.assert(
      fc.property(reports, fc.nat(), fc.nat(), (report, ageMs, receivedMs) => {
        const read = readReportLine(reportLine(report), report.polledMs + ageMs, receivedMs);
        const names = new Map(report.deliveryServices.map((id, index) => [id, index]));
        assert.equal(read.deliveryServices.length, names.size);
        assert.deepEqual(
          [read.cache, read.from, read.polledMs, read.isReporting, read.capacityKbps],
          [report.cache, report.from, receivedMs - ageMs, report.isReporting, report.capacityKbps],
        );
        assert.ok(close(read.outBytesPerSecond, report.outBytesPerSecond));
        read.deliveryServices.forEach((id, index) => {
          // Names that are integers come in another order.
          const before = names.get(id) ?? -1;
          const counts = (all: Uint32Array, at: number) => [...all.subarray(at * 12, at * 12 + 12)];
          assert.deepEqual(counts(read.counts, index), counts(report.counts, before));
          for (let one = 0; one < 5; one++) {
            assert.ok(close(read.rates[index * 5 + one] ?? -1, report.rates[before * 5 + one] ?? -1));
          }
        });
      }),
    );
  });

  it('is never newer than its document, even if the clock was set back after the poll', () => {
    const line = '["edge-1","tm-1",3600000,true,0,0,{}]';
    assert.equal(readReportLine(line, 1000, 500).polledMs, 500);
  });

  it('is one line of a JSON document', async () => {
    await fc.assert(
      fc.property(fc.array(reports, { maxLength: 5 }), (all) => {
        const head = { cdn: cdnName('cdn'), monitor: monitorName('tm-1'), nowMs: 1234 };
        const text = [...reportDocument(head, all)].join('');
        assert.deepEqual(
          readReportDocument(text, 99),
          all.map((report) => readReportLine(reportLine(report), head.nowMs, 99)),
        );
        const caches = all.map((report) => JSON.parse(reportLine(report)));
        assert.deepEqual(JSON.parse(text), { version: 1, ...head, caches });
      }),
      { numRuns: 50 },
    );
  });

  const services = (values: unknown) => JSON.stringify(['e', 'tm', 1, true, 0, 0, { web: values }]);
  const eleven = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
  const refused: readonly [what: string, line: string, reason: RegExp][] = [
    ['invalid JSON', '["e",', /JSON/],
    ['not an array', '{"cache":"e"}', /expected a row/],
    ['no name', '[5,"tm",1,true,0,0,{}]', /invalid cache/],
    ['no monitor', '["e",null,1,true,0,0,{}]', /report of cache "e": invalid from/],
    ['no time', '["e","tm","1",true,0,0,{}]', /invalid polledMs/],
    ['no flag', '["e","tm",1,1,0,0,{}]', /invalid isReporting/],
    ['a rate below 0', '["e","tm",1,true,-1,0,{}]', /invalid outBytesPerSecond/],
    ['an infinite capacity', '["e","tm",1,true,0,1e999,{}]', /capacity/],
    ['no delivery services', '["e","tm",1,true,0,0,null]', /delivery services/],
    ['too few values', services([1, 2]), /must have 11 values/],
    ['a counter with a fraction', services([0.5, ...eleven.slice(1)]), /counter/],
    ['a counter beyond 64 bits', services(['18446744073709551616', ...eleven.slice(1)]), /counter/],
    ['a string as a rate', services([...eleven.slice(1), 'much']), /rate/],
  ];
  for (const [what, line, reason] of refused) {
    it(`is refused: ${what}`, () => {
      assert.throws(
        () => readReportLine(line, 0, 0),
        (error) => error instanceof Unreadable && reason.test(error.message),
      );
    });
  }

  const head = '{"version":1,"cdn":"cdn","monitor":"m","nowMs":1,"caches":[\n';
  const documents: readonly [what: string, text: string, reason: RegExp][] = [
    ['nothing', '', /the first line is wrong/],
    ['an HTML page', '<html>\n</html>', /the first line is wrong/],
    ['half of it', `${head}["e","tm",1,true,0,0,{}],\n`, /the last line is wrong/],
    ['half of a line', `${head}["e"`, /JSON/],
    ['a line that is too long', head + ' '.repeat(5_000_000), /a line has more than/],
    ['a sum without caches', `${head}{"sum":{}}\n]}`, /invalid caches/],
    ['a sum without values', `${head}{"caches":[]}\n]}`, /must be an object/],
    ['another version', '{"version":2,"caches":[\n]}', /version 2, this monitor reads version 1/],
    ['no names', '{"version":1,"caches":[\n]}', /invalid cdn/],
  ];
  for (const [what, text, reason] of documents) {
    it(`is refused in a malformed document: ${what}`, () => {
      assert.throws(
        () => readReportDocument(text),
        (error) => error instanceof Unreadable && reason.test(error.message),
      );
    });
  }
});
