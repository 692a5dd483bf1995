import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { finish } from '../../common/work.ts';
import { astats } from './astats.ts';
import { MAX_STRING_BYTES, MAX_VALUES } from './limits.ts';
import { statsOverHttp } from './stats-over-http.ts';
import { LOADAVG, NET_DEV, reasonFor, sampleOf, statsOf } from './testing/payloads.ts';
import { vstats } from './vstats.ts';

const system = { 'inf.name': 'eth0', 'inf.speed': 1000, 'proc.net.dev': NET_DEV, 'proc.loadavg': LOADAVG };
const load = { 'plugin.system_stats.loadavg.one': '14418' };

const counters = (count: number, name = (index: number) => `counter.${index}`) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [name(index), index]));

const csv = (values: object) =>
  Object.entries(values)
    .map((entry) => entry.join(','))
    .join('\n');

describe('a large payload', () => {
  it('is read in many steps, and has all its statistics', () => {
    const ats = { ...counters(60_000), text: 'a "quoted", {odd} text', flag: true };
    const body = Buffer.from(JSON.stringify({ ats, system }));
    const parse = () => astats.read?.({ cache: cacheName('edge-1'), body, contentType: '' }) ?? assert.fail();
    assert.ok([...parse()].length > 10);
    const outcome = finish(parse());
    assert.ok(outcome.kind === 'sample');
    const stats = statsOf(outcome.sample);
    assert.deepEqual(
      Object.entries(ats).filter(([name, value]) => stats[name] !== value),
      [],
    );
  });

  it('stays readable if a string in it is far too long; the string is cut', () => {
    const stats = statsOf(sampleOf(astats, { ats: { text: 'x'.repeat(5_000_000), after: 7 }, system }));
    assert.ok(String(stats['text']).length <= MAX_STRING_BYTES);
    assert.equal(stats['after'], 7);
  });

  it('is refused in each format if it has too many values', () => {
    const many = counters(MAX_VALUES + 1);
    const reasons = [
      reasonFor(astats, { ats: many, system }),
      reasonFor(astats, csv({ ...system, ...many }), 'text/csv'),
      reasonFor(statsOverHttp, { global: { ...load, ...many } }),
      reasonFor(statsOverHttp, csv({ ...load, ...many }), 'text/csv'),
    ];
    for (const reason of reasons) assert.match(reason, /the answer is too large: more than 200000 values/);
  });

  it('is marked as too large, even if its format adds a prefix to the reason', () => {
    const isTooLarge = (ats: object) => {
      const body = Buffer.from(JSON.stringify({ ats }));
      const outcome = vstats.parse({ cache: cacheName('edge'), body, contentType: '' });
      return outcome.kind === 'error' && outcome.isTooLarge;
    };
    assert.equal(isTooLarge(counters(MAX_VALUES + 1)), true);
    assert.equal(isTooLarge({}), undefined);
  });

  it('is refused if it has too many interfaces', () => {
    const global = { ...load, ...counters(7000, (index) => `plugin.system_stats.net.eth${index}.tx_bytes`) };
    assert.match(reasonFor(statsOverHttp, { global }), /too large: more than 2048 interfaces/);
    assert.match(reasonFor(statsOverHttp, csv(global), 'text/csv'), /too large: more than 2048 interfaces/);
  });
});
