import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { readAstats, readAstatsCsv, readAstatsJson } from './astats.ts';
import { learnShape, ShapeMemory } from './fast-json/shape-memory.ts';
import { readShaped } from './payload.ts';
import { tabulated } from './payload-stats.ts';
import { readStatsOverHttpCsv, readStatsOverHttpJson } from './stats-over-http.ts';
import { CACHE, LOADAVG, NET_DEV } from './testing/payloads.ts';

const payloadOf = (text: string) => ({ cache: cacheName(CACHE), body: Buffer.from(text), contentType: '' });

const system = { 'inf.name': 'eth0', 'inf.speed': 1000, 'proc.net.dev': NET_DEV, 'proc.loadavg': LOADAVG };
const ats = Object.fromEntries(Array.from({ length: 150 }, (_, number) => [`stat${number}`, number]));
const json = payloadOf(JSON.stringify({ ats, system }));

// The monitor itself uses the variants that work in steps.
describe('the synchronous readers', () => {
  it('return the sample of astats', () => {
    const lines = Object.entries({ stat7: 7, ...system }).map(([name, value]) => `${name},${value}\n`);
    for (const sample of [readAstats(json), readAstatsJson(json), readAstatsCsv(payloadOf(lines.join('')))])
      assert.equal(sample.stats.get('stat7'), 7);
  });

  it('return the table of stats_over_http', () => {
    assert.equal(readStatsOverHttpJson(payloadOf('{"global":{"hits":7}}')).get('hits'), 7);
    assert.equal(readStatsOverHttpCsv('hits,7\n').get('hits'), 7);
  });

  it('make a table of statistics', () => assert.equal(tabulated(new Map([['hits', 7]]), 10).get('hits'), 7));

  it('learn a shape, and read by a known one', () => {
    assert.notEqual(learnShape(json.body, { name: 'ats', hidden: new Set(), added: [] }, ats), null);
    const known = { ...json, shapes: new ShapeMemory() };
    assert.equal(readShaped(json, 'ats'), null);
    assert.equal(readShaped(known, 'ats'), null);
    readAstatsJson(known);
    assert.equal(readShaped(known, 'ats')?.table.get('stat7'), 7);
  });
});
